/** Finds the Temporal workflow of a DRPlanExecution. */
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { CliError } from '../core/cli-error.js';
import type { Cluster } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { openTemporalOf, type TemporalAccess } from '../core/temporal.js';

/**
 * Connects to a run's Temporal.
 *
 * @throws CliError when it is not known or does not answer.
 */
export const openTemporal = (
  context: Pick<CommandContext, 'options' | 'environment' | 'terminal'>,
  cluster: Cluster,
  execution: DRPlanExecution,
): Promise<TemporalAccess> =>
  openTemporalOf(context, cluster, {
    recordedNamespace: execution.status?.temporal?.namespace,
    whose: `execution "${execution.metadata.name}"`,
  });

/** The Temporal workflow id of a run; throws CliError when it has not started. */
export function workflowIdOf(execution: DRPlanExecution): string {
  const workflowId = execution.status?.temporal?.workflowId;
  if (workflowId !== undefined) return workflowId;
  throw new CliError(
    `execution "${execution.metadata.name}" has no run in Temporal (phase ${execution.status?.phase ?? 'Pending'})`,
    { hints: execution.status?.message === undefined ? [] : [execution.status.message] },
  );
}
