import { errorMessage } from '../../api/core/errors.js';
import { backoffMs } from '../../api/core/backoff.js';
import { sleepUnlessAborted } from '../../runtime/poll.js';
import { listHubProcesses } from '../hubs/records.js';
import type { UpOptions } from '../options.js';
import { dataPaths } from '../data/paths.js';
import { listSimClusterProcesses } from '../placement/records.js';
import { isRecordedProcessAlive, readState } from '../data/state.js';
import { up } from '../up.js';

export interface SuperviseOptions extends UpOptions {
  /** Ends supervision without stopping any process. */
  signal: AbortSignal;
  /** The polling interval in milliseconds. Defaults to 1000. */
  everyMs?: number;
}

const MAX_PAUSE_MS = 30_000;

/**
 * Monitors a running data directory and restarts processes that die, until the signal aborts or the environment is
 * stopped. A failed restart is reported and retried with backoff.
 */
export async function supervise(options: SuperviseOptions): Promise<'aborted' | 'taken-down'> {
  const paths = dataPaths(options.dataDir);
  const every = options.everyMs ?? 1000;
  let failures = 0;
  for (;;) {
    const pauseMs = failures === 0 ? every : backoffMs({ minMs: every * 2, maxMs: MAX_PAUSE_MS }, failures);
    await sleepUnlessAborted(pauseMs, options.signal);
    if (options.signal.aborted) return 'aborted';
    const state = await readState(paths.state);
    const records = Object.values(state?.processes ?? {});
    if (records.length === 0) return 'taken-down';
    const all = [...records, ...(await listSimClusterProcesses(paths)), ...(await listHubProcesses(paths))];
    const alive = await Promise.all(all.map((record) => isRecordedProcessAlive(record)));
    if (alive.every(Boolean)) {
      failures = 0;
      continue;
    }
    try {
      // The user confirmed the changes to their own cluster at the first start.
      await up({ ...options, confirm: undefined, keepOnFailure: true });
      failures = 0;
    } catch (error) {
      failures += 1;
      options.progress({ kind: 'notice', subject: 'supervise', message: errorMessage(error) });
    }
  }
}
