/**
 * Finds the actions of a drill that may write what a real run writes (O4.10). It compares the rendered actions, so the
 * answer is known before either run has written anything.
 */
import type { ComparedRun } from '../effects/planned-actions.js';
import { mayBeSameTarget } from '../effects/targets.js';
import { describeWrite, listWrites, type Write } from '../effects/writes.js';
import type { StageStatus } from '../types.js';
import { listPlacedActions } from '../undo/placed-actions.js';

/** An action of the drill. */
export interface Overlap {
  position: string;
  action: string;
  /** What both runs write, for messages. */
  subject: string;
}

export const findOverlaps = (
  drill: ComparedRun,
  real: ComparedRun,
  { ignoresBodies = false } = {},
): Overlap[] =>
  matchDrillWrites(listDrillWrites(drill), listWrites(real), {
    ignoresBodies,
    onOwnObjects: listOnOwnObjects(drill.stageStatuses),
  });

/** A drill only plans a Workspace and tests a placement. A repeated request takes nothing from a real run, but its undo does. */
export const listDrillWrites = (drill: ComparedRun): Write[] =>
  listWrites(drill).filter(({ via, hasCustomUndo }) => via === 'object' || hasCustomUndo);

/** @param options.onOwnObjects see {@link listOnOwnObjects} */
export function matchDrillWrites(
  drill: readonly Write[],
  real: readonly Write[],
  options: { ignoresBodies?: boolean; onOwnObjects?: ReadonlySet<string> } = {},
): Overlap[] {
  const used = real.filter(({ via, hasCustomUndo }) => via !== 'request' || hasCustomUndo);
  const overlaps = new Map<string, Overlap>();
  for (const write of drill) {
    const { position, action, target, body } = write;
    const isDeletion = write.replacesAll && write.fields.length === 0;
    const isGuarded = options.onOwnObjects?.has(position) === true && !write.hasCustomUndo && !isDeletion;
    const isAtRisk = (other: Write): boolean =>
      (!isGuarded || other.isUnmarked === true) &&
      mayBeSameTarget(target, other.target) &&
      (options.ignoresBodies === true || body === other.body);
    if (overlaps.has(position) || !used.some(isAtRisk)) continue;
    overlaps.set(position, { position, action, subject: describeWrite(write) });
  }
  return [...overlaps.values()];
}

/**
 * The actions that have written only objects of the drill's own making. Their automatic undo goes by UIDs and marks, so
 * it is safe beside a real run of its plan.
 */
export function listOnOwnObjects(stages: readonly StageStatus[] = []): Set<string> {
  const done = listPlacedActions(stages).filter(
    ({ status }) => status.type === 'KubernetesResource' && status.phase === 'Succeeded',
  );
  const created = new Set(done.flatMap(({ status }) => status.outputs?.created ?? []).map(({ uid }) => uid));
  return new Set(
    done
      .filter(({ status: { outputs } }) =>
        (outputs?.resourceRefs ?? outputs?.created)?.every(({ uid }) => created.has(uid)),
      )
      .map(({ position }) => position),
  );
}
