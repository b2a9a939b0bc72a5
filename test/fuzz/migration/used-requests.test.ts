import { expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { MIGRATION, MIGRATION_ANNOTATIONS } from '../../../api/migration/names.js';
import type { Migration } from '../../../api/migration/schema.js';
import type { KubeClient } from '../../../kube/client.js';
import { createMemoryApi } from './memory-api.js';
import { COUNT, createRandom, FIRST_SEED } from './random.js';
import { buildEpochStartStatus, mergeMigrationStatus } from '../../../crd-bridge/migration/status.js';
import { createUsedRequests } from '../../../crd-bridge/migration/used-requests.js';

const MINUTE = 60_000;
const SPEC = { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['c1', 'c2'] };
const FLUX = { labels: { 'kustomize.toolkit.fluxcd.io/name': 'fleet' } };

function end(migration: Migration, reason: 'Done' | 'Cancelled' | 'ClusterConflict'): Migration {
  const record = {
    uid: migration.metadata.uid ?? '',
    epoch: 1,
    operation: 'Migrate' as const,
    from: 'hub-a',
    to: 'hub-b',
  };
  const update = {
    phase: reason === 'Done' ? 'Completed' : 'Failed',
    stages: { Validating: { reason, message: '' } },
  } as const;
  return {
    ...migration,
    status: mergeMigrationStatus(buildEpochStartStatus(undefined, record, ''), update, ''),
  };
}

const withMetadata = (migration: Migration, fields: object): Migration => ({
  ...migration,
  metadata: { ...migration.metadata, ...fields },
});
const requestedAt = (ms: number) => ({
  annotations: { [MIGRATION_ANNOTATIONS.requestedAt]: new Date(ms).toISOString() },
});

/** Each check uses a new instance, as a restarted bridge would. */
function createHub() {
  const clock = { now: Date.parse('2027-01-01T00:00:00Z') };
  const api = createMemoryApi(() => clock.now);
  const open = () => createUsedRequests(api.client() as KubeClient);
  return {
    clock,
    create(metadata: object = FLUX, spec: object = {}): Migration {
      clock.now += MINUTE;
      api.remove({ ...MIGRATION, namespace: 'global', name: 'move' });
      const object = {
        ...MIGRATION,
        metadata: { namespace: 'global', name: 'move', ...metadata },
        spec: { ...SPEC, ...spec },
      };
      return api.create(object) as unknown as Migration;
    },
    async reconcile(migration: Migration): Promise<void> {
      if (open().isUnrecorded(migration)) await open().record(migration);
    },
    isHeld: async (migration: Migration) => (await open().findHold(migration)) !== undefined,
  };
}

it.each<[string, boolean, (migration: Migration) => Migration]>([
  ['completed', true, (one) => end(one, 'Done')],
  ['cancelled in Validating', true, (one) => end(one, 'Cancelled')],
  [
    'cancelled in the queue',
    true,
    (one) => withMetadata(one, { annotations: { [ANNOTATIONS.cancel]: 'true' } }),
  ],
  ['deleted in the queue', true, (one) => withMetadata(one, { deletionTimestamp: 'now' })],
  ['refused in Validating', false, (one) => end(one, 'ClusterConflict')],
])('Git creates a migration again that was %s; it is held: %s [M2.7]', async (_, isHeld, finish) => {
  const hub = createHub();
  const first = hub.create();
  expect(await hub.isHeld(first)).toBe(false);
  await hub.reconcile(finish(first));
  expect(await hub.isHeld(hub.create())).toBe(isHeld);
});

it.each<[string, boolean, object, object?]>([
  ['kubectl apply', true, { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}' } }],
  ['a server-side apply', true, { managedFields: [{ operation: 'Apply' }] }],
  ['a sync hook', true, { ...FLUX, name: 'move-x7k2p', generateName: 'move' }],
  ['Git, in another order', true, FLUX, { includedManagedClusters: ['c2', 'c1'] }],
  ['the CLI', false, { managedFields: [{ operation: 'Update' }] }],
  ['Git, under another name', false, { ...FLUX, name: 'move-again' }],
  ['Git, for other clusters', false, FLUX, { includedManagedClusters: ['c3'] }],
  ['Git, in the other direction', false, FLUX, { from: 'hub-b', to: 'hub-a' }],
])(
  'a completed migration is created again by %s; it is held: %s [M2.7]',
  async (_, isHeld, metadata, spec) => {
    const hub = createHub();
    await hub.reconcile(end(hub.create(), 'Done'));
    expect(await hub.isHeld(hub.create(metadata, spec))).toBe(isHeld);
  },
);

it('only a new and recent request time releases a migration, and only once [M2.7]', async () => {
  const hub = createHub();
  const committed = { ...FLUX, ...requestedAt(hub.clock.now + MINUTE) };
  await hub.reconcile(end(hub.create(committed), 'Done'));
  const again = hub.create(committed);
  expect(await hub.isHeld(again)).toBe(true);

  hub.clock.now += 60 * MINUTE;
  for (const offset of [-30 * MINUTE, 30 * MINUTE])
    expect(await hub.isHeld(withMetadata(again, requestedAt(hub.clock.now + offset)))).toBe(true);
  const renewal = requestedAt(hub.clock.now);
  expect(await hub.isHeld(withMetadata(again, renewal))).toBe(false);
  expect(await hub.isHeld(hub.create({ ...FLUX, ...renewal }))).toBe(true);

  // The released migration may wait in the queue for longer than a request time is valid.
  hub.clock.now += 60 * MINUTE;
  expect(await hub.isHeld(withMetadata(again, renewal))).toBe(false);
});

it(`no sync repeats a request, and no new request is held, in ${COUNT} histories from seed ${FIRST_SEED} [M2.7]`, async () => {
  const findings: string[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + COUNT; seed += 1) {
    const random = createRandom(seed);
    const hub = createHub();
    let inGit: object = FLUX;
    let isUsed = false;
    for (let step = 0; step < 12; step += 1) {
      hub.clock.now += random(30) * MINUTE;
      const event = ['sync', 'sync', 'commit', 'annotate', 'create'][random(5)];
      if (event === 'commit') inGit = { ...FLUX, ...requestedAt(hub.clock.now + 1000) };
      let migration = hub.create(event === 'create' ? {} : inGit);
      if (event === 'annotate') migration = withMetadata(migration, requestedAt(hub.clock.now));
      const isHeld = await hub.isHeld(migration);
      if (isHeld !== (isUsed && event === 'sync'))
        findings.push(`seed ${seed}, step ${step}: ${event}, held: ${isHeld}`);
      if (isHeld) continue;
      const reason = (['Done', 'Cancelled', 'ClusterConflict'] as const)[random(3)] ?? 'Done';
      await hub.reconcile(end(migration, reason));
      isUsed ||= reason !== 'ClusterConflict';
    }
  }
  expect(findings).toEqual([]);
});
