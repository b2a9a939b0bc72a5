/** Reads from the status of an undo which effects it has removed, and which remain. */
import type { UndoStageInput } from '../snapshot/run.js';
import type { ActionStatus, DRPlanExecution, StageStatus } from '../types.js';
import { WORK_NOT_UNDONE } from './job-work.js';
import { LEFT_IN_OTHER_CLUSTER } from './other-cluster.js';
import { LEFT_TO_ATTEMPT, OTHER_POD, positionOf } from './undo.js';

/** Skip reasons which mean that an item needs no undo or has already been undone. */
const SETTLED = new Set(['AlreadyUndone', 'NotExecuted', 'NoEffect', 'NothingToUndo', LEFT_TO_ATTEMPT]);

const isUndone = (action: ActionStatus): boolean =>
  action.phase === 'Succeeded'
    ? action.reason !== WORK_NOT_UNDONE && action.reason !== OTHER_POD
    : action.phase === 'Skipped' && SETTLED.has(action.reason ?? '');

function positions(
  index: number,
  status: StageStatus,
  wanted: (action: ActionStatus) => boolean,
  ofHooks = false,
): string[] {
  return (status.workflowExecutions ?? []).flatMap((item, workflow) =>
    (item.actionStatuses ?? []).flatMap((own, action) =>
      // The hooks of a Revert undo no recorded action, so they are counted apart.
      (own.hookType !== undefined) === ofHooks && wanted(own)
        ? [positionOf({ stage: index, workflow, action })]
        : [],
    ),
  );
}

/** Positions in a stage that this revert or an earlier one has undone, as far as any revert can. */
export const listUndonePositions = (index: number, status: StageStatus): string[] =>
  positions(
    index,
    status,
    ({ phase, reason }) =>
      phase === 'Succeeded' ||
      ['AlreadyUndone', LEFT_IN_OTHER_CLUSTER, LEFT_TO_ATTEMPT, OTHER_POD, WORK_NOT_UNDONE].includes(
        reason ?? '',
      ),
  );

/** Positions in a stage whose effect remains. */
export const listUnrevertedPositions = (index: number, status: StageStatus): string[] =>
  positions(index, status, (action) => !isUndone(action));

/** Positions in a stage whose effect no undo can remove, such as an HTTP request without a rollback. */
export const listIrreversiblePositions = (index: number, status: StageStatus): string[] =>
  positions(index, status, ({ reason }) => reason === 'NoRollback');

/** Positions in a stage whose Jobs are deleted, and of which only the work remains. */
export const listWorkPositions = (index: number, status: StageStatus): string[] =>
  positions(index, status, ({ reason }) => reason === WORK_NOT_UNDONE);

const STOPPED = new Set(['UndoStopped', 'Cancelled', 'Interrupted', 'MayHaveRun']);

/** What a later revert must know besides the undone positions. Empty lists are absent. */
export interface UndoRemainder {
  /** The rollback hooks that the undo planned and did not finish. */
  unfinishedHooks?: string[] | undefined;
  /** The rollbacks that have missed a pod. They do not run again, and never count as complete. */
  undoneElsewhere?: string[] | undefined;
}

export function reportUndoRemainder(
  stages: readonly Pick<UndoStageInput, 'index' | 'status'>[],
): UndoRemainder {
  const isUnfinished = ({ phase, reason = '' }: ActionStatus): boolean =>
    phase === 'Skipped' ? STOPPED.has(reason) : phase !== 'Succeeded';
  const unfinishedHooks = stages.flatMap(({ index, status }) => positions(index, status, isUnfinished, true));
  const undoneElsewhere = stages.flatMap(({ index, status }) =>
    positions(index, status, ({ reason }) => reason === OTHER_POD),
  );
  return {
    ...(unfinishedHooks.length > 0 && { unfinishedHooks }),
    ...(undoneElsewhere.length > 0 && { undoneElsewhere }),
  };
}

/** The reason of `FullyReverted=False` if nothing remains but what the user has skipped. */
export const ONLY_SKIPPED = 'SkippedByUser';

/** What a revert that has succeeded leaves in effect, unless its user has skipped all of that (S5.49). */
export function describeUnskippedRemains({ spec, status }: DRPlanExecution): string | undefined {
  if (spec.operationType !== 'Revert' || status?.phase !== 'Succeeded') return undefined;
  const result = status.conditions?.find(({ type }) => type === 'FullyReverted');
  if (result === undefined) return 'its status does not show that everything was undone';
  return result.status === 'True' || result.reason === ONLY_SKIPPED ? undefined : result.message;
}

export interface RevertReport extends UndoRemainder {
  undone: string[];
  unreverted: string[];
  /** Nothing but the work of Jobs is unreverted. */
  leavesOnlyWork?: true;
}

/** What a revert has undone and what it has not, as the bridge records it. */
export function buildRevertReport(stages: readonly StageStatus[]): RevertReport {
  const listAll = (list: typeof listWorkPositions): string[] =>
    stages.flatMap((stage, index) => list(index, stage));
  const [unreverted, work] = [listAll(listUnrevertedPositions), listAll(listWorkPositions)];
  // Only its undo shows that a nested plan has left such work, so the revert that resumes this one must repeat it.
  const repeated = stages.some(({ phase }) => phase === 'Failed')
    ? listAll((index, status) =>
        positions(index, status, ({ type, reason }) => type === 'Plan' && reason === WORK_NOT_UNDONE),
      )
    : [];
  return {
    ...reportUndoRemainder(stages.map((status, index) => ({ index, status }))),
    undone: listAll(listUndonePositions).filter((position) => !repeated.includes(position)),
    unreverted,
    ...(work.length > 0 && work.length === unreverted.length && { leavesOnlyWork: true }),
  };
}
