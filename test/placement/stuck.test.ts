/** Slow, faulty or lost clusters, and manual interference. Every wait must report its cause and be resolvable. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { conditionOf, homeOf, isAtRest } from '../../api/placement/control.js';
import { RAMEN_API, RAMEN_LABELS } from '../../api/placement/names.js';
import type { DRCluster } from '../../api/placement/types.js';
import { applyObject, readObjects } from '../../local/apply.js';
import { KINDS, type Decision } from '../../local/placement/kinds.js';
import { poll } from '../support/poll.js';
import { Application } from './support/application.js';
import { startStand, type Stand } from './support/stand.js';

let stand: Stand;
beforeAll(async () => {
  stand = await startStand();
});
afterEach(() => stand.reset());
afterAll(() => stand.close());

const NIGHTLY = { tags: ['nightly'], timeout: 600_000 };
const HOUR_MS = 3_600_000;

it(
  'waits for fencing in a Metro failover, and keeps the fence while the old primary could write (Ramen 619) [P6.1] [P14.2]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'metro').deploy({
      storageClass: 'metro',
      spec: { drPolicyRef: { name: 'metro' } },
    });
    const east = { apiVersion: RAMEN_API, kind: 'DRCluster', name: 'east' };
    const fence = (clusterFence: string) =>
      stand.hub.patch(east, { spec: { clusterFence } }, { kind: 'merge' });
    const reaches = (phase: string) =>
      poll(
        () => stand.hub.get<DRCluster>(east),
        (cluster) => cluster?.status?.phase === phase,
      );
    await stand.east.knobs({ partition: true });
    await app.failOver('west');
    expect(await app.says('Stuck', 'NotFenced')).toContain('clusterFence: Fenced');
    expect(await app.decisions()).toEqual(['east']);
    await fence('Fenced');
    await app.says('Progressing', 'WaitingForOldHome');
    await fence('Unfenced');
    expect(conditionOf(await reaches('Unfencing'), 'Fenced')).toMatchObject({
      status: 'True',
      message: 'still fenced',
    });
    await stand.east.knobs({ partition: false });
    await app.restsOn('west');
    expect(conditionOf(await reaches('Unfenced'), 'Clean')?.status).toBe('True');
    await app.relocate('east');
    await app.restsOn('east');
    await app.remove();
  },
);

it(
  'shares a MaintenanceMode, lets the user skip it, and deletes it with its last claim (Ramen 2348, 2390, 2401) [P11.3] [P14.3]',
  NIGHTLY,
  async () => {
    const deploy = () => new Application(stand, 'mode').deploy({ storageClass: 'regional-mode' });
    const [hasty, patient] = await Promise.all([deploy(), deploy()]);
    const mode = () =>
      stand.hub.get({ ...KINDS.work, namespace: 'west', name: 'replication-simulated-mmode-mw' });
    await stand.west.knobs({ modeNever: true });
    for (const app of [hasty, patient]) await app.failOver('west');
    for (const app of [hasty, patient])
      expect(await app.says('Stuck', 'MaintenanceModePending')).toContain('resolve app 2/F3/skip');
    await hasty.annotate('resolve', '2/F3/skip');
    await hasty.restsOn('west');
    expect(await mode()).toBeDefined();
    await stand.west.knobs({ modeNever: false });
    await patient.restsOn('west');
    await poll(mode, (work) => work === undefined);
    await Promise.all([hasty.remove(), patient.remove()]);
  },
);

it(
  'reverses a relocate that is stuck in its final sync, and reports undeleted claims (Ramen 398, 1791, 2381) [P3.6] [P9.2]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'turn').deploy();
    await stand.east.knobs({ finalSyncDelay: HOUR_MS, keepPvcs: true });
    await app.relocate('west');
    await app.waitsAt('R4');
    await app.says('Stuck', 'FinalSyncPending');
    expect(await app.paceOf('east')).toBe(1);
    await app.relocate('east');
    await app.event('DRPCTurned');
    expect(await app.says('Stuck', 'VolumesInUse')).toContain('or not deleted: data');
    await stand.east.kube.delete({ ...KINDS.claim, namespace: app.namespace, name: 'data' });
    await app.restsOn('east');
    await poll(
      () => app.paceOf('east'),
      (seconds) => seconds === 30,
    );
    await app.remove();
  },
);

it(
  'keeps the workload and its data on a failover back after west fails too, whether requested before or after east returns [P9.3]',
  NIGHTLY,
  async () => {
    const [before, after] = await Promise.all([
      new Application(stand, 'before').deploy(),
      new Application(stand, 'after').deploy(),
    ]);
    const apps = [before, after];
    const workloads = () =>
      Promise.all(
        apps.map(
          async ({ namespace }) =>
            (await stand.east.kube.get({ ...KINDS.deployment, namespace, name: 'app' }))?.metadata.uid,
        ),
      );
    const running = await workloads();
    await stand.east.knobs({ partition: true, storagePartition: true });
    for (const app of apps) await app.failOver('west');
    for (const app of apps) await app.says('Progressing', 'WaitingForOldHome');
    await stand.west.kill('agents');
    await before.failOver('east');
    await before.event('DRPCTurned');
    await stand.east.knobs({ partition: false, storagePartition: false });
    await after.waitsAt('F9');
    await after.failOver('east');
    for (const app of apps)
      await poll(
        () => app.decisions(),
        (decided) => decided.join() === 'east,(west)',
      );
    await stand.heal();
    for (const app of apps) await app.restsOn('east');
    expect(await workloads()).toEqual(running);
    await Promise.all(apps.map((app) => app.remove()));
  },
);

it(
  'does not proceed on stale or malformed views, an unknown state or a rejected manifest (Ramen 254, 1020, 1479, 2826) [P3.3] [P3.4] [P3.5]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'views').deploy();
    const seen = (words: string) =>
      app.until((now) => conditionOf(now, 'Stuck')?.message?.includes(words) === true);
    await stand.west.knobs({ viewDead: true });
    await app.failOver('west');
    await seen('F1: waiting until west can take over; last seen: no answer');
    await stand.west.knobs({ viewDead: false, viewMalformed: 'twoConditions', stateIs: 'Sideways' });
    await seen('does not have exactly one condition');
    await stand.west.knobs({ viewMalformed: 'otherKind' });
    await seen('does not contain a VolumeReplicationGroup');
    await stand.west.knobs({ viewMalformed: 'no' });
    await seen('state Sideways');
    expect(await app.decisions()).toEqual(['east']);
    await stand.west.knobs({ stateIs: '', applyRefused: 'quota exceeded' });
    await seen('quota exceeded');
    await stand.west.knobs({ applyRefused: '' });
    await app.restsOn('west');
    await app.remove();
  },
);

it(
  'follows the last of 100 rapid edits while views are deleted every second (Ramen 347) [P9.3]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'edits').deploy();
    const done = new AbortController();
    const meddling = (async () => {
      for (let n = 0; n < 300 && !done.signal.aborted; n += 1)
        await Promise.all([
          stand.hub.delete(app.viewKey('east')),
          stand.hub.delete(app.viewKey('west')),
          sleep(1000),
        ]);
    })();
    await Promise.all(Array.from({ length: 99 }, (_, n) => app.relocate(n % 2 === 0 ? 'west' : 'east')));
    await app.relocate('west');
    await app.until((now) => isAtRest(now) && homeOf(now) === 'west').finally(() => done.abort());
    await meddling;
    expect((await app.restsOn('west')).status?.phase).toBe('Relocated');
    await app.remove();
  },
);

it(
  'finishes a failover although its decision is edited and its Placement is deleted midway [P3.8] [P12.1]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'meddled').deploy();
    await stand.west.knobs({ restoreDelay: HOUR_MS });
    await app.failOver('west');
    await app.waitsAt('F6');
    const decisions = [{ clusterName: 'east', reason: '' }];
    await stand.hub.patch(
      { ...app.key, ...KINDS.decision, name: 'app-decision-1' },
      { status: { decisions } },
      { kind: 'merge', subresource: 'status' },
    );
    await app.event('DRPCDriftRepaired', 'the decision is east and should be none');
    await stand.hub.delete({ ...app.key, ...KINDS.placement });
    await app.until(({ metadata }) => metadata.deletionTimestamp !== undefined);
    await stand.west.knobs({ restoreDelay: 0 });
    await app.gone();
    expect(app.trace()).toContain('FailedOver Completed TT');
    expect(app.violations()).toEqual([]);
    await app.remove();
  },
);

it(
  'repairs an edited ManifestWork, and waits for one that a foreign finalizer blocks [P3.1] [P3.8] [P3.10]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'held').deploy();
    const edit = (...operations: object[]) =>
      stand.hub.patch(app.workKey('west'), operations, { kind: 'json' });
    await edit(
      { op: 'add', path: '/spec/workload/manifests/0/spec/runFinalSync', value: true },
      { op: 'add', path: '/metadata/finalizers/-', value: 'example.com/held' },
    );
    await app.event('DRPCDriftRepaired', 'runFinalSync in the ManifestWork of west was changed');
    await stand.hub.delete(app.workKey('west'));
    await app.says('PeerReady', 'NotSecondary');
    expect(await app.says('Stuck', 'WorkConflict')).toMatch(/^Drift: .*example.com\/held/);
    await app.failOver('west');
    await app.waitsAt('F1');
    expect(await app.says('Stuck', 'WorkConflict')).toContain('is being deleted');
    await edit({ op: 'remove', path: '/metadata/finalizers' });
    await app.restsOn('west');
    await app.remove();
  },
);

it(
  'removes a second decision, ignores an empty PlacementDecision, and restores a removed label [P3.8]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'strays').deploy();
    const { namespace } = app;
    const keyOf = (n: number) => ({ ...KINDS.decision, namespace, name: `app-decision-${n}` });
    const labels = { [RAMEN_LABELS.placement]: 'app' };
    await stand.hub.create({ ...KINDS.decision, metadata: { namespace, name: keyOf(2).name, labels } });
    await app.relocate('west');
    await app.restsOn('west');

    await stand.east.knobs({ partition: true });
    const status = { decisions: [{ clusterName: 'east', reason: '' }] };
    await stand.hub.patch(keyOf(2), { status }, { kind: 'merge', subresource: 'status' });
    await app.event('DRPCDriftRepaired', 'west beside a second one and should be west');
    expect((await stand.hub.get<Decision>(keyOf(2)))?.status?.decisions).toEqual([]);

    await stand.hub.delete(keyOf(2));
    await stand.hub.patch(keyOf(1), { metadata: { labels: null } }, { kind: 'merge' });
    await app.event('DRPCDriftRepaired', 'the decision is none and should be west');
    expect((await stand.hub.get(keyOf(1)))?.metadata.labels).toEqual(labels);
    await stand.reset();
    await app.remove();
  },
);

it('reports a service account that lacks permissions in status [P1.7] [P11.2]', NIGHTLY, async () => {
  await stand.hub.delete({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    name: 'drover-placement',
  });
  const app = await new Application(stand, 'rbac').create();
  expect(await app.says('Stuck', 'Forbidden')).toContain(
    'system:serviceaccount:drover-system:drover-placement',
  );
  for (const object of await readObjects('deploy/placement')) await applyObject(stand.hub, object);
  await app.restsOn('east');
  await app.remove();
});

it(
  'waits for a missing DRPolicy, and blocks its deletion while it is referenced [P2.2] [P14.1]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'late').create({ spec: { drPolicyRef: { name: 'late' } } });
    expect(await app.says('Available', 'Error')).toContain('DRPolicy "late" does not exist');
    const policy = { apiVersion: RAMEN_API, kind: 'DRPolicy' };
    await stand.hub.create({
      ...policy,
      metadata: { name: 'late' },
      spec: { drClusters: ['east', 'west'], schedulingInterval: '1m' },
    });
    await app.restsOn('east');
    await stand.hub.delete({ ...policy, name: 'late' });
    await app.test('west');
    await app.failOver('west');
    await app.restsOn('west');
    await app.remove();
    await poll(
      () => stand.hub.get({ ...policy, name: 'late' }),
      (found) => found === undefined,
    );
  },
);

it.for([
  ['edited', [{ clusterName: 'east', reason: 'RetainedForFailover' }], 'none with east retained'],
  ['removed', null, 'none'],
] as const)(
  'rewrites a decision that is %s while the placement is idle and not polling [P3.8] [P11.1]',
  NIGHTLY,
  async ([, decisions, seen]) => {
    const app = await new Application(stand, 'edited').deploy();
    await stand.hub.patch(
      { ...app.key, ...KINDS.decision, name: 'app-decision-1' },
      { status: { decisions } },
      { kind: 'merge', subresource: 'status' },
    );
    await app.event('DRPCDriftRepaired', `the decision is ${seen} and should be east`);
    expect(await app.decisions()).toEqual(['east']);
    await app.remove();
  },
);
