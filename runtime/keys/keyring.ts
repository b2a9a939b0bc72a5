import { setTimeout as sleep } from 'node:timers/promises';

/** Retry interval for the initial load, in milliseconds. */
const INITIAL_LOAD_RETRY_MS = 1_000;

/** A keyring, or a similar value, that is reloaded periodically so that it can change without a restart. */
export interface ReloadingKeyring<T> {
  /** The most recently loaded value. */
  current(): T;
  /** The time of the last successful load, in Unix milliseconds. */
  loadedAt(): number;
  /**
   * Reloads the value unless it was just reloaded. If the reload fails, `onFault` is called and this resolves to the
   * previous value, which stays in use.
   */
  reload(): Promise<T>;
  /** Stops reloading. */
  close(): void;
}

/**
 * Loads a keyring and keeps reloading it.
 *
 * @param options.maxAgeMs the reload interval, in milliseconds (default 30 s)
 * @param options.minAgeMs the minimum interval between reloads requested by callers (default 1 s), so that a caller who
 *   names unknown keys cannot cause unlimited reads
 * @param options.onWait called with the error when the initial load fails; the load is then retried every second until
 *   it succeeds
 * @throws the error of the initial load, if `onWait` is not set
 */
export async function openReloadingKeyring<T>(options: {
  read: () => Promise<T>;
  maxAgeMs?: number;
  minAgeMs?: number;
  now?: () => number;
  onWait?: (error: unknown) => void;
  onFault: (error: unknown) => void;
}): Promise<ReloadingKeyring<T>> {
  const { read, maxAgeMs = 30_000, minAgeMs = 1_000, now = Date.now, onWait, onFault } = options;
  let value: T = await (onWait === undefined ? read() : readUntilSuccess(read, onWait));
  let loadedAt = now();
  let readAt = loadedAt;
  let pending: Promise<T> | undefined;

  const reload = (): Promise<T> =>
    (pending ??= read()
      .then((found): T => {
        loadedAt = now();
        return (value = found);
      })
      .catch((error: unknown) => {
        onFault(error);
        return value;
      })
      .finally(() => {
        readAt = now();
        pending = undefined;
      }));

  const timer = setInterval(() => void reload(), maxAgeMs);
  timer.unref();
  return {
    current: () => value,
    loadedAt: () => loadedAt,
    reload: () => (pending === undefined && now() - readAt < minAgeMs ? Promise.resolve(value) : reload()),
    close: () => {
      clearInterval(timer);
    },
  };
}

async function readUntilSuccess<T>(read: () => Promise<T>, onWait: (error: unknown) => void): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      onWait(error);
    }
    await sleep(INITIAL_LOAD_RETRY_MS);
  }
}
