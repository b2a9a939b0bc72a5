/** The objects that turn a bare API server into a hub or the global hub. */
import type { TypedObject } from '../../kube/object.js';
import { systemNamespace } from '../control-plane/system-namespace.js';
import { ACCOUNT_NAMESPACE } from './simulator/fleet.js';
import { DELAY_CONFIG_MAP } from './simulator/delays.js';
import { ADDON_CONFIG, HUB_TYPES, MANAGED_ACCOUNT } from './simulator/world.js';

const OCM = 'open-cluster-management.io';
const ADDON = { apiVersion: `addon.${OCM}/v1alpha1`, kind: 'ManagedClusterAddOn' };

/** Namespace of the agent on a hub, as in deploy/migration/hub-agent. */
export const AGENT_NAMESPACE = 'multicluster-global-hub-agent';

/** Builds a minimal CRD that has the kind's names and accepts any spec and status. */
export function buildSchemalessCrd(
  { apiVersion, kind }: { apiVersion: string; kind: string },
  scope: 'Cluster' | 'Namespaced' = 'Namespaced',
): TypedObject {
  const [group, version] = apiVersion.split('/');
  const plural = `${kind.toLowerCase()}s`;
  const anything = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const columns = [
    { name: 'Hub accepted', type: 'boolean', jsonPath: '.spec.hubAcceptsClient' },
    {
      name: 'Available',
      type: 'string',
      jsonPath: '.status.conditions[?(@.type=="ManagedClusterConditionAvailable")].status',
    },
  ];
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope,
      names: { kind, plural },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          // No placement scheduler runs here, so the client that creates a PlacementDecision also writes its status.
          ...(kind !== 'PlacementDecision' && { subresources: { status: {} } }),
          ...(kind === 'ManagedCluster' && { additionalPrinterColumns: columns }),
          schema: { openAPIV3Schema: { type: 'object', properties: { spec: anything, status: anything } } },
        },
      ],
    },
  };
}

const namespace = (name: string): TypedObject => ({ ...HUB_TYPES.namespace, metadata: { name } });

export const buildHubCrds = (): TypedObject[] => [
  ...[HUB_TYPES.cluster, HUB_TYPES.config, HUB_TYPES.manager].map((type) =>
    buildSchemalessCrd(type, 'Cluster'),
  ),
  ...[
    HUB_TYPES.work,
    ADDON_CONFIG,
    { apiVersion: `cluster.${OCM}/v1beta1`, kind: 'Placement' },
    { apiVersion: `cluster.${OCM}/v1beta1`, kind: 'PlacementDecision' },
    { apiVersion: `observability.${OCM}/v1beta1`, kind: 'ObservabilityAddon' },
  ].map((type) => buildSchemalessCrd(type)),
];

/** The objects that every hub starts with. */
export const buildHubObjects = (): TypedObject[] => [
  ...['multicluster-engine', ACCOUNT_NAMESPACE].map(namespace),
  { ...HUB_TYPES.manager, metadata: { name: 'cluster-manager' }, spec: { registrationConfiguration: {} } },
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRole',
    metadata: { name: 'open-cluster-management:managedcluster:bootstrap:agent-registration' },
    rules: [
      { apiGroups: [`cluster.${OCM}`], resources: ['managedclusters'], verbs: ['get', 'create'] },
      {
        apiGroups: ['certificates.k8s.io'],
        resources: ['certificatesigningrequests'],
        verbs: ['create', 'get', 'list', 'watch'],
      },
    ],
  },
];

export const buildGlobalHubCrds = (): TypedObject[] => [
  buildSchemalessCrd(HUB_TYPES.cluster, 'Cluster'),
  buildSchemalessCrd(ADDON),
  buildSchemalessCrd(MANAGED_ACCOUNT),
];

/** The objects that the global hub starts with. */
export const buildGlobalHubObjects = (): TypedObject[] => [
  namespace('multicluster-global-hub'),
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      namespace: DELAY_CONFIG_MAP.namespace,
      name: DELAY_CONFIG_MAP.name,
      labels: { [DELAY_CONFIG_MAP.name]: 'knobs' },
    },
  },
];

/** The objects that register a hub with the global hub. */
export const buildHubRegistration = (
  name: string,
  { url, annotations }: { url: string; annotations: Record<string, string> },
): TypedObject[] => [
  namespace(name),
  {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: { namespace: name, name: 'drover-migration' },
    roleRef: {
      apiGroup: 'rbac.authorization.k8s.io',
      kind: 'ClusterRole',
      name: 'drover-migration-credentials',
    },
    subjects: [{ kind: 'ServiceAccount', namespace: systemNamespace, name: 'drover-migration' }],
  },
  { ...ADDON, metadata: { namespace: name, name: 'managed-serviceaccount' }, spec: {} },
  {
    ...HUB_TYPES.cluster,
    metadata: { name, annotations: { [`addon.${OCM}/on-multicluster-hub`]: 'true', ...annotations } },
    spec: { hubAcceptsClient: true, managedClusterClientConfigs: [{ url }] },
  },
];

/** The objects of a managed cluster on its hub. The simulator adds the klusterlet. */
export const buildManagedClusterObjects = (name: string, leaseDurationSeconds: number): TypedObject[] => [
  namespace(name),
  { ...ADDON_CONFIG, metadata: { namespace: name, name }, spec: { searchCollector: { enabled: true } } },
  {
    ...HUB_TYPES.cluster,
    metadata: { name, labels: { vendor: 'Simulated' } },
    spec: {
      hubAcceptsClient: true,
      leaseDurationSeconds,
      managedClusterClientConfigs: [{ url: `https://api.${name}.example:6443` }],
    },
  },
];
