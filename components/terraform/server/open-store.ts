/** Opens the store that the options select. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../../api/core/errors.js';
import { MAX_LOG_BYTES } from '../../../api/terraform/bounds.js';
import { LOG_STREAMS } from '../../../api/terraform/operation/terms.js';
import type { Keyring } from '../../../runtime/encryption/keyring.js';
import { StoreUnavailable, type StoreBackend } from '../store/backend.js';
import { openFileBackend } from '../store/files/file-backend.js';
import { openPostgresBackend } from '../store/postgres/postgres-backend.js';
import { openStateStore, type StateStore } from '../store/state-store.js';
import type { ServerConfig } from './config.js';
import type { ServerMetrics } from './metrics.js';

/** The store's settings for operation logs. */
export const STORE_LOG_OPTIONS = { streams: LOG_STREAMS, maxLogBytes: MAX_LOG_BYTES };

const RETRY_MS = 1000;
const CHECK_MS = 10_000;
const SWEEP_MS = 60 * 60_000;

export interface OpenStore {
  store: StateStore;
  /** Rejects when another process takes over the store. */
  lost: Promise<never>;
}

/**
 * Opens the store. Waits while the database is unavailable; any other error terminates the process.
 *
 * @param options.onWait called with the reason while waiting
 */
export async function openStore(
  config: Pick<ServerConfig, 'store-dir' | 'store-url' | 'store-connections'>,
  options: { keyring: Keyring; log: Logger; onWait: (problem: string) => void },
): Promise<OpenStore> {
  const { keyring, log, onWait } = options;
  const { 'store-dir': folder, 'store-url': url = '', 'store-connections': connections } = config;
  const open = async (): Promise<{ backend: StoreBackend; lost: Promise<never> }> => {
    if (folder !== undefined) {
      const backend = await openFileBackend({ folder });
      return { backend, lost: backend.lost };
    }
    const backend = await openPostgresBackend({
      url,
      connections,
      onIdleError: (error) => log.warn({ err: error }, "lost a connection to the store's database"),
    });
    return { backend, lost: new Promise<never>(() => undefined) };
  };
  for (;;) {
    try {
      const { backend, lost } = await open();
      return { store: await openStateStore({ backend, keyring, ...STORE_LOG_OPTIONS }), lost };
    } catch (error) {
      if (!(error instanceof StoreUnavailable)) throw error;
      log.warn({ err: error }, 'the store cannot be reached; trying again');
      onWait(error.message);
    }
    await sleep(RETRY_MS);
  }
}

/** Checks the store's availability every ten seconds, and removes expired data every hour. */
export function startStoreMaintenance(options: {
  store: StateStore;
  log: Logger;
  metrics: Pick<ServerMetrics, 'setStoreAvailable'>;
  onCheck: (problem: string | undefined) => void;
}): NodeJS.Timeout {
  const { store, log, metrics, onCheck } = options;
  let sweptAt = 0;
  const check = async (): Promise<void> => {
    try {
      await store.ping();
      metrics.setStoreAvailable(true);
      onCheck(undefined);
    } catch (error) {
      metrics.setStoreAvailable(false);
      onCheck(errorMessage(error));
      return;
    }
    if (Date.now() - sweptAt < SWEEP_MS) return;
    sweptAt = Date.now();
    await store.sweep().catch((error: unknown) => {
      log.warn({ err: error }, 'cannot remove expired data; retrying in an hour');
    });
  };
  let queue: Promise<void> = check();
  return setInterval(() => {
    queue = queue.then(check);
  }, CHECK_MS);
}
