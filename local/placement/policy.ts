/**
 * Simulates OCM's policy framework for one cluster: enforces the Secrets of every Policy that a PlacementBinding and a
 * PlacementRule place on it. As in OCM, a Secret stays when its Policy is deleted.
 */
import type { KubeObject } from '../../kube/object.js';
import type { SimAgent, SimAgentContext } from './agent.js';
import { createSimCache, splitCacheKey } from './cache.js';
import { SIM_KINDS, type SimPlacementRule, type SimSecret } from './kinds.js';
import { resolvePolicyTemplates, type SecretLookup } from './policy-template.js';
import { createSimWorkQueue } from './queue.js';

const REQUEUE_MS = 500;

interface ConfigurationPolicy {
  spec?: {
    remediationAction?: string;
    'object-templates'?: { complianceType?: string; objectDefinition: SimSecret }[];
  };
}

interface Policy extends KubeObject {
  spec?: {
    disabled?: boolean;
    remediationAction?: string;
    'policy-templates'?: { objectDefinition?: ConfigurationPolicy }[];
  };
}

interface Binding extends KubeObject {
  placementRef?: { kind?: string; name: string };
  subjects?: { kind?: string; name?: string }[];
}

export function createPolicyAgent(context: SimAgentContext): SimAgent {
  const { cluster, hub, own, link, settings, log } = context;
  const queue = createSimWorkQueue({ name: 'policy', log, handle: (key) => reconcile(key) });
  const enqueue = (namespace?: string): void => {
    for (const { metadata } of policies.list())
      if (namespace === undefined || metadata.namespace === namespace)
        queue.add(`${metadata.namespace}/${metadata.name}`);
  };
  const onHub = { kube: hub, link, log, onKey: (key: string): void => enqueue(splitCacheKey(key).namespace) };
  const policies = createSimCache<Policy>({ ...onHub, ...SIM_KINDS.policy });
  const bindings = createSimCache<Binding>({ ...onHub, ...SIM_KINDS.binding });
  const rules = createSimCache<SimPlacementRule>({ ...onHub, ...SIM_KINDS.placementRule });
  const hubSecrets = createSimCache<SimSecret>({ ...onHub, ...SIM_KINDS.secret });
  const secrets = createSimCache<SimSecret>({ ...SIM_KINDS.secret, kube: own, log, onKey: () => enqueue() });
  const isPlacedHere = (namespace: string | undefined, policy: string): boolean =>
    bindings
      .list()
      .some(
        ({ metadata, placementRef, subjects = [] }) =>
          metadata.namespace === namespace &&
          placementRef?.kind === SIM_KINDS.placementRule.kind &&
          subjects.some(({ kind, name }) => kind === SIM_KINDS.policy.kind && name === policy) &&
          rules.get(namespace, placementRef.name)?.spec?.clusters?.some(({ name }) => name === cluster) ===
            true,
      );
  async function reconcile(key: string): Promise<number | undefined> {
    if (link.cut || settings.now.policyOff) return REQUEUE_MS;
    const { namespace, name } = splitCacheKey(key);
    const policy = policies.get(namespace, name);
    if (policy === undefined || !isPlacedHere(namespace, name)) return undefined;
    // A hub template can read only its Policy's namespace.
    const fromHub: SecretLookup = (from, secret) =>
      from === '' || from === namespace ? hubSecrets.get(namespace, secret) : undefined;
    const fromCluster: SecretLookup = (from, secret) => secrets.get(from, secret);
    for (const secret of listEnforcedSecrets(policy)) {
      const data = Object.entries(secret.data ?? {}).map(
        ([field, text]) => [field, resolvePolicyTemplates(text, fromHub, fromCluster)] as const,
      );
      const present = secrets.get(secret.metadata.namespace, secret.metadata.name);
      if (present !== undefined && data.every(([field, value]) => present.data?.[field] === value)) continue;
      if (!(await writeSecret(context, { ...secret, data: Object.fromEntries(data) }))) return REQUEUE_MS;
    }
    return undefined;
  }
  const parts = [queue, policies, bindings, rules, hubSecrets, secrets];
  return { run: (signal) => Promise.all(parts.map((part) => part.run(signal))) };
}

function listEnforcedSecrets({ spec }: Policy): SimSecret[] {
  if (spec === undefined || spec.disabled === true) return [];
  return (spec['policy-templates'] ?? []).flatMap(({ objectDefinition: inner }) => {
    if ((spec.remediationAction || inner?.spec?.remediationAction)?.toLowerCase() !== 'enforce') return [];
    return (inner?.spec?.['object-templates'] ?? [])
      .filter(({ complianceType }) => complianceType?.toLowerCase() === 'musthave')
      .map(({ objectDefinition }) => objectDefinition)
      .filter(({ kind }) => kind === SIM_KINDS.secret.kind);
  });
}

/** @returns false if the Secret's namespace does not exist yet */
async function writeSecret({ own }: SimAgentContext, secret: SimSecret): Promise<boolean> {
  const { namespace = 'default', name } = secret.metadata;
  if ((await own.get({ ...SIM_KINDS.namespace, name: namespace })) === undefined) return false;
  const key = { ...SIM_KINDS.secret, namespace, name };
  if ((await own.get(key)) === undefined) await own.create(secret);
  else await own.patch(key, { data: secret.data }, { kind: 'merge' });
  return true;
}
