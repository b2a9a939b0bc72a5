import { errorMessage } from '../../../api/core/errors.js';
import { KubeError } from '../../../kube/error.js';
import { repeatIfReviewIsLate } from '../../../kube/late-webhook.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import { CliError } from './cli-error.js';
import type { CommandContext } from './context.js';
import { withProgress } from './progress.js';
import { oneLine } from './render/text.js';

/** Starts the requests in order, names each that fails, and returns the results of the others. */
export async function sendToEach<T, R>(
  { terminal }: CommandContext,
  { items, nameOf, limit }: { items: readonly T[]; nameOf: (item: T) => string; limit: number },
  send: (item: T) => Promise<R>,
): Promise<R[]> {
  const results: R[] = [];
  const sendOne = async (item: T): Promise<void> => {
    try {
      results.push(await repeatIfReviewIsLate(() => send(item)));
    } catch (error) {
      if (!(error instanceof KubeError || error instanceof CliError)) throw error;
      terminal.out(`${terminal.outStyle.sign('Failed')} ${nameOf(item)}: ${oneLine(errorMessage(error))}`);
    }
  };
  await withProgress(
    terminal,
    () => `sent ${results.length} of ${items.length} requests`,
    () => forEachWithLimit(items, limit, sendOne),
  );
  return results;
}
