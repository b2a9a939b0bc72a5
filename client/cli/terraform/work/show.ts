import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { getTf, parseTfName } from '../objects.js';
import { formatTfRunPhase, hasTfRunEnded } from '../plan-summary.js';
import { planTextLines } from '../render/plan-text.js';
import { resolveLogAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient } from '../server/client.js';
import { fetchPlanText } from '../server/review-client.js';

/** Prints the text of a run's plan (T30.1). */
export async function showTfPlan(
  context: CommandContext,
  text: string,
  options: ServerOptions,
): Promise<number> {
  const { terminal, formatCommand } = context;
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const run = await getTf(
    { kube: cluster.kube, namespace: cluster.namespace, formatCommand },
    'TerraformRun',
    name,
  );
  if (run.status?.planDigest === undefined) {
    const hint = hasTfRunEnded(run)
      ? `see why: ${formatCommand(`tf describe ${name}`)}`
      : `wait for it: ${formatCommand(`tf watch ${name}`)}`;
    throw new CliError(`run "${name}" has no plan (${formatTfRunPhase(run)})`, { hints: [hint] });
  }
  const client = createTfServerClient(await resolveLogAccess(context, cluster, options));
  try {
    terminal.out(planTextLines(await fetchPlanText(client, run), terminal.outStyle).join('\n'));
    return EXIT.ok;
  } finally {
    await client.close();
  }
}
