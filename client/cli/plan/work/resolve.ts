import { userInfo } from 'node:os';
import { isTerminalExecution } from '../../../../api/core/phase.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { findSimilarNames } from '../../../../api/core/similar-names.js';
import { getObject } from '../resources.js';
import { PAUSE_ANSWERS, type PauseAnswer } from '../pause-answers.js';
import { openTemporal, workflowIdOf } from '../temporal.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Options of `drover retry`, `skip` and `abort`. */
export interface ResolveOptions {
  stage?: string;
  reason?: string;
  yes?: boolean;
}

/** Sends retry, skip or abort to a paused run. */
export async function resolvePausedRun(
  context: CommandContext,
  answer: PauseAnswer,
  text: string,
  options: ResolveOptions,
): Promise<number> {
  const name = parseExecutionArgument(text);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const execution = await getObject(kube, 'DRPlanExecution', namespace, name, context.formatCommand);
  const { spec, status } = execution;
  if (isTerminalExecution(status?.phase)) {
    throw new CliError(`execution "${name}" has already finished (${status?.phase}), so it is not paused`);
  }
  const stages = (status?.stageStatuses ?? []).map((stage) => stage.name);
  if (options.stage !== undefined && !stages.includes(options.stage)) {
    const near = findSimilarNames(options.stage, stages, 1)[0];
    throw new CliError(`execution "${name}" has no stage "${options.stage}"`, {
      hints: [near === undefined ? `its stages: ${stages.join(', ')}` : `did you mean "${near}"?`],
    });
  }
  const workflowId = workflowIdOf(execution);
  await confirmAction(
    context.terminal,
    {
      question: `Send ${answer} to execution ${name}?`,
      facts: [
        ['context', `${cluster.context} (${kube.server})`],
        ['namespace', namespace],
        ['plan', spec.planRef],
        ['execution', `${name}, ${status?.phase ?? 'Pending'}`],
        ['stage', options.stage ?? 'all paused stages'],
        ['effect', PAUSE_ANSWERS[answer].effect],
      ],
    },
    options.yes === true,
  );
  const temporal = await openTemporal(context, cluster, execution);
  try {
    const result = await temporal.runs.resolve(workflowId, answer, {
      ...(options.stage !== undefined && { stage: options.stage }),
      ...(options.reason !== undefined && { reason: options.reason }),
      requestedBy: userInfo().username,
    });
    if (result === 'notRunning') throw new CliError(`the run of execution "${name}" is no longer running`);
  } finally {
    await temporal.close();
  }
  context.terminal.note(`sent ${answer} to ${namespace}/${name}`);
  context.terminal.note(`next: ${context.formatCommand(`watch ${name}`)}`);
  return EXIT.ok;
}
