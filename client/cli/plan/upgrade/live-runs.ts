/** Collects the facts about active runs that the upgrade check needs. */
import { isTerminalExecution } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import type { RunBuild, Runs } from '../../../../temporal/runs.js';

/** An execution that has not finished. */
export interface LiveRun {
  namespace: string;
  name: string;
  phase: string;
  /** Its workflow ID. Absent if the run has not started, in which case any release can start it. */
  workflowId?: string;
  /** The worker build that executes it. */
  build?: RunBuild;
  /** Why its workflow tasks are failing, if they are. */
  failing?: string;
}

/** Maximum number of runs described concurrently. */
const CONCURRENCY = 8;

/**
 * Describes all unfinished executions.
 *
 * @throws the Temporal client's errors if Temporal does not respond
 */
export async function findLiveRuns(
  executions: readonly DRPlanExecution[],
  runs: Pick<Runs, 'describe'>,
): Promise<LiveRun[]> {
  const live = executions.filter(({ status }) => !isTerminalExecution(status?.phase));
  const found: LiveRun[] = [];
  for (let at = 0; at < live.length; at += CONCURRENCY) {
    const batch = live.slice(at, at + CONCURRENCY);
    found.push(...(await Promise.all(batch.map((execution) => inspectRun(execution, runs)))));
  }
  return found;
}

async function inspectRun(execution: DRPlanExecution, runs: Pick<Runs, 'describe'>): Promise<LiveRun> {
  const { metadata, status } = execution;
  const base = {
    namespace: metadata.namespace ?? '',
    name: metadata.name,
    phase: status?.phase ?? 'Pending',
  };
  const workflowId = status?.temporal?.workflowId;
  if (workflowId === undefined) return base;
  const run = await runs.describe(workflowId, { withStages: true });
  // A run that is closed or unknown in Temporal is no longer active. Its status is only lagging.
  if (run?.state !== 'Running') return base;
  return {
    ...base,
    workflowId,
    ...(run.build !== undefined && { build: run.build }),
    ...(run.failing !== undefined && { failing: run.failing.message }),
  };
}
