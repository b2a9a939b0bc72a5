/** Checks that each action of a continuation, and its undo, gets the outputs and parameters that it needs. Pure. */
import { hasTruncatedBody } from '../../../api/plan/snapshot/body-excerpt.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { readsAnyAction } from '../../../api/plan/snapshot/views.js';
import { usesParameter } from '../../../api/plan/steering/params.js';
import { undoNeedsOutputsOf } from '../../../api/plan/undo/needed-outputs.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { isHarmless, needsUndo } from './treatment.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { isReopened, type ContinuationRequest, type LocatedAction, type OutlinedAction } from './actions.js';

const isSibling = ({ at: a }: LocatedAction, { at: b }: LocatedAction): boolean =>
  a.stage === b.stage && a.workflow === b.workflow;

export const isPassedFrom = ({ input }: OutlinedAction, source: OutlinedAction): boolean =>
  input.passedFrom?.some(({ at }) => at !== undefined && positionOf(at) === source.position) === true;

export const readsFrom = (reader: OutlinedAction, source: OutlinedAction): boolean =>
  isSibling(reader, source)
    ? readsAnyAction(reader.input, new Set([source.name]))
    : isPassedFrom(reader, source);

export const undoReadsFrom = (reader: OutlinedAction, source: OutlinedAction): boolean =>
  isSibling(reader, source) && undoNeedsOutputsOf(reader.input, source.name);

export function assertOutputsReplaceable(source: OutlinedAction, outline: readonly OutlinedAction[]): void {
  if (source.status.phase !== 'Succeeded' || isHarmless(source)) return;
  const readers = outline.filter((one) => !isReopened(one) && needsUndo(one) && undoReadsFrom(one, source));
  if (readers.length > 0)
    rejectStart(
      'EffectInDoubt',
      `${formatActions([source])} cannot be repeated alone, because the undo of ${formatActions(readers)} needs its outputs; repeat that too, or revert the execution`,
    );
}

export const listReopenedSources = (
  reader: OutlinedAction,
  outline: readonly OutlinedAction[],
): OutlinedAction[] => outline.filter((one) => isReopened(one) && readsFrom(reader, one));

/** An action has one record of prior state, and its undo one set of parameters. */
export function assertSameTarget(
  { spec, snapshot, predecessor }: ContinuationRequest,
  action: OutlinedAction,
  outline: readonly OutlinedAction[],
): void {
  if (!needsUndo(action)) return;
  const { at, status } = action;
  const { paramOverrides = [] } =
    predecessor.status?.stageStatuses?.[at.stage]?.workflowExecutions?.[at.workflow] ?? {};
  // An action that was skipped has not seen the changes since then.
  const missed = status.reason === 'SkippedByUser' ? paramOverrides.slice(status.overrides ?? 0) : [];
  const names = [
    ...(spec.params ?? []).map(({ name }) => name),
    ...missed.flatMap(({ params }) => Object.keys(params)),
  ];
  if (names.length === 0) return;
  const inputs = new Set([action]);
  for (const reader of inputs) for (const source of listReopenedSources(reader, outline)) inputs.add(source);
  const changed = names.find((name) =>
    [...inputs].some((one) => usesParameter(resolveBody(snapshot, one.at).action, name)),
  );
  if (changed !== undefined)
    rejectStart(
      'EffectInDoubt',
      `parameter "${changed}" cannot change, because ${formatActions([action])} may have taken effect with the old value; keep the value, skip that action, or revert the execution`,
    );
}

export function assertOutputsKnown(
  request: ContinuationRequest,
  reader: OutlinedAction,
  outline: readonly OutlinedAction[],
): void {
  const { reads, skip } = reader.input;
  if (reads === undefined || skip !== undefined) return;
  const named = new Map(Object.entries(reads.outputs ?? {}));
  for (const source of outline) {
    if (source.treatment !== 'keep' || !isSibling(reader, source)) continue;
    const paths = [...(reads.every ?? []), ...(named.get(source.name) ?? [])];
    const lost =
      paths.length === 0
        ? undefined
        : listLostOutputs(request, source).find((path) => paths.some((read) => overlaps(read, path)));
    if (lost !== undefined)
      rejectStart(
        'OutputsLost',
        `${formatActions([reader])} reads ${lost} of action "${source.name}", which was too large to keep in status; ${isHarmless(source) ? `repeat "${source.name}"` : `do the step by hand and skip "${reader.name}"`}, or revert the execution`,
      );
  }
}

const overlaps = (a: string, b: string): boolean =>
  a === '' || `${a}.`.startsWith(`${b}.`) || b.startsWith(`${a}.`);

function listLostOutputs(
  { snapshot }: ContinuationRequest,
  { at, status: { phase, outputs } }: LocatedAction,
): string[] {
  const declared = phase === 'Succeeded' ? Object.keys(resolveBody(snapshot, at).action.outputs ?? {}) : [];
  return [
    ...(hasTruncatedBody(outputs) ? ['httpResponse.body'] : []),
    ...declared.filter((name) => !Object.hasOwn(outputs?.values ?? {}, name)).map((name) => `values.${name}`),
  ];
}
