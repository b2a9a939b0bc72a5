/** Typed access to hub objects, using the placement service account (P1.5, P1.6). */
import { accountUser } from '../../api/core/service-account.js';
import {
  isRamenLeaseHeld,
  ramenLeaseKey,
  type RamenLease,
  hasRamenPods,
  RAMEN_DEPLOYMENTS,
  type RamenDeployment,
} from '../../api/placement/lease.js';
import { isFencedNow } from '../../api/placement/fenced.js';
import { isManagedClusterAvailable } from '../../api/placement/managed-objects.js';
import {
  OCM_APIS,
  RAMEN_API,
  RAMEN_LABELS,
  RAMEN_SETTINGS,
  placementDecisionName,
  namespaceWorkName,
  vrgViewName,
  vrgWorkName,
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
import { isKindNotFound, KubeError, isForbidden } from '../../kube/error.js';
import type { ObjectKey } from '../../kube/object.js';
import { withIdentityCheck } from '../core/identity.js';
import type { PlacementDeps } from './deps.js';
import {
  PLACEMENT_RULE,
  choosePlacement,
  decisionOfRule,
  isClaimedPlacement,
  isPlacementRule,
  type PlacementRule,
  type UserPlacement,
} from '../../api/placement/placement-rule.js';
import type { ApplicationSet } from '../../api/placement/application-sets.js';
import type { GitOpsObject, ListGitOpsObjects } from '../../api/placement/deployed-claims.js';

type SettingsConfigMap = { data?: Record<string, string> };

/** Reads hub objects. A missing object is undefined; API server errors are thrown. */
export interface PlacementHubClient {
  kube: KubeClient;
  /** Namespace of Ramen's ConfigMap and Lease. */
  ramenNamespace: string;
  /** Namespaces whose ApplicationSets may request protection of a different namespace (P1.6). */
  gitopsNamespaces: readonly string[];
  viewBudget: PlacementDeps['viewBudget'];
  get<T>(key: ObjectKey): Promise<T | undefined>;
  /** Returns an empty list if the CRD is not installed. */
  list<T>(
    type: { apiVersion: string; kind: string },
    options?: { namespace?: string; labelSelector?: string; fieldSelector?: string },
  ): Promise<T[]>;
  /** Cached for the duration of the activity. */
  drpc(place: { namespace: string; name: string }): Promise<DRPlacementControl | undefined>;
  /** Ramen's ConfigMap, also cached for the activity. */
  settings(): Promise<SettingsConfigMap | undefined>;
  policy(name: string): Promise<DRPolicy | undefined>;
  drCluster(name: string): Promise<DRCluster | undefined>;
  /** Finds the Placement or the PlacementRule with this name (P20.1). */
  placement(place: { namespace: string; name: string }): Promise<UserPlacement | undefined>;
  /** Lists a Placement's decisions, sorted by name. A PlacementRule has one. */
  decisions(place: { namespace: string; name: string }): Promise<PlacementDecision[]>;
  managedCluster(name: string): Promise<ManagedCluster | undefined>;
  work(cluster: string, name: string): Promise<ManifestWork | undefined>;
  view(cluster: string, name: string): Promise<ManagedClusterView | undefined>;
  /** The number of all views on a cluster, up to a few seconds ago. */
  countViews(cluster: string): Promise<number>;
  /** With `mayRecall`, the list may be two seconds old. Otherwise each request of a crowd would list all the others' sets. */
  applicationSets(namespace: string, mayRecall: boolean): Promise<ApplicationSet[]>;
  /** Up to two seconds old, for the same reason. */
  gitOpsObjects(namespace: string): ListGitOpsObjects;
  /** Lists a cluster's ManifestWorks that have the MaintenanceMode label. */
  modeWorks(cluster: string): Promise<ManifestWork[]>;
  /** Returns whether Ramen's hub operator holds its Lease or has pods, and when it last ran (P1.4). */
  lease(): Promise<{ isHeld: boolean; renewedAt: string | undefined }>;
}

export const HUB_OBJECT_KEYS = {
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
  placement: (
    place: { namespace: string; name: string },
    kind: 'Placement' | 'PlacementRule' = 'Placement',
  ): ObjectKey => ({
    apiVersion: kind === 'Placement' ? OCM_APIS.placement : PLACEMENT_RULE.apiVersion,
    kind,
    ...place,
  }),
  decision: (placement: { namespace: string; name: string }): ObjectKey => ({
    apiVersion: OCM_APIS.placement,
    kind: 'PlacementDecision',
    namespace: placement.namespace,
    name: placementDecisionName(placement.name),
  }),
};

/** Names of the hub objects that belong to one DRPlacementControl. */
export interface DrpcObjectNames {
  drpc: { namespace: string; name: string };
  vrgNamespace: string;
  work: string;
  namespaceWork: string;
  view: string;
}

/** Derives the names of a DRPlacementControl's hub objects (P1.6). */
export const drpcObjectNames = (
  drpc: { namespace: string; name: string },
  vrgNamespace: string,
): DrpcObjectNames => ({
  drpc,
  vrgNamespace,
  work: vrgWorkName(drpc.name, vrgNamespace),
  namespaceWork: namespaceWorkName(drpc.name, vrgNamespace),
  view: vrgViewName(drpc.name, vrgNamespace),
});

const CALL_TIMEOUT_MS = 5000;

/**
 * Creates the hub client for one activity.
 *
 * @param options.mayRecall allow objects that all placements read to come from a two-second cache (P3.9)
 * @throws KubeError `NoServiceAccount` if there is no identity to use
 */
export function createPlacementHubClient(
  deps: PlacementDeps,
  signal: AbortSignal,
  { mayRecall = false }: { mayRecall?: boolean | undefined } = {},
): PlacementHubClient {
  const { kube, get, list } = createReaders(deps, signal);
  // A shared read must not be cancelled with the activity that started it.
  const common = createReaders(deps, new AbortController().signal);
  const getCommon = <T>(
    object: ObjectKey,
    isCacheable: (found: T | undefined) => boolean,
  ): Promise<T | undefined> => {
    const key = `${object.kind}/${object.name}`;
    return deps.recent({
      key,
      isCacheable,
      mayRecall,
      read: () => deps.share(key, () => common.get<T>(object)),
    });
  };
  const listRamenDeployments = (): Promise<RamenDeployment[]> => {
    const { type, fieldSelector } = RAMEN_DEPLOYMENTS;
    // Every write asks, and a pod takes longer to start than the API server's cache and ours lag.
    const list = (): Promise<RamenDeployment[]> =>
      common.list<RamenDeployment>(type, { fieldSelector, resourceVersion: '0' }).catch(ignoreForbidden);
    return deps.recent({
      key: fieldSelector,
      read: () => deps.share(fieldSelector, list),
      mayRecall: true,
      isCacheable: (found) => !found.some(hasRamenPods),
    });
  };
  const controls = new Map<string, Promise<DRPlacementControl | undefined>>();
  let settings: Promise<SettingsConfigMap | undefined> | undefined;
  const findPlacement: PlacementHubClient['placement'] = async (place) => {
    const placement = await get<Placement>(HUB_OBJECT_KEYS.placement(place));
    if (isClaimedPlacement(placement)) return placement;
    return choosePlacement(
      placement,
      await get<PlacementRule>(HUB_OBJECT_KEYS.placement(place, 'PlacementRule')),
    );
  };
  return {
    kube,
    get,
    list,
    ramenNamespace: deps.ramenNamespace,
    gitopsNamespaces: deps.gitopsNamespaces,
    viewBudget: deps.viewBudget,
    settings: () =>
      (settings ??= getCommon<SettingsConfigMap>(
        {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          namespace: deps.ramenNamespace,
          name: RAMEN_SETTINGS.configMap,
        },
        (found) => found !== undefined,
      )),
    drpc(place) {
      const key = `${place.namespace}/${place.name}`;
      const control = controls.get(key) ?? get<DRPlacementControl>(HUB_OBJECT_KEYS.drpc(place));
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
    placement: findPlacement,
    async decisions(place) {
      const own = await get<PlacementDecision>(HUB_OBJECT_KEYS.decision(place));
      // OCM copies a PlacementRule's decisions to a PlacementDecision of the same name, but with another label.
      if (own?.metadata.labels?.[RAMEN_LABELS.placement] === undefined) {
        const placement = await findPlacement(place);
        if (isPlacementRule(placement)) return [decisionOfRule(placement)];
      }
      // A consistent list waits up to 100 ms for etcd's next progress notification. A list that is only as recent as
      // our own decision does not.
      const resourceVersion = own?.metadata.resourceVersion;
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
      getCommon({ apiVersion: OCM_APIS.cluster, kind: 'ManagedCluster', name }, isManagedClusterAvailable),
    work: (cluster, name) => get(HUB_OBJECT_KEYS.work(cluster, name)),
    view: (cluster, name) => get(HUB_OBJECT_KEYS.view(cluster, name)),
    countViews: (cluster) =>
      deps.viewBudget.countViews(cluster, async () => {
        const options = {
          namespace: cluster,
          limit: 1,
          metadataOnly: true,
          timeoutMs: CALL_TIMEOUT_MS,
          signal,
        };
        const page = await ignoreMissingCrd(() =>
          kube.list({ apiVersion: OCM_APIS.view, kind: 'ManagedClusterView' }, options),
        );
        return (page?.items.length ?? 0) + (page?.metadata.remainingItemCount ?? 0);
      }),
    applicationSets(namespace, mayRecallSets) {
      const key = `ApplicationSet/${namespace}`;
      const type = { apiVersion: 'argoproj.io/v1alpha1', kind: 'ApplicationSet' };
      const read = (): Promise<ApplicationSet[]> => deps.share(key, () => common.list(type, { namespace }));
      return deps.recent({ key, read, mayRecall: mayRecallSets, isCacheable: () => mayRecallSets });
    },
    gitOpsObjects: (namespace) => (type) => {
      const key = `deployed/${type.kind}/${namespace}`;
      const read = (): Promise<GitOpsObject[]> =>
        deps.share(key, () => common.list<GitOpsObject>(type, { namespace }).catch(ignoreForbidden));
      return deps.recent({ key, read, mayRecall: true, isCacheable: () => true });
    },
    modeWorks: (cluster) =>
      deps.share(`modes/${cluster}`, () =>
        common.list<ManifestWork>(
          { apiVersion: OCM_APIS.work, kind: 'ManifestWork' },
          { namespace: cluster, labelSelector: RAMEN_LABELS.maintenanceModes },
        ),
      ),
    async lease() {
      const [lease, deployments] = await Promise.all([
        getCommon<RamenLease>(
          ramenLeaseKey(deps.ramenNamespace),
          (found) => !isRamenLeaseHeld(found, kube.now()),
        ),
        listRamenDeployments(),
      ]);
      const available = deployments[0]?.status?.conditions?.find(({ type }) => type === 'Available');
      return {
        isHeld: isRamenLeaseHeld(lease, kube.now()) || deployments.some(hasRamenPods),
        renewedAt: lease?.spec?.renewTime ?? available?.lastUpdateTime,
      };
    },
  };
}

function createReaders(deps: PlacementDeps, signal: AbortSignal) {
  const kube = resolveKubeClient(deps, signal);
  const options = { timeoutMs: CALL_TIMEOUT_MS, signal };
  return {
    kube,
    get: <T>(key: ObjectKey): Promise<T | undefined> => ignoreMissingCrd(() => kube.get<T>(key, options)),
    list: async <T>(type: { apiVersion: string; kind: string }, selection = {}): Promise<T[]> =>
      (await ignoreMissingCrd(async () => (await kube.list<T>(type, { ...selection, ...options })).items)) ??
      [],
  };
}

function resolveKubeClient(
  { kube, account, confirmIdentity, controllerIdentity }: PlacementDeps,
  signal: AbortSignal,
) {
  if (account === undefined) {
    if (controllerIdentity) return kube;
    throw new KubeError(
      'no service account is configured for placements; start the worker with --placement-service-account',
      { code: 403, reason: 'NoServiceAccount' },
    );
  }
  const user = accountUser(account.namespace, account.name);
  return withIdentityCheck(kube.as({ user }), user, { confirm: confirmIdentity, signal });
}

async function ignoreMissingCrd<T>(request: () => Promise<T | undefined>): Promise<T | undefined> {
  try {
    return await request();
  } catch (error) {
    if (isKindNotFound(error)) return undefined;
    throw error;
  }
}

/** The permissions of an earlier release must stop no move. */
function ignoreForbidden(error: unknown): never[] {
  if (isForbidden(error)) return [];
  throw error;
}
