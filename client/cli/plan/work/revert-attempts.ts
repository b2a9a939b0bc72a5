/** `drover revert --all-attempts`: ordinary Reverts, one after the other, newest first. */
import { printable } from '../../../../api/core/text.js';
import { listAttemptsBefore } from '../../../../api/plan/effects/attempts.js';
import type { DRPlan, DRPlanExecution } from '../../../../api/plan/types.js';
import type { KubeClient } from '../../../../kube/client.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import { buildRevertSpec, type RevertRequest } from '../../../shared/executions.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { getObject, keyFor } from '../resources.js';
import { createExecution, reportCreatedExecution } from '../start-execution.js';
import type { NewExecutionOptions } from '../commands/shared.js';

/** Only for a warning, so a plan that cannot be read does not stop the revert. */
export const readPlanOf = (
  kube: KubeClient,
  { metadata, spec }: DRPlanExecution,
): Promise<DRPlan | undefined> =>
  kube.get<DRPlan>(keyFor('DRPlan', metadata.namespace ?? 'default', spec.planRef)).catch(() => undefined);

/** The run and its earlier attempts, newest first. What is already reverted is left out, so the command can be repeated. */
export async function listRunsToRevert(
  { formatCommand }: CommandContext,
  { kube, namespace }: ClusterConnection,
  run: DRPlanExecution,
): Promise<DRPlanExecution[]> {
  const plan = await getObject(kube, 'DRPlan', namespace, run.spec.planRef, formatCommand);
  const attempts = await Promise.all(
    listAttemptsBefore(plan.status, run).map((name) =>
      getObject(kube, 'DRPlanExecution', namespace, name, formatCommand),
    ),
  );
  return [run, ...attempts].filter(({ status }) => status?.revertedBy === undefined);
}

/**
 * Waits for each revert before it creates the next, and stops at the first that does not succeed.
 *
 * @param reportLast reports the last revert as the command would report a single one
 */
export async function revertInTurn(
  context: CommandContext,
  cluster: ClusterConnection,
  {
    first,
    attempts,
    options,
  }: {
    first: DRPlanExecution;
    attempts: readonly DRPlanExecution[];
    options: RevertRequest & NewExecutionOptions;
  },
  reportLast: (revert: DRPlanExecution) => Promise<number>,
): Promise<number> {
  let revert = first;
  for (const [index, attempt] of attempts.entries()) {
    const code = await reportCreatedExecution(context, cluster, revert, {
      output: options.output,
      watch: true,
    });
    if (code !== EXIT.ok) {
      const left = attempts.slice(index).map(({ metadata }) => metadata.name);
      context.terminal.note(
        `not reverted yet: ${left.join(', ')}; once ${revert.metadata.name} has ended, repeat this command to go on`,
      );
      return code;
    }
    const name =
      options.name === undefined
        ? generateExecutionName(attempt.spec.planRef, 'Revert')
        : `${options.name}-${index + 2}`;
    const spec = buildRevertSpec(attempt, { ...options, allAttempts: index < attempts.length - 1 });
    const wanted = { namespace: cluster.namespace, name, spec };
    revert = await createExecution(cluster.kube, wanted, {
      onWarning: (text) =>
        context.terminal.note(`  ${context.terminal.noteStyle.warn(`warning: ${printable(text)}`)}`),
    });
  }
  return reportLast(revert);
}
