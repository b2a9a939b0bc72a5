import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { buildRevertSpec, findRevertObstacle, type RevertObstacle } from '../../../shared/executions.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { inspectRestoredExecution } from '../backup/restored-from.js';
import { generateExecutionName } from '../../../shared/execution-name.js';
import type { OutputFormat } from '../../core/output-format.js';
import { age } from '../../core/render/time.js';
import { getObject } from '../resources.js';
import { reportCreatedExecution, createExecution } from '../start-execution.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Options of `drover revert`. */
export interface RevertOptions {
  watch?: boolean;
  force?: boolean;
  name?: string;
  yes?: boolean;
  output?: OutputFormat;
}

/** Creates the execution that reverts another execution. */
export async function runRevertCommand(
  context: CommandContext,
  text: string,
  options: RevertOptions,
): Promise<number> {
  const targetName = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const target = await getObject(kube, 'DRPlanExecution', namespace, targetName, context.formatCommand);
  assertRevertible(target, context);

  const { planRef } = target.spec;
  const name = options.name ?? generateExecutionName(planRef, 'Revert');
  const { phase, completionTime } = target.status ?? {};
  const restored = await inspectRestoredExecution(kube, target);
  await confirmAction(
    context.terminal,
    {
      question: `Undo execution ${targetName}?`,
      facts: [
        ['context', `${cluster.context} (${kube.server})`],
        ['namespace', namespace],
        ['plan', planRef],
        ['operation', 'Revert'],
        ['undoes', `${targetName}, ${phase} ${age(completionTime, context.now())} ago`],
        ...(restored === undefined ? [] : [['restored from', `cluster ${restored.cluster}`] as const]),
        ['execution', name],
      ],
      warnings: restored?.missing === undefined ? [] : [restored.missing],
    },
    options.yes === true,
  );
  const spec = buildRevertSpec(target, options.force);
  const execution = await createExecution(kube, { namespace, name, spec });
  return reportCreatedExecution(context, cluster, execution, options);
}

function assertRevertible(target: DRPlanExecution, { formatCommand }: CommandContext): void {
  const obstacle = findRevertObstacle(target);
  if (obstacle !== undefined)
    throw new CliError(obstacle.message, { hints: listHints(obstacle, target, formatCommand) });
}

function listHints(
  obstacle: RevertObstacle,
  { metadata, spec }: DRPlanExecution,
  formatCommand: CommandContext['formatCommand'],
): string[] {
  switch (obstacle.kind) {
    case 'isRevert':
      return [`to apply the changes again, run the plan: ${formatCommand(`run ${spec.planRef}`)}`];
    case 'notEnded':
      return [
        `wait for it: ${formatCommand(`watch ${metadata.name}`)}`,
        `or cancel it first: ${formatCommand(`cancel ${metadata.name}`)}`,
      ];
    case 'reverted':
      return [`details: ${formatCommand(`describe ${obstacle.by}`)}`];
  }
}
