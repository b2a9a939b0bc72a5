import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { formatTfRunPhase } from '../plan-summary.js';
import { confirmAndSubmitTfRequest } from '../request.js';

/** Options of `drover tf triggers`. */
export interface TriggersOptions {
  on?: string;
  off?: string;
  yes?: boolean;
  output?: OutputFormat;
}

/** Lists the triggers of a run, or enables or disables one of them. */
export async function manageRunTriggers(
  context: CommandContext,
  text: string,
  options: TriggersOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const run = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'TerraformRun', name);
  const all = run.status?.triggers ?? [];
  const wanted = options.on ?? options.off;
  if (wanted === undefined) {
    if (options.output !== undefined) await printValue(context.terminal, all, options.output);
    else if (all.length === 0) context.terminal.note(`run ${name} has no triggers`);
    else for (const line of triggerLines(run)) context.terminal.out(line);
    return EXIT.ok;
  }
  const trigger = all.find((each) => each.name === wanted);
  if (trigger === undefined)
    throw new CliError(`run "${name}" has no trigger "${wanted}"`, {
      hints: [
        all.length === 0
          ? 'the run has no triggers'
          : `available triggers: ${all.map((each) => each.name).join(', ')}`,
      ],
    });
  const setting = options.on === undefined ? 'off' : 'on';
  await confirmAndSubmitTfRequest(
    context,
    cluster,
    { kind: 'TerraformRun', name, verb: 'trigger', text: `${wanted}=${setting}` },
    {
      intent: {
        question: `Turn trigger ${wanted} ${setting} for run ${name}?`,
        facts: [
          ['namespace', namespace],
          ['workspace', run.spec.workspaceRef.name],
          ['run', `${name}, ${formatTfRunPhase(run)}`],
          ['trigger', `${wanted}, for ${oneLine(trigger.target)}, ${trigger.status}`],
        ],
      },
      yes: options.yes === true,
    },
  );
  return EXIT.ok;
}

/** Renders the triggers that fire after the run. */
function triggerLines({ status }: Pick<TerraformRun, 'status'>): string[] {
  const rows = (status?.triggers ?? []).map((trigger) => [
    oneLine(trigger.name),
    oneLine(trigger.target),
    trigger.temporarilyDisabled === true ? `${trigger.status}, disabled` : trigger.status,
    oneLine(trigger.targetRun ?? trigger.errorMessage ?? trigger.disabledBy ?? ''),
  ]);
  return rows.length === 0 ? [] : renderTextTable(['TRIGGER', 'TARGET', 'STATUS', ''], rows);
}
