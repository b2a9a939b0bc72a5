/** Three in-memory API servers, with the hub simulator's controllers and the agents' view of the hubs. */
import { deriveHubIdentity, encryptForHub, type EncryptForHub } from '../../../api/migration/hub-key.js';
import { HUB_ANNOTATIONS } from '../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../api/migration/signed-token.js';
import type { AgentHub } from '../../../components/migration/hub-agent/hub.js';
import { createSigner } from '../../../api/core/signature.js';
import { createStepErrorClassifier } from '../../../activities/migration/shared/step-errors.js';
import {
  AGENT_NAMESPACE,
  buildManagedClusterObjects,
  buildHubObjects,
  buildHubRegistration,
} from '../../../local/hubs/objects.js';
import { createSimulatorQueue } from '../../../local/hubs/simulator/work-queue.js';
import { ACCOUNT_NAMESPACE, createFleet } from '../../../local/hubs/simulator/fleet.js';
import type { DelaySettings } from '../../../local/hubs/simulator/delays.js';
import { HUB_TYPES, type SimulatedHub } from '../../../local/hubs/simulator/world.js';
import { createClock } from './clock.js';
import { createMemoryApi, type MemoryApi } from './memory-api.js';

export type InMemoryHubs = Awaited<ReturnType<typeof createInMemoryHubs>>;

export const HUBS = { source: 'hub-a', target: 'hub-b' } as const;
export const GLOBAL_SIGNER = createSigner(Buffer.alloc(32, 0));
export const IDENTITIES = {
  source: await deriveHubIdentity(Buffer.alloc(32, 1)),
  target: await deriveHubIdentity(Buffer.alloc(32, 2)),
};
const ROLES = ['source', 'target'] as const;

function simulated(name: string, api: MemoryApi): SimulatedHub {
  return {
    name,
    url: `https://${name}.example`,
    api: api.client(),
    cached: (type, object, namespace) => api.peek(HUB_TYPES[type].kind, object, namespace) as never,
    issueToken: (account) => Promise.resolve({ token: account.name, ca: 'authority' }),
    authenticate: (token) =>
      Promise.resolve(
        api.peek('ServiceAccount', token, ACCOUNT_NAMESPACE) &&
          api.peek('ClusterRoleBinding', `global-hub-migration-${token}-registration`) &&
          `system:serviceaccount:${ACCOUNT_NAMESPACE}:${token}`,
      ),
  };
}

/**
 * @param clusters the clusters on the source, with their delay settings
 * @param lagMs how long controllers and klusterlets take to notice a change
 */
export async function createInMemoryHubs(clusters: Record<string, DelaySettings>, lagMs = () => 100) {
  const clock = createClock();
  const apis = {
    global: createMemoryApi(clock.now),
    source: createMemoryApi(clock.now),
    target: createMemoryApi(clock.now),
  };
  const hubs = { source: simulated(HUBS.source, apis.source), target: simulated(HUBS.target, apis.target) };
  const delays: Record<string, DelaySettings> = {};
  const violations: Record<string, string> = {};
  const enqueue = createSimulatorQueue(async (key) => {
    if (!key.startsWith('/')) await fleet.reconcileCluster(key);
    else if (await fleet.reconcileAccount(hubs.target, key.slice(1))) enqueue(key, 5000);
  }, clock);
  const fleet = createFleet({
    global: apis.global.client(),
    hubs: Object.values(hubs),
    now: clock.now,
    requeueAfter: enqueue,
    delays: (name) => delays[name] ?? {},
    violation: (name, what) => (violations[name] ??= what),
  });
  apis.global.onChange(
    ({ kind, metadata }) => kind === 'ManagedServiceAccount' && enqueue(`/${metadata.name}`, lagMs()),
  );
  for (const role of ROLES) {
    const { name, url } = hubs[role];
    apis[role].onChange(({ metadata }) => {
      const owner = metadata.namespace ?? metadata.name;
      for (const cluster of owner in clusters ? [owner] : Object.keys(clusters)) enqueue(cluster, lagMs());
    });
    buildHubObjects().forEach(apis[role].create);
    buildHubRegistration(name, {
      url,
      annotations: { [HUB_ANNOTATIONS.key]: IDENTITIES[role].publicKey },
    }).forEach(apis.global.create);
    apis.global.edit('ManagedCluster', name, {
      status: { conditions: [{ type: 'ManagedClusterConditionAvailable', status: 'True' }] },
    });
  }
  Object.keys(clusters)
    .flatMap((name) => buildManagedClusterObjects(name, 30))
    .forEach(apis.source.create);
  await clock.drive(clock.sleep(20_000));
  Object.assign(delays, clusters);

  const encrypt: EncryptForHub = (text, to) => clock.outside(encryptForHub(text, to));
  const classifyError = createStepErrorClassifier({
    now: clock.now,
    isFinal: (error) => error instanceof MigrationRejectedError,
  });
  const agentOf = (role: keyof typeof HUBS): AgentHub => ({
    name: HUBS[role],
    namespace: AGENT_NAMESPACE,
    kube: apis[role].client(),
    identity: {
      ...IDENTITIES[role],
      decrypt: (text, context) => clock.outside(IDENTITIES[role].decrypt(text, context)),
    },
    tokenKeys: () => [GLOBAL_SIGNER.publicKey],
    onChange: (listener) =>
      apis[role].onChange(({ metadata }) => listener(metadata.namespace ?? metadata.name)),
    observations: new Map<string, string>(),
    encrypt,
    classifyError,
    clock,
  });
  return {
    ...apis,
    clock,
    encrypt,
    classifyError,
    names: Object.keys(clusters),
    agents: { source: agentOf('source'), target: agentOf('target') },
    setDelays(name: string, values: DelaySettings): void {
      delays[name] = values;
      enqueue(name);
    },
    oracle: () => ({
      violations,
      clusters: Object.fromEntries(
        [...fleet.klusterlets].map(([name, { hub }]) => [name, hub?.name ?? null]),
      ),
    }),
  };
}
