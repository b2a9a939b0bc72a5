/**
 * Delivers the outcome of an operation to the state server. Delivery is retried and cannot be interrupted (T7.3, T8.6).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../../api/core/errors.js';
import type { FoundState } from '../../../api/terraform/operation-result.js';
import { ServerRefused } from '../shared/server-requests.js';
import type { ServerClient } from './server-client.js';
import { lastWhole } from './state-file.js';

const PAUSE_MS = 1000;

/** The dependencies of {@link deliver}. */
export interface Delivery {
  client: Pick<ServerClient, 'finishState' | 'storeState'>;
  /** Sends the remaining output. */
  pulse: { finish(): Promise<void> };
  times: { serverAway: number };
  log: Logger;
}

/** The state server was unavailable for too long. The undelivered data stays in the operation folder (T7.3). */
export class ServerAway extends Error {
  override readonly name = 'ServerAway';
}

/** The outcome of an operation, ready for delivery. */
export interface Ending {
  /** The state left by an apply that has started. */
  state: FoundState | undefined;
  /** The path of the last complete version of that state. */
  statePath: string;
  /** Reports how the operation ended. */
  say: () => Promise<unknown>;
}

/**
 * Delivers the outcome of an operation in this order: the state, the output, the result.
 *
 * @throws ServerAway
 */
export async function deliver(delivery: Delivery, { state, statePath, say }: Ending): Promise<void> {
  const { client, pulse } = delivery;
  if (state !== undefined) {
    await insist(delivery, 'the state has not been saved yet', () => saveState(client, state, statePath));
  }
  try {
    await insist(
      delivery,
      'the output has not been sent yet',
      endedByOther(() => pulse.finish()),
    );
    await insist(delivery, 'the result has not been stored yet', endedByOther(say));
  } catch (error) {
    if (!(error instanceof NotOurs)) throw error;
    delivery.log.warn({ problem: error.message }, 'this runner no longer owns the operation');
  }
}

/** The operation belongs to another runner or has ended, so there is nothing left to deliver. */
class NotOurs extends Error {}
const NOT_OURS: ReadonlySet<string> = new Set(['OtherRunner', 'Ended', 'UnknownOperation']);

function endedByOther<T>(ask: () => Promise<T>): () => Promise<T> {
  return async () => {
    try {
      return await ask();
    } catch (error) {
      if (error instanceof ServerRefused && NOT_OURS.has(error.reason)) throw new NotOurs(error.message);
      throw error;
    }
  };
}

/** Marks the last complete state as final, uploading it first if the server does not have it. */
async function saveState(client: Delivery['client'], state: FoundState, path: string): Promise<void> {
  const last = lastWhole(state);
  if (last === undefined) return;
  const { digest } = last;
  try {
    await client.finishState({ digest });
  } catch (error) {
    if (!(error instanceof ServerRefused) || error.reason !== 'NotStored') throw error;
    await client.storeState(path, digest);
    await client.finishState({ digest });
  }
}

/**
 * Retries a request until it succeeds. Rejections are retried too, because a person may fix their cause.
 *
 * @throws ServerAway after retrying for `serverAway` milliseconds
 */
export async function insist<T>(
  { times, log }: Pick<Delivery, 'times' | 'log'>,
  what: string,
  ask: () => Promise<T>,
): Promise<T> {
  const deadline = Date.now() + times.serverAway;
  for (let told = ''; ;) {
    try {
      return await ask();
    } catch (error) {
      if (error instanceof NotOurs) throw error;
      const problem = errorMessage(error);
      if (problem !== told) log.warn({ problem }, what);
      told = problem;
      if (Date.now() >= deadline) throw new ServerAway(`${what}: ${problem}`);
      // Jitter keeps runners that lost the server at the same time from retrying in lockstep.
      await sleep(PAUSE_MS * (0.5 + Math.random()));
    }
  }
}
