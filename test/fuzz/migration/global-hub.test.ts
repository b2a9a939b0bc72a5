/** Migrations with what Global Hub's agents and hubs do differently from Drover's. */
import { expect, it } from 'vitest';
import { explainMigration } from '../../../api/migration/explain.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import type { MigrationMessage, StageFindings } from '../../../api/migration/messages.js';
import { CLUSTER_ANNOTATIONS, HUB_ANNOTATIONS } from '../../../api/migration/names.js';
import { mergeMigrationStatus } from '../../../crd-bridge/migration/status.js';
import { IMPORT_CONTROLLER } from '../../../local/hubs/simulator/hub-controllers.js';
import { createBroker } from './broker.js';
import { auditWorld, resultsOf, runEpoch, type EpochOutcome } from './driver.js';
import { createInMemoryHubs, type InMemoryHubs } from './world.js';

const replaceReport =
  (sender: string, stage: string, findings: StageFindings) =>
  (message: MigrationMessage): MigrationMessage[] => [
    message.kind === 'report' && message.sender === sender && message.stage === stage
      ? { ...message, findings }
      : message,
  ];

const toMigration = (outcome: EpochOutcome) => ({
  metadata: { name: 'move' },
  spec: { from: 'hub-a', to: 'hub-b' },
  status: mergeMigrationStatus(undefined, outcome, ''),
});
const explain = (outcome: EpochOutcome): string =>
  explainMigration(toMigration(outcome))
    .map(({ condition, reason, message, next }) => `${condition}, ${reason}: ${message} ${next}`)
    .join('\n');

async function createHubsWithProxy(name: string): Promise<InMemoryHubs> {
  const world = await createInMemoryHubs({ c1: {}, c2: {} });
  const spec = { hubKubeAPIServerConfig: { proxyURL: 'http://proxy.example.invalid:3128' } };
  world.source.create({ ...HUB_KINDS.klusterletConfig, metadata: { name }, spec });
  if (name !== 'global')
    world.source.edit('ManagedCluster', 'c1', {
      metadata: { annotations: { [CLUSTER_ANNOTATIONS.klusterletConfig]: name } },
    });
  return world;
}

it('shows the cause of an error whose key is not a cluster, and lists no cluster for it [M9.13]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const deliver = replaceReport('hub-b', 'Cleaning', {
    errMessage: '1 error(s)',
    clusterErrors: { 'hub-b/RBAC': 'the ClusterRole cannot be deleted' },
  });
  const outcome = await runEpoch(world, createBroker(world, { deliver }));
  expect(outcome.stages.Cleaning).toMatchObject({
    reason: 'Error',
    message: expect.stringContaining('hub-b/RBAC: the ClusterRole cannot be deleted') as string,
  });
  expect(resultsOf(outcome)).toEqual({ a: 'CleanupPending' });
});

it("accepts the source's first report of a successful rollback, although it has outdated errors [M9.13]", async () => {
  const world = await createInMemoryHubs({ a: { reconnect: 'never' } });
  const broker = createBroker(world, { mimicsGlobalHub: true });
  expect(resultsOf(await runEpoch(world, broker))).toEqual({ a: 'RolledBack' });
  expect(
    broker.sent.filter((one) => one.kind === 'order' && one.role === 'source' && one.stage === 'Rollbacking'),
  ).toHaveLength(1);
});

it.each([
  ['v1.5', 'is "v1.5", which is not supported; use current for'],
  ['v1.6', 'cannot exchange clusters, so upgrade the older one'],
])('a source with protocol %s fails Validating before any order is sent [M9.3]', async (protocol, text) => {
  const world = await createInMemoryHubs({ a: {} });
  const broker = createBroker(world);
  world.global.edit('ManagedCluster', 'hub-a', {
    metadata: { annotations: { [HUB_ANNOTATIONS.protocol]: protocol } },
  });
  const { stages } = await runEpoch(world, broker);
  expect(stages.Validating).toEqual({
    reason: 'HubClusterInvalid',
    message: expect.stringContaining(text) as string,
  });
  expect(broker.sent).toEqual([]);
});

it('an agent that ignores the protocol fails Validating with the versions that work, and nothing changes [M9.3]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const outcome = await runEpoch(world, createBroker(world, { deliver: () => [] }));
  expect(outcome.stages.Validating?.message).toMatch(
    /^hub-a: .*protocol current.*v1.7 for Global Hub 1.6 and 1.7/,
  );
  expect([resultsOf(outcome), await auditWorld(world, outcome)]).toEqual([{ a: 'Untouched' }, []]);
});

it.each(['native', 'CloudEvents'])(
  'explain warns about ManifestWorks after a completed migration with %s agents, and only if there are any [M7.3]',
  async (transport) => {
    const migrate = async (works: string[]): Promise<string> => {
      const world = await createInMemoryHubs({ a: {}, b: {} });
      for (const name of works)
        world.source.create({ ...HUB_KINDS.work, metadata: { namespace: 'b', name }, spec: {} });
      return explain(await runEpoch(world, transport === 'native' ? {} : createBroker(world)));
    };
    const warned = await migrate(['shop']);
    expect(warned).toMatch(
      /WorksStayBehind: the ManifestWorks of b are not migrated; create them on hub-b.*kubectl/s,
    );
    expect(await migrate(['addon-search-collector-deploy-0', 'addon-work-manager-deploy-0'])).toBe('');
    expect(await migrate(['addon-volsync-deploy-0'])).toMatch(
      /of b are not migrated.*add-ons volsync, create/s,
    );
  },
);

it('explain warns about ManifestWorks if the agent does not report them, unless no cluster could move [M7.3]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const outcome = await runEpoch(
    world,
    createBroker(world, { deliver: replaceReport('hub-a', 'Validating', {}) }),
  );
  expect(explain(outcome)).toContain('does not report whether the clusters have ManifestWorks');
  expect(explain(outcome)).toContain(
    "KlusterletConfigs are not migrated (the source's agent does not report",
  );
  expect(explainMigration(toMigration({ ...outcome, phase: 'Failed', stages: {} }))).toEqual([]);
});

it.each([
  { transport: 'native', name: 'proxy', clusters: 'c1', reportsDrop: true },
  { transport: 'native', name: 'global', clusters: 'c1, c2', reportsDrop: false },
  { transport: 'CloudEvents', name: 'proxy', clusters: 'c1', reportsDrop: false },
])(
  'explain names the proxy setting of KlusterletConfig $name with $transport agents, but not its value [M7.4]',
  async ({ transport, name, clusters, reportsDrop }) => {
    const world = await createHubsWithProxy(name);
    const text = explain(await runEpoch(world, transport === 'native' ? {} : createBroker(world)));
    expect(text).toContain(`(${name} sets hubKubeAPIServerConfig.proxyURL for ${clusters})`);
    expect(text.includes('hub-b has no KlusterletConfig proxy, so cluster c1')).toBe(reportsDrop);
    expect(text).not.toContain('example.invalid');
  },
);

it('the warning about a proxy comes from Validating, before anything changes [M7.4]', async () => {
  const world = await createHubsWithProxy('proxy');
  world.target.create({ ...HUB_KINDS.cluster, metadata: { name: 'c2' }, spec: {} });
  const { phases, warnings } = await runEpoch(world);
  expect(phases).toEqual(['Validating', 'Failed']);
  expect(warnings[0]?.reason).toBe('KlusterletSettingsStayBehind');
});

it('migrates and rolls back on hubs whose import controller never makes a ManifestWork read-only [M12.4]', async () => {
  const world = await createInMemoryHubs({ a: {}, b: { reconnect: 'never' } });
  for (const hub of [world.source, world.target])
    hub.edit('ClusterManager', 'cluster-manager', {
      metadata: { labels: { [IMPORT_CONTROLLER]: 'earlier' } },
    });
  const outcome = await runEpoch(world);
  expect([resultsOf(outcome), await auditWorld(world, outcome)]).toEqual([
    { a: 'Migrated', b: 'RolledBack' },
    [],
  ]);
});
