/** When a write stops being in effect: with its undo, a Delete run, or a later successful write of the same fields. */
import type { DRPlanExecution } from '../types.js';
import { isWithinField, WHOLE_OBJECT, type FieldPath } from './fields.js';
import { isExactTarget, mayBeSameTarget, UNKNOWN, type WriteTarget } from './targets.js';
import type { Write } from './writes.js';

/** A real run, with the writes that it has not undone. */
export interface RunWrites {
  run: DRPlanExecution;
  writes: readonly Write[];
}

export interface WriteEnd {
  position: string;
  /** Absent if all writes of the action have ended. */
  target?: WriteTarget;
  /** The fields that have ended, with everything within them. */
  fields: readonly FieldPath[];
  /** `Left` means that the run has been reverted without undoing this action, as with `--skip-all`. */
  cause: 'Undone' | 'Left' | 'Reversed' | 'Deleted' | 'Overwritten';
  /** The execution that has ended it. Absent if that is unknown or in another namespace. */
  by?: string | undefined;
}

/** The name of another run, if it may be shown to those who can read this namespace. */
export const nameWithin = (
  namespace: string | undefined,
  { metadata }: DRPlanExecution,
): string | undefined => (metadata.namespace === namespace ? metadata.name : undefined);

/** The writes of a run that count in a namespace. A run elsewhere counts only for what it has recorded. */
export const listWritesCountedIn = (namespace: string | undefined, { run, writes }: RunWrites): Write[] =>
  writes.filter(({ isRecorded }) => isRecorded || run.metadata.namespace === namespace);

/** @param others may include the run itself, whose later actions count like those of any run */
export function findOverwrites(own: RunWrites, others: readonly RunWrites[]): WriteEnd[] {
  const { namespace } = own.run.metadata;
  const byName = new Map<string, { write: Write; by: string | undefined }[]>();
  for (const other of others)
    for (const write of listWritesCountedIn(namespace, other).filter(canEndWrites)) {
      const same = byName.get(write.target.name) ?? [];
      same.push({ write, by: nameWithin(namespace, other.run) });
      byName.set(write.target.name, same);
    }
  return own.writes
    .filter(({ isUndo, via }) => !isUndo && via !== 'request')
    .flatMap(({ position, target, at }) =>
      (byName.get(target.name) ?? [])
        .filter(({ write }) => write.at > at && mayBeSameTarget(write.target, target))
        .map(({ write, by }): WriteEnd => {
          const fields = write.replacesAll ? [WHOLE_OBJECT] : write.fields;
          return { position, target, fields, cause: 'Overwritten', by };
        }),
    );
}

const canEndWrites = ({ isUndo, via, effect, at, target }: Write): boolean =>
  !isUndo && via !== 'request' && effect === 'Done' && at < Infinity && isExactTarget(target);

/** An object as a caller knows it. The action's position implies its cluster. */
type WrittenObject = { kind: string; namespace?: string | undefined; name: string };

const listEndsOn = (
  ends: readonly WriteEnd[],
  position: string,
  { kind, namespace = '', name }: WrittenObject,
): WriteEnd[] =>
  ends.filter(
    ({ position: at, target }) =>
      at === position &&
      (target === undefined || mayBeSameTarget(target, { cluster: UNKNOWN, kind, namespace, name })),
  );

/** Whether an action's write of a field has ended. Without a field, it answers for the object's existence. */
export const hasFieldEnded = (
  ends: readonly WriteEnd[],
  position: string,
  object: WrittenObject,
  field: FieldPath = WHOLE_OBJECT,
): boolean =>
  listEndsOn(ends, position, object).some(({ fields }) =>
    fields.some((ended) => isWithinField(field, ended)),
  );

/** Whether nothing is left of a write. Any later write of the object ends a deletion. */
export function hasWriteEnded(
  ends: readonly WriteEnd[],
  { position, target, fields }: Pick<Write, 'position' | 'fields'> & { target: WrittenObject },
): boolean {
  const own = listEndsOn(ends, position, target);
  return own.length > 0 && fields.every((field) => hasFieldEnded(own, position, target, field));
}

/** The undo of an action counts as long as any of its writes does, and a hook as long as any write of the run does. */
export function withoutEndedWrites(writes: readonly Write[], ends: readonly WriteEnd[]): Write[] {
  const forward = writes.filter(({ isUndo }) => !isUndo);
  const left = new Set(forward.filter((write) => !hasWriteEnded(ends, write)));
  const open = new Set([...left].map(({ position }) => position));
  const ended = new Set(forward.map(({ position }) => position).filter((position) => !open.has(position)));
  if (left.size === 0 && ended.size > 0) return [];
  return writes.filter((write) => (write.isUndo ? !ended.has(write.position) : left.has(write)));
}
