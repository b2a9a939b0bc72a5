import { cutText } from '../../../api/core/text.js';
import { isConflict } from '../../../kube/error.js';
import { forEachWithLimit } from '../../../runtime/concurrency.js';
import type { ClusterSelection, ClusterTally } from '../../../workflows/migration/contract-steps.js';
import type { HubStepContext } from './hub.js';

/** Describes what a cluster is waiting for, or is undefined if the cluster is done. */
export type WaitReason = string | undefined;

/** Maximum number of concurrent requests per task (M11.4). */
const MAX_REQUESTS = 16;
/** Unfinished clusters are reconciled at this interval even without a watch event. */
const RESYNC_MS = 4000;
/** Changes that arrive in quick succession trigger a single reconcile. */
const DEBOUNCE_MS = 50;
const MAX_CONFLICTS = 5;
const MAX_MESSAGE = 300;
const MAX_EXPLAINED = 100;

/** Calls `work` for each name with limited concurrency. Rejects with the first error once all calls have finished. */
export async function forEachClusterInParallel(
  { signal }: HubStepContext,
  names: readonly string[],
  work: (name: string) => Promise<void>,
): Promise<void> {
  const workUnlessAborted = async (name: string): Promise<void> => {
    signal.throwIfAborted();
    await work(name);
  };
  await forEachWithLimit(names, MAX_REQUESTS, workUnlessAborted, 'continue');
}

/** Retries a read and its conditional write after an update conflict. */
export async function retryOnHubConflict<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!isConflict(error) || attempt === MAX_CONFLICTS) throw error;
    }
  }
}

/**
 * Reconciles each cluster, and again whenever it changes, until all are done or the time limit is reached. A problem
 * with one cluster never blocks another (M5.2).
 */
export async function reconcileClusters(
  context: HubStepContext,
  { clusters, waitMs }: ClusterSelection,
  advance: (name: string) => Promise<WaitReason>,
): Promise<ClusterTally> {
  const { clock, signal, run, step } = context;
  const end = clock.now() + waitMs;
  const done: string[] = [];
  const failed: ClusterTally['failed'] = {};
  const open = new Map(clusters.map((name) => [name, '']));
  const changed = new Set(clusters);
  let resume = (): void => undefined;

  async function reconcile(name: string): Promise<void> {
    try {
      const waitReason = await retryOnHubConflict(() => advance(name));
      if (waitReason !== undefined) return void open.set(name, waitReason);
      done.push(name);
    } catch (error) {
      const { isFinal, message } = context.classifyError(error, `${run.uid} ${run.epoch} ${step} ${name}`);
      if (!isFinal) return void open.set(name, cutText(message, MAX_MESSAGE));
      failed[name] = cutText(message, MAX_MESSAGE);
    }
    open.delete(name);
  }

  function enqueue(cluster?: string): void {
    for (const name of cluster === undefined ? open.keys() : [cluster]) if (open.has(name)) changed.add(name);
    if (changed.size > 0) resume();
  }

  const onAbort = (): void => enqueue();
  signal.addEventListener('abort', onAbort);
  const stopListening = context.onChange(enqueue);
  try {
    for (;;) {
      const names = [...changed].filter((name) => open.has(name));
      changed.clear();
      await forEachClusterInParallel(context, names, reconcile);
      const remainingMs = end - clock.now();
      if (open.size === 0 || remainingMs <= 0)
        return { done, failed, open: Object.fromEntries([...open].slice(0, MAX_EXPLAINED)) };
      const stopTimer = clock.after(Math.min(remainingMs, RESYNC_MS), enqueue);
      if (changed.size === 0) await new Promise<void>((resolve) => (resume = resolve));
      stopTimer();
      await new Promise<void>((resolve) => clock.after(DEBOUNCE_MS, resolve));
    }
  } finally {
    stopListening();
    signal.removeEventListener('abort', onAbort);
  }
}
