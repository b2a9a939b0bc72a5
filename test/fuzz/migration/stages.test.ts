/**
 * Hand-picked schedules with the default deadlines. "Restart fault n" is a row of the table in
 * docs/dev/contracts/hub-migration/2-agents.md.
 */
import { describe, expect, it } from 'vitest';
import { HUB_KINDS } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, MIGRATION_MARK } from '../../../api/migration/names.js';
import { signStatement } from '../../../api/migration/signed-token.js';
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
import { kubeError } from './memory-api.js';
import { createInMemoryHubs, GLOBAL_SIGNER, IDENTITIES, type InMemoryHubs } from './world.js';

const LOST = { reconnect: 'never' };
const MINUTE = 60_000;
const FORWARD = ['Validating', 'Initializing', 'Deploying', 'Registering'];

const many = (count: number, prefix: string, settings = {}) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}${index}`, settings]));
const credential = (world: InMemoryHubs) => world.global.peek('ManagedServiceAccount', 'move', 'hub-b');

/** Makes a party permanently unresponsive from the first time a step is scheduled. */
function unresponsiveFrom(first: string, silent: Attempt['party']): Faults {
  let isSilent = false;
  return {
    before: (step) => void (isSilent ||= step === first),
    attempt: ({ party }, work) => (isSilent && party === silent ? new Promise(() => undefined) : work()),
  };
}

describe('a successful migration', () => {
  it('passes every stage with nine writes per cluster, and revokes the credential last [M1.5] [M5.5] [M11.1]', async () => {
    const world = await createInMemoryHubs(many(30, 'c'));
    let writes = 0;
    const outcome = await runEpoch(world, {
      requests:
        () =>
        ({ verb, name }, work) => {
          if (verb !== 'get' && name === 'c7') writes += 1;
          return Promise.resolve().then(work);
        },
    });
    expect(outcome.phases).toEqual([...FORWARD, 'Cleaning', 'Completed']);
    expect(outcome.steps.slice(-4)).toEqual([
      'removeBootstrap',
      'removeAccess',
      'revokeCredential',
      'releaseCopies',
    ]);
    expect(outcome.steps.filter((step) => step === 'collect')).toHaveLength(2);
    expect(writes).toBe(9);
    expect(await auditWorld(world, outcome)).toEqual([]);
  });

  it("carries over the user's settings, in as many parcels as needed [M3.2] [M3.3] [M11.5]", async () => {
    const world = await createInMemoryHubs({ a: {}, b: {} });
    const note = 'x'.repeat(100_000);
    for (const name of world.names)
      world.source.edit('ManagedCluster', name, {
        metadata: { annotations: { note, [CLUSTER_ANNOTATIONS.klusterletConfig]: name } },
      });
    world.target.create({ ...HUB_KINDS.klusterletConfig, metadata: { name: 'a' }, spec: {} });
    world.source.create({
      ...HUB_KINDS.observability,
      metadata: { namespace: 'a', name: 'observability-addon', finalizers: ['held'] },
    });
    const { steps, warnings } = await runEpoch(world);
    expect(world.target.peek('ManagedCluster', 'a')?.metadata.annotations).toEqual({
      note,
      [CLUSTER_ANNOTATIONS.klusterletConfig]: 'a',
    });
    expect(world.target.peek('ManagedCluster', 'b')?.metadata.annotations).toEqual({ note });
    expect(world.target.peek('ManagedCluster', 'b')?.spec).toEqual({
      hubAcceptsClient: true,
      leaseDurationSeconds: 30,
    });
    expect(world.source.peek('ObservabilityAddon', 'observability-addon', 'a')).toBeUndefined();
    expect(warnings.map(({ reason }) => reason)).toEqual(['KlusterletConfigDropped']);
    expect(steps.filter((step) => step === 'collect')).toHaveLength(2);
  });

  it('completes when the first response of every step is lost (restart faults 3, 4 and 10) [M5.6]', async () => {
    const world = await createInMemoryHubs({ a: {} });
    const tried = new Set<string>();
    const outcome = await runEpoch(world, {
      async attempt({ step }, work) {
        const answer = await work();
        if (tried.size < tried.add(step).size) throw new Error('lost');
        return answer;
      },
    });
    expect([outcome.phase, ...(await auditWorld(world, outcome))]).toEqual(['Completed']);
  });

  it.each([
    'hello',
    'claimClusters',
    'issueCredential',
    'prepareTarget',
    'applyParcel',
    'flipPrepared',
    'awaitProven',
    'probe',
    'removeSource',
  ])('completes after a one-hour outage that interrupts %s [M4.6]', async (interrupted) => {
    const world = await createInMemoryHubs({ a: { reconnect: '20s' } });
    let backAt: number | undefined;
    const outcome = await runEpoch(world, {
      attempt({ step }, work) {
        if (step !== interrupted || backAt !== undefined) return work();
        backAt = world.clock.now() + 60 * MINUTE;
        return new Promise(() => undefined);
      },
      beforeAnswer: () => world.clock.sleep((backAt ?? 0) - world.clock.now()),
    });
    expect([outcome.phase, ...(await auditWorld(world, outcome))]).toEqual(['Completed']);
  });

  it('uses its own deadlines, and counts an arrival during the last attempt (restart faults 7 and 9) [M1.3] [M4.6]', async () => {
    const phaseWith = async (stageTimeout: string) =>
      (
        await runEpoch(await createInMemoryHubs({ a: { reconnect: '150s' } }), {
          spec: { supportedConfigs: { stageTimeout } },
        })
      ).phase;
    expect(await Promise.all(['1m', '2m'].map(phaseWith))).toEqual(['Failed', 'Completed']);
  });

  it.each([
    [
      {
        featureGates: [{ feature: 'ManagedClusterAutoApproval', mode: 'Enable' }],
        autoApproveUsers: ['theirs'],
      },
    ],
    [{ featureGates: [{ feature: 'ManagedClusterAutoApproval', mode: 'Disable' }] }],
  ])(
    'leaves the auto-approval settings unchanged, and completes despite them: %j [M4.5]',
    async (registrationConfiguration) => {
      const world = await createInMemoryHubs({ a: {} });
      for (const hub of [world.source, world.target])
        hub.edit('ClusterManager', 'cluster-manager', { spec: { registrationConfiguration } });
      expect((await runEpoch(world)).phase).toBe('Completed');
      expect(world.target.peek('ClusterManager', 'cluster-manager')?.spec).toEqual({
        registrationConfiguration,
      });
    },
  );
});

describe('Rollbacking', () => {
  it('rolls back three of ten clusters, in an order that always leaves each one a hub [M1.5] [M5.1] [M5.3] [M7.1]', async () => {
    const world = await createInMemoryHubs({ ...many(7, 'good'), ...many(3, 'bad', LOST) });
    const outcome = await runEpoch(world);
    expect(outcome.phases).toEqual([...FORWARD, 'Rollbacking', 'Cleaning', 'Failed']);
    expect(outcome.stages.Registering).toEqual({
      reason: 'Timeout',
      message: '7 of 10 clusters registered; bad0, bad1, bad2: its klusterlet has not joined the target',
    });
    expect(resultsOf(outcome)).toEqual({ ...many(7, 'good', 'Migrated'), ...many(3, 'bad', 'RolledBack') });
    expect(outcome.warnings).toHaveLength(3);
    const order = [
      'awaitSecured',
      'restoreSource',
      'refuseCopies',
      'revokeCredential',
      'awaitBack',
      'removeCopies',
      'removeAccess',
      'releaseClaims',
      'removeSource',
    ];
    expect([...new Set(outcome.steps)].filter((step) => order.includes(step))).toEqual(order);
    expect(await auditWorld(world, outcome)).toEqual([]);
  });

  it('deletes nothing on the source when the target reports only errors (restart fault 8) [M4.1] [M4.3]', async () => {
    const world = await createInMemoryHubs(many(3, 'c', LOST));
    const outcome = await runEpoch(world, {
      attempt: ({ step }, work) =>
        step === 'awaitProven' ? Promise.reject(new Error('injected error')) : work(),
    });
    expect(outcome.phases).not.toContain('Cleaning');
    expect(resultsOf(outcome)).toEqual(many(3, 'c', 'RolledBack'));
    expect(await auditWorld(world, outcome)).toEqual([]);
  });

  it('never flips a cluster that is not prepared by half of the stage timeout [M3.5] [M4.2]', async () => {
    const world = await createInMemoryHubs({ quick: {}, slow: { prepare: '8m' } });
    const outcome = await runEpoch(world);
    expect(outcome.clusters).toMatchObject({
      quick: { result: 'Migrated' },
      slow: { result: 'RolledBack', message: expect.stringContaining('has not applied') },
    });
    expect(world.source.peek('ManagedCluster', 'slow')?.metadata.annotations).toEqual({});
    expect(await auditWorld(world, outcome)).toEqual([]);
  });

  it('keeps a cluster on the target if it arrives between the last check and the refusal [M5.1]', async () => {
    const world = await createInMemoryHubs({ a: { apply: 'never' } });
    const outcome = await runEpoch(world, {
      requests:
        ({ step }) =>
        async ({ verb }, work) => {
          if (
            step === 'refuseCopies' &&
            verb === 'replace' &&
            world.target.peek('ManifestWork', 'a-klusterlet', 'a')?.status === undefined
          ) {
            world.setDelays('a', {});
            await world.clock.sleep(1000);
          }
          return work();
        },
    });
    expect(outcome.stages.Rollbacking?.message).toContain('1 reached the target late');
    expect([resultsOf(outcome), ...(await auditWorld(world, outcome))]).toEqual([{ a: 'Migrated' }]);
  });

  it('keeps the copy of a cluster that has not returned, and makes it accept the cluster again [M4.4] [M5.2]', async () => {
    const world = await createInMemoryHubs({ a: { ...LOST, return: 'never' } });
    const outcome = await runEpoch(world, { spec: { supportedConfigs: { stageTimeout: '1s' } } });
    expect(outcome.stages.Rollbacking).toMatchObject({
      reason: 'Timeout',
      message: expect.stringMatching(/0 of 1 .*lease.*ConfigMap global\/move/),
    });
    expect(world.target.peek('ManagedCluster', 'a')?.spec).toMatchObject({ hubAcceptsClient: true });
  });

  it('removes nothing while the source is unresponsive, and one request finishes the rest (restart fault 2) [M6.4] [M10.2]', async () => {
    const world = await createInMemoryHubs({ good: {}, bad: LOST });
    const first = await runEpoch(world, unresponsiveFrom('awaitProven', 'source'));
    expect(resultsOf(first)).toEqual({ good: 'CleanupPending', bad: 'RollbackPending' });
    expect(credential(world)).toBeDefined();
    expect(world.target.peek('ManagedCluster', 'bad')?.spec).toMatchObject({ hubAcceptsClient: true });
    // The request works even without the earlier results.
    const second = await runEpoch(world, { after: { ...first, clusters: {} } });
    expect([resultsOf(second), ...(await auditWorld(world, second))]).toEqual([
      { good: 'Migrated', bad: 'RolledBack' },
    ]);
  });

  it('returns clusters to the source even if the target is unresponsive [M5.2] [M10.2]', async () => {
    const world = await createInMemoryHubs({ a: LOST });
    expect(resultsOf(await runEpoch(world, unresponsiveFrom('awaitProven', 'target')))).toEqual({
      a: 'RollbackPending',
    });
    expect(world.oracle()).toEqual({ clusters: { a: 'hub-a' }, violations: {} });
  });

  it('runs when one copy cannot be created, and keeps objects that the migration does not own [M3.4] [M3.5]', async () => {
    const world = await createInMemoryHubs({ a: {}, b: {} });
    world.target.create({ ...HUB_KINDS.namespace, metadata: { name: 'a' } });
    const outcome = await runEpoch(world, {
      before: (step) =>
        void (
          step === 'collect' &&
          world.target.create({
            ...HUB_KINDS.cluster,
            metadata: { name: 'b', uid: 'theirs' },
            spec: { hubAcceptsClient: true },
          })
        ),
    });
    expect(outcome.stages.Deploying).toMatchObject({
      reason: 'Error',
      message: expect.stringContaining('already has a ManagedCluster b'),
    });
    expect(await auditWorld(world, outcome)).toEqual(['b (RolledBack): the other hub still has it']);
    expect(world.target.peek('Namespace', 'a')).toBeDefined();
  });

  it.each([
    ['global', HUB_KINDS.managedAccount, 'hub-b', 'move'],
    ['source', HUB_KINDS.secret, 'multicluster-engine', 'bootstrap-hub-b'],
    ['target', HUB_KINDS.role, undefined, 'global-hub-migration-move-sar'],
  ] as const)(
    'runs when an unrelated object on the %s hub has a name that the migration needs [M1.6]',
    async (party, type, namespace, name) => {
      const world = await createInMemoryHubs({ a: {} });
      const theirs = world[party].create({ ...type, metadata: { namespace, name } });
      expect((await runEpoch(world)).stages).toMatchObject({
        Initializing: { reason: 'Error', message: expect.stringContaining(name) },
        Rollbacking: { reason: 'Done' },
      });
      expect(world[party].peek(type.kind, name, namespace)).toEqual(theirs);
    },
  );

  it.each([
    [10_000, 'Done'],
    [MINUTE, 'Error'],
  ])('after Forbidden errors for %i ms, Initializing ends with %s [M5.6]', async (ms, reason) => {
    const world = await createInMemoryHubs({ a: {} });
    const until = world.clock.now() + ms;
    const outcome = await runEpoch(world, {
      attempt: ({ step }, work) =>
        step === 'prepareTarget' && world.clock.now() < until
          ? Promise.reject(kubeError(403, 'Forbidden'))
          : work(),
    });
    expect(outcome.stages.Initializing?.reason).toBe(reason);
  });

  it.each([
    ['claimClusters', 'Validating'],
    ['annotateClusters', 'Initializing'],
    ['applyParcel', 'Deploying'],
    ['flipPrepared', 'Registering'],
  ] as const)(
    'a cancellation before %s ends %s and restores the original state [M6.1]',
    async (at, stage) => {
      const world = await createInMemoryHubs({ a: {} });
      const outcome = await runEpoch(world, { before: (step, { cancel }) => void (step === at && cancel()) });
      expect([outcome.stages[stage]?.reason, ...(await auditWorld(world, outcome))]).toEqual(['Cancelled']);
    },
  );
});

describe('Cleaning', () => {
  it("keeps the credential and the source's objects while a cluster is not secured [M5.4] [M6.4]", async () => {
    const world = await createInMemoryHubs({ a: { secure: 'never' } });
    const first = await runEpoch(world);
    expect(first).toMatchObject({
      phase: 'Completed',
      stages: {
        Cleaning: { reason: 'Timeout', message: expect.stringMatching(/^\[Warning - Cleanup Issues\]/) },
      },
    });
    expect(world.oracle().violations).toEqual({});
    expect(credential(world)).toBeDefined();
    world.setDelays('a', {});
    expect(await auditWorld(world, await runEpoch(world, { after: first, operation: 'Clean' }))).toEqual([]);
  });

  it("waits for another controller's finalizer, and names it [M5.5]", async () => {
    const world = await createInMemoryHubs({ a: {} });
    world.source.edit('ManagedCluster', 'a', { metadata: { finalizers: ['example.com/held'] } });
    expect((await runEpoch(world)).clusters.a).toMatchObject({
      result: 'CleanupPending',
      message: expect.stringContaining('example.com/held'),
    });
  });

  it('does not delete a cluster based on a stale proof [M4.3]', async () => {
    const world = await createInMemoryHubs({ a: {} });
    const outcome = await runEpoch(world, {
      async before(step) {
        if (step !== 'removeSource') return;
        world.setDelays('a', { available: 'never' });
        await world.clock.sleep(31_000);
      },
    });
    expect(outcome.clusters.a).toMatchObject({
      result: 'CleanupPending',
      message: 'it is not Available on the target',
    });
    expect(world.source.peek('ManagedCluster', 'a')).toBeDefined();
  });
});

it('klusterlets get half of the stage timeout even if an outage delayed their flip [M3.5] [M4.6]', async () => {
  const world = await createInMemoryHubs({ a: { reconnect: '5m' } });
  expect(
    (
      await runEpoch(world, {
        before: (step) => world.clock.sleep(step === 'flipPrepared' ? 60 * MINUTE : 0),
      })
    ).phase,
  ).toBe('Completed');
});

it('a pending cluster that was deleted on both hubs no longer blocks revoking the credential [M6.4]', async () => {
  const world = await createInMemoryHubs({ a: { secure: 'never' } });
  const after = await runEpoch(world);
  expect(after.warnings.map(({ reason }) => reason)).toContain('CredentialKept');
  for (const hub of [world.source, world.target]) hub.remove({ ...HUB_KINDS.cluster, name: 'a' });
  expect(resultsOf(await runEpoch(world, { after, operation: 'Clean' }))).toEqual({ a: 'Deleted' });
  expect(credential(world)).toBeUndefined();
});

it('stale statements neither delete a secured copy nor grant access to the target again [M4.4] [M8.4]', async () => {
  const world = await createInMemoryHubs({ a: {} });
  const now = world.clock.now();
  const { voucher } = await runEpoch(world, unresponsiveFrom('releaseCopies', 'target'));
  await world.clock.drive(world.clock.sleep(15 * MINUTE));
  const runStep = (step: string, input: object) =>
    performStepAttempt(world, voucher, { party: 'target', step, input });
  const back = [signStatement('back', ['a'], { run: voucher.value, now, signer: IDENTITIES.source.signer })];
  expect(await runStep('removeCopies', { clusters: ['a'], waitMs: 0, back })).toMatchObject({
    failed: { a: 'the target has already taken it over' },
  });
  const old = signStatement(
    'credential',
    { namespace: 'any', kubeconfig: '' },
    { run: voucher.value, now, signer: GLOBAL_SIGNER },
  );
  await expect(runStep('prepareTarget', { credential: old })).rejects.toThrow('too old');
});

it('replayed tasks of a finished migration claim and copy nothing [M8.4]', async () => {
  const world = await createInMemoryHubs({ a: LOST });
  const replays = new Map<string, () => Promise<unknown>>();
  const outcome: EpochOutcome = await runEpoch(world, {
    attempt({ party, step, input }, work) {
      replays.set(step, () => performStepAttempt(world, outcome.voucher, { party, step, input }));
      return work();
    },
  });
  await world.clock.drive(world.clock.sleep(15 * MINUTE));
  await expect(replays.get('lookUpHolders')?.()).rejects.toThrow(
    /^the migration no longer exists or is not Validating$/,
  );
  await expect(replays.get('claimClusters')?.()).rejects.toThrow('too old');
  await expect(replays.get('applyParcel')?.()).rejects.toThrow('has not granted access for this migration');
  expect(await auditWorld(world, outcome)).toEqual([]);
});

describe('an agent', () => {
  const spec = { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['a'] };

  it('rejects a forged proof, a step of the other role and an unclaimed cluster [M8.4]', async () => {
    const world = await createInMemoryHubs({ a: LOST, other: {} });
    const { voucher } = await runEpoch(world, { spec, ...unresponsiveFrom('awaitProven', 'source') });
    const runStep = (step: string, input: object, by = voucher) =>
      world.clock.drive(performStepAttempt(world, by, { party: 'source', step, input }));
    const by = { run: voucher.value, now: world.clock.now(), signer: IDENTITIES.target.signer };
    for (const proof of [
      signStatement('proven', ['a'], { ...by, signer: IDENTITIES.source.signer }),
      signStatement('back', ['a'], by),
      signStatement('proven', ['a'], { ...by, run: { ...by.run, epoch: 2 } }),
    ])
      await expect(runStep('removeSource', { proof })).rejects.toThrow('not signed by the expected party');
    await expect(runStep('collect', { clusters: ['other'] })).rejects.toThrow("with this migration's mark");
    await expect(
      runStep('validateSource', { spec: { ...spec, includedManagedClusters: ['other'] } }),
    ).rejects.toThrow('does not match the signed token');
    await expect(runStep('removeAccess', {})).rejects.toThrow('not a step of the source');
    await expect(
      runStep('removeBootstrap', {}, issueTestToken(world, spec, 1, { operation: 'Preflight' })),
    ).rejects.toThrow('cannot make changes');
    await expect(runStep('hello', {}, issueTestToken(world, { ...spec, from: 'hub-c' }))).rejects.toThrow(
      'not for hub',
    );
    await expect(
      performStepAttempt(world, voucher, { party: 'global', step: 'issueCredential', input: {} }),
    ).rejects.toThrow(/^the migration no longer exists or is not Initializing$/);
    expect(world.source.peek('ManagedCluster', 'a')?.metadata.annotations?.[MIGRATION_MARK]).toBe(
      `${voucher.value.uid}/1/4`,
    );
  });

  it('rejects a delayed flip that arrives after the restore [M4.7]', async () => {
    const world = await createInMemoryHubs({ a: {} });
    let late: unknown;
    await runEpoch(world, {
      async before(step, { cancel }) {
        if (step === 'flipPrepared') await world.clock.sleep(MINUTE).then(cancel);
        if (step === 'refuseCopies')
          late = await performStepAttempt(world, issueTestToken(world, spec), {
            party: 'source',
            step: 'flipPrepared',
            input: { clusters: ['a'], waitMs: 0 },
          });
      },
    });
    expect(late).toMatchObject({ done: [], failed: { a: expect.stringContaining('is out of date') } });
  });
});

describe('the simulator', () => {
  it.each<[string, string, (world: InMemoryHubs) => unknown]>([
    [
      'a flip of an unprepared cluster',
      'stranded',
      (world) => world.source.edit('ManagedCluster', 'a', { spec: { hubAcceptsClient: false } }),
    ],
    [
      'the deletion of a connected cluster',
      'uninstalled',
      (world) => world.source.remove({ ...HUB_KINDS.cluster, name: 'a' }),
    ],
    [
      'a credential that is revoked before its cluster is secured',
      'stranded',
      (world) =>
        runEpoch(world).then(() =>
          world.global.remove({ ...HUB_KINDS.managedAccount, namespace: 'hub-b', name: 'move' }),
        ),
    ],
  ])('detects %s [M12.2]', async (_, violation, harm) => {
    const world = await createInMemoryHubs({ a: { secure: 'never' } });
    await harm(world);
    await world.clock.drive(world.clock.sleep(MINUTE));
    expect(world.oracle().violations.a).toContain(violation);
  });
});
