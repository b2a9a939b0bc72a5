/** Records the end of a run that could not report it, because it was closed externally or its Temporal was lost. */
import { parseCancelAnnotation } from '../../../api/core/cancel.js';
import { isTerminalItem } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { EndReason } from '../../../api/plan/reasons/properties.js';
import type { RunDescription } from '../../../temporal/runs.js';
import type { RunProgress } from '../../../workflows/plan/contract.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { findCancelRequester } from '../steering/cancel.js';
import { executionLogFields } from '../log-fields.js';
import { executionIdentityOf, formatTemporalIdentity } from '../start/identity.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { buildBaseUpdate } from './base-update.js';
import { concludeExecution } from './conclude.js';
import type { ConcludeDeps } from './conclude.js';
import { setProgressing } from './progressing.js';
import { endOrphanedStages } from './end-stages.js';
import type { StagesEnd } from './end-stages.js';

const STAGES_POLL_MS = 2_000;

export type EndedRunDeps = ConcludeDeps &
  Pick<DrDeps, 'cluster' | 'isAdmitted' | 'runs' | 'sealer' | 'settings'>;

type StagesOver = Extract<StagesEnd, { kind: 'over' }>;

/**
 * Records the end of a closed run, once its stages have also closed and their interrupted actions are settled.
 *
 * @returns the requeue delay in milliseconds while part of the run is still active
 */
export async function concludeClosedRun(
  deps: EndedRunDeps,
  execution: CachedExecution,
  run: RunDescription,
): Promise<number | undefined> {
  const stages = await endStagesOfClosedRun(deps, execution, run);
  if (stages.kind === 'acting') {
    const by = findTerminationRequest(deps, execution) === undefined ? ' externally' : '';
    await setProgressing(deps, execution, {
      status: 'False',
      reason: 'Settling',
      message: `the run was ${STATE_DESCRIPTIONS[run.state]}${by}; waiting for ${stages.message}`,
    });
    return STAGES_POLL_MS;
  }
  await concludeExecution(deps, execution, await buildFinalUpdate(deps, execution, run, stages));
  return undefined;
}

/** Records the end of a run that Temporal no longer has, or whose Temporal a user has declared permanently lost. */
export async function concludeLostRun(
  deps: EndedRunDeps,
  execution: CachedExecution,
  workflowId: string,
): Promise<void> {
  const isGivenUp = parseCancelAnnotation(execution.metadata.annotations) === 'temporalLost';
  const why = isGivenUp
    ? `run "${workflowId}" was in ${formatTemporalIdentity(execution.status?.temporal)}, which ${findCancelRequester(deps, execution) ?? 'a user'} declared permanently lost`
    : `workflow "${workflowId}" was started but no longer exists in Temporal`;
  await concludeUnobservedRun(deps, execution, {
    reason: 'RunLost',
    message: `${why}; check what its actions have done, then revert this execution or create a new one`,
  });
}

/** Records the end of a run from its last status, without settling anything. */
export const concludeUnobservedRun = (
  deps: EndedRunDeps,
  execution: CachedExecution,
  why: Refusal<EndReason>,
): Promise<void> =>
  concludeExecution(deps, execution, { ...buildBaseUpdate(deps, execution), phase: 'Failed', ...why });

/** Ends the stages of a closed run. A run that completed normally has already waited for them. */
async function endStagesOfClosedRun(
  deps: EndedRunDeps,
  execution: CachedExecution,
  run: RunDescription,
): Promise<StagesEnd> {
  if (run.state === 'Completed') return { kind: 'over', stages: [], undone: [], unsettled: [] };
  const stages = execution.status?.stageStatuses ?? [];
  const shown = {
    operation: executionIdentityOf(execution).operation,
    stages,
    fields: executionLogFields(execution),
  };
  const { bounds, taskWaitMs } = deps.settings;
  return endOrphanedStages({ ...deps, bounds, taskWaitMs }, run, shown, Date.now());
}

/** Returns the termination request on the execution and its author, or undefined if there is none. */
function findTerminationRequest(
  deps: EndedRunDeps,
  execution: CachedExecution,
): { requestedBy?: string } | undefined {
  if (parseCancelAnnotation(execution.metadata.annotations) !== 'terminate') return undefined;
  const requestedBy = findCancelRequester(deps, execution);
  return requestedBy === undefined ? {} : { requestedBy };
}

/** Builds the final update for a run that completed or was closed externally. */
async function buildFinalUpdate(
  deps: EndedRunDeps,
  execution: CachedExecution,
  run: RunDescription,
  own: StagesOver,
): Promise<FinishUpdate> {
  const { runs } = deps;
  // A closed run still answers queries as long as a worker can replay its history.
  const progress: RunProgress | undefined = await runs.progress(run.workflowId, { runId: run.runId });
  const termination = findTerminationRequest(deps, execution);
  const time = (run.closeTime ?? new Date()).toISOString();
  const cancelRequest =
    progress?.cancelRequest ?? (termination && { ...termination, via: 'Annotation', time });
  const base = {
    ...buildBaseUpdate(deps, execution, run),
    stages: [
      ...own.stages,
      ...(progress?.stages ?? []).flatMap((stage, index) =>
        isTerminalItem(stage.phase) ? [{ index, status: stage }] : [],
      ),
    ],
    ...(own.undone.length > 0 && { undone: own.undone }),
    ...(cancelRequest !== undefined && { cancelRequest }),
  };
  if (run.state === 'Completed') {
    const { phase, reason, message } = await runs.result(run.workflowId, run.runId);
    return { ...base, phase, reason, message };
  }
  const by =
    termination === undefined ? 'externally' : `at the request of ${termination.requestedBy ?? 'a user'}`;
  const unsettled = own.unsettled.map((what) => `; ${what}`).join('');
  const message = `Temporal workflow "${run.workflowId}" was ${STATE_DESCRIPTIONS[run.state]} ${by}${unsettled}; check what the interrupted actions have done, then revert this execution or create a new one`;
  return run.state === 'Cancelled'
    ? { ...base, phase: 'Cancelled', reason: 'Cancelled', message: 'the run was cancelled' }
    : { ...base, phase: 'Failed', reason: 'RunTerminated', message };
}

const STATE_DESCRIPTIONS: Record<RunDescription['state'], string> = {
  Running: 'ended',
  Completed: 'completed',
  Failed: 'failed',
  Cancelled: 'cancelled',
  Terminated: 'terminated',
  TimedOut: 'timed out',
};
