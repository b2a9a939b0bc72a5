/** Views of VRGs: made, made anew, and waited for (P3.4, P3.6). */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../api/core/backoff.js';
import { viewState } from '../../api/placement/managed-objects.js';
import { OCM_APIS, RAMEN_GROUP, RAMEN_LABELS } from '../../api/placement/names.js';
import type { ManagedClusterView } from '../../api/placement/types.js';
import { isAlreadyExists } from '../../kube/error.js';
import type { KubeObject } from '../../kube/object.js';
import { KEYS, type Hub, type Names } from './hub.js';
import { markOf } from './marks.js';

/** Between two looks at a new view: an agent that is well answers within the first. */
const LOOK = { minMs: 40, maxMs: 500 };
const UPDATE_SECONDS = { fast: 1, slow: 30 } as const;

/** How often an agent looks again: while a step waits, or else. */
export type Pace = keyof typeof UPDATE_SECONDS;

/** A view of the VRG of a DRPlacementControl. */
export const vrgView = (cluster: string, names: Names, pace: Pace): KubeObject => ({
  apiVersion: OCM_APIS.view,
  kind: 'ManagedClusterView',
  metadata: {
    name: names.view,
    namespace: cluster,
    annotations: markOf(names.drpc),
    labels: { [RAMEN_LABELS.createdByRamen]: 'true', [RAMEN_LABELS.excludeFromBackup]: 'true' },
  },
  spec: {
    scope: {
      apiGroup: RAMEN_GROUP,
      version: 'v1alpha1',
      kind: 'VolumeReplicationGroup',
      name: names.drpc.name,
      namespace: names.vrgNamespace,
      updateIntervalSeconds: UPDATE_SECONDS[pace],
    },
  },
});

/** Makes sure of a view, and of its pace. @returns it as it is now */
export async function ensureView(hub: Hub, view: KubeObject): Promise<ManagedClusterView | undefined> {
  const { namespace = '', name } = view.metadata;
  return bringAbout(hub, view, await hub.view(namespace, name));
}

/** The same, where it was just read. */
export async function bringAbout(
  hub: Hub,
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
  // Without a resourceVersion: a conflict with its agent's answer would leave it fast for as long as the placement rests.
  return hub.kube.patch(KEYS.view(namespace, name), { spec: { scope } }, { kind: 'merge' });
}

async function create(hub: Hub, view: KubeObject): Promise<ManagedClusterView | undefined> {
  try {
    return await hub.kube.create<ManagedClusterView>(view);
  } catch (error) {
    if (!isAlreadyExists(error)) throw error;
    return hub.view(view.metadata.namespace ?? '', view.metadata.name);
  }
}

/**
 * Makes a view anew, and waits for what the agent answers to it. What comes back is the new view, or undefined where the old
 * one could not be replaced in time.
 */
export async function renewView(
  hub: Hub,
  view: KubeObject,
  { waitMs, signal }: { waitMs: number; signal: AbortSignal },
): Promise<ManagedClusterView | undefined> {
  const { namespace = '', name } = view.metadata;
  const end = Date.now() + waitMs;
  await hub.kube.delete(KEYS.view(namespace, name));
  let uid: string | undefined;
  let newest: ManagedClusterView | undefined;
  for (let looks = 1; !signal.aborted; looks += 1) {
    // Held by a finalizer of somebody else, the old one is still there: it proves nothing.
    const made = uid === undefined ? await create(hub, view) : await hub.view(namespace, name);
    if (made !== undefined && made.metadata.deletionTimestamp === undefined) {
      uid ??= made.metadata.uid;
      // Another has replaced it meanwhile: that one is newer than the question, too.
      newest = made;
      if (viewState(made) !== 'processing') return made;
    } else uid = undefined;
    if (Date.now() >= end) return newest;
    await sleep(backoffMs(LOOK, looks), undefined, { signal }).catch(() => undefined);
  }
  return newest;
}
