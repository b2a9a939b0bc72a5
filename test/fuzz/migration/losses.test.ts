/** Migrations of clusters that depend on objects which do not move with them. */
import { describe, expect, it } from 'vitest';
import { explainMigration } from '../../../api/migration/explain.js';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import type { MigrationMessage } from '../../../api/migration/messages.js';
import { CLUSTER_ANNOTATIONS } from '../../../api/migration/names.js';
import { mergeMigrationStatus } from '../../../crd-bridge/migration/status.js';
import { createBroker } from './broker.js';
import { auditWorld, resultsOf, runEpoch, type EpochOptions, type EpochOutcome } from './driver.js';
import type { MemoryApi } from './memory-api.js';
import { createInMemoryHubs, type InMemoryHubs } from './world.js';

const PROXY = { hubKubeAPIServerConfig: { proxyURL: 'http://ada:secret@proxy.example.invalid:3128' } };
const MIRROR = { registries: [{ source: 'a.example.invalid', mirror: 'b.example.invalid' }] };
const TERMINATING = { finalizers: ['held'], deletionTimestamp: 'now' };

const addWork = (hub: MemoryApi, name: string, more = {}) =>
  hub.create({ ...HUB_KINDS.work, metadata: { namespace: 'c1', name, ...more }, spec: {} });
const addAddonWork = (hub: MemoryApi, addon: string) =>
  addWork(hub, `addon-${addon}-deploy-0`, { labels: { 'open-cluster-management.io/addon-name': addon } });
const addConfig = (hub: MemoryApi, name: string, spec: object) =>
  hub.create({ ...HUB_KINDS.klusterletConfig, metadata: { name }, spec });
function useConfig({ source }: InMemoryHubs, spec: object): void {
  addConfig(source, 'airgap', spec);
  source.edit('ManagedCluster', 'c2', {
    metadata: { annotations: { [CLUSTER_ANNOTATIONS.klusterletConfig]: 'airgap' } },
  });
}

const createWorld = () => createInMemoryHubs({ c1: {}, c2: {} });
const messageOf = ({ stages }: EpochOutcome): string => stages.Validating?.message ?? '';
const adviceOf = (outcome: EpochOutcome): string[] | undefined =>
  /accept=(\S+)$/.exec(messageOf(outcome))?.[1]?.split(',');
const explain = (outcome: EpochOutcome): string[] =>
  explainMigration({
    metadata: { name: 'move' },
    spec: { from: 'hub-a', to: 'hub-b' },
    status: mergeMigrationStatus(undefined, outcome, ''),
  }).map(({ reason }) => reason);

function expectClustersOn(world: InMemoryHubs, hub: 'hub-a' | 'hub-b'): void {
  const other = hub === 'hub-a' ? world.target : world.source;
  expect(world.oracle()).toEqual({ clusters: { c1: hub, c2: hub }, violations: {} });
  expect(world.names.filter((name) => other.peek('ManagedCluster', name))).toEqual([]);
}

const LOSSES: [title: string, arrange: (world: InMemoryHubs) => unknown, text: string, entries: string[]][] =
  [
    [
      'ManifestWorks',
      ({ source }) => ['shop', 'shop-vrg'].map((name) => addWork(source, name)),
      'cluster c1: hub-b lacks ManifestWork shop, ManifestWork shop-vrg;',
      ['WorksStayBehind:c1'],
    ],
    [
      'a ManifestWork that the target is deleting',
      ({ source, target }) => [addWork(source, 'shop'), addWork(target, 'shop', TERMINATING)],
      'hub-b lacks ManifestWork shop;',
      ['WorksStayBehind:c1'],
    ],
    [
      'ManifestWorks that are only named like those of the klusterlet or an add-on',
      ({ source }) => ['addon-cluster-proxy', 'c1-klusterlet-extras'].map((name) => addWork(source, name)),
      'ManifestWork c1-klusterlet-extras',
      ['WorksStayBehind:c1'],
    ],
    [
      'an add-on',
      ({ source }) => addAddonWork(source, 'volsync'),
      'hub-b lacks ManagedClusterAddOn volsync;',
      ['WorksStayBehind:c1'],
    ],
    [
      'a KlusterletConfig',
      (world) => useConfig(world, MIRROR),
      'cluster c2: hub-b lacks KlusterletConfig airgap;',
      ['KlusterletSettingsStayBehind:c2'],
    ],
    [
      'the global KlusterletConfig',
      ({ source }) => addConfig(source, 'global', MIRROR),
      'hub-b lacks KlusterletConfig global;',
      ['KlusterletSettingsStayBehind:c1', 'KlusterletSettingsStayBehind:c2'],
    ],
    [
      'a proxy, although the target has its KlusterletConfig',
      (world) => [useConfig(world, PROXY), addConfig(world.target, 'airgap', PROXY)],
      'cluster c2: KlusterletConfig airgap sets a proxy',
      ['KlusterletSettingsStayBehind:c2'],
    ],
  ];

describe.each(['native', 'CloudEvents'])('with %s agents', (transport) => {
  async function migrate(arrange: (world: InMemoryHubs) => unknown, options: EpochOptions = {}) {
    const world = await createWorld();
    arrange(world);
    const outcome = await runEpoch(world, {
      ...(transport === 'native' ? {} : createBroker(world)),
      ...options,
    });
    return { world, outcome };
  }

  it.each(LOSSES)(
    'refuses to lose %s, until the printed entries are accepted [M7.3] [M7.4] [M7.5]',
    async (_, arrange, text, entries) => {
      const { world, outcome } = await migrate(arrange);
      expect(outcome.phases).toEqual(['Validating', 'Failed']);
      expect(messageOf(outcome)).toContain(text);
      expect(adviceOf(outcome)).toEqual(entries);
      expect(JSON.stringify(outcome)).not.toContain('example.invalid');
      expect(resultsOf(outcome)).toEqual({ c1: 'Untouched', c2: 'Untouched' });
      expectClustersOn(world, 'hub-a');
      expect(await auditWorld(world, outcome)).toEqual([]);

      const accepted = await migrate(arrange, { accept: entries });
      expectClustersOn(accepted.world, 'hub-b');
      expect(explain(accepted.outcome)).toContain(entries[0]?.split(':')[0]);
    },
  );

  it('moves clusters whose dependencies the target has, without consent [M7.3] [M7.4]', async () => {
    const { world, outcome } = await migrate((hubs) => {
      const { source, target } = hubs;
      for (const name of ['shop', 'c1-klusterlet-crds']) addWork(source, name);
      for (const addon of ['volsync', 'work-manager']) addAddonWork(source, addon);
      addWork(source, 'retired', TERMINATING);
      useConfig(hubs, MIRROR);
      addConfig(source, 'global', {
        hubKubeAPIServerConfig: { url: 'https://hub-a.example' },
        pullSecret: {},
      });
      target.create({ ...HUB_KINDS.namespace, metadata: { name: 'c1' } });
      addWork(target, 'shop');
      target.create({ ...HUB_KINDS.addon, metadata: { namespace: 'c1', name: 'volsync' } });
      addConfig(target, 'airgap', MIRROR);
    });
    expectClustersOn(world, 'hub-b');
    expect(world.target.peek('ManifestWork', 'shop', 'c1')).toBeDefined();
    expect(world.target.peek('ManagedCluster', 'c2')?.metadata.annotations).toEqual({
      [CLUSTER_ANNOTATIONS.klusterletConfig]: 'airgap',
    });
    expect(outcome.warnings.map(({ reason }) => reason)).toEqual(['KlusterletConfigSuspended']);
    expect(explain(outcome)).toEqual([]);
  });

  it.each([
    [['WorksStayBehind:c2', 'KlusterletSettingsStayBehind:c1'], 'hub-a'],
    [['WorksStayBehind:hub-a'], 'hub-b'],
    [null, 'hub-b'],
  ] as const)('with consent %j, a cluster with a ManifestWork ends on %s [M7.5]', async (accept, hub) => {
    const { world } = await migrate(({ source }) => addWork(source, 'shop'), {
      accept: accept && [...accept],
    });
    expectClustersOn(world, hub);
  });
});

describe("with Global Hub's agent, which checks no dependencies", () => {
  const withoutChecksOf = (hub: string) => (message: MigrationMessage) => [
    message.kind === 'report' && message.sender === hub
      ? { ...message, findings: { ...message.findings, dependencies: undefined, missing: undefined } }
      : message,
  ];
  const UNCHECKED = ['WorksStayBehind:hub-a', 'KlusterletSettingsStayBehind:hub-a'];

  it.each([
    { hub: 'hub-a', works: [], accept: [], asks: UNCHECKED },
    { hub: 'hub-a', works: [], accept: UNCHECKED, asks: undefined },
    { hub: 'hub-a', works: [], accept: null, asks: undefined },
    { hub: 'hub-b', works: [], accept: [], asks: undefined },
    { hub: 'hub-b', works: ['shop'], accept: [], asks: ['WorksStayBehind:c1'] },
  ])(
    'on $hub, with works $works and consent $accept, asks for $asks [M7.5]',
    async ({ hub, works, accept, asks }) => {
      const world = await createWorld();
      for (const name of works) addWork(world.source, name);
      const outcome = await runEpoch(world, {
        ...createBroker(world, { deliver: withoutChecksOf(hub) }),
        accept,
      });
      expect(adviceOf(outcome)).toEqual(asks);
      expectClustersOn(world, asks === undefined ? 'hub-b' : 'hub-a');
    },
  );
});

it('the audit finds what a migration has lost [M12.2]', async () => {
  const world = await createWorld();
  addWork(world.source, 'shop');
  addConfig(world.source, 'c2', MIRROR);
  world.source.edit('ManagedCluster', 'c2', {
    metadata: { annotations: { [CLUSTER_ANNOTATIONS.klusterletConfig]: 'c2' } },
  });
  expect(await auditWorld(world, await runEpoch(world, { accept: null }))).toEqual([
    'c1 (Migrated): it has lost ManifestWork shop',
    'c2 (Migrated): it has lost its KlusterletConfig',
  ]);
});

it('reports a loss together with the other problems [M3.1]', async () => {
  const world = await createWorld();
  addWork(world.source, 'shop');
  world.target.create({ ...HUB_KINDS.cluster, metadata: { name: 'c2' }, spec: { hubAcceptsClient: true } });
  expect(messageOf(await runEpoch(world))).toMatch(
    /^2 problems: cluster c2: .*already has.*cluster c1: .*lacks/,
  );
});
