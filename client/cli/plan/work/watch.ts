import type { CommandContext } from '../../core/context.js';
import type { OutputFormat } from '../../core/output-format.js';
import { getObject } from '../resources.js';
import { watchExecution } from '../watch-execution.js';
import { parseExecutionArgument } from '../name-argument.js';

/** Watches a run until it finishes, and returns the exit code for its result. */
export async function runWatchCommand(
  context: CommandContext,
  text: string,
  format: OutputFormat | undefined,
): Promise<number> {
  const name = parseExecutionArgument(text);
  const { kube, namespace } = await context.openCluster();
  const { metadata } = await getObject(kube, 'DRPlanExecution', namespace, name, context.formatCommand);
  return watchExecution(
    context,
    kube,
    { namespace, name, ...(metadata.uid !== undefined && { uid: metadata.uid }) },
    format,
  );
}
