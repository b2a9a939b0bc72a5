/** Finds out whether the workers of a site are alive, while a stage has activities there (S3.70). */
import {
  ActivityCancellationType,
  ActivityFailure,
  CancellationScope,
  condition,
  isCancellation,
  proxyActivities,
  sleep,
  TimeoutFailure,
} from '@temporalio/workflow';
import type { ActivityOptions } from '@temporalio/workflow';
import type { Unreachable } from '../../../api/plan/types.js';
import { siteQueues, taskQueues } from '../../core/contract.js';
import type { RunIdentity } from '../contract.js';
import type { WorkerActivities } from '../contract/tasks.js';

/** Most activities end before the watch starts. */
const START_AFTER_MS = 1_000;
/** A live worker answers a probe within this time. */
const PROBE_MS = 2_000;
const HEARTBEAT_TIMEOUT_MS = { emergency: 2_000, other: 5_000 };
/** The watch outlasts a short gap between two activities. */
const IDLE_MS = 5_000;
/** Each probe adds about 25 events to the history. After this many in a stage, only emergency steps get more. */
const MAX_PROBES = 100;

export interface SiteWatches {
  /** Watches a site until `release` is called. */
  open: (
    site: string,
    options: { isEmergency: boolean },
  ) => { outage: () => Unreachable | undefined; release: () => void };
}

interface Watch {
  site: string;
  users: Set<{ isEmergency: boolean }>;
  outage?: Unreachable | undefined;
}

export function createSiteWatches(run: RunIdentity): SiteWatches {
  const watches = new Map<string, Watch>();
  let probes = 0;
  const mayProbe = ({ users }: Watch): boolean =>
    probes < MAX_PROBES || [...users].some(({ isEmergency }) => isEmergency);

  async function follow(watch: Watch): Promise<void> {
    let since = Date.now();
    await sleep(START_AFTER_MS, { summary: 'before watching the site' });
    for (;;) {
      await condition(() => watch.users.size > 0 && mayProbe(watch));
      probes += 1;
      try {
        await probe(run, watch, since);
        since = await awaitLastHeartbeat(run, watch.site);
      } catch (error) {
        if (isCancellation(error) || !(error instanceof ActivityFailure)) throw error;
        // A worker that rejects the probe is alive too.
        await sleep(IDLE_MS * probes, { summary: 'before probing the site again' });
        since = Date.now();
      }
    }
  }

  async function keepWhileUsed(watch: Watch): Promise<void> {
    const scope = new CancellationScope();
    // It ends only by its cancellation.
    scope.run(() => follow(watch)).catch(() => undefined);
    const isUsed = (): boolean => watch.users.size > 0;
    do await condition(() => !isUsed());
    while (watch.outage === undefined && (await condition(isUsed, IDLE_MS, { summary: 'site is idle' })));
    watches.delete(watch.site);
    scope.cancel();
  }

  return {
    open(site, { isEmergency }) {
      const user = { isEmergency };
      const known = watches.get(site);
      const watch: Watch = known ?? { site, users: new Set() };
      watch.users.add(user);
      watches.set(site, watch);
      if (known === undefined) void CancellationScope.nonCancellable(() => keepWhileUsed(watch));
      return { outage: () => watch.outage, release: () => watch.users.delete(user) };
    },
  };
}

const PROBE_OPTIONS: ActivityOptions = {
  startToCloseTimeout: PROBE_MS,
  retry: { initialInterval: 100, backoffCoefficient: 1, nonRetryableErrorTypes: ['NotFoundError'] },
};

/**
 * Waits until a regular worker reaches the management cluster.
 *
 * @returns whether it was down, which would also explain a silent site
 */
export async function awaitManagement(run: RunIdentity): Promise<boolean> {
  try {
    const { attempts } = await callSite(run, undefined, {
      ...PROBE_OPTIONS,
      summary: 'probe the management cluster',
    });
    return attempts > 1;
  } catch (error) {
    if (isCancellation(error) || !(error instanceof ActivityFailure)) throw error;
    return false;
  }
}

const callSite = (
  run: RunIdentity,
  site: string | undefined,
  options: ActivityOptions,
): Promise<{ attempts: number }> =>
  proxyActivities<WorkerActivities>({
    taskQueue: (site === undefined ? taskQueues(run.cluster) : siteQueues(run.cluster, site)).urgent,
    cancellationType: ActivityCancellationType.TRY_CANCEL,
    ...options,
  }).siteHeartbeat();

/** Returns once a worker of the site has answered. Until then, after a short wait, the watch shows an outage. */
async function probe(run: RunIdentity, watch: Watch, since: number): Promise<void> {
  let hasEnded = false;
  const answer = callSite(run, watch.site, {
    ...PROBE_OPTIONS,
    summary: 'probe the site',
  }).finally(() => {
    hasEnded = true;
    watch.outage = undefined;
  });
  const markIfLate = async (): Promise<void> => {
    await condition(() => hasEnded, PROBE_MS, { summary: 'probe timeout' });
    if (hasEnded) return;
    const cause = 'none of its workers reaches both Temporal and the management cluster';
    watch.outage = { kind: 'Site', name: watch.site, since: new Date(since).toISOString(), cause };
  };
  await Promise.all([answer, markIfLate()]);
}

/** @returns roughly when the worker sent it */
async function awaitLastHeartbeat(run: RunIdentity, site: string): Promise<number> {
  const heartbeatTimeout = HEARTBEAT_TIMEOUT_MS[run.runMode === 'Emergency' ? 'emergency' : 'other'];
  try {
    await callSite(run, site, {
      heartbeatTimeout,
      scheduleToStartTimeout: heartbeatTimeout,
      startToCloseTimeout: '30d',
      retry: { maximumAttempts: 1 },
      summary: 'watch the site',
    });
    return Date.now();
  } catch (error) {
    if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) throw error;
    return Date.now() - heartbeatTimeout;
  }
}
