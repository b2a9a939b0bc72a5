/** Read-only checks of which clusters a spec selects and whether they can be migrated (M3.2). */
import type { ObjectMeta } from '../../../../api/core/schema.js';
import {
  ownerMigrationUid,
  HUB_KINDS,
  isClusterAvailable,
  isHub,
  isLocalCluster,
  type ManagedCluster,
} from '../../../../api/migration/hub-kinds.js';
import type { ClusterDependency } from '../../../../api/migration/messages.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import type { MigrationSpec } from '../../../../api/migration/schema.js';
import { MAX_MIGRATION_CLUSTERS } from '../../../../api/migration/validate.js';
import type { ValidationObjection } from '../../../../workflows/migration/contract-steps.js';
import { forEachClusterInParallel } from '../each-cluster.js';
import { isAutoImportDisabled } from '../evidence.js';
import {
  ifInstalled,
  klusterletWorkName,
  iterateHubObjects,
  readAddonConfig,
  readManagedCluster,
  type HubStepContext,
} from '../hub.js';
import { MAX_MOVED_BYTES, toPortableObjects, movedObjectsSize } from '../moved-objects.js';
import { collectDependencies, listWorkUses, type DependencyUse } from './dependencies.js';
import { listKlusterletConfigs } from './klusterlet-settings.js';

export interface SourceValidation {
  clusters: string[];
  /** For each cluster that another migration has claimed, that migration's UID. */
  claims: Record<string, string>;
  objections: ValidationObjection[];
  dependencies?: ClusterDependency[];
}

/**
 * API groups whose objects provision a cluster. These objects would stay on the source, and deleting them may destroy
 * the cluster.
 */
const PROVISIONING_GROUPS = [
  'hive.openshift.io',
  'extensions.hive.openshift.io',
  'agent-install.openshift.io',
  'metal3.io',
  'siteconfig.open-cluster-management.io',
];

/** Resolves a spec and checks all its clusters. */
export async function checkSourceHub(
  context: HubStepContext,
  spec: MigrationSpec,
): Promise<SourceValidation> {
  const selected = await resolveSelectedClusters(context, spec);
  if (!Array.isArray(selected)) return { clusters: [], claims: {}, objections: [selected], dependencies: [] };
  const findings: SourceValidation = { clusters: selected, claims: {}, objections: [] };
  if ((await ifInstalled(context.kube.list(HUB_KINDS.klusterletConfig, { limit: 1 }))) === undefined)
    findings.objections.push({
      reason: 'HubClusterInvalid',
      message: `${context.name} does not have the KlusterletConfig CRD; a source hub requires the multicluster engine`,
    });
  const provisioned = await findProvisionedNamespaces(context);
  const uses: DependencyUse[] = [];
  await forEachClusterInParallel(context, selected, async (name) => {
    const cluster = await readManagedCluster(context, name);
    if (cluster === undefined)
      return void findings.objections.push({
        reason: 'ClusterNotFound',
        cluster: name,
        message: `${context.name} has no such ManagedCluster`,
      });
    for (const config of listKlusterletConfigs(cluster))
      uses.push({ kind: 'KlusterletConfig', name: config, cluster: name });
    const holder = ownerMigrationUid(cluster);
    if (holder !== undefined && holder !== context.run.uid) findings.claims[name] = holder;
    const works: ObjectMeta[] = [];
    for await (const work of iterateHubObjects(context, HUB_KINDS.work, {
      namespace: name,
      metadataOnly: true,
    }))
      if (work.metadata.deletionTimestamp === undefined) works.push(work.metadata);
    uses.push(...listWorkUses(name, works));
    const bytes = movedObjectsSize(
      toPortableObjects({ cluster, addonConfig: await readAddonConfig(context, name) }),
    );
    const message =
      findMigrationBlocker(cluster) ??
      findNamespaceBlocker(name, { works, bytes, provisionedBy: provisioned.get(name) });
    if (message !== undefined)
      findings.objections.push({ reason: 'ClusterValidateFailed', cluster: name, message });
  });
  return { ...findings, dependencies: await collectDependencies(context, uses) };
}

/** Returns the reason why the ManagedCluster itself cannot be migrated, if any. */
export function findMigrationBlocker(cluster: ManagedCluster): string | undefined {
  const { annotations, deletionTimestamp } = cluster.metadata;
  if (deletionTimestamp !== undefined) return 'it is being deleted';
  if (annotations?.[CLUSTER_ANNOTATIONS.deployMode] === 'Hosted')
    return 'its klusterlet is hosted, and hosted klusterlets cannot be migrated';
  if (isLocalCluster(cluster)) return "it is the hub's local cluster";
  if (isHub(cluster)) return 'it is a hub itself';
  if (cluster.spec.hubAcceptsClient !== true)
    return 'the source does not accept it: spec.hubAcceptsClient is not true';
  if (isAutoImportDisabled(cluster))
    return `annotation ${CLUSTER_ANNOTATIONS.guard} prevents its klusterlet from being configured for the target; remove it`;
  return isClusterAvailable(cluster) ? undefined : 'it is not Available';
}

function findNamespaceBlocker(
  name: string,
  found: { works: ObjectMeta[]; bytes: number; provisionedBy: string | undefined },
): string | undefined {
  if (!found.works.some((work) => work.name === klusterletWorkName(name)))
    return `it has no ManifestWork ${klusterletWorkName(name)}, so the source cannot configure its klusterlet`;
  if (found.provisionedBy !== undefined)
    return `its namespace has a ${found.provisionedBy}; clusters provisioned by the hub cannot be migrated`;
  return found.bytes > MAX_MOVED_BYTES
    ? `its objects total ${found.bytes} bytes, but at most ${MAX_MOVED_BYTES} can be migrated`
    : undefined;
}

/** Returns the clusters that a spec currently selects. */
export async function resolveSelectedClusters(
  context: HubStepContext,
  spec: MigrationSpec,
): Promise<string[] | ValidationObjection> {
  const { kube, namespace } = context;
  const { includedManagedClusters, includedManagedClustersPlacementRef: name = '' } = spec;
  if (name === '') return [...new Set(includedManagedClusters)];
  const placement = `Placement ${namespace}/${name} on ${context.name}`;
  if ((await kube.get({ ...HUB_KINDS.placement, namespace, name })) === undefined)
    return { reason: 'ClusterNotFound', message: `${placement} not found` };
  const clusters = new Set<string>();
  const labelSelector = `cluster.open-cluster-management.io/placement=${name}`;
  for await (const { status } of iterateHubObjects<{ status?: { decisions?: { clusterName: string }[] } }>(
    context,
    HUB_KINDS.decision,
    { namespace, labelSelector },
  ))
    for (const { clusterName } of status?.decisions ?? []) clusters.add(clusterName);
  if (clusters.size === 0) return { reason: 'ClusterNotFound', message: `${placement} selects no cluster` };
  if (clusters.size > MAX_MIGRATION_CLUSTERS)
    return {
      reason: 'ResourceInvalid',
      message: `${placement} selects ${clusters.size} clusters, but at most ${MAX_MIGRATION_CLUSTERS} are allowed`,
    };
  return [...clusters].sort();
}

/** Maps each namespace that contains an object of a provisioning group to that object's kind. */
async function findProvisionedNamespaces(context: HubStepContext): Promise<Map<string | undefined, string>> {
  const { kube } = context;
  const found = new Map<string | undefined, string>();
  const { groups } = await kube.raw<{ groups: { name: string; versions: { groupVersion: string }[] }[] }>({
    method: 'GET',
    path: '/apis',
  });
  for (const { groupVersion: apiVersion } of groups
    .filter(({ name }) => PROVISIONING_GROUPS.includes(name))
    .flatMap(({ versions }) => versions)) {
    const { resources } = await kube.raw<{
      resources: { kind: string; namespaced: boolean; verbs: string[] }[];
    }>({ method: 'GET', path: `/apis/${apiVersion}` });
    for (const { kind } of resources.filter(({ namespaced, verbs }) => namespaced && verbs.includes('list')))
      for await (const { metadata } of iterateHubObjects(
        context,
        { apiVersion, kind },
        { metadataOnly: true },
      ))
        found.set(metadata.namespace, `${kind} of ${apiVersion}`);
  }
  return found;
}
