/**
 * No controller tracks a run whose execution was deleted, so the reconciler of the plan that it locks cleans up after
 * it.
 */
import type { RunDescription, Runs } from '../../../temporal/runs.js';
import { planRunLogFields } from '../log-fields.js';
import { endOrphanedStages } from '../status/end-stages.js';
import type { DrDeps } from '../types.js';

export type RunLeftoversDeps = Pick<DrDeps, 'runs' | 'cluster' | 'sealer' | 'settings' | 'log'>;

/**
 * Describes the parts of an externally ended run that may still be active. Returns undefined if there are none.
 *
 * @param isActing whether to also terminate and settle them. If false, they are only inspected.
 */
export async function inspectRunLeftovers(
  deps: RunLeftoversDeps,
  run: RunDescription,
  isActing: boolean,
): Promise<string | undefined> {
  // A run that completed normally has waited for its stages.
  if (run.state === 'Completed') return undefined;
  const input = await deps.runs.input(run.workflowId, run.runId);
  if (input === undefined) return undefined;
  // The progress of each stage is no longer known, so all stages are checked.
  const names = input.undoStatuses?.map(({ name }) => name) ?? input.stages.map(({ name }) => name);
  const stages = names.map((name) => ({ name, phase: 'Running' }));
  const runs = isActing ? deps.runs : readOnlyRuns(deps.runs);
  const { cluster, log, sealer } = deps;
  const { bounds, taskWaitMs } = deps.settings;
  const found = await endOrphanedStages(
    { runs, cluster, log, sealer, bounds, taskWaitMs },
    run,
    { operation: input.run.operation, stages, fields: planRunLogFields(input.run) },
    Date.now(),
  );
  return found.kind === 'acting' ? found.message : undefined;
}

const readOnlyRuns = (runs: Runs): Runs => ({
  ...runs,
  terminate: () => Promise.resolve('notRunning'),
  settlements: { ...runs.settlements, start: () => Promise.resolve() },
});
