/** The hub, as the account of placements: its objects by their names (P1.5, P1.6). */
import { accountUser } from '../../api/core/service-account.js';
import { isHeld, leaseKey, type Lease } from '../../api/placement/lease.js';
import { isFencedNow } from '../../api/placement/fenced.js';
import { isHeard } from '../../api/placement/managed-objects.js';
import {
  OCM_APIS,
  RAMEN_API,
  RAMEN_LABELS,
  decisionName,
  namespaceWorkName,
  viewName,
  workName,
} from '../../api/placement/names.js';
import type {
  DRCluster,
  DRPlacementControl,
  DRPolicy,
  ManagedCluster,
  ManagedClusterView,
  ManifestWork,
  Placement,
  PlacementDecision,
} from '../../api/placement/types.js';
import type { KubeClient } from '../../kube/client.js';
import { KubeError } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import { confirmed } from '../core/identity.js';
import type { PlacementDeps } from './deps.js';

/** Objects of the hub; what is not there is undefined. Errors of the API server are thrown. */
export interface Hub {
  kube: KubeClient;
  /** Namespace of the original's settings and Lease. */
  ramenNamespace: string;
  /** Namespaces whose ApplicationSets may have another namespace protected (P1.6). */
  gitopsNamespaces: readonly string[];
  get<T>(key: ObjectKey): Promise<T | undefined>;
  /** Of a kind that may not be installed: then there are none. */
  list<T>(
    type: { apiVersion: string; kind: string },
    options?: { namespace?: string; labelSelector?: string; fieldSelector?: string },
  ): Promise<T[]>;
  /** Read once for each activity. */
  drpc(place: { namespace: string; name: string }): Promise<DRPlacementControl | undefined>;
  policy(name: string): Promise<DRPolicy | undefined>;
  drCluster(name: string): Promise<DRCluster | undefined>;
  placement(place: { namespace: string; name: string }): Promise<Placement | undefined>;
  /** Of a Placement, by name. */
  decisions(place: { namespace: string; name: string }): Promise<PlacementDecision[]>;
  managedCluster(name: string): Promise<ManagedCluster | undefined>;
  work(cluster: string, name: string): Promise<ManifestWork | undefined>;
  view(cluster: string, name: string): Promise<ManagedClusterView | undefined>;
  /** The ManifestWorks of a cluster that are labelled as those of MaintenanceModes. */
  modeWorks(cluster: string): Promise<ManifestWork[]>;
  /** Whether the original holds its Lease, and when it last did (P1.4). */
  lease(): Promise<{ isHeld: boolean; renewedAt: string | undefined }>;
}

/** Keys of hub objects. */
export const KEYS = {
  drpc: (place: { namespace: string; name: string }): ObjectKey => ({
    apiVersion: RAMEN_API,
    kind: 'DRPlacementControl',
    ...place,
  }),
  work: (cluster: string, name: string): ObjectKey => ({
    apiVersion: OCM_APIS.work,
    kind: 'ManifestWork',
    namespace: cluster,
    name,
  }),
  view: (cluster: string, name: string): ObjectKey => ({
    apiVersion: OCM_APIS.view,
    kind: 'ManagedClusterView',
    namespace: cluster,
    name,
  }),
  placement: (place: { namespace: string; name: string }): ObjectKey => ({
    apiVersion: OCM_APIS.placement,
    kind: 'Placement',
    ...place,
  }),
  decision: (placement: { namespace: string; name: string }): ObjectKey => ({
    apiVersion: OCM_APIS.placement,
    kind: 'PlacementDecision',
    namespace: placement.namespace,
    name: decisionName(placement.name),
  }),
};

/** Where the objects of one DRPlacementControl are. */
export interface Names {
  drpc: { namespace: string; name: string };
  vrgNamespace: string;
  work: string;
  namespaceWork: string;
  view: string;
}

/** The names of the hub objects of a DRPlacementControl (P1.6). */
export const namesOf = (drpc: { namespace: string; name: string }, vrgNamespace: string): Names => ({
  drpc,
  vrgNamespace,
  work: workName(drpc.name, vrgNamespace),
  namespaceWork: namespaceWorkName(drpc.name, vrgNamespace),
  view: viewName(drpc.name, vrgNamespace),
});

/** Longest wait for one answer of the hub, in milliseconds. */
const CALL_MS = 5000;

/**
 * Opens the hub.
 *
 * @param options.mayRecall what all placements read may be two seconds old (P3.9)
 * @throws KubeError `NoServiceAccount` where there is nobody to act as
 */
export function openHub(
  deps: PlacementDeps,
  signal: AbortSignal,
  { mayRecall = false }: { mayRecall?: boolean | undefined } = {},
): Hub {
  const { kube, get, list } = readsOf(deps, signal);
  // A read that others share does not end with the activity that began it.
  const common = readsOf(deps, new AbortController().signal);
  const getCommon = <T>(
    object: ObjectKey,
    isUsual: (found: T | undefined) => boolean,
  ): Promise<T | undefined> => {
    const key = `${object.kind}/${object.name}`;
    return deps.recent({ key, isUsual, mayRecall, read: () => deps.share(key, () => common.get<T>(object)) });
  };
  const controls = new Map<string, Promise<DRPlacementControl | undefined>>();
  return {
    kube,
    get,
    list,
    ramenNamespace: deps.ramenNamespace,
    gitopsNamespaces: deps.gitopsNamespaces,
    drpc(place) {
      const key = `${place.namespace}/${place.name}`;
      const control = controls.get(key) ?? get<DRPlacementControl>(KEYS.drpc(place));
      controls.set(key, control);
      return control;
    },
    policy: (name) =>
      getCommon<DRPolicy>({ apiVersion: RAMEN_API, kind: 'DRPolicy', name }, (found) => found !== undefined),
    drCluster: (name) =>
      getCommon<DRCluster>(
        { apiVersion: RAMEN_API, kind: 'DRCluster', name },
        (found) => found !== undefined && !isFencedNow(found),
      ),
    placement: (place) => get(KEYS.placement(place)),
    async decisions(place) {
      // A list of the very newest waits for etcd's next word of progress, up to 100 ms. One as new as our own decision does not.
      const resourceVersion = (await get<PlacementDecision>(KEYS.decision(place)))?.metadata.resourceVersion;
      const all = await list<PlacementDecision>(
        { apiVersion: OCM_APIS.placement, kind: 'PlacementDecision' },
        {
          namespace: place.namespace,
          labelSelector: `${RAMEN_LABELS.placement}=${place.name}`,
          ...(resourceVersion !== undefined && { resourceVersion, resourceVersionMatch: 'NotOlderThan' }),
        },
      );
      return all.sort((a, b) => a.metadata.name.localeCompare(b.metadata.name));
    },
    managedCluster: (name) =>
      getCommon({ apiVersion: OCM_APIS.cluster, kind: 'ManagedCluster', name }, isHeard),
    work: (cluster, name) => get(KEYS.work(cluster, name)),
    view: (cluster, name) => get(KEYS.view(cluster, name)),
    modeWorks: (cluster) =>
      deps.share(`modes/${cluster}`, () =>
        common.list<ManifestWork>(
          { apiVersion: OCM_APIS.work, kind: 'ManifestWork' },
          { namespace: cluster, labelSelector: RAMEN_LABELS.maintenanceModes },
        ),
      ),
    async lease() {
      const lease = await getCommon<Lease>(
        leaseKey(deps.ramenNamespace),
        (found) => !isHeld(found, kube.now()),
      );
      return { isHeld: isHeld(lease, kube.now()), renewedAt: lease?.spec?.renewTime };
    },
  };
}

function readsOf(deps: PlacementDeps, signal: AbortSignal) {
  const kube = actingKube(deps, signal);
  const options = { timeoutMs: CALL_MS, signal };
  return {
    kube,
    get: <T>(key: ObjectKey): Promise<T | undefined> => absentKind(() => kube.get<T>(key, options)),
    list: async <T>(type: { apiVersion: string; kind: string }, selection = {}): Promise<T[]> =>
      (await absentKind(async () => (await kube.list<T>(type, { ...selection, ...options })).items)) ?? [],
  };
}

function actingKube(
  { kube, account, confirmIdentity, controllerIdentity }: PlacementDeps,
  signal: AbortSignal,
) {
  if (account === undefined) {
    if (controllerIdentity) return kube;
    throw new KubeError(
      'placements have no account to act as; start the worker with --placement-service-account',
      { code: 403, reason: 'NoServiceAccount' },
    );
  }
  const user = accountUser(account.namespace, account.name);
  return confirmed(kube.as({ user }), user, { confirm: confirmIdentity, signal });
}

async function absentKind<T>(ask: () => Promise<T | undefined>): Promise<T | undefined> {
  try {
    return await ask();
  } catch (error) {
    if (error instanceof KubeError && error.reason === 'KindNotFound') return undefined;
    throw error;
  }
}
