import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { hasTfRunEnded, formatTfRunPhase, formatPlanSummary } from '../plan-summary.js';
import { confirmAndSubmitTfRequest } from '../request.js';
import { watchAfterTfRequest } from '../watch/watch-run.js';

/** Options of `drover tf override`. */
export interface OverrideOptions {
  reason: string;
  watch?: boolean;
  yes?: boolean;
}

/** Lets a run continue even though a task did not pass. */
export async function overrideRunTask(
  context: CommandContext,
  text: string,
  task: string,
  options: OverrideOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'TerraformRun', name);
  if (hasTfRunEnded(run)) throw new CliError(`run "${name}" has already finished (${formatTfRunPhase(run)})`);
  const results = run.status?.taskResults ?? [];
  const result = results.find((each) => each.name === task);
  if (result === undefined) {
    throw new CliError(`run "${name}" has no result for task "${task}"`, {
      hints: [
        results.length === 0
          ? 'the run has no task results'
          : `tasks with results: ${results.map((each) => each.name).join(', ')}`,
      ],
    });
  }
  await confirmAndSubmitTfRequest(
    context,
    cluster,
    { kind: 'TerraformRun', name, verb: 'override', text: `${task} ${oneLine(options.reason)}` },
    {
      intent: {
        question: `Let run ${name} continue even though ${task} did not pass?`,
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          ['run', `${name}, ${formatTfRunPhase(run)}`],
          ['plan', formatPlanSummary(run.status) ?? 'none yet'],
          ['task', `${task}, ${result.enforcementLevel}, ${result.stage}: ${result.status}`],
          ['message', oneLine(result.message ?? 'none')],
          ['reason', options.reason],
        ],
      },
      yes: options.yes === true,
    },
  );
  return watchAfterTfRequest(context, cluster, run, options);
}
