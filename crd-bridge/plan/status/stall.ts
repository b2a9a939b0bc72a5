/** Diagnoses why an open run is not progressing, from Temporal's description of it. */
import { truncateWithEllipsis } from '../../../api/core/text.js';
import type { RunDescription } from '../../../temporal/runs.js';
import { TRANSIENT_PROBLEM_REASONS } from '../../core/reconcile-problem.js';

/** Added to the threshold before the next poll, because task timestamps have a resolution of one second. */
const ROUNDING_MS = 1_000;

/** The reason and message of the Progressing condition of a stalled run. */
export interface RunStall {
  reason: 'NoWorker' | 'NoSiteWorker' | 'WorkersBusy' | 'WorkflowTaskFailing' | 'ActivityFailing';
  message: string;
}

/**
 * The run is progressing (`moves`) or stalled (`stands`). `againMs` is set if the next poll should come sooner than
 * usual.
 */
export type RunDiagnosis = { kind: 'moves'; againMs?: number } | { kind: 'stands'; stall: RunStall };

const CLEARED_BY_EITHER = [
  'NoWorker',
  'NoSiteWorker',
  'WorkersBusy',
  'ActivityFailing',
  'TemporalMismatch',
  ...TRANSIENT_PROBLEM_REASONS,
];

/**
 * Reasons of the Progressing condition that any update from the run clears, because a worker has picked up its task.
 */
export const REASONS_CLEARED_BY_UPDATE: ReadonlySet<string> = new Set([
  ...CLEARED_BY_EITHER,
  'SealKeyUnknown',
]);

/** Reasons of the Progressing condition that are cleared when a poll of the run finds no problem. */
export const REASONS_CLEARED_BY_POLL: ReadonlySet<string> = new Set([
  ...CLEARED_BY_EITHER,
  'WorkflowTaskFailing',
]);

/**
 * Determines whether an open run is stalled.
 *
 * @param doesWorkerRespond whether a worker currently answers queries for this run. Busy workers and missing workers
 *   are otherwise indistinguishable.
 * @param options.now milliseconds since the Unix epoch
 * @param options.taskWaitMs a task that no worker has picked up for this long is reported (S5.50)
 */
export async function diagnoseOpenRun(
  run: RunDescription,
  doesWorkerRespond: () => Promise<boolean>,
  { now, taskWaitMs }: { now: number; taskWaitMs: number },
): Promise<RunDiagnosis> {
  const { workflowId, waiting, failing, failingActivity, build } = run;
  if (failing !== undefined) {
    const since = failing.since.toISOString();
    const which = build === undefined ? '' : `, "${build.buildId}"`;
    return {
      kind: 'stands',
      stall: {
        reason: 'WorkflowTaskFailing',
        message: `the workflow task of "${failing.workflowId}" has been failing since ${since}: ${truncateWithEllipsis(failing.message, MAX_MESSAGE)}; cancelling has no effect until it succeeds; run a worker of the build that started the run${which}, or end the run with ${terminateHint(run)}`,
      },
    };
  }
  const waitedMs = waiting === undefined ? 0 : now - waiting.since.getTime();
  if (failingActivity !== undefined && waitedMs < taskWaitMs)
    return { kind: 'stands', stall: { reason: 'ActivityFailing', message: failingActivity } };
  if (waiting === undefined) return { kind: 'moves' };
  if (waitedMs < taskWaitMs) return { kind: 'moves', againMs: taskWaitMs + ROUNDING_MS - waitedMs };
  const since = waiting.since.toISOString();
  if (!(await doesWorkerRespond())) {
    return { kind: 'stands', stall: { reason: 'NoWorker', message: noWorkerMessage(run, since) } };
  }
  if (waiting.site !== undefined) {
    const message = `no worker of site "${waiting.site}" has picked up a task of run "${workflowId}" since ${since}; start one with --site ${waiting.site}, add one if they are busy, or cancel the run`;
    return { kind: 'stands', stall: { reason: 'NoSiteWorker', message } };
  }
  const what =
    waiting.what === 'wait'
      ? 'one of its waits needs a free slot: workers are watching the maximum number of objects (DROVER_MAX_WAITS)'
      : 'one of its actions needs a free slot: workers are running the maximum number of actions (DROVER_MAX_ACTIVITIES)';
  return {
    kind: 'stands',
    stall: {
      reason: 'WorkersBusy',
      message: `workers are running but have not picked up a task of run "${workflowId}" since ${since}; ${what}; wait, end other runs, or add workers`,
    },
  };
}

function noWorkerMessage(run: RunDescription, since: string): string {
  const { workflowId, build } = run;
  if (build?.isPinned !== true)
    return `no worker has picked up a task of run "${workflowId}" since ${since}; check that a worker of this release is running and connected to the same Temporal; if no worker will ever run it again, end it with ${terminateHint(run)}`;
  const move = `temporal workflow update-options --query 'WorkflowId STARTS_WITH "${workflowId}" AND ExecutionStatus = "Running"' --versioning-override-behavior pinned --versioning-override-deployment-name ${build.deploymentName} --versioning-override-build-id BUILD`;
  return `run "${workflowId}" is pinned to build "${build.buildId}", and no worker of that build has picked up one of its tasks since ${since}; run a worker of that build, move the run to a compatible build (${move}), or end it with ${terminateHint(run)}`;
}

/** The command that ends a run that does not respond to cancellation. */
const terminateHint = ({ memo }: RunDescription): string =>
  `"drover cancel ${memo?.name ?? 'NAME'} -n ${memo?.namespace ?? 'NAMESPACE'} --terminate", which terminates it, settles its interrupted actions and releases the plan`;

const MAX_MESSAGE = 500;
