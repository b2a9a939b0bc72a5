/** What makes a bare API server look like a hub, or like the global hub. */
import type { TypedObject } from '../../kube/object.js';
import { systemNamespace } from '../system-namespace.js';
import { ACCOUNT_NAMESPACE } from './simulator/fleet.js';
import { KNOB_MAP } from './simulator/knobs.js';
import { ADDON_CONFIG, HUB_TYPES, MANAGED_ACCOUNT } from './simulator/world.js';

const OCM = 'open-cluster-management.io';
const ADDON = { apiVersion: `addon.${OCM}/v1alpha1`, kind: 'ManagedClusterAddOn' };

/** Namespace of the agent on a hub, as in deploy/migration/hub-agent. */
export const AGENT_NAMESPACE = 'multicluster-global-hub-agent';

/** A definition that has the names of a kind and takes any spec and status. */
export function thinDefinition(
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
          // No scheduler runs here: whoever creates a decision writes its status with it.
          ...(kind !== 'PlacementDecision' && { subresources: { status: {} } }),
          ...(kind === 'ManagedCluster' && { additionalPrinterColumns: columns }),
          schema: { openAPIV3Schema: { type: 'object', properties: { spec: anything, status: anything } } },
        },
      ],
    },
  };
}

const namespace = (name: string): TypedObject => ({ ...HUB_TYPES.namespace, metadata: { name } });

/** The kinds of a hub. */
export const hubDefinitions = (): TypedObject[] => [
  ...[HUB_TYPES.cluster, HUB_TYPES.config, HUB_TYPES.manager].map((type) => thinDefinition(type, 'Cluster')),
  ...[
    HUB_TYPES.work,
    ADDON_CONFIG,
    { apiVersion: `cluster.${OCM}/v1beta1`, kind: 'Placement' },
    { apiVersion: `cluster.${OCM}/v1beta1`, kind: 'PlacementDecision' },
    { apiVersion: `observability.${OCM}/v1beta1`, kind: 'ObservabilityAddon' },
  ].map((type) => thinDefinition(type)),
];

/** What every hub has. */
export const hubObjects = (): TypedObject[] => [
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

/** The kinds of the global hub. */
export const globalDefinitions = (): TypedObject[] => [
  thinDefinition(HUB_TYPES.cluster, 'Cluster'),
  thinDefinition(ADDON),
  thinDefinition(MANAGED_ACCOUNT),
];

/** What the global hub has. */
export const globalObjects = (): TypedObject[] => [
  namespace('multicluster-global-hub'),
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: KNOB_MAP.namespace, name: KNOB_MAP.name, labels: { [KNOB_MAP.name]: 'knobs' } },
  },
];

/** What the global hub knows of one hub. */
export const hubRegistration = (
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

/** A managed cluster on its hub. The simulator gives it a klusterlet. */
export const clusterObjects = (name: string, leaseDurationSeconds: number): TypedObject[] => [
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
