/** Builds the final status of a run whose site was lost (S10.6). */
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalItem } from '../../../api/core/phase.js';
import { closeStage, lastOrderOf } from '../../../api/plan/progress.js';
import { PASSED_OVER } from '../../../api/plan/reasons/properties.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type {
  ActionStatus,
  DRPlanExecution,
  DRPlanExecutionStatus,
  StageStatus,
} from '../../../api/plan/types.js';
import { isFinished, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { formatActions } from '../../../api/plan/undo/revert-choices.js';
import { buildRevertReport } from '../../../api/plan/undo/report.js';
import { planUndo } from '../../../api/plan/undo/undo.js';
import type { AttemptRecord, RunRecord } from '../../../workflows/plan/contract/journal.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { assignUndoOrder, findPositionsBefore } from '../../../crd-bridge/plan/continuation/order.js';
import { isHarmless } from '../../../crd-bridge/plan/continuation/treatment.js';
import { executionIdentityOf } from '../../../crd-bridge/plan/start/identity.js';
import { buildBaseUpdate } from '../../../crd-bridge/plan/status/base-update.js';
import { applyFinish, refusedStatus } from '../../../crd-bridge/plan/status/projection.js';
import { applyRevertToTarget } from '../../../crd-bridge/plan/status/revert-end.js';
import { markContinuedUnseen, markUnobserved } from '../../../crd-bridge/plan/status/unobserved.js';
import { replayRecords } from './replay.js';
import { restoreReadValues } from './read-values.js';

export interface InterruptedRun {
  /** With the status from {@link findLastStatus}. */
  execution: DRPlanExecution;
  records: readonly RunRecord[];
  /** Undefined if its snapshot is lost. */
  inputs: readonly StageInput[] | undefined;
  /** For a Revert: the stages of its target. */
  forward?: readonly StageStatus[];
  /** Whether any record of the journal could not be read. */
  hasDamage: boolean;
}

/** The status that the bridge has copied or, if the run was faster, the one with which it started. */
export function findLastStatus(
  { status }: DRPlanExecution,
  records: readonly RunRecord[],
): DRPlanExecutionStatus | undefined {
  return status?.temporal === undefined ? (findStart(records) ?? status) : status;
}

function findStart(records: readonly RunRecord[]): DRPlanExecutionStatus | undefined {
  const digest = records.find((record) => record.kind !== 'start')?.snapshot;
  const starts = records.flatMap((record) => (record.kind === 'start' ? record.status : []));
  return starts.find(({ snapshotRef }) => snapshotRef?.digest === (digest ?? snapshotRef?.digest));
}

/** Whether an action without a record did not happen. Without its start, the run has written to another bucket. */
export const hasCompleteRecords = ({ execution, records, inputs, hasDamage }: InterruptedRun): boolean =>
  !hasDamage &&
  inputs !== undefined &&
  findStart(records) !== undefined &&
  [execution, ...records.filter((record) => record.kind === 'start')].every(
    ({ status }) => status?.journal?.mode === 'Required',
  );

const ENDINGS = {
  complete: {
    reason: 'SiteLost',
    message: 'the site that ran it was lost, and the journal has every action that had started',
  },
  withGaps: {
    reason: 'JournalGap',
    message: 'the site that ran it was lost, and the journal may lack its last actions; check their targets',
  },
  unstarted: {
    reason: 'RestoredCopy',
    message:
      'the site was lost, and the journal has no start of this execution; to run the plan, create a new one',
  },
} as const;

export interface ConcludedRun {
  status: DRPlanExecutionStatus;
  /** The steps of its own rollback that may have run. Status has them only in its message. */
  undoInDoubt?: PlacedAction[] | undefined;
}

export function concludeInterruptedRun(run: InterruptedRun, now: string): ConcludedRun {
  const { execution, inputs = [] } = run;
  const { status } = execution;
  if (status?.temporal === undefined)
    return {
      status: refusedStatus(status, { ...ENDINGS.unstarted, phase: 'Failed', generation: undefined }, now),
    };

  const isComplete = hasCompleteRecords(run);
  const isRevert = execution.spec.operationType === 'Revert';
  const attempts = run.records.filter((record) => record.kind !== 'start');
  const records = attempts.filter(({ isUndo }) => isUndo === isRevert);
  const initial = isComplete ? findStart(run.records)?.stageStatuses : undefined;
  const replayed = replayRecords(status.stageStatuses ?? [], {
    records,
    initial,
    ...(isRevert ? { forward: run.forward } : { inputs }),
  });
  if (!isRevert) {
    restoreReadValues(replayed, inputs, records);
    orderEffects(replayed, inputs);
  }
  const passed = isRevert ? [] : listPassedOver(replayed, inputs, records);
  // A continuation treats an `Interrupted` cluster as one that may have been changed.
  const unstarted = isComplete && !isRevert ? ENDINGS.complete.reason : undefined;
  const stages = replayed.map((stage) =>
    closeLostStage(isComplete ? stage : markUnobserved(stage), now, unstarted),
  );

  for (const { position, status: action } of listPlacedActions(stages))
    if (passed.includes(position)) markPassedOver(action);

  const ending = isComplete ? ENDINGS.complete : ENDINGS.withGaps;
  const { undoInDoubt, ...undo }: ReplayedUndo = isRevert
    ? buildRevertReport(stages)
    : replayRollback(run, stages, now, ending.message);
  const update = {
    ...buildBaseUpdate({ cluster: '' }, execution),
    phase: 'Failed' as const,
    completionTime: now,
    ...ending,
    ...undo,
  };
  return { status: applyFinish({ ...status, stageStatuses: stages }, update) ?? status, undoInDoubt };
}

const closeLostStage = (stage: StageStatus, at: string, unstarted = 'Interrupted'): StageStatus =>
  closeStage(stage, {
    at,
    running: { reason: 'Interrupted', message: 'the site was lost while this was running' },
    pending: { reason: unstarted, message: 'the site was lost, and the journal has no start of this' },
  });

/** The workers' clocks order only the steps that the plan leaves unordered. */
function orderEffects(stages: StageStatus[], inputs: readonly StageInput[]): void {
  const numberByTime = (items: Pick<StageStatus, 'order' | 'completionTime'>[]): void => {
    let last = lastOrderOf(items);
    const ended = items.filter(
      ({ order, completionTime }) => order === undefined && completionTime !== undefined,
    );
    for (const item of ended.sort(
      (a, b) => Date.parse(a.completionTime ?? '') - Date.parse(b.completionTime ?? ''),
    ))
      item.order = last += 1;
  };
  numberByTime(stages);
  for (const stage of stages) numberByTime(listPlacedActions([stage]).map(({ status }) => status));
  assignUndoOrder(
    inputs.flatMap((input) =>
      stages.slice(input.index, input.index + 1).map((carried) => ({ ...input, carried })),
    ),
  );
}

/** The run has gone past these actions, and only its lost history shows whether a user had skipped them. */
function listPassedOver(
  stages: readonly StageStatus[],
  inputs: readonly StageInput[],
  records: readonly AttemptRecord[],
): string[] {
  const started = records.filter(({ kind }) => kind === 'intent').map(({ at }) => at);
  return [...findPositionsBefore(inputs, started)].filter((position) => {
    const { stage = -1, workflow = -1, action = -1 } = parsePosition(position) ?? {};
    const use = stages[stage]?.workflowExecutions?.[workflow];
    const [status, input] = [
      use?.actionStatuses?.[action],
      inputs[stage]?.workflows[workflow]?.actions[action],
    ];
    if (status === undefined || input === undefined || isTerminalItem(use?.phase ?? '')) return false;
    if (isFinished(status) || input.skip !== undefined || isHarmless({ input, status })) return false;
    // In a batch, one cluster can be ahead of the others.
    const beyondBatch = started.filter(
      (at) => at.stage !== stage || at.workflow !== workflow || at.cluster === undefined,
    );
    return input.perCluster === undefined || findPositionsBefore(inputs, beyondBatch).has(position);
  });
}

function markPassedOver(action: ActionStatus): void {
  const failure =
    action.phase === 'Failed' && action.reason !== 'Interrupted' ? `${action.message ?? 'it failed'}; ` : '';
  action.reason = PASSED_OVER;
  action.message = `${failure}the run went on to later steps, and the journal does not show how this one ended`;
}

type ReplayedUndo = Pick<ConcludedRun, 'undoInDoubt'> &
  Partial<Pick<FinishUpdate, 'undone' | 'undoneElsewhere' | 'unfinishedHooks' | 'rolledBack' | 'message'>>;

/** The part of a rollback within the run, or of a drill's clean-up, that had been done. */
function replayRollback(
  { execution, records: all, inputs = [] }: InterruptedRun,
  statuses: readonly StageStatus[],
  now: string,
  message: string,
): ReplayedUndo {
  const records = all.filter((record): record is AttemptRecord => record.kind !== 'start' && record.isUndo);
  if (records.length === 0) return {};
  const planned = planUndo({ stages: inputs, statuses, undone: [], hasFixedOrder: true });
  const known = statuses.map(
    ({ name }, index) => planned.find((stage) => stage.index === index)?.status ?? { name, phase: 'Skipped' },
  );
  const replayed = replayRecords(known, { records, forward: statuses, initial: undefined }).map((stage) =>
    closeLostStage(stage, now),
  );
  const { undone, undoneElsewhere, unfinishedHooks } = buildRevertReport(replayed);
  const doubts = listPlacedActions(replayed).filter(
    ({ status }) => status.phase === 'Failed' && mayHaveEffect(status),
  );
  const rolledBack = {
    complete: false,
    message: 'the site was lost during the rollback; revert this execution to finish it',
  };
  return {
    undone,
    undoneElsewhere,
    unfinishedHooks,
    undoInDoubt: doubts,
    ...(doubts.length > 0 && { message: `${message}; undo in doubt: ${formatActions(doubts)}` }),
    ...(execution.status?.drillCoverage === undefined && { rolledBack }),
  };
}

/** For the predecessor of a continuation whose start a gap in the journal may hide. */
export const applyUnseenContinuation = (
  { continuedBy: _, ...earlier }: DRPlanExecutionStatus,
  name: string,
): DRPlanExecutionStatus => ({
  ...earlier,
  reason: ENDINGS.withGaps.reason,
  message: `execution "${name}" may have continued or repeated it during a gap in the journal; check the targets of its unfinished actions`,
  stageStatuses: earlier.stageStatuses?.map(markContinuedUnseen),
});

/** For the target of a revert whose start a gap may hide. A continuation would keep steps that may be undone. */
export function applyUnseenRevert(
  target: DRPlanExecutionStatus,
  revert: DRPlanExecution,
  now: string,
): DRPlanExecutionStatus {
  if (target.revertedBy !== undefined) return target;
  const run = executionIdentityOf(revert);
  const end = {
    run,
    phase: 'Failed' as const,
    message: `execution "${run.name}" may have reverted it during a gap in the journal; check its targets, and revert it again`,
    completionTime: now,
    unfinishedHooks: target.unfinishedHooks,
  };
  return applyRevertToTarget(target, end, { apiVersion: API_VERSION, kind: 'DRPlanExecution' });
}

/** What an interrupted run has changed in the status of the execution that it undoes or continues. */
export function applyToEarlierRun(
  earlier: DRPlanExecutionStatus,
  later: DRPlanExecution,
): DRPlanExecutionStatus {
  const run = executionIdentityOf(later);
  const { stageStatuses = [], message = '', completionTime = '', temporal } = later.status ?? {};
  if (temporal === undefined) return earlier;
  if (run.operation === 'Execute') return { ...earlier, continuedBy: { name: run.name, uid: run.uid } };
  // The revert had already recorded its end here.
  if (earlier.revertedBy?.uid === run.uid) return earlier;
  const end = { run, phase: 'Failed' as const, message, completionTime, ...buildRevertReport(stageStatuses) };
  return applyRevertToTarget(earlier, end, {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    stages: stageStatuses,
  });
}
