/**
 * Keeps the configuration of a managed cluster current, and removes it when the DRCluster is deleted (P21). Each part
 * writes only what differs, and a part that fails is reported without stopping the others.
 */
import { errorMessage } from '../../../api/core/errors.js';
import {
  CLUSTER_CONFIG_WORK_NAME,
  clusterIdOf,
  describeMissingClusterId,
} from '../../../api/placement/cluster-classes.js';
import { DR_CLUSTER_WORK_NAME, maintenanceViewName, RAMEN_API } from '../../../api/placement/names.js';
import type { RamenSettings } from '../../../api/placement/settings.js';
import type { DRCluster, DRPolicy, ManagedCluster } from '../../../api/placement/types.js';
import { isKindNotFound, isAlreadyExists, isConflict, KubeError } from '../../../kube/error.js';
import type { WriteResult } from '../../../workflows/placement/contract/activities.js';
import type { ClusterProblem } from '../../../workflows/placement/contract/cluster.js';
import { listMaintenanceWorks, maintenanceModeInWork } from '../claims.js';
import { reconcileClassViews, removeClassViews } from './class-views.js';
import { CREATED_BY_RAMEN, updateClusterWork, type Manifest } from './work.js';
import { HUB_OBJECT_KEYS, type PlacementHubClient } from '../hub.js';
import { toHubRefusal } from '../hub-errors.js';
import { hasAllFields } from '../hub-objects.js';
import { buildOperatorManifests } from './operator-manifests.js';
import { reconcileS3Secrets } from '../stores/s3-secrets.js';
import { readRamenSettings } from '../settings.js';
import { recordFenceHolders } from './fence-holders.js';
import { extendEvictionPeriod } from './eviction.js';

const MAX_ATTEMPTS = 3;
const MAX_ERROR_LENGTH = 1000;
const ADD_ON = { apiVersion: 'addon.open-cluster-management.io/v1alpha1', kind: 'ManagedClusterAddOn' };

type Part = () => Promise<ClusterProblem[] | void>;

/** Returns what is not as wanted yet. For a DRCluster that is being deleted, that is what has not been removed. */
export async function configureCluster(hub: PlacementHubClient, name: string): Promise<ClusterProblem[]> {
  const unguarded = await runParts([() => recordFenceHolders(hub, name), () => extendEvictionPeriod(hub)]);
  return [...(await writeConfiguration(hub, name)), ...unguarded];
}

async function writeConfiguration(hub: PlacementHubClient, name: string): Promise<ClusterProblem[]> {
  const [drCluster, managed, policies, read] = await Promise.all([
    hub.drCluster(name),
    hub.managedCluster(name),
    hub.list<DRPolicy>({ apiVersion: RAMEN_API, kind: 'DRPolicy' }),
    readRamenSettings(hub).catch((error: unknown) => ({
      kind: 'bad' as const,
      message: errorMessage(error),
    })),
  ]);
  const own = policies.filter(({ spec }) => spec.drClusters.includes(name));
  const deliverSecrets: Part = async () => {
    if (read.kind === 'bad') return [];
    const drClusters = await hub.list<DRCluster>({ apiVersion: RAMEN_API, kind: 'DRCluster' });
    return reconcileS3Secrets(hub, name, { settings: read.settings, policies, drClusters });
  };
  const isDeleted = drCluster === undefined || drCluster.metadata.deletionTimestamp !== undefined;
  if (isDeleted && own.length === 0) return runParts([deliverSecrets, () => removeConfiguration(hub, name)]);
  if (managed === undefined) return [missingManagedCluster(name)];
  const reportClasses: Part = () => writeClusterConfig(hub, managed, own);
  if (read.kind === 'bad') {
    const message = `${read.message}; the operator's settings and Secrets on ${name} stay as they are until this is fixed`;
    return [{ reason: 'SettingsUnreadable', message }, ...(await runParts([reportClasses]))];
  }
  return runParts([
    async () => toProblems(await writeOperatorWork(hub, name, read.settings)),
    async () => (read.settings.installsOperator ? createVolSyncAddOn(hub, name) : []),
    deliverSecrets,
    reportClasses,
  ]);
}

export const missingManagedCluster = (name: string): ClusterProblem => ({
  reason: 'ManagedClusterNotFound',
  message: `ManagedCluster ${name} does not exist; import the cluster into the hub, or delete this DRCluster`,
});

/** Writes `ramen-dr-cluster` (P21.1). */
export const writeOperatorWork = (
  hub: PlacementHubClient,
  cluster: string,
  settings: RamenSettings,
): Promise<WriteResult> =>
  updateClusterWork(hub, { drCluster: cluster, namespace: cluster, name: DR_CLUSTER_WORK_NAME }, (current) =>
    buildOperatorManifests(current, settings, hub.ramenNamespace),
  );

async function runParts(parts: readonly Part[]): Promise<ClusterProblem[]> {
  const problems: ClusterProblem[] = [];
  for (const part of parts) problems.push(...(await runPart(part)));
  return problems;
}

/** Errors become problems, because fencing and failovers must not wait for the configuration. */
async function runPart(part: Part): Promise<ClusterProblem[]> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return (await part()) ?? [];
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if ((isConflict(error) || isAlreadyExists(error)) && attempt < MAX_ATTEMPTS) continue;
      const reason =
        error.reason === 'KindNotFound' ? 'MissingCRD' : (toHubRefusal(error)?.kind ?? 'HubError');
      const fix = reason === 'Forbidden' ? '; apply the placement RBAC of this release' : '';
      return [{ reason, message: error.message.slice(0, MAX_ERROR_LENGTH) + fix }];
    }
  }
}

const toProblems = (result: WriteResult): ClusterProblem[] =>
  'message' in result ? [{ reason: result.kind, message: result.message }] : [];

/** An existing add-on is left to its owner. */
async function createVolSyncAddOn(hub: PlacementHubClient, cluster: string): Promise<ClusterProblem[]> {
  const place = { namespace: cluster, name: 'volsync' };
  if ((await hub.get({ ...ADD_ON, ...place })) !== undefined) return [];
  try {
    await hub.kube.create({ ...ADD_ON, metadata: { ...place, labels: CREATED_BY_RAMEN }, spec: {} });
    return [];
  } catch (error) {
    if (!isKindNotFound(error)) throw error;
    const message = `VolSync cannot be installed on ${cluster}: the hub has no CRD for ${ADD_ON.kind} (${ADD_ON.apiVersion}); install OCM's add-on CRDs`;
    return [{ reason: 'MissingCRD', message }];
  }
}

/** Writes the DRClusterConfig, through which the operator lists the cluster's classes, and their views (P21.4). */
async function writeClusterConfig(
  hub: PlacementHubClient,
  managed: ManagedCluster,
  policies: readonly DRPolicy[],
): Promise<ClusterProblem[]> {
  const { name } = managed.metadata;
  const clusterID = clusterIdOf(managed);
  if (clusterID === undefined)
    return [{ reason: 'ClusterIDMissing', message: describeMissingClusterId(name) }];
  const result = await updateClusterWork(
    hub,
    { drCluster: name, namespace: name, name: CLUSTER_CONFIG_WORK_NAME },
    ([current]) => [buildClusterConfig(current, { name, clusterID }, policies)],
  );
  await reconcileClassViews(hub, name);
  const applied = (await hub.work(name, CLUSTER_CONFIG_WORK_NAME))?.status?.conditions?.find(
    ({ type }) => type === 'Applied',
  );
  if (applied?.status !== 'False') return toProblems(result);
  const message = `ManifestWork ${name}/${CLUSTER_CONFIG_WORK_NAME} is not applied (${applied.message ?? applied.reason}); check that Ramen's operator is installed on ${name}`;
  return [{ reason: 'WorkNotApplied', message }];
}

/**
 * A policy that is being deleted keeps its schedule, because applications still replicate with it. A manifest that
 * lists the same schedules in another order stays.
 */
export function buildClusterConfig(
  current: Manifest | undefined,
  { name, clusterID }: { name: string; clusterID: string },
  policies: readonly Pick<DRPolicy, 'spec'>[],
): Manifest {
  const schedules = [...new Set(policies.flatMap(({ spec }) => spec.schedulingInterval || []))].sort();
  const { replicationSchedules: listed = [] } = (current?.['spec'] ?? {}) as {
    replicationSchedules?: string[];
  };
  const isCurrent = hasAllFields(current, { metadata: { name }, spec: { clusterID } });
  if (current !== undefined && isCurrent && [...listed].sort().join() === schedules.join()) return current;
  return {
    apiVersion: RAMEN_API,
    kind: 'DRClusterConfig',
    metadata: { name, labels: CREATED_BY_RAMEN },
    spec: { clusterID, ...(schedules.length > 0 && { replicationSchedules: schedules }) },
  };
}

/** Removes what needs the operator and the work agent's permissions, which go with `ramen-dr-cluster` (P21.6). */
async function removeConfiguration(hub: PlacementHubClient, cluster: string): Promise<ClusterProblem[]> {
  await removeClassViews(hub, cluster);
  const config = await hub.work(cluster, CLUSTER_CONFIG_WORK_NAME);
  const works = [...(config === undefined ? [] : [config]), ...(await listMaintenanceWorks(hub, cluster))];
  for (const work of works.filter(({ metadata }) => metadata.deletionTimestamp === undefined)) {
    const mode = maintenanceModeInWork(work);
    if (mode !== undefined)
      await hub.kube.delete(HUB_OBJECT_KEYS.view(cluster, maintenanceViewName(mode.targetID)));
    await hub.kube.delete(HUB_OBJECT_KEYS.work(cluster, work.metadata.name));
  }
  return works.map(({ metadata }) => ({
    reason: 'Deleting',
    message: `waiting for the work agent of ${cluster} to remove ManifestWork ${metadata.name}; if the cluster is lost, remove that ManifestWork's finalizers`,
  }));
}
