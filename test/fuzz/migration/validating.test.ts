import { expect, it } from 'vitest';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import {
  CLUSTER_ANNOTATIONS,
  HUB_ANNOTATIONS,
  MIGRATION_MARK,
  MIGRATION,
} from '../../../api/migration/names.js';
import { resultsOf, runEpoch, type EpochOptions } from './driver.js';
import { BY_PLACEMENT, place } from './placement.js';
import { createInMemoryHubs, IDENTITIES, type InMemoryHubs } from './world.js';

type Tamper = (world: InMemoryHubs) => EpochOptions | void;

const annotations = (key: string, value: string) => ({ metadata: { annotations: { [key]: value } } });
const hub =
  (fields: object): Tamper =>
  (world) =>
    world.global.edit('ManagedCluster', 'hub-b', { ...fields });
const cluster =
  (fields: object): Tamper =>
  (world) =>
    world.source.edit('ManagedCluster', 'a', { ...fields });
const onTarget =
  (name: string, hubAcceptsClient: boolean): Tamper =>
  (world) =>
    void world.target.create({ ...HUB_KINDS.cluster, metadata: { name }, spec: { hubAcceptsClient } });

function claim(world: InMemoryHubs, phase?: string): void {
  cluster(annotations(MIGRATION_MARK, 'other/1/1'))(world);
  if (phase !== undefined)
    world.global.create({
      ...MIGRATION,
      metadata: { namespace: 'global', name: 'earlier', uid: 'other' },
      status: { phase },
    });
}

it.each<[string, string, Tamper]>([
  ['HubClusterInvalid', 'no ManagedCluster hub-c', () => ({ spec: { to: 'hub-c' } })],
  ['HubClusterInvalid', 'not Available', hub({ status: {} })],
  ['HubClusterInvalid', 'not a hub', hub(annotations(HUB_ANNOTATIONS.isHub, 'false'))],
  ['HubClusterInvalid', 'no URL', hub({ spec: {} })],
  [
    'HubClusterInvalid',
    'add-on',
    (world) =>
      void world.global.remove({ ...HUB_KINDS.addon, namespace: 'hub-b', name: 'managed-serviceaccount' }),
  ],
  ['HubClusterInvalid', 'no trusted key', hub(annotations(HUB_ANNOTATIONS.key, ''))],
  [
    'HubClusterInvalid',
    'is not the trusted key',
    hub(annotations(HUB_ANNOTATIONS.key, IDENTITIES.source.publicKey)),
  ],
  [
    'HubClusterInvalid',
    'both must use the same transport',
    hub(annotations(HUB_ANNOTATIONS.transport, 'kafka')),
  ],
  ['HubClusterInvalid', 'allowed: native', hub(annotations(HUB_ANNOTATIONS.transport, 'mail'))],
  [
    'HubClusterInvalid',
    'protocol 2.0',
    () => ({
      attempt: async ({ step }, work) =>
        step === 'hello' ? { ...((await work()) as object), protocol: '2.0' } : work(),
    }),
  ],
  ['HubClusterInvalid', 'would also accept stranger', onTarget('stranger', false)],
  [
    'Timeout',
    'connection refused',
    () => ({
      attempt: ({ party }, work) =>
        party === 'target' ? Promise.reject(new Error('connection refused')) : work(),
    }),
  ],
  ['ClusterNotFound', '/east on hub-a not found', () => BY_PLACEMENT],
  ['ClusterNotFound', 'selects no cluster', (world) => place(world, [])],
  ['ClusterNotFound', 'cluster x: ', () => ({ spec: { includedManagedClusters: ['b', 'x'] } })],
  ['ClusterConflict', 'already has a ManagedCluster', onTarget('a', true)],
  [
    'ClusterConflict',
    'its namespace is terminating on hub-b',
    (world) =>
      void world.target.create({
        ...HUB_KINDS.namespace,
        metadata: { name: 'a', finalizers: ['held'], deletionTimestamp: 'now' },
      }),
  ],
  ['ClusterValidateFailed', 'hosted', cluster(annotations(CLUSTER_ANNOTATIONS.deployMode, 'Hosted'))],
  ['ClusterValidateFailed', 'local cluster', cluster({ metadata: { labels: { 'local-cluster': 'true' } } })],
  ['ClusterValidateFailed', 'hub itself', cluster(annotations(HUB_ANNOTATIONS.isHub, 'true'))],
  ['ClusterValidateFailed', 'not Available', cluster({ status: {} })],
  ['ClusterValidateFailed', 'does not accept', cluster({ spec: {} })],
  [
    'ClusterValidateFailed',
    'being deleted',
    cluster({ metadata: { finalizers: ['held'], deletionTimestamp: 'now' } }),
  ],
  ['ClusterValidateFailed', 'disable-auto-import', cluster(annotations(CLUSTER_ANNOTATIONS.guard, ''))],
  ['ClusterValidateFailed', 'bytes', cluster(annotations('note', 'x'.repeat(140_000)))],
  [
    'ClusterValidateFailed',
    'no ManifestWork',
    (world) => void world.source.remove({ ...HUB_KINDS.work, namespace: 'a', name: 'a-klusterlet' }),
  ],
  ['ClusterValidateFailed', 'global/earlier has claimed', (world) => claim(world, 'Deploying')],
  [
    'ClusterValidateFailed',
    'UID other has claimed',
    (world) => ({ before: (step) => void (step === 'claimClusters' && claim(world)) }),
  ],
])(
  'Validating ends with reason %s and "%s", and leaves nothing behind (restart faults 12 and 13) [M1.4] [M3.2] [M3.7] [M8.2] [M8.5]',
  async (reason, text, tamper) => {
    const world = await createInMemoryHubs({ a: {}, b: {} });
    const outcome = await runEpoch(world, tamper(world) ?? {});
    expect(outcome.stages).toEqual({ Validating: { reason, message: expect.stringContaining(text) } });
    expect(outcome.phase).toBe('Failed');
    expect(world.source.peek('ManagedCluster', 'b')?.metadata.annotations ?? {}).toEqual({});
  },
);

it('counts all problems, and takes the reason from the most severe one [M3.1]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  onTarget('a', true)(world);
  const { stages, clusters } = await runEpoch(world, { spec: { includedManagedClusters: [...'abcdefg'] } });
  expect(stages.Validating).toEqual({
    reason: 'ClusterNotFound',
    message: expect.stringMatching(/^7 problems: .*and 2 more$/),
  });
  expect(clusters.a).toMatchObject({ result: 'Untouched', reason: 'ClusterConflict' });
});

it("a Placement's clusters are checked on the target too (restart fault 11) [M3.1]", async () => {
  const world = await createInMemoryHubs({ a: {} });
  onTarget('a', true)(world);
  expect((await runEpoch(world, place(world, ['a']))).stages.Validating?.reason).toBe('ClusterConflict');
});

it.each([undefined, 'Failed'])(
  'takes over the claim of a migration that is deleted or finished (%s) [M2.5]',
  async (phase) => {
    const world = await createInMemoryHubs({ a: {}, b: {} });
    claim(world, phase);
    expect(resultsOf(await runEpoch(world, place(world, ['a'])))).toEqual({ a: 'Migrated' });
  },
);

it("reports another migration's claim rather than the refusal that it causes [M2.5]", async () => {
  const world = await createInMemoryHubs({ a: {} });
  claim(world, 'Registering');
  cluster({ spec: { hubAcceptsClient: false } })(world);
  expect((await runEpoch(world)).clusters.a?.message).toContain('global/earlier has claimed it');
});
