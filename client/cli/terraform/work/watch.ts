import type { CommandContext } from '../../core/context.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getTf, tfNameOf } from '../objects.js';
import { watchRun } from '../watch/watch-run.js';

/** Options of `drover tf watch`. */
export interface WatchRunOptions {
  untilEnd?: boolean;
  output?: OutputFormat;
}

export async function watch(
  context: CommandContext,
  text: string,
  { untilEnd = false, output }: WatchRunOptions,
): Promise<number> {
  const { name } = tfNameOf(text, ['TerraformRun']);
  const { kube, namespace } = await context.openCluster();
  const { metadata } = await getTf({ kube, namespace, say: context.say }, 'TerraformRun', name);
  return watchRun(
    context,
    kube,
    { namespace, name, ...(metadata.uid !== undefined && { uid: metadata.uid }) },
    { throughWaits: untilEnd, ...(output !== undefined && { output }) },
  );
}
