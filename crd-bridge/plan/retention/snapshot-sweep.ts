import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/core/group.js';
import { labelValue, snapshotLabel } from '../../../api/plan/naming.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeMeta, KubeObject } from '../../../kube/object.js';
import { listPages } from '../../../kube/pages.js';
import { sleepUnlessAborted, addJitter } from '../../../runtime/poll.js';
import { REVISION_TYPE } from '../start/revisions.js';
import type { DrDeps } from '../types.js';
import { deleteIfUnchanged } from '../../core/delete-if-unchanged.js';
import { listLockHolders } from '../lock/drill-lock.js';

export interface SnapshotSweepOptions {
  /** How long an unreferenced snapshot is kept after its last use, in milliseconds. */
  unusedMs: number;
  /** Interval between sweeps, in milliseconds. */
  intervalMs: number;
  /** Minimum time between deletions, in milliseconds. */
  paceMs: number;
  /** Sweeps do nothing while this returns false. */
  mayAct: () => boolean;
  now?: () => number;
}

/** Deletes snapshots that can no longer be used. */
export interface SnapshotSweep {
  /** Runs one sweep. */
  sweep(signal: AbortSignal): Promise<void>;
  /** Sweeps periodically until the signal aborts. Never rejects. */
  run(signal: AbortSignal): Promise<void>;
}

/**
 * Creates the sweep that deletes snapshots that have not been used for a long time and that no execution references.
 * Executions are listed from the API server after the snapshots, and each deletion has a precondition on the
 * resourceVersion that was evaluated. A start marks its snapshot as used before its execution references it, so the
 * sweep sees at least one of the two. Replicas that race get Conflict or NotFound.
 *
 * A snapshot that an earlier release stored and that has not been used since is left to its owners: it is
 * garbage-collected with the last of them.
 */
export function createSnapshotSweep(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'log'>,
  options: SnapshotSweepOptions,
): SnapshotSweep {
  const { kube, caches, log } = deps;
  const now = options.now ?? Date.now;

  async function sweep(signal: AbortSignal): Promise<void> {
    if (!options.mayAct()) return;
    const unused = await findUnused(kube, now() - options.unusedMs, signal);
    for (const [namespace, revisions] of unused) {
      const referenced = await listReferencedSnapshots(kube, namespace, signal);
      const busy = listLockedPlans(caches.plans.list(), namespace);
      let removed = 0;
      for (const revision of revisions) {
        if (signal.aborted || !options.mayAct()) return;
        const { [LABELS.snapshot]: digest = '', [LABELS.plan]: plan = '' } = revision.labels ?? {};
        if (referenced.has(digest) || busy.has(plan)) continue;
        if (!(await deleteIfUnchanged(kube, REVISION_TYPE, revision))) continue;
        removed += 1;
        await sleepUnlessAborted(options.paceMs, signal);
      }
      if (removed > 0) {
        log.info({ namespace, revisions: removed }, 'removed snapshots that no execution references');
      }
    }
  }

  return {
    sweep,
    async run(signal) {
      while (!signal.aborted) {
        await sleepUnlessAborted(addJitter(options.intervalMs), signal);
        if (signal.aborted) return;
        await sweep(signal).catch((error: unknown) => {
          if (!signal.aborted) log.warn({ err: error }, 'could not remove unused snapshots; retrying');
        });
      }
    },
  };
}

/**
 * Returns the snapshots that were last used before the given time, by namespace.
 *
 * @param before milliseconds since the Unix epoch
 */
async function findUnused(
  kube: KubeClient,
  before: number,
  signal: AbortSignal,
): Promise<Map<string, KubeMeta[]>> {
  const found = new Map<string, KubeMeta[]>();
  const selection = { labelSelector: LABELS.snapshot, metadataOnly: true, signal };
  for await (const { items } of listPages<KubeObject>(kube, REVISION_TYPE, selection)) {
    for (const { metadata } of items) {
      if (!isUnused(metadata, before)) continue;
      const kept = pickDeletionMetadata(metadata);
      found.set(kept.namespace, [...(found.get(kept.namespace) ?? []), kept]);
    }
  }
  return found;
}

function isUnused(
  { annotations, creationTimestamp, ownerReferences = [] }: KubeMeta,
  before: number,
): boolean {
  const used = annotations?.[ANNOTATIONS.used];
  if (used === undefined && ownerReferences.length > 0) return false;
  return Date.parse(used ?? creationTimestamp ?? '') <= before;
}

/** Keeps only the metadata that a deletion needs, because thousands of entries may be held in memory. */
function pickDeletionMetadata({
  name,
  namespace = '',
  uid,
  resourceVersion,
  labels,
}: KubeMeta): KubeMeta & { namespace: string } {
  return {
    name,
    namespace,
    ...(uid !== undefined && { uid }),
    ...(resourceVersion !== undefined && { resourceVersion }),
    ...(labels !== undefined && { labels }),
  };
}

/** Returns the `snapshot` label values that the executions in a namespace reference. */
async function listReferencedSnapshots(
  kube: KubeClient,
  namespace: string,
  signal: AbortSignal,
): Promise<Set<string>> {
  const referenced = new Set<string>();
  const type = { apiVersion: API_VERSION, kind: 'DRPlanExecution' };
  for await (const { items } of listPages<DRPlanExecution>(kube, type, { namespace, signal })) {
    for (const { status } of items) {
      if (status?.snapshotRef !== undefined) referenced.add(snapshotLabel(status.snapshotRef.digest));
    }
  }
  return referenced;
}

/**
 * Returns the `plan` label values of locked plans. The lock holder may have been force-deleted while its run is still
 * active and reading the snapshot.
 */
const listLockedPlans = (plans: readonly DRPlan[], namespace: string): Set<string> =>
  new Set(
    plans
      .filter(
        ({ metadata, status }) => metadata.namespace === namespace && listLockHolders(status).length > 0,
      )
      .map(({ metadata }) => labelValue(metadata.name)),
  );
