/** Users change the hubs during a migration, or replay its tasks. */
import { describe, expect, it } from 'vitest';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, MIGRATION_MARK } from '../../../api/migration/names.js';
import { issueMigrationToken, signStatement } from '../../../api/migration/signed-token.js';
import { createBroker } from './broker.js';
import {
  auditWorld,
  performStepAttempt,
  resultsOf,
  runEpoch,
  issueTestToken,
  type Attempt,
  type Faults,
  type EpochOutcome,
} from './driver.js';
import type { MemoryApi } from './memory-api.js';
import { createInMemoryHubs, GLOBAL_SIGNER, IDENTITIES, type InMemoryHubs } from './world.js';

const LOST = { reconnect: 'never' };
const MINUTE = 60_000;
const CLUSTER = { ...HUB_KINDS.cluster, name: 'a' };
const SPEC = { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['a'] };
const REFUSING = { spec: { hubAcceptsClient: false } };
const ON_SOURCE = { clusters: { a: 'hub-a' }, violations: {} };

const credential = (world: InMemoryHubs) => world.global.peek('ManagedServiceAccount', 'move', 'hub-b');
const annotate = (hub: MemoryApi, key: string, value?: string) =>
  hub.edit('ManagedCluster', 'a', { metadata: { annotations: { [key]: value as string } } });
const at = (targetStep: string, act: () => unknown): Faults => ({
  before: (step) => Promise.resolve(step === targetStep && act()),
});

/** Runs the command that the cluster's message suggests. */
function runSuggestedCommand(hub: MemoryApi, { clusters }: EpochOutcome): void {
  const command = /kubectl annotate managedcluster a (\S+)=(\S+)$/;
  expect(clusters.a).toMatchObject({ result: 'RollbackPending', message: expect.stringMatching(command) });
  const [, key = '', value] = command.exec(clusters.a?.message ?? '') ?? [];
  annotate(hub, key, value);
}

describe.each([
  { agents: 'native agents', orderFor: () => ({}), expectedViolations: [] },
  // The target releases the cluster before the source accepts it again (M9.8).
  {
    agents: 'CloudEvents',
    orderFor: (world: InMemoryHubs) => createBroker(world, {}),
    expectedViolations: [expect.stringContaining('stranded')],
  },
])('with $agents, a flipped cluster', ({ orderFor, expectedViolations }) => {
  async function runTampered(tamper: (world: InMemoryHubs) => void) {
    const world = await createInMemoryHubs({ a: LOST });
    const order = orderFor(world);
    world.clock.after(2 * MINUTE, () => tamper(world));
    const first = await runEpoch(world, order);
    return { world, first, again: () => runEpoch(world, { ...order, after: first }) };
  }

  it('is rolled back even if the annotation with its previous state is removed [M4.5]', async () => {
    const { world, first } = await runTampered(({ source }) => annotate(source, CLUSTER_ANNOTATIONS.before));
    expect(await auditWorld(world, first)).toEqual(expectedViolations);
  });

  it('whose mark is removed is rolled back after the command in its message is run [M4.7] [M6.4]', async () => {
    const {
      world,
      first,
      again: runNextEpoch,
    } = await runTampered(({ source }) => annotate(source, MIGRATION_MARK));
    runSuggestedCommand(world.source, first);
    expect(await auditWorld(world, await runNextEpoch())).toEqual(expectedViolations);
  });

  it('that is on the target without a mark keeps the token, and can be adopted [M4.7] [M5.4]', async () => {
    const {
      world,
      first,
      again: runNextEpoch,
    } = await runTampered((one) => {
      annotate(one.target, MIGRATION_MARK);
      one.setDelays('a', {});
    });
    expect(credential(world)).toBeDefined();
    runSuggestedCommand(world.target, first);
    const last = await runNextEpoch();
    expect([resultsOf(last), ...(await auditWorld(world, last))]).toEqual([{ a: 'Migrated' }]);
  });
});

it('a source that refuses the cluster again does not report that it accepts it [M4.5]', async () => {
  const world = await createInMemoryHubs({ a: LOST });
  const { clusters } = await runEpoch(world, {
    async attempt({ step }, work) {
      if (step === 'restoreSource')
        await work().then(() => world.source.edit('ManagedCluster', 'a', REFUSING));
      return work();
    },
  });
  expect(clusters.a?.message).toContain('hub-a does not accept it; on that hub run: kubectl patch');
  expect(world.oracle().violations).toEqual({});
});

it.each<[string, (world: InMemoryHubs) => unknown]>([
  ['Migrated', (world) => world.setDelays('a', {})],
  ['Deleted', (world) => world.target.remove(CLUSTER)],
])('a flipped cluster that is deleted on the source can end as %s [M6.4]', async (result, act) => {
  const world = await createInMemoryHubs({ a: LOST });
  const after = await runEpoch(
    world,
    at('restoreSource', () => world.source.remove(CLUSTER)),
  );
  expect(after.clusters.a?.message).toMatch(/deleted on the source.*kubectl delete managedcluster a$/);
  act(world);
  await world.clock.drive(world.clock.sleep(MINUTE));
  expect(resultsOf(await runEpoch(world, { after }))).toEqual({ a: result });
  expect(credential(world)).toBeUndefined();
});

it.each<[string, (target: MemoryApi) => unknown]>([
  ['no longer exists', (target) => target.remove(CLUSTER)],
  [
    'is being deleted',
    (target) =>
      target.edit('ManagedCluster', 'a', { metadata: { finalizers: ['held'], deletionTimestamp: 'now' } }),
  ],
  [
    'does not accept it',
    (target) =>
      target.edit('ManagedCluster', 'a', {
        ...REFUSING,
        metadata: { annotations: { [CLUSTER_ANNOTATIONS.acceptedOn]: 'once' } },
      }),
  ],
])('a cluster whose copy %s is not flipped [M3.5]', async (_, tamper) => {
  const world = await createInMemoryHubs({ a: { prepare: '2m' } });
  world.clock.after(MINUTE, () => void tamper(world.target));
  expect((await runEpoch(world)).stages.Registering?.reason).toBe('Error');
  expect(world.oracle()).toEqual(ON_SOURCE);
});

it.each([{}, { available: 'never' }, { apply: 'never' }])(
  'stale statements from the source do not delete the copy of a connected cluster: %j [M4.4] [M8.4]',
  async (delays) => {
    const world = await createInMemoryHubs({ a: { ...delays, secure: 'never', notice: '20s' } });
    const voucher = issueTestToken(world, SPEC);
    const by = { run: voucher.value, now: world.clock.now(), signer: IDENTITIES.source.signer };
    const input = {
      clusters: ['a'],
      waitMs: 0,
      accepted: [signStatement('accepted', ['a'], by)],
      back: [signStatement('back', ['a'], by)],
    };
    const runStep = (step: string) => performStepAttempt(world, voucher, { party: 'target', step, input });
    const attack = world.clock.sleep(MINUTE).then(async () => {
      const before = await runStep('removeCopies');
      await runStep('refuseCopies');
      return [before, await runStep('removeCopies')];
    });
    await runEpoch(world);
    const kept = { open: { a: expect.stringContaining('connected') } };
    expect(await attack).toMatchObject([kept, kept]);
  },
);

it.each<[Attempt['party'], string, string | undefined]>([
  ['source', 'removeBootstrap', undefined],
  ['target', 'removeAccess', undefined],
  ['global', 'revokeCredential', undefined],
  ['source', 'prepareSource', expect.stringContaining('a later migration')],
  ['target', 'prepareTarget', expect.stringContaining('a later migration')],
])(
  "on the %s, an earlier migration's %s does not disturb a later one [M1.6] [M8.4]",
  async (party, step, expected) => {
    const world = await createInMemoryHubs({ a: {} });
    const now = world.clock.now() - MINUTE;
    const voucher = issueMigrationToken(
      GLOBAL_SIGNER,
      { ...issueTestToken(world, SPEC).value, uid: 'earlier' },
      now,
    );
    const kubeconfig = await world.clock.drive(
      world.encrypt('old', { publicKey: IDENTITIES.source.publicKey, context: 'earlier' }),
    );
    const input = {
      credential: signStatement(
        'credential',
        { namespace: 'old', kubeconfig },
        { run: voucher.value, now, signer: GLOBAL_SIGNER },
      ),
    };
    let answer: unknown;
    const outcome = await runEpoch(
      world,
      at('annotateClusters', async () => {
        answer = await performStepAttempt(world, voucher, { party, step, input }).catch(String);
      }),
    );
    expect([answer, outcome.phase, ...(await auditWorld(world, outcome))]).toEqual([expected, 'Completed']);
  },
);

it('does not delete a Secret that another migration takes over just before the deletion [M1.6]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const metadata = { namespace: 'multicluster-engine', name: 'bootstrap-hub-b' };
  world.source.create({
    ...HUB_KINDS.secret,
    metadata: { ...metadata, annotations: { [MIGRATION_MARK]: 'earlier' } },
  });
  const removal = performStepAttempt(
    world,
    issueTestToken(world, SPEC),
    { party: 'source', step: 'removeBootstrap', input: {} },
    ({ verb }, work) => {
      if (verb === 'delete')
        world.source.edit('Secret', metadata.name, {
          metadata: { ...metadata, annotations: { [MIGRATION_MARK]: 'later' } },
        });
      return Promise.resolve().then(work);
    },
  );
  await expect(removal).rejects.toThrow('Conflict');
});
