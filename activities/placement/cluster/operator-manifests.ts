/** The manifests of `ramen-dr-cluster`: the work agent's permissions and Ramen's operator (P21.1 to P21.3). Pure. */
import { stringify } from 'yaml';
import { canonicalJson, isObject } from '../../../api/core/json.js';
import { readYaml } from '../../../api/core/documents/yaml.js';
import { DR_CLUSTER_WORK_NAME, RAMEN_GROUP, RAMEN_SETTINGS } from '../../../api/placement/names.js';
import type { RamenSettings } from '../../../api/placement/settings.js';
import type { KubeMeta } from '../../../kube/object.js';
import { CREATED_BY_RAMEN, type Manifest } from './work.js';
import { hasAllFields } from '../hub-objects.js';

const OLM_GROUP = 'operators.coreos.com';
const OPERATOR = 'ramen-dr-cluster-operator';
const KEEP_VERBS = ['create', 'get', 'list', 'patch', 'update', 'watch'];
const EDIT_VERBS = [...KEEP_VERBS, 'delete'];

const AGENT_ROLES = [
  buildAgentRole('volrepgroup-edit', RAMEN_GROUP, 'volumereplicationgroups'),
  buildAgentRole('mmode-edit', RAMEN_GROUP, 'maintenancemodes'),
  buildAgentRole('drclusterconfig-edit', RAMEN_GROUP, 'drclusterconfigs'),
  buildAgentRole('networkfence-edit', 'csiaddons.openshift.io', 'networkfences'),
  buildAgentRole('recipe-edit', RAMEN_GROUP, 'recipes', KEEP_VERBS),
];

/** The namespace of Ramen's operator on the managed clusters. */
export const operatorNamespaceOf = ({ operator }: RamenSettings, hubNamespace: string): string =>
  operator.namespaceName ?? hubNamespace;

/**
 * Merges what the settings ask for into the current manifests. None is ever dropped, because the work agent deletes an
 * object whose manifest is gone. Only the ConfigMap and the Subscription are ever replaced.
 */
export function buildOperatorManifests(
  current: readonly Manifest[],
  settings: RamenSettings,
  hubNamespace: string,
): Manifest[] | { problem: string } {
  if (!settings.installsOperator) return merge(current, { added: AGENT_ROLES, replaced: [] });
  const namespace = operatorNamespaceOf(settings, hubNamespace);
  const subscription = current.find(({ kind }) => kind === 'Subscription');
  const installedIn = metadataOf(subscription).namespace ?? namespace;
  if (installedIn !== namespace)
    return {
      problem: `ManifestWork ${DR_CLUSTER_WORK_NAME} installs Ramen's operator in namespace ${installedIn}, but the settings name ${namespace}, and moving it would uninstall it; set drClusterOperator.namespaceName: ${installedIn}`,
    };
  const namespaces = new Set([settings.opsNamespace ?? namespace, namespace]);
  return merge(current, {
    added: [
      ...AGENT_ROLES,
      ...[...namespaces].map((name) => buildManifest('v1', 'Namespace', { name })),
      buildAgentRole('olm-edit', OLM_GROUP, 'operatorgroups'),
      buildManifest(`${OLM_GROUP}/v1`, 'OperatorGroup', { name: 'ramen-operator-group', namespace }),
    ],
    replaced: [
      buildConfigMap(current, settings, namespace),
      buildSubscription(subscription, settings, { namespace, hubNamespace }),
    ],
  });
}

function merge(
  current: readonly Manifest[],
  { added, replaced }: { added: readonly Manifest[]; replaced: readonly Manifest[] },
): Manifest[] {
  return [
    ...current.map((own) => findSame(replaced, own) ?? own),
    ...[...added, ...replaced].filter((each) => findSame(current, each) === undefined),
  ];
}

const metadataOf = (manifest: Manifest | undefined): Partial<KubeMeta> => manifest?.['metadata'] ?? {};

function findSame(manifests: readonly Manifest[], wanted: Manifest): Manifest | undefined {
  const idOf = (each: Manifest): string =>
    JSON.stringify([each['kind'], metadataOf(each).namespace ?? '', metadataOf(each).name]);
  return manifests.find((each) => idOf(each) === idOf(wanted));
}

function buildManifest(apiVersion: string, kind: string, metadata: KubeMeta): Manifest {
  return { apiVersion, kind, metadata: { ...metadata, labels: { ...CREATED_BY_RAMEN, ...metadata.labels } } };
}

function buildAgentRole(name: string, group: string, resource: string, verbs = EDIT_VERBS): Manifest {
  return {
    ...buildManifest('rbac.authorization.k8s.io/v1', 'ClusterRole', {
      name: `open-cluster-management:klusterlet-work-sa:agent:${name}`,
      labels: { 'open-cluster-management.io/aggregate-to-work': 'true' },
    }),
    rules: [{ apiGroups: [group], resources: [resource], verbs }],
  };
}

function buildConfigMap(
  current: readonly Manifest[],
  { document }: RamenSettings,
  namespace: string,
): Manifest {
  const { leaderElection, ramenControllerType } = document;
  const settings = {
    ...document,
    leaderElection: {
      ...(isObject(leaderElection) && leaderElection),
      resourceName: `dr-cluster.${RAMEN_GROUP}`,
    },
    // An operator that takes its role from this field must not start as a hub.
    ...(ramenControllerType === 'dr-hub' && { ramenControllerType: 'dr-cluster' }),
  };
  const configMap = buildManifest('v1', 'ConfigMap', { name: `${OPERATOR}-config`, namespace });
  const existing = findSame(current, configMap);
  const text = (existing?.['data'] as Record<string, string> | undefined)?.[RAMEN_SETTINGS.key];
  const read = readYaml(text ?? '');
  if (existing !== undefined && read.ok && canonicalJson(read.value) === canonicalJson(settings))
    return existing;
  // Ramen parses YAML 1.1, in which strings such as "on" need quotes.
  const yaml = stringify(settings, { compat: 'yaml-1.1', aliasDuplicateObjects: false, lineWidth: 0 });
  return { ...configMap, data: { [RAMEN_SETTINGS.key]: yaml } };
}

function buildSubscription(
  existing: Manifest | undefined,
  { operator }: RamenSettings,
  { namespace, hubNamespace }: { namespace: string; hubNamespace: string },
): Manifest {
  const spec = (existing?.['spec'] ?? {}) as Record<string, string | undefined>;
  // A setting that is absent never replaces an installed operator with the default one.
  const source = {
    channel: operator.channelName ?? spec['channel'] ?? 'alpha',
    name: operator.packageName ?? spec['name'] ?? OPERATOR,
    source: operator.catalogSourceName ?? spec['source'] ?? 'ramen-catalog',
    sourceNamespace: operator.catalogSourceNamespaceName ?? spec['sourceNamespace'] ?? hubNamespace,
  };
  // OLM upgrades within a channel by itself, and the cluster's catalog may not have a newer startingCSV yet.
  if (existing !== undefined && hasAllFields(spec, source)) return existing;
  const name = metadataOf(existing).name ?? 'ramen-dr-cluster-subscription';
  return {
    ...buildManifest(`${OLM_GROUP}/v1alpha1`, 'Subscription', { name, namespace }),
    spec: {
      ...source,
      startingCSV: operator.clusterServiceVersionName ?? `${OPERATOR}.v0.0.1`,
      installPlanApproval: 'Automatic',
    },
  };
}
