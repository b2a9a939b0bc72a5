/**
 * Delivers the outcome of an operation to the state server. Delivery is retried and cannot be interrupted (T7.3, T8.6).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../../api/core/errors.js';
import type { FoundState } from '../../../api/terraform/operation/result.js';
import { ServerRefused } from '../../../runtime/terraform/server-requests.js';
import type { ServerClient } from './server-client.js';
import { lastCompleteState } from './state-file.js';

const PAUSE_MS = 1000;

/** The dependencies of {@link deliverOutcome}. */
export interface DeliveryContext {
  client: Pick<ServerClient, 'finishState' | 'storeState'>;
  /** Sends the remaining output. */
  heartbeat: { finish(): Promise<void> };
  times: { serverAway: number };
  log: Logger;
}

/** The state server was unavailable for too long. The undelivered data stays in the operation folder (T7.3). */
export class StateServerUnavailable extends Error {
  override readonly name = 'ServerAway';
}

/** The outcome of an operation, ready for delivery. */
export interface OperationDelivery {
  /** The state left by an apply that has started. */
  state: FoundState | undefined;
  /** The path of the last complete version of that state. */
  statePath: string;
  /** Reports how the operation ended. */
  report: () => Promise<unknown>;
}

/**
 * Delivers the outcome of an operation in this order: the state, the output, the result.
 *
 * @throws StateServerUnavailable
 */
export async function deliverOutcome(
  delivery: DeliveryContext,
  { state, statePath, report }: OperationDelivery,
): Promise<void> {
  const { client, heartbeat } = delivery;
  if (state !== undefined) {
    await retryDelivery(delivery, 'the state has not been saved yet', () =>
      saveState(client, state, statePath),
    );
  }
  try {
    await retryDelivery(
      delivery,
      'the output has not been sent yet',
      detectOwnershipLoss(() => heartbeat.finish()),
    );
    await retryDelivery(delivery, 'the result has not been stored yet', detectOwnershipLoss(report));
  } catch (error) {
    if (!(error instanceof OwnershipLost)) throw error;
    delivery.log.warn({ problem: error.message }, 'this runner no longer owns the operation');
  }
}

/** The operation belongs to another runner or has ended, so there is nothing left to deliver. */
class OwnershipLost extends Error {}
const OWNERSHIP_LOST_REASONS: ReadonlySet<string> = new Set(['OtherRunner', 'Ended', 'UnknownOperation']);

function detectOwnershipLoss<T>(request: () => Promise<T>): () => Promise<T> {
  return async () => {
    try {
      return await request();
    } catch (error) {
      if (error instanceof ServerRefused && OWNERSHIP_LOST_REASONS.has(error.reason))
        throw new OwnershipLost(error.message);
      throw error;
    }
  };
}

/** Marks the last complete state as final, uploading it first if the server does not have it. */
export async function saveState(
  client: DeliveryContext['client'],
  state: FoundState,
  path: string,
): Promise<void> {
  const last = lastCompleteState(state);
  if (last === undefined) return;
  const { digest } = last;
  if (await finishIfStored(client, digest)) return;
  await client.storeState(path, digest);
  await client.finishState({ digest });
}

/** Marks a state as final. @returns false if the server does not have it */
export async function finishIfStored(client: DeliveryContext['client'], digest: string): Promise<boolean> {
  try {
    await client.finishState({ digest });
    return true;
  } catch (error) {
    if (error instanceof ServerRefused && error.reason === 'NotStored') return false;
    throw error;
  }
}

/**
 * Retries a request until it succeeds. Rejections are retried too, because a person may fix their cause.
 *
 * @throws StateServerUnavailable after retrying for `serverAway` milliseconds
 */
export async function retryDelivery<T>(
  { times, log }: Pick<DeliveryContext, 'times' | 'log'>,
  warning: string,
  request: () => Promise<T>,
): Promise<T> {
  const deadline = Date.now() + times.serverAway;
  for (let lastLogged = ''; ;) {
    try {
      return await request();
    } catch (error) {
      if (error instanceof OwnershipLost) throw error;
      const problem = errorMessage(error);
      if (problem !== lastLogged) log.warn({ problem }, warning);
      lastLogged = problem;
      if (Date.now() >= deadline) throw new StateServerUnavailable(`${warning}: ${problem}`);
      // Jitter keeps runners that lost the server at the same time from retrying in lockstep.
      await sleep(PAUSE_MS * (0.5 + Math.random()));
    }
  }
}
