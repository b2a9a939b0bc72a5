/**
 * Projects a run's state onto an execution's status. These are pure functions from status to status. Late, lost,
 * duplicate and reordered updates all converge to the same result (S6.5).
 */
import { isTerminalExecution, isTerminalItem } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { formatElapsed, closeStage, summarizeStages, workflowLabel } from '../../../api/plan/progress.js';
import { hasUnknownEnd } from '../../../api/plan/reasons/properties.js';
import { flatMapActions } from '../../../api/plan/status-actions.js';
import { listWaitingWorkflows } from '../../../api/plan/steering/targets.js';
import type { ActionStatus, DRPlanExecutionStatus, StageStatus } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { FinishUpdate, MirrorUpdate } from '../../../workflows/plan/contract/updates.js';
import { findCondition, setCondition } from '../../core/status/conditions.js';
import type { ConditionUpdate } from '../../core/status/conditions.js';
import { closeProposal } from '../proposals/status.js';
import { mergeStages } from './merge-stages.js';
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { formatUnconfirmedSuffix, buildFullyRevertedCondition, withReadBack } from './revert-end.js';
import { fitStatus } from './size-guard.js';
import { REASONS_CLEARED_BY_UPDATE } from './stall.js';
import { withUnconfirmedStops, listUnconfirmedLocations } from './stop-unconfirmed.js';
import { countDrillCoverage } from '../../../api/plan/drill/fenced.js';
import { withDrillResult } from '../drill/result.js';
import { withInterventions, withWaitingState } from '../steering/projection.js';
import { withAbandonedActions } from '../preemption/abandoned.js';
import { withUnreachable } from './unreachable.js';
import { markUnobserved } from './unobserved.js';
import { EFFECTS_HOLD } from '../../../api/plan/read-back/names.js';
import { DRILL_INCOMPLETE } from '../../../api/plan/drill/incomplete.js';
import { MAX_ACCEPT_ENTRIES, type ConsentRefusal } from '../../../api/plan/consent.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';

function withConditions(
  status: DRPlanExecutionStatus,
  updates: readonly Omit<ConditionUpdate, 'observedGeneration'>[],
  now: string,
): DRPlanExecutionStatus {
  let { conditions } = status;
  for (const update of updates) {
    const observedGeneration = status.observedGeneration;
    conditions = setCondition(
      conditions,
      { ...update, ...(observedGeneration !== undefined && { observedGeneration }) },
      now,
    );
  }
  return { ...status, ...(conditions !== undefined && { conditions }) };
}

/** Builds the status of an execution that is waiting to start. */
export function waitingStatus(
  status: DRPlanExecutionStatus | undefined,
  input: { reason: string; message: string; generation: number | undefined },
  now: string,
): DRPlanExecutionStatus {
  return withConditions(
    {
      ...status,
      phase: 'Pending',
      message: input.message,
      ...(input.generation !== undefined && { observedGeneration: input.generation }),
    },
    [
      { type: 'Succeeded', status: 'Unknown', reason: input.reason, message: input.message },
      { type: 'Progressing', status: 'False', reason: input.reason, message: input.message },
    ],
    now,
  );
}

/** Builds the status of an execution whose run has just started. */
export function startedStatus(
  status: DRPlanExecutionStatus | undefined,
  input: {
    startTime: string;
    generation: number | undefined;
    stages: StageStatus[];
    run: RunIdentity;
    temporal: NonNullable<DRPlanExecutionStatus['temporal']>;
    message: string;
    /** Why a drill leaves out actions. */
    leftOut?: string | undefined;
  },
): DRPlanExecutionStatus {
  const { stages, temporal, startTime, message, run, leftOut } = input;
  const next = withConditions(
    {
      ...status,
      phase: 'Running',
      startTime,
      stageStatuses: stages,
      summary: summarizeStages(stages),
      ...(input.generation !== undefined && { observedGeneration: input.generation }),
      temporal,
      snapshotRef: { name: run.snapshot.name, digest: run.snapshot.digest },
      ...(run.journal !== undefined && { journal: { mode: run.journal.mode, claim: run.journal.claim } }),
      ...(run.fence !== undefined &&
        run.operation === 'Execute' && { drillCoverage: countDrillCoverage([]) }),
    },
    [
      { type: 'Succeeded', status: 'Unknown', reason: 'Running', message },
      { type: 'Finished', status: 'False', reason: 'Running', message },
      { type: 'Progressing', status: 'True', reason: 'Running', message },
      ...(leftOut === undefined
        ? []
        : [{ type: DRILL_INCOMPLETE, status: 'True' as const, reason: 'InUseByRealRuns', message: leftOut }]),
    ],
    startTime,
  );
  delete next.message;
  return fitStatus(next);
}

/** Builds the status of an execution that ends without having run. */
export function refusedStatus(
  status: DRPlanExecutionStatus | undefined,
  refusal: Refusal &
    Pick<ConsentRefusal, 'unaccepted'> & { phase: 'Failed' | 'Cancelled'; generation: number | undefined },
  now: string,
): DRPlanExecutionStatus {
  return endedStatus(
    {
      ...closeProposal(status, refusal, now),
      ...(refusal.unaccepted !== undefined && { unaccepted: refusal.unaccepted }),
      ...(refusal.generation !== undefined && { observedGeneration: refusal.generation }),
    },
    {
      phase: refusal.phase,
      reason: refusal.reason,
      message: refusal.message,
      completionTime: now,
      // Any stages left in status from earlier never finished.
      unfinished: {
        running: { reason: 'Interrupted', message: refusal.message },
        pending: { reason: refusal.reason, message: 'the execution ended before this started' },
      },
    },
  );
}

interface Ending {
  phase: 'Succeeded' | 'Failed' | 'Cancelled';
  reason: string;
  message: string;
  startTime?: string;
  completionTime: string;
  unfinished: { running: { reason: string; message: string }; pending: { reason: string; message: string } };
}

/**
 * In a terminal status, every item has ended, the counters add up, and all timestamps and conditions are set (S5.22).
 */
function endedStatus(
  { waitingFor: _, holdUntil: __, unreachable: ___, waits: ____, ...status }: DRPlanExecutionStatus,
  ending: Ending,
): DRPlanExecutionStatus {
  const { phase, reason, message, completionTime } = ending;
  const startTime = status.startTime ?? ending.startTime;
  const stages = (status.stageStatuses ?? []).map((stage) =>
    hasEnded(stage)
      ? stage
      : closeStage(hasUnknownEnd(reason) ? markUnobserved(stage) : stage, {
          at: completionTime,
          ...ending.unfinished,
        }),
  );
  const succeeded = phase === 'Succeeded';
  return withConditions(
    {
      ...status,
      phase,
      reason,
      message,
      ...(startTime !== undefined && { startTime, duration: formatElapsed(startTime, completionTime) }),
      completionTime,
      ...(status.stageStatuses !== undefined && { stageStatuses: stages }),
      summary: summarizeStages(stages),
    },
    [
      { type: 'Succeeded', status: succeeded ? 'True' : 'False', reason, message },
      { type: 'Finished', status: 'True', reason: phase, message },
      { type: 'Progressing', status: 'False', reason: phase, message },
    ],
    completionTime,
  );
}

/** Whether a stage and everything in it has ended. */
const hasEnded = (stage: StageStatus): boolean =>
  isClosed(stage) &&
  (stage.workflowExecutions ?? []).every(
    (workflow) => isClosed(workflow) && (workflow.actionStatuses ?? []).every(isClosed),
  );
const isClosed = (item: { phase: string; completionTime?: string | undefined }): boolean =>
  isTerminalItem(item.phase) && item.completionTime !== undefined;

/**
 * Applies a progress update to status. It ignores updates after the end, updates with an older sequence number from the
 * same source, and updates to a finished stage.
 *
 * @returns undefined if the update contains nothing new
 */
export function applyMirror(
  status: DRPlanExecutionStatus,
  update: MirrorUpdate,
  now: string,
): DRPlanExecutionStatus | undefined {
  if (isTerminalExecution(status.phase)) return undefined;
  // The results of requests count even in an update that is otherwise out of date.
  const audited = withInterventions(status, update.interventions);
  const next = applyProgress(audited, update, now) ?? audited;
  const { run, undoing } = update;
  if (next === status && undoing === undefined) return undefined;
  return fitStatus(
    withWaitingState(withAbandonedActions(withUnreachable(next, status, undoing), run, undoing), now),
  );
}

function applyProgress(
  { holdUntil: heldUntil, ...status }: DRPlanExecutionStatus,
  update: MirrorUpdate,
  now: string,
): DRPlanExecutionStatus | undefined {
  const holdUntil = update.from === 'run' ? update.holdUntil : heldUntil;
  if (update.from === 'run' && update.sequence <= (status.sequence ?? 0)) return undefined;
  const stages = mergeStages(status.stageStatuses ?? [], update, now);
  if (update.from !== 'run' && stages === undefined) return undefined;
  const stageStatuses = stages ?? status.stageStatuses ?? [];
  const next: DRPlanExecutionStatus = {
    ...status,
    stageStatuses,
    summary: summarizeStages(stageStatuses),
    ...(update.from === 'run' && { sequence: update.sequence }),
    ...(update.cancelRequest !== undefined && { cancelRequest: update.cancelRequest }),
    ...(update.message !== undefined && { message: update.message }),
    ...(holdUntil !== undefined && { holdUntil }),
    ...(update.preflight !== undefined && { preflight: update.preflight }),
    ...(status.drillCoverage !== undefined && { drillCoverage: countDrillCoverage(stageStatuses) }),
  };
  return mirrorConditions(withUnconfirmedStops(next, stageStatuses, now), update, now, status.stageStatuses);
}

function mirrorConditions(
  status: DRPlanExecutionStatus,
  update: MirrorUpdate,
  now: string,
  stagesBefore: readonly StageStatus[] = [],
): DRPlanExecutionStatus {
  const progressing = findCondition(status.conditions, 'Progressing');
  const showPause = (stage: string, cause = ''): DRPlanExecutionStatus => {
    const message = `stage "${stage}" is waiting for a decision (retry, skip or abort): ${cause}`;
    return withConditions(status, [{ type: 'Progressing', status: 'False', reason: 'Paused', message }], now);
  };
  if (update.paused !== undefined) return showPause(update.paused.stage, update.paused.message);
  if (update.cancelRequest !== undefined && progressing?.reason !== 'Cancelling') {
    const message = update.message ?? 'cancelling';
    return withConditions(
      status,
      [{ type: 'Progressing', status: 'True', reason: 'Cancelling', message }],
      now,
    );
  }
  if (progressing?.reason === 'Paused' && update.from !== 'run') {
    const [other] = listWaitingWorkflows(status.stageStatuses ?? []);
    const hasResumed = listWaitingWorkflows(stagesBefore.slice(update.from, update.from + 1)).length > 0;
    if (other !== undefined) return hasResumed ? showPause(other.stage, other.failed[0]?.message) : status;
  } else if (!REASONS_CLEARED_BY_UPDATE.has(progressing?.reason ?? '')) return status;
  return withConditions(
    status,
    [{ type: 'Progressing', status: 'True', reason: 'Running', message: 'the run is progressing' }],
    now,
  );
}

function listUnaccepted({ unaccepted = [] }: FinishUpdate, stages: readonly StageStatus[]): string[] {
  const ofSteps = listActionStatuses(stages).flatMap(({ outputs }) => outputs?.unaccepted ?? []);
  return [...new Set([...unaccepted, ...ofSteps])].slice(0, MAX_ACCEPT_ENTRIES);
}

/**
 * Applies the final update of a run to status.
 *
 * @returns undefined if the execution has already ended
 */
export function applyFinish(
  status: DRPlanExecutionStatus,
  update: FinishUpdate,
): DRPlanExecutionStatus | undefined {
  if (isTerminalExecution(status.phase)) return undefined;
  const known = status.stageStatuses ?? [];
  const stages = mergeStages(known, { ...update, from: 'run' }, update.completionTime) ?? known;
  const revert = update.run.operation === 'Revert';
  const undone = [...new Set([...(status.undone ?? []), ...rolledBackPositions(update, stages)])];
  const unaccepted = listUnaccepted(update, stages);
  const ended = endedStatus(
    {
      ...withInterventions(status, update.interventions),
      ...(unaccepted.length > 0 && { unaccepted }),
      ...(update.preflight !== undefined && { preflight: update.preflight }),
      stageStatuses: [...stages],
      sequence: update.sequence,
      snapshotRef: { name: update.run.snapshot.name, digest: update.run.snapshot.digest },
      // The run was reset, and it ended before the bridge noticed.
      ...(update.runId !== undefined &&
        status.temporal !== undefined && { temporal: { ...status.temporal, runId: update.runId } }),
      ...(update.cancelRequest !== undefined && { cancelRequest: update.cancelRequest }),
      ...(revert && update.unreverted !== undefined && { unreverted: update.unreverted.slice(0, 256) }),
      ...(!revert && undone.length > 0 && { undone }),
      ...(!revert && update.undoneElsewhere !== undefined && { undoneElsewhere: update.undoneElsewhere }),
      ...(!revert && update.unfinishedHooks !== undefined && { unfinishedHooks: update.unfinishedHooks }),
      ...(update.undoMayRun === true && { undoMayRun: true }),
    },
    {
      ...update,
      ...(status.preemptedBy !== undefined && update.phase === 'Cancelled' && { reason: 'Preempted' }),
      unfinished: {
        running: { reason: 'Interrupted', message: 'the run ended while this was running' },
        pending: { reason: 'Interrupted', message: 'the run ended before this started' },
      },
    },
  );
  const conditions: Omit<ConditionUpdate, 'observedGeneration'>[] = [];
  if (revert) conditions.push(buildFullyRevertedCondition(update, listUnconfirmedLocations(stages), stages));
  else if (update.rolledBack !== undefined)
    conditions.push(buildRolledBackCondition(update.rolledBack, update));
  else if (update.readBack !== undefined) conditions.push({ type: EFFECTS_HOLD, ...update.readBack });
  const concluded = withConditions(
    withUnconfirmedStops(
      withAbandonedActions(ended, update.run),
      stages,
      update.completionTime,
      update.rolledBack?.stopUnconfirmed,
    ),
    conditions,
    update.completionTime,
  );
  return fitStatus(withDrillResult(concluded, update.cleanUp));
}

function buildRolledBackCondition(
  { stopUnconfirmed = [], leavesOnlyWork, ...own }: NonNullable<FinishUpdate['rolledBack']>,
  { readBack }: FinishUpdate,
): Omit<ConditionUpdate, 'observedGeneration'> {
  const { complete, message } = withReadBack(own, readBack);
  return {
    type: 'RolledBack',
    status: complete ? 'True' : 'False',
    reason: complete
      ? 'RolledBack'
      : leavesOnlyWork && readBack?.status !== 'False'
        ? WORK_NOT_UNDONE
        : 'RollbackIncomplete',
    message: `${message}${complete ? formatUnconfirmedSuffix(stopUnconfirmed) : ''}`,
  };
}

function rolledBackPositions(update: FinishUpdate, stages: readonly StageStatus[]): string[] {
  if (update.run.operation === 'Revert') return [];
  if (update.undone !== undefined) return update.undone;
  if (update.rolledBack?.complete !== true) return [];
  return flatMapActions(stages, ({ phase }, at) => (phase === 'Succeeded' || phase === 'Failed' ? at : []));
}

/** A failed action, to be recorded as an event. */
export interface FailedAction {
  /** Position and round. Distinguishes different failures, but not repeated reports of the same one. */
  key: string;
  stage: string;
  workflow: string;
  action: ActionStatus;
}

const hasFailed = (action: ActionStatus | undefined): boolean =>
  action?.phase === 'Failed' ||
  ['ToleratedInEmergency', 'ShellMissing', 'OtherPod'].includes(action?.reason ?? '');

/** Returns the actions that failed, or ended with a warning, between two versions of a status. */
export function findNewFailures(
  before: DRPlanExecutionStatus | undefined,
  after: DRPlanExecutionStatus,
): FailedAction[] {
  const failures: FailedAction[] = [];
  after.stageStatuses?.forEach((stage, s) => {
    const old = before?.stageStatuses?.[s];
    if (old === stage) return;
    stage.workflowExecutions?.forEach((workflow, w) => {
      workflow.actionStatuses?.forEach((action, a) => {
        const previous = old?.workflowExecutions?.[w]?.actionStatuses?.[a];
        if (!hasFailed(action) || (hasFailed(previous) && previous?.round === action.round)) return;
        failures.push({
          key: `${positionOf({ stage: s, workflow: w, action: a })}/${action.round ?? 0}`,
          stage: stage.name,
          workflow: workflowLabel(workflow),
          action,
        });
      });
    });
  });
  return failures;
}
