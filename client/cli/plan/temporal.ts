/** Finds the Temporal workflow of a DRPlanExecution. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { CliError } from '../core/cli-error.js';
import type { ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { openClusterTemporal, type TemporalAccess } from '../core/temporal.js';

/**
 * Connects to the Temporal that holds a run.
 *
 * @throws CliError if its address is unknown or it does not respond
 */
export const openTemporal = (
  context: Pick<CommandContext, 'options' | 'environment' | 'terminal'>,
  cluster: ClusterConnection,
  execution: DRPlanExecution,
): Promise<TemporalAccess> =>
  openClusterTemporal(context, cluster, {
    recordedNamespace: execution.status?.temporal?.namespace,
    whose: `execution "${execution.metadata.name}"`,
  });

/** Returns a run's Temporal workflow ID. Throws a CliError if the run has not started. */
export function workflowIdOf(execution: DRPlanExecution): string {
  const workflowId = execution.status?.temporal?.workflowId;
  if (workflowId !== undefined) return workflowId;
  throw new CliError(
    `execution "${execution.metadata.name}" has no run in Temporal (phase ${execution.status?.phase ?? 'Pending'})`,
    { hints: execution.status?.message === undefined ? [] : [execution.status.message] },
  );
}
