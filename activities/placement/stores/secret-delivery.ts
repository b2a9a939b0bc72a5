/**
 * Delivers a Secret to managed clusters through an OCM Policy. The Policy holds only templates, so no key appears in a
 * ManifestWork or a workflow history (P19.3, P21.5).
 */
import { PLACEMENT_RULE } from '../../../api/placement/placement-rule.js';
import { keyOf } from '../../../kube/client.js';
import { isKindNotFound } from '../../../kube/error.js';
import type { KubeMeta, ObjectKey, TypedObject } from '../../../kube/object.js';
import { CREATED_BY_RAMEN } from '../cluster/work.js';
import type { PlacementHubClient } from '../hub.js';
import { ensureHubObject, hasAllFields, type EnsureResult } from '../hub-objects.js';

const POLICY_GROUP = 'policy.open-cluster-management.io';
const RULE_GROUP = 'apps.open-cluster-management.io';
export const POLICY_TYPE = { apiVersion: `${POLICY_GROUP}/v1`, kind: 'Policy' };
const BINDING_TYPE = { apiVersion: `${POLICY_GROUP}/v1`, kind: 'PlacementBinding' };
/** A change of this annotation makes OCM resolve the Policy's hub templates again. */
const TRIGGER = `${POLICY_GROUP}/trigger-update`;

/** The three hub objects of a delivery. They are in the namespace of the hub's Secret. */
export interface SecretDeliveryNames {
  namespace: string;
  policy: string;
  rule: string;
  binding: string;
}

export interface SecretDelivery {
  names: SecretDeliveryNames;
  clusters: readonly string[];
  /** The Secret on the managed clusters. The values of `data` are templates, see {@link hubSecretTemplates}. */
  secret: { namespace: string; name: string; type?: string; data: Record<string, string> };
  /** The ConfigurationPolicy that enforces it there. */
  configurationPolicy: { name: string; severity: 'low' | 'high' };
  /** The resourceVersion or uid of the hub's Secret. A new value delivers the Secret again. */
  trigger?: string;
  /** The controller of the three objects. */
  owner?: { apiVersion: string; kind: string; name: string; uid: string };
  /** Further labels of the Policy. */
  policyLabels?: Record<string, string>;
  /** Select a cluster only while it is available. */
  requiresAvailable?: boolean;
}

export type SecretDeliveryResult = EnsureResult | { kind: 'MissingCrd'; message: string };

/** Returns templates that the hub resolves to the given keys of one of its Secrets. */
export const hubSecretTemplates = (
  { namespace, name }: { namespace: string; name: string },
  keys: readonly string[],
): Record<string, string> =>
  Object.fromEntries(keys.map((key) => [key, `{{hub fromSecret "${namespace}" "${name}" "${key}" hub}}`]));

/**
 * Creates or repairs the three objects, and writes nothing if they are as wanted or a CRD is missing. The PlacementRule
 * comes first and is removed last, so that it records a delivery that a crash left incomplete.
 */
export async function writeSecretDelivery(
  hub: PlacementHubClient,
  delivery: SecretDelivery,
): Promise<SecretDeliveryResult> {
  if (await isSecretDeliveryCurrent(hub, delivery)) return { kind: 'Unchanged' };
  const missing = await findMissingDeliveryCrds(hub, { refresh: true });
  if (missing !== undefined) return { kind: 'MissingCrd', message: missing };
  let kind: 'Written' | 'Unchanged' = 'Unchanged';
  for (const object of buildObjects(delivery)) {
    const result = await ensureHubObject(hub, object);
    if (result.kind === 'Written') kind = 'Written';
    else if (result.kind !== 'Unchanged') return result;
  }
  return { kind };
}

/** Whether {@link writeSecretDelivery} would find nothing to do. */
export async function isSecretDeliveryCurrent(
  hub: PlacementHubClient,
  delivery: SecretDelivery,
): Promise<boolean> {
  const checks = buildObjects(delivery).map(async (object) =>
    hasAllFields(await hub.get(keyOf(object)), object),
  );
  return (await Promise.all(checks)).every(Boolean);
}

/** Deletes the three objects. The copies on the managed clusters stay. Returns whether any of the three existed. */
export async function removeSecretDelivery(
  hub: PlacementHubClient,
  { namespace, policy, rule, binding }: SecretDeliveryNames,
): Promise<boolean> {
  const keys: ObjectKey[] = [
    { ...BINDING_TYPE, namespace, name: binding },
    { ...POLICY_TYPE, namespace, name: policy },
    { ...PLACEMENT_RULE, namespace, name: rule },
  ];
  let existed = false;
  for (const key of keys) {
    if ((await hub.get(key)) !== undefined && (await hub.kube.delete(key))) existed = true;
  }
  return existed;
}

/**
 * Returns a message with cause and fix if the hub lacks a CRD that deliveries need.
 *
 * @param options.refresh also detect a CRD that was deleted after it had been discovered
 */
export async function findMissingDeliveryCrds(
  hub: PlacementHubClient,
  options: { refresh?: true } = {},
): Promise<string | undefined> {
  const missing: string[] = [];
  for (const { apiVersion, kind } of [POLICY_TYPE, BINDING_TYPE, PLACEMENT_RULE]) {
    try {
      await hub.kube.resolve(apiVersion, kind, options);
    } catch (error) {
      if (!isKindNotFound(error)) throw error;
      missing.push(`${kind} (${apiVersion})`);
    }
  }
  return missing.length === 0
    ? undefined
    : `the hub has no CRD for ${missing.join(', ')}; install OCM's governance-policy-framework and application-manager add-ons`;
}

const buildObjects = (delivery: SecretDelivery): TypedObject[] =>
  [buildRule, buildPolicy, buildBinding].map((build) => build(delivery));

const buildMetadata = ({ names, owner }: SecretDelivery, name: string): KubeMeta => ({
  name,
  namespace: names.namespace,
  labels: CREATED_BY_RAMEN,
  ...(owner !== undefined && { ownerReferences: [{ ...owner, controller: true }] }),
});

const buildRule = (delivery: SecretDelivery): TypedObject => ({
  ...PLACEMENT_RULE,
  metadata: buildMetadata(delivery, delivery.names.rule),
  spec: {
    clusters: delivery.clusters.map((name) => ({ name })),
    ...(delivery.requiresAvailable === true && {
      clusterConditions: [{ type: 'ManagedClusterConditionAvailable', status: 'True' }],
    }),
  },
});

const buildBinding = (delivery: SecretDelivery): TypedObject => ({
  ...BINDING_TYPE,
  metadata: buildMetadata(delivery, delivery.names.binding),
  placementRef: { apiGroup: RULE_GROUP, kind: 'PlacementRule', name: delivery.names.rule },
  subjects: [{ apiGroup: POLICY_GROUP, kind: 'Policy', name: delivery.names.policy }],
});

function buildPolicy(delivery: SecretDelivery): TypedObject {
  const { secret, configurationPolicy, trigger, policyLabels } = delivery;
  const objectDefinition = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secret.name, namespace: secret.namespace, labels: CREATED_BY_RAMEN },
    ...(secret.type !== undefined && { type: secret.type }),
    data: secret.data,
  };
  const template = {
    apiVersion: POLICY_TYPE.apiVersion,
    kind: 'ConfigurationPolicy',
    metadata: { name: configurationPolicy.name, labels: CREATED_BY_RAMEN },
    spec: {
      remediationAction: 'Enforce',
      severity: configurationPolicy.severity,
      'object-templates': [{ complianceType: 'MustHave', objectDefinition }],
    },
  };
  return {
    ...POLICY_TYPE,
    metadata: {
      ...buildMetadata(delivery, delivery.names.policy),
      labels: { ...CREATED_BY_RAMEN, ...policyLabels },
      ...(trigger !== undefined && { annotations: { [TRIGGER]: trigger } }),
    },
    spec: { disabled: false, 'policy-templates': [{ objectDefinition: template }] },
  };
}
