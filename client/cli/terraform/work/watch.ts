import type { CommandContext } from '../../core/context.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getTf, parseTfName } from '../objects.js';
import { watchTfRun } from '../watch/watch-run.js';

/** Options of `drover tf watch`. */
export interface WatchRunOptions {
  untilEnd?: boolean;
  output?: OutputFormat;
}

export async function runTfWatchCommand(
  context: CommandContext,
  text: string,
  { untilEnd = false, output }: WatchRunOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['TerraformRun']);
  const { kube, namespace } = await context.openCluster();
  const { metadata } = await getTf(
    { kube, namespace, formatCommand: context.formatCommand },
    'TerraformRun',
    name,
  );
  return watchTfRun(
    context,
    kube,
    { namespace, name, ...(metadata.uid !== undefined && { uid: metadata.uid }) },
    { throughWaits: untilEnd, ...(output !== undefined && { output }) },
  );
}
