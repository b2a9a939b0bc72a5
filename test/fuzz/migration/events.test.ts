import { expect, it } from 'vitest';
import type { StageFindings, MigrationMessage } from '../../../api/migration/messages.js';
import { CLUSTER_ANNOTATIONS, MIGRATION_MARK } from '../../../api/migration/names.js';
import { buildOrderEvent } from '../../../components/migration/gateway/outbound.js';
import { createBroker, type BrokerOptions } from './broker.js';
import { auditWorld, resultsOf, runEpoch } from './driver.js';
import { place } from './placement.js';
import { createInMemoryHubs } from './world.js';

const LOST = { reconnect: 'never' };

const nameOf = (message: MigrationMessage): string =>
  message.kind === 'bundle'
    ? 'bundle'
    : `${message.stage} ${message.kind === 'order' ? `to ${message.receiver}` : `from ${message.sender}`}`;
const withFindings = (message: MigrationMessage, findings: StageFindings): MigrationMessage[] => [
  message.kind === 'report' ? { ...message, findings } : message,
];

/** Tampers with the first `times` messages that have this name. */
function tamperWith(
  name: string,
  tamper: (message: MigrationMessage) => MigrationMessage[],
  times = 1,
): BrokerOptions['deliver'] {
  let seen = 0;
  return (message) => (nameOf(message) === name && (seen += 1) <= times ? tamper(message) : [message]);
}

async function runMigration(
  options: BrokerOptions,
  clusters: Parameters<typeof createInMemoryHubs>[0] = { a: {}, b: {} },
) {
  const world = await createInMemoryHubs(clusters);
  const broker = createBroker(world, options);
  const outcome = await runEpoch(world, broker);
  const orders = broker.sent.filter((message) => message.kind === 'order');
  return { world, broker, outcome, orders, verdict: [outcome.phase, ...(await auditWorld(world, outcome))] };
}

it.each(['current', 'v1.7', 'seed'] as const)(
  'protocol %s migrates clusters, and each order is newer than the previous one (restart fault 5) [M9.3] [M9.4] [M9.7]',
  async (protocol) => {
    const { verdict, orders } = await runMigration({
      protocol,
      deliver: (message) => [message.kind === 'order' ? message : { ...message, time: 0 }],
    });
    expect(verdict).toEqual(['Completed']);
    expect(orders.map(nameOf).slice(0, 5)).toEqual([
      'Validating to hub-a',
      'Validating to hub-b',
      'Initializing to hub-b',
      'Initializing to hub-a',
      'Deploying to hub-a',
    ]);
    expect(orders.filter(({ time }, index) => time <= (orders[index - 1]?.time ?? 0))).toEqual([]);
  },
);

const ALL = ['Validating', 'Initializing', 'Deploying', 'Registering', 'Cleaning'].flatMap((stage) =>
  ['to hub-a', 'from hub-a', 'to hub-b', 'from hub-b'].map((direction) => `${stage} ${direction}`),
);

it.each(ALL.filter((name) => name !== 'Deploying to hub-b'))(
  'completes when "%s" is lost [M9.5]',
  async (name) => {
    const { verdict, broker } = await runMigration({ deliver: tamperWith(name, () => []) });
    expect(verdict).toEqual(['Completed']);
    expect(broker.sent.filter((message) => nameOf(message) === name)).toHaveLength(2);
  },
);

it('completes when every event is duplicated and followed by all earlier ones, and reports have expired (restart fault 9) [M9.4]', async () => {
  const earlier: MigrationMessage[] = [];
  const deliver = (message: MigrationMessage): MigrationMessage[] => {
    earlier.unshift(message.kind === 'report' ? { ...message, expires: 0 } : message);
    return [...earlier.slice(0, 1), ...earlier.filter(({ kind }) => kind === message.kind)];
  };
  expect((await runMigration({ deliver })).verdict).toEqual(['Completed']);
});

it('sends an order at each third of the timeout and once after the deadline, then times out [M9.5]', async () => {
  const { outcome, orders } = await runMigration({ deliver: () => [] });
  expect(orders.map(({ time }) => (time - (orders[0]?.time ?? 0)) / 1000)).toEqual([0, 100, 200, 300]);
  expect(outcome.stages.Validating?.reason).toBe('Timeout');
});

it.each([
  [2, 'Completed'],
  [3, 'Failed'],
])('%i consecutive errors end the migration as %s (restart fault 3) [M9.5]', async (times, phase) => {
  expect(
    (
      await runMigration({
        deliver: tamperWith(
          'Initializing from hub-b',
          (report) => withFindings(report, { errMessage: 'no' }),
          times,
        ),
      })
    ).verdict,
  ).toEqual([phase]);
});

it('resends lost objects under a new migration ID (restart fault 10) [M9.7]', async () => {
  const { verdict, orders } = await runMigration({
    mimicsGlobalHub: true,
    deliver: tamperWith('bundle', () => []),
  });
  expect(verdict).toEqual(['Completed']);
  expect(new Set(orders.map(({ migrationId }) => migrationId)).size).toBe(2);
});

it('starts a new round immediately when the target restarts in Deploying [M9.7]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const startedAt = world.clock.now();
  const deliver = tamperWith('bundle', (bundle) => {
    broker.restart('target');
    return [bundle];
  });
  const broker = createBroker(world, { mimicsGlobalHub: true, deliver });
  expect((await runEpoch(world, broker)).phase).toBe('Completed');
  expect(world.clock.now() - startedAt).toBeLessThan(100_000);
});

it('a false success report from the source does not end its stage (restart fault 1) [M9.6]', async () => {
  const { verdict, broker } = await runMigration({ mimicsGlobalHub: true }, { a: { prepare: '255s' } });
  expect(verdict).toEqual(['Completed']);
  expect(
    broker.sent
      .map(nameOf)
      .filter((name) => name.startsWith('Registering'))
      .map((name) => name.slice(12)),
  ).toEqual(['to hub-a', 'to hub-a', 'from hub-a', 'from hub-a', 'to hub-b', 'from hub-b']);
});

it('completes after the broker is unavailable for an hour (restart fault 4) [M4.6]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  let backAt = 0;
  const deliver = tamperWith('Registering to hub-b', (order) => {
    backAt = world.clock.now() + 3_600_000;
    return [order];
  });
  expect(
    (await runEpoch(world, createBroker(world, { deliver, isDown: () => world.clock.now() < backAt }))).phase,
  ).toBe('Completed');
});

it('cleans up only the clusters that the target does not report as failed [M9.8]', async () => {
  const { outcome, orders, verdict } = await runMigration({}, { a: {}, b: LOST });
  expect(resultsOf(outcome)).toEqual({ a: 'Migrated', b: 'RolledBack' });
  expect(orders.filter(({ stage }) => stage === 'Cleaning').map(({ clusters }) => clusters)).toEqual([
    ['a'],
    ['a'],
  ]);
  expect(verdict).toEqual(['Failed', expect.stringContaining('b (RolledBack): stranded')]);
});

it('an error that names no clusters proves no arrival, and a later request finishes the rollback (restart fault 8) [M6.4] [M9.8]', async () => {
  let isBroken = true;
  const deliver = (message: MigrationMessage) =>
    isBroken && /^(Registering|Rollbacking) from hub-b/.test(nameOf(message))
      ? withFindings(message, { errMessage: 'no' })
      : [message];
  const { world, broker, outcome, orders } = await runMigration(
    { mimicsGlobalHub: true, deliver },
    { a: LOST, b: LOST },
  );
  expect(orders.map(({ stage }) => stage)).not.toContain('Cleaning');
  expect(world.oracle().clusters).toEqual({ a: 'hub-a', b: 'hub-a' });
  isBroken = false;
  expect(resultsOf(await runEpoch(world, { ...broker, after: outcome }))).toEqual({
    a: 'RolledBack',
    b: 'RolledBack',
  });
});

it('drops a report that impersonates another hub or is for another migration [M9.1]', async () => {
  const deliver = tamperWith('Registering from hub-a', (report) => [
    report,
    { ...report, sender: 'hub-b' },
    { ...report, migrationId: 'other' },
  ]);
  const { broker, outcome } = await runMigration({ deliver }, { a: LOST });
  expect(broker.fates).toEqual(expect.arrayContaining(['wrong_sender', 'unknown_migration']));
  expect(resultsOf(outcome)).toEqual({ a: 'RolledBack' });
});

it('removes nothing that flipped clusters need while the source is unresponsive [M10.2]', async () => {
  let isSilent = false;
  const deliver = (message: MigrationMessage): MigrationMessage[] => {
    isSilent ||= nameOf(message) === 'Registering to hub-b';
    return isSilent && message.receiver === 'hub-a' ? [] : [message];
  };
  const { world, outcome } = await runMigration({ deliver }, { a: LOST });
  expect([resultsOf(outcome), world.oracle().violations]).toEqual([{ a: 'RollbackPending' }, {}]);
});

it('a requested rollback keeps the credential for a cluster that is not secured [M5.4]', async () => {
  const { world, broker, outcome } = await runMigration({}, { a: { secure: 'never' }, b: LOST });
  expect(resultsOf(await runEpoch(world, { ...broker, after: outcome }))).toEqual({
    a: 'CleanupPending',
    b: 'RollbackPending',
  });
  expect(world.oracle().clusters.b).toBe('hub-a');
  expect(world.global.peek('ManagedServiceAccount', 'move', 'hub-b')).toBeDefined();
  expect(world.target.peek('ClusterRoleBinding', 'global-hub-migration-move-registration')).toBeDefined();
});

it('the gateway sends no order for unselected clusters or with a future date [M9.1]', async () => {
  const { world, outcome } = await runMigration({}, { a: {} });
  const spec = { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['a'] };
  const send = (clusters: string[], time: number) =>
    buildOrderEvent(
      { kube: world.global.client(), namespace: 'system' },
      { role: 'source', stage: 'Cleaning', round: 0, spec, clusters, time },
      { run: outcome.voucher.value, publicKeys: [] },
    );
  await expect(send(['victim'], 0)).rejects.toThrow('does not select');
  await expect(send(['a'], world.clock.now() * 2)).rejects.toThrow('future');
});

it('the target rejects a bundle that contains any other kind [M3.4]', async () => {
  const smuggle = (bundle: MigrationMessage): MigrationMessage[] => [
    bundle.kind === 'bundle'
      ? {
          ...bundle,
          clusters: bundle.clusters.map((one) => ({ ...one, objects: [...one.objects, { kind: 'Secret' }] })),
        }
      : bundle,
  ];
  const { outcome, verdict } = await runMigration({ deliver: tamperWith('bundle', smuggle, Infinity) });
  expect([outcome.stages.Deploying?.message, ...verdict]).toEqual([
    expect.stringContaining('a bundle may contain only'),
    'Failed',
  ]);
});

it('takes over the claim of an earlier migration, unless that migration flipped the cluster [M2.5]', async () => {
  for (const [before, phase] of [
    ['{}', 'Completed'],
    ['{"flipped":true}', 'Failed'],
  ] as const) {
    const world = await createInMemoryHubs({ a: {} });
    const annotations = { [MIGRATION_MARK]: 'other/1/2', [CLUSTER_ANNOTATIONS.before]: before };
    world.source.edit('ManagedCluster', 'a', { metadata: { annotations } });
    expect((await runEpoch(world, createBroker(world, {}))).phase).toBe(phase);
  }
});

it('a forged report cannot add a cluster to those that a Placement selects [M9.1]', async () => {
  const world = await createInMemoryHubs({ a: {}, victim: {} });
  const deliver = tamperWith('Validating from hub-a', (report) =>
    withFindings(report, { managedClusters: ['a', 'victim'], dependencies: [] }),
  );
  const { stages } = await runEpoch(world, { ...createBroker(world, { deliver }), ...place(world, ['a']) });
  expect(stages.Initializing?.message).toContain('does not select victim');
  expect(world.oracle().clusters).toEqual({ a: 'hub-a', victim: 'hub-a' });
});

it('a klusterlet that reaches the target late in its rollback does not register there again [M9.8]', async () => {
  // The other cluster keeps the target open until it is secured.
  const { world, outcome } = await runMigration({}, { a: { secure: '16m' }, b: { reconnect: '14m30s' } });
  expect([resultsOf(outcome).b, world.oracle().clusters.b]).toEqual(['RolledBack', 'hub-a']);
});
