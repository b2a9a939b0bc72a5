import { errorMessage } from '../../../api/core/errors.js';
import { KubeError } from '../../../kube/error.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { CliError } from './cli-error.js';
import type { CommandContext } from './context.js';
import { oneLine } from './render/text.js';

const REPORT_EVERY_MS = 2000;

/** Starts the requests in order, names each that fails, and returns the results of the others. */
export async function sendToEach<T, R>(
  { terminal }: CommandContext,
  { items, nameOf, limit }: { items: readonly T[]; nameOf: (item: T) => string; limit: number },
  send: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const sendOne = async (item: T): Promise<void> => {
    try {
      results.push(await send(item));
    } catch (error) {
      if (!(error instanceof KubeError || error instanceof CliError)) throw error;
      terminal.out(`${terminal.outStyle.sign('Failed')} ${nameOf(item)}: ${oneLine(errorMessage(error))}`);
    }
  };
  const timer = setInterval(
    () => terminal.note(`sent ${results.length} of ${items.length} requests`),
    REPORT_EVERY_MS,
  );
  await forEachWithLimit(items, limit, sendOne).finally(() => clearInterval(timer));
  return results;
}
