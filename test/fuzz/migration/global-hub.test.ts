/** Migrations with what Global Hub's agents and hubs do differently from Drover's. */
import { expect, it } from 'vitest';
import type { MigrationMessage, StageFindings } from '../../../api/migration/messages.js';
import { HUB_ANNOTATIONS } from '../../../api/migration/names.js';
import { IMPORT_CONTROLLER } from '../../../local/hubs/simulator/hub-controllers.js';
import { createBroker } from './broker.js';
import { auditWorld, resultsOf, runEpoch } from './driver.js';
import { createInMemoryHubs } from './world.js';

const replaceReport =
  (sender: string, stage: string, findings: StageFindings) =>
  (message: MigrationMessage): MigrationMessage[] => [
    message.kind === 'report' && message.sender === sender && message.stage === stage
      ? { ...message, findings }
      : message,
  ];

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
