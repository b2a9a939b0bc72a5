/** Creates, recreates and waits for ManagedClusterViews of VRGs (P3.4, P3.6). */
import { backoffMs } from '../../../api/core/backoff.js';
import { viewState } from '../../../api/placement/managed-objects.js';
import { OCM_APIS, RAMEN_GROUP, RAMEN_LABELS } from '../../../api/placement/names.js';
import type { ManagedClusterView } from '../../../api/placement/types.js';
import { isAlreadyExists } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient, type DrpcObjectNames } from '../hub.js';
import { drpcOwnerAnnotations } from '../owner-annotations.js';

/** Backoff for polling a new view, as parts of the whole wait. An idle agent responds within the first interval. */
const pollBackoffFor = (waitMs: number): { minMs: number; maxMs: number } => ({
  minMs: waitMs / 125,
  maxMs: waitMs / 15,
});

export const buildVrgView = (
  cluster: string,
  names: DrpcObjectNames,
  updateIntervalSeconds: number,
): KubeObject => ({
  apiVersion: OCM_APIS.view,
  kind: 'ManagedClusterView',
  metadata: {
    name: names.view,
    namespace: cluster,
    annotations: drpcOwnerAnnotations(names.drpc),
    labels: { [RAMEN_LABELS.createdByRamen]: 'true', [RAMEN_LABELS.excludeFromBackup]: 'true' },
  },
  spec: {
    scope: {
      apiGroup: RAMEN_GROUP,
      version: 'v1alpha1',
      kind: 'VolumeReplicationGroup',
      name: names.drpc.name,
      namespace: names.vrgNamespace,
      updateIntervalSeconds,
    },
  },
});

/** Ensures that a view exists with the given update interval, and returns its current state. */
export async function ensureView(
  hub: PlacementHubClient,
  view: KubeObject,
): Promise<ManagedClusterView | undefined> {
  const { namespace = '', name } = view.metadata;
  return reconcileView(hub, view, await hub.view(namespace, name));
}

/** Like {@link ensureView}, for a view that the caller has just read. */
export async function reconcileView(
  hub: PlacementHubClient,
  view: KubeObject & { spec?: unknown },
  found: ManagedClusterView | undefined,
): Promise<ManagedClusterView | undefined> {
  const { namespace = '', name } = view.metadata;
  if (found === undefined) return create(hub, view);
  if (found.metadata.deletionTimestamp !== undefined) return found;
  const scope = (view.spec as ManagedClusterView['spec']).scope;
  const isAsWanted = Object.entries(scope).every(
    ([key, value]) => found.spec.scope[key as keyof typeof scope] === value,
  );
  if (isAsWanted) return found;
  // No resourceVersion precondition: a conflict with the agent's status update would leave the view fast for as long as
  // the placement is idle.
  return hub.kube.patch(HUB_OBJECT_KEYS.view(namespace, name), { spec: { scope } }, { kind: 'merge' });
}

async function create(hub: PlacementHubClient, view: KubeObject): Promise<ManagedClusterView | undefined> {
  try {
    return await hub.kube.create<ManagedClusterView>(view);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return hub.view(view.metadata.namespace ?? '', view.metadata.name);
  }
}

/**
 * Recreates a view and waits for the agent's result. Returns the new view, or undefined if the old one could not be
 * replaced in time.
 *
 * @param options.waitMs the time limit, which may grow during the wait
 * @param options.keptUid a view that is new enough already
 */
export async function recreateView(
  hub: PlacementHubClient,
  view: KubeObject,
  { waitMs, signal, keptUid }: { waitMs: () => number; signal: AbortSignal; keptUid?: string },
): Promise<ManagedClusterView | undefined> {
  const { namespace = '', name } = view.metadata;
  let began: number | undefined;
  const isKept = keptUid !== undefined && (await hub.view(namespace, name))?.metadata.uid === keptUid;
  if (!isKept) await hub.kube.delete(HUB_OBJECT_KEYS.view(namespace, name));
  let uid = isKept ? keptUid : undefined;
  let newest: ManagedClusterView | undefined;
  for (let polls = 1; !signal.aborted; polls += 1) {
    // A third-party finalizer can keep the old view around, and its result proves nothing.
    const current = uid === undefined ? await create(hub, view) : await hub.view(namespace, name);
    if (current !== undefined && current.metadata.deletionTimestamp === undefined) {
      uid ??= current.metadata.uid;
      // If another writer has replaced the view in the meantime, that one is also newer than this call.
      newest = current;
      if (viewState(current) !== 'processing') return current;
    } else uid = undefined;
    // The bridge, which signals late answers, also counts from the creation.
    began ??= Date.now();
    if (Date.now() >= began + waitMs()) return newest;
    await sleepUnlessAborted(backoffMs(pollBackoffFor(waitMs()), polls), signal);
  }
  return newest;
}
