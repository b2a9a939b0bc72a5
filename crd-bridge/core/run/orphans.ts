import type { SignalResult } from '../../../temporal/calls.js';
import type { RunMemo, Runs } from '../../../temporal/runs.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { CancelRequest } from '../../../workflows/core/contract.js';
import type { Log } from '../log.js';
import type { Services } from '../services.js';

/** Asks an orphaned workflow to stop. */
type Stop = (workflowId: string, why: CancelRequest, memo: RunMemo) => Promise<SignalResult>;

export interface OrphanSweepOptions {
  runs: Pick<Runs, 'listOpen'> & { stop: Stop };
  workflowType: string;
  /** The ID prefix of all runs of this cluster. No other run is ever touched. */
  idPrefix: string;
  /** Whether the object is in the cache. If it is, the API server is not queried. */
  isKnown: (memo: RunMemo) => boolean;
  /** Queries the API server. Rejects if it does not respond. */
  exists: (memo: RunMemo) => Promise<boolean>;
  intervalMs: number;
  /** Minimum time between the two checks that must both find the object missing. */
  confirmMs: number;
  /**
   * The number of objects deleted so far. Set it for kinds whose workflows stay open, where a sweep lists all of them.
   * While the number is unchanged, only every tenth sweep runs.
   */
  deletions?: (() => number) | undefined;
  log: Log;
  now?: () => number;
}

/** Cancels runs whose object is gone. */
export interface OrphanSweep {
  /** Checks every open run. */
  sweep(): Promise<void>;
  /** Rechecks the runs whose object was missing, once the confirmation delay has passed. */
  confirm(): Promise<void>;
  /** Sweeps immediately and then periodically, confirming in between, until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

const QUIET_INTERVALS = 10;

interface Missing {
  memo: RunMemo;
  /** When to recheck, in Unix milliseconds. */
  confirmAt: number;
}

/**
 * A run outlives its object if the finalizer was removed by force. The run is cancelled, never terminated, so that it
 * settles its actions. That requires two live reads, some time apart, that both find no object: a restored API server
 * or a stale cache must not stop a failover.
 */
export function createOrphanSweep(options: OrphanSweepOptions): OrphanSweep {
  const { runs, log } = options;
  const now = options.now ?? Date.now;
  const missing = new Map<string, Missing>();

  async function check(workflowId: string, memo: RunMemo): Promise<void> {
    try {
      if (options.isKnown(memo) || (await options.exists(memo))) {
        missing.delete(workflowId);
        return;
      }
      const known = missing.get(workflowId);
      if (known === undefined) missing.set(workflowId, { memo, confirmAt: now() + options.confirmMs });
      else if (now() >= known.confirmAt) await cancel(workflowId, known);
    } catch (error) {
      missing.delete(workflowId);
      log.warn({ workflowId, err: error }, "could not check whether the run's object exists");
    }
  }

  /** The run stays on the list until it has closed, so that a lost cancel is sent again. */
  async function cancel(workflowId: string, known: Missing): Promise<void> {
    const { memo } = known;
    const object = `${memo.namespace}/${memo.name}`;
    const sent = await runs.stop(workflowId, { via: 'Delete', reason: `${object} no longer exists` }, memo);
    log.warn({ workflowId, object, uid: memo.uid, sent }, 'cancelled an orphaned run');
    if (sent === 'notRunning') missing.delete(workflowId);
    else known.confirmAt = now() + options.intervalMs;
  }

  async function sweep(): Promise<void> {
    const seen = new Set<string>();
    for await (const { workflowId, memo } of runs.listOpen(options)) {
      seen.add(workflowId);
      if (memo !== undefined) await check(workflowId, memo);
    }
    for (const workflowId of missing.keys()) if (!seen.has(workflowId)) missing.delete(workflowId);
  }

  async function confirm(): Promise<void> {
    for (const [workflowId, { memo, confirmAt }] of [...missing])
      if (now() >= confirmAt) await check(workflowId, memo);
  }

  let swept: { at: number; deletions: number | undefined } | undefined;
  async function sweepUnlessQuiet(): Promise<void> {
    const [at, deletions] = [now(), options.deletions?.()];
    const isQuiet = deletions !== undefined && deletions === swept?.deletions && missing.size === 0;
    if (isQuiet && at < (swept?.at ?? 0) + QUIET_INTERVALS * options.intervalMs) return;
    await sweep();
    swept = { at, deletions };
  }

  return {
    sweep,
    confirm,
    async run(signal) {
      let sweepAt = now();
      while (!signal.aborted) {
        if (now() >= sweepAt) {
          sweepAt = now() + options.intervalMs;
          await sweepUnlessQuiet().catch((error: unknown) => {
            log.warn({ err: error }, 'could not list open runs');
          });
        }
        await confirm();
        const next = Math.min(sweepAt, ...[...missing.values()].map(({ confirmAt }) => confirmAt));
        await sleepUnlessAborted(next - now(), signal);
      }
    },
  };
}

/**
 * Creates the orphan sweep for a controller's kind.
 *
 * @param options.stop asks an orphaned workflow to stop (default: cancels its run)
 */
export function createKindOrphanSweep(
  { config, kube, log, runs }: Pick<Services, 'config' | 'kube' | 'log' | 'runs'>,
  options: Pick<OrphanSweepOptions, 'deletions' | 'idPrefix' | 'workflowType'> & {
    cache: Pick<Informer, 'apiVersion' | 'get' | 'kind'>;
    stop?: Stop;
  },
): OrphanSweep {
  const { cache, deletions, idPrefix, workflowType, stop } = options;
  const { apiVersion, kind } = cache;
  return createOrphanSweep({
    runs: {
      listOpen: (of) => runs.listOpen(of),
      stop: stop ?? ((id, why) => runs.signalCancel(id, why)),
    },
    workflowType,
    idPrefix,
    deletions,
    isKnown: ({ namespace, name, uid }) => cache.get(namespace, name)?.metadata.uid === uid,
    exists: async ({ namespace, name, uid }) => {
      const object = await kube.get<Cacheable>({ apiVersion, kind, namespace, name });
      return object?.metadata.uid === uid;
    },
    intervalMs: config['orphan-interval'],
    confirmMs: config['orphan-confirm'],
    log,
  });
}
