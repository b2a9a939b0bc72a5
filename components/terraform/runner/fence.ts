/** Gets the one-time permit to start the main step (T8.2). */
import { randomBytes } from 'node:crypto';
import { errorMessage } from '../../../api/core/errors.js';
import type { EngineIdentity } from '../../../api/terraform/engine/engine.js';
import { ENGINE_OPTION_NAMES } from '../../../api/terraform/engine/options.js';
import type { OperationContext } from './context.js';
import { readTextIfExists } from '../../../shared/terraform/operation/folder.js';
import { writeOnce } from '../../../runtime/terraform/durable-files.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { retryUntilAnswered } from './retry.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';

const NONCE_BYTES = 32;

/**
 * Requests the permit to start the main step. The nonce is written to disk before the first request, so a retry gets
 * the same answer and no other runner can get the permit.
 *
 * @returns the start time, in ISO 8601
 * @throws OperationRefused with the server's reason, or `NotStarted` if the server does not answer in time
 */
export async function acquireStartPermit(
  context: OperationContext,
  facts: { engine: EngineIdentity; lineage: string; serial: number },
): Promise<string> {
  const { paths, client, runner, times, interruption } = context;
  await writeOnce(paths.nonce, randomBytes(NONCE_BYTES).toString('hex'));
  const nonce = await readTextIfExists(paths.nonce);
  if (nonce === undefined) throw new Error(`${paths.nonce} is missing`);
  throwIfInterrupted(context);
  const request = { nonce, runner, options: ENGINE_OPTION_NAMES, ...facts };
  try {
    const { record } = await retryUntilAnswered(() => client.begin(request), {
      forMs: times.begin,
      isOver: () => interruption.cause() !== undefined,
    });
    if (record.state !== 'started') {
      throw new OperationRefused({
        reason: 'NotStarted',
        message: `the operation is already ${record.state}`,
      });
    }
    return record.at;
  } catch (error) {
    if (error instanceof OperationRefused) throw error;
    const message = errorMessage(error);
    if (error instanceof ServerRefused) throw new OperationRefused({ reason: error.reason, message });
    throw new OperationRefused({
      reason: 'NotStarted',
      message: `the state server did not permit the operation to start: ${message}`,
    });
  }
}

/** @throws OperationRefused if the operation was interrupted before it started */
export function throwIfInterrupted({ interruption }: Pick<OperationContext, 'interruption'>): void {
  const cause = interruption.cause();
  if (cause === undefined) return;
  throw new OperationRefused({
    reason: cause.by === 'outside' ? 'Interrupted' : 'Cancelled',
    message: cause.reason ?? 'the operation was interrupted before it started',
  });
}
