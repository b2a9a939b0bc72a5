/** Slow, faulty or lost clusters, and manual interference. Every wait must report its cause and be resolvable. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { findRamenCondition, primaryClusterOf, isDrpcIdle } from '../../api/placement/control.js';
import { RAMEN_API, RAMEN_LABELS } from '../../api/placement/names.js';
import type { DRCluster } from '../../api/placement/types.js';
import { applyObject, readObjects } from '../../local/apply.js';
import { SIM_KINDS, type SimDecision } from '../../local/placement/kinds.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});

const LONG_TIMEOUT = { timeout: 600_000 };
const HOUR_MS = 3_600_000;

describe.concurrent('on healthy clusters', LONG_TIMEOUT, () => {
  it('follows the last of 100 rapid edits while views are deleted every second (Ramen 347) [P9.3]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'edits').deploy();
    const done = new AbortController();
    const deletingViews = (async () => {
      for (let n = 0; n < 300 && !done.signal.aborted; n += 1)
        await Promise.all([
          env.hub.delete(app.viewKey('east')),
          env.hub.delete(app.viewKey('west')),
          sleep(1000),
        ]);
    })();
    await Promise.all(Array.from({ length: 99 }, (_, n) => app.relocate(n % 2 === 0 ? 'west' : 'east')));
    await app.relocate('west');
    await app.until((now) => isDrpcIdle(now) && primaryClusterOf(now) === 'west').finally(() => done.abort());
    await deletingViews;
    expect((await app.waitUntilIdleOn('west')).status?.phase).toBe('Relocated');
    await app.remove();
  });

  it('repairs an edited ManifestWork, and waits for one that a foreign finalizer blocks [P3.1] [P3.8] [P3.10]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'held').deploy();
    const edit = (...operations: object[]) =>
      env.hub.patch(app.workKey('west'), operations, { kind: 'json' });
    await edit(
      { op: 'add', path: '/spec/workload/manifests/0/spec/runFinalSync', value: true },
      { op: 'add', path: '/metadata/finalizers/-', value: 'example.com/held' },
    );
    await app.waitForEvent('DRPCDriftRepaired', 'runFinalSync in the ManifestWork of west was changed');
    await env.hub.delete(app.workKey('west'));
    await app.waitForCondition('PeerReady', 'NotSecondary');
    expect(await app.waitForCondition('Stuck', 'WorkConflict')).toMatch(/step Drift, .*example.com\/held/);
    await app.failOver('west');
    await app.waitUntilWaitingAt('F1');
    expect(await app.waitForCondition('Stuck', 'WorkConflict')).toContain('is being deleted');
    await edit({ op: 'remove', path: '/metadata/finalizers' });
    await app.waitUntilIdleOn('west');
    await app.remove();
  });

  it('waits for a missing DRPolicy, and blocks its deletion while it is referenced [P2.2] [P14.1]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'late').create({ spec: { drPolicyRef: { name: 'late' } } });
    expect(await app.waitForCondition('Available', 'Error')).toContain('DRPolicy "late" does not exist');
    const policy = { apiVersion: RAMEN_API, kind: 'DRPolicy' };
    await env.hub.create({
      ...policy,
      metadata: { name: 'late' },
      spec: { drClusters: ['east', 'west'], schedulingInterval: '1m' },
    });
    await app.waitUntilIdleOn('east');
    await env.hub.delete({ ...policy, name: 'late' });
    await app.test('west');
    await app.failOver('west');
    await app.waitUntilIdleOn('west');
    await app.remove();
    await poll(
      () => env.hub.get({ ...policy, name: 'late' }),
      (found) => found === undefined,
    );
  });

  it.for([
    ['edited', [{ clusterName: 'east', reason: 'RetainedForFailover' }], 'none with east retained'],
    ['removed', null, 'none'],
  ] as const)(
    'rewrites a decision that is %s while the placement is idle and not polling [P3.8] [P11.1]',
    async ([, decisions, expected], { expect }) => {
      const app = await new TestApplication(env, 'edited').deploy();
      await app.editDecisions(decisions);
      await app.waitForEvent('DRPCDriftRepaired', `the decision is ${expected} and should be east`);
      expect(await app.decisions()).toEqual(['east']);
      await app.remove();
    },
  );
});

describe('on faulty clusters', LONG_TIMEOUT, () => {
  afterEach(() => env.reset());

  it('waits for fencing in a Metro failover, and keeps the fence while the old primary could write (Ramen 619) [P6.1] [P14.2] [P23.5]', async () => {
    const app = await new TestApplication(env, 'metro').deploy({
      storageClass: 'metro',
      spec: { drPolicyRef: { name: 'metro' } },
    });
    const east = { apiVersion: RAMEN_API, kind: 'DRCluster', name: 'east' };
    const fence = (clusterFence: string) =>
      env.hub.patch(east, { spec: { clusterFence } }, { kind: 'merge' });
    const reaches = (phase: string) =>
      poll(
        () => env.hub.get<DRCluster>(east),
        (cluster) => cluster?.status?.phase === phase,
      );
    await env.east.updateSettings({ partition: true });
    await app.failOver('west');
    expect(await app.waitForCondition('Stuck', 'NotFenced')).toContain('clusterFence: Fenced');
    expect(await app.decisions()).toEqual(['east']);
    await fence('Fenced');
    await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await fence('Unfenced');
    expect(findRamenCondition(await reaches('Unfencing'), 'Fenced')).toMatchObject({
      status: 'True',
      message: 'still fenced',
    });
    // Its decision is gone at F9, but its pods take a while to stop.
    await env.east.updateSettings({ partition: false, podStop: 15_000 });
    await app.waitForCondition('Stuck', 'VolumesInUse');
    expect(await app.decisions()).toEqual(['west']);
    expect(findRamenCondition(await env.hub.get<DRCluster>(east), 'Fenced')?.message).toBe('still fenced');
    await env.east.updateSettings({ podStop: 0 });
    await app.waitUntilIdleOn('west');
    expect(findRamenCondition(await reaches('Unfenced'), 'Clean')?.status).toBe('True');
    await app.relocate('east');
    await app.waitUntilIdleOn('east');
    await app.remove();
  });

  it('shares a MaintenanceMode, lets the user skip it, and deletes it with its last claim (Ramen 2348, 2390, 2401) [P11.3] [P14.3]', async () => {
    const deploy = () => new TestApplication(env, 'mode').deploy({ storageClass: 'regional-mode' });
    const [skipping, waiting] = await Promise.all([deploy(), deploy()]);
    const mode = () =>
      env.hub.get({ ...SIM_KINDS.work, namespace: 'west', name: 'replication-simulated-mmode-mw' });
    await env.west.updateSettings({ modeNever: true });
    for (const app of [skipping, waiting]) await app.failOver('west');
    for (const app of [skipping, waiting])
      expect(await app.waitForCondition('Stuck', 'MaintenanceModePending')).toContain(
        'resolve app 2/F3/skip',
      );
    await skipping.annotate('resolve', '2/F3/skip');
    await skipping.waitUntilIdleOn('west');
    expect(await mode()).toBeDefined();
    await env.west.updateSettings({ modeNever: false });
    await waiting.waitUntilIdleOn('west');
    await poll(mode, (work) => work === undefined);
    await Promise.all([skipping.remove(), waiting.remove()]);
  });

  it('reverses a relocate that is stuck in its final sync, and reports undeleted claims (Ramen 398, 1791, 2381) [P3.6] [P9.2]', async () => {
    const app = await new TestApplication(env, 'turn').deploy();
    await env.east.updateSettings({ finalSyncDelay: HOUR_MS, keepPvcs: true });
    await app.relocate('west');
    await app.waitUntilWaitingAt('R4');
    await app.waitForCondition('Stuck', 'FinalSyncPending');
    expect(await app.viewIntervalOf('east')).toBe(1);
    await app.relocate('east');
    await app.waitForEvent('DRPCTurned');
    expect(await app.waitForCondition('Stuck', 'VolumesInUse')).toContain('or not deleted: data');
    await env.east.kube.delete({ ...SIM_KINDS.claim, namespace: app.namespace, name: 'data' });
    await app.waitUntilIdleOn('east');
    await poll(
      () => app.viewIntervalOf('east'),
      (seconds) => seconds === 30,
    );
    await app.remove();
  });

  it('keeps the workload and its data on a failover back after west fails too, whether requested before or after east returns [P9.3]', async () => {
    const [before, after] = await Promise.all([
      new TestApplication(env, 'before').deploy(),
      new TestApplication(env, 'after').deploy(),
    ]);
    const apps = [before, after];
    const workloads = () =>
      Promise.all(
        apps.map(
          async ({ namespace }) =>
            (await env.east.kube.get({ ...SIM_KINDS.deployment, namespace, name: 'app' }))?.metadata.uid,
        ),
      );
    const running = await workloads();
    await env.east.updateSettings({ partition: true, storagePartition: true });
    for (const app of apps) await app.failOver('west');
    for (const app of apps) await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await env.west.kill('agents');
    await before.failOver('east');
    await before.waitForEvent('DRPCTurned');
    await env.east.updateSettings({ partition: false, storagePartition: false });
    await after.waitUntilWaitingAt('F9');
    await after.failOver('east');
    for (const app of apps)
      await poll(
        () => app.decisions(),
        (decided) => decided.join() === 'east,(west)',
      );
    await env.restartKilled();
    for (const app of apps) {
      // Only west has what was written there.
      await app.waitForCondition('Stuck', 'SourceStillPrimary');
      await app.annotate('resolve', `accept-loss/${(await app.until(() => true)).metadata.generation}`);
      await app.waitUntilIdleOn('east');
    }
    expect(await workloads()).toEqual(running);
    await Promise.all(apps.map((app) => app.remove()));
  });

  it('does not proceed on stale or malformed views, an unknown state or a rejected manifest (Ramen 254, 1020, 1479, 2826) [P3.3] [P3.4] [P3.5]', async () => {
    const app = await new TestApplication(env, 'views').deploy();
    const waitForStuckMessage = (text: string) =>
      app.until((now) => findRamenCondition(now, 'Stuck')?.message?.includes(text) === true);
    await env.west.updateSettings({ viewDead: true });
    await app.failOver('west');
    await waitForStuckMessage('last seen: no answer');
    await env.west.updateSettings({ viewDead: false, viewMalformed: 'twoConditions', stateIs: 'Sideways' });
    await waitForStuckMessage('does not have exactly one condition');
    await env.west.updateSettings({ viewMalformed: 'otherKind' });
    await waitForStuckMessage('does not contain a VolumeReplicationGroup');
    await env.west.updateSettings({ viewMalformed: 'no' });
    await waitForStuckMessage('state Sideways');
    expect(await app.decisions()).toEqual(['east']);
    await env.west.updateSettings({ stateIs: '', applyRefused: 'quota exceeded' });
    await waitForStuckMessage('quota exceeded');
    await env.west.updateSettings({ applyRefused: '' });
    await app.waitUntilIdleOn('west');
    await app.remove();
  });

  it('finishes a failover although its decision is edited and its Placement is deleted midway [P3.8] [P12.1]', async () => {
    const app = await new TestApplication(env, 'meddled').deploy();
    await env.west.updateSettings({ restoreDelay: HOUR_MS });
    await app.failOver('west');
    await app.waitUntilWaitingAt('F6');
    const decisions = [{ clusterName: 'east', reason: '' }];
    await app.editDecisions(decisions);
    await app.waitForEvent('DRPCDriftRepaired', 'the decision is east and should be none');
    await env.hub.delete({ ...app.key, ...SIM_KINDS.placement });
    await app.until(({ metadata }) => metadata.deletionTimestamp !== undefined);
    await env.west.updateSettings({ restoreDelay: 0 });
    await app.waitUntilDeleted();
    expect(app.trace()).toContain('FailedOver Completed TT');
    expect(app.violations()).toEqual([]);
    await app.remove();
  });

  it('removes a second decision, ignores an empty PlacementDecision, and restores a removed label [P3.8]', async () => {
    const app = await new TestApplication(env, 'strays').deploy();
    const { namespace } = app;
    const keyOf = (n: number) => ({ ...SIM_KINDS.decision, namespace, name: `app-decision-${n}` });
    const labels = { [RAMEN_LABELS.placement]: 'app' };
    await env.hub.create({ ...SIM_KINDS.decision, metadata: { namespace, name: keyOf(2).name, labels } });
    await app.relocate('west');
    await app.waitUntilIdleOn('west');

    await env.east.updateSettings({ partition: true });
    await app.editDecisions([{ clusterName: 'east', reason: '' }], keyOf(2).name);
    await app.waitForEvent('DRPCDriftRepaired', 'west beside a second one and should be west');
    expect((await env.hub.get<SimDecision>(keyOf(2)))?.status?.decisions).toEqual([]);

    await env.hub.delete(await app.allowDecisionEdit(keyOf(2).name));
    await env.hub.patch(await app.allowDecisionEdit(), { metadata: { labels: null } }, { kind: 'merge' });
    await app.waitForEvent('DRPCDriftRepaired', 'the decision is none and should be west');
    expect((await env.hub.get(keyOf(1)))?.metadata.labels).toEqual(labels);
    await env.reset();
    await app.remove();
  });

  it('reports a service account that lacks permissions in status [P1.7] [P11.2]', async () => {
    await env.hub.delete({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      name: 'drover-placement',
    });
    const app = await new TestApplication(env, 'rbac').create();
    expect(await app.waitForCondition('Stuck', 'Forbidden')).toContain(
      'system:serviceaccount:drover-system:drover-placement',
    );
    for (const object of await readObjects('deploy/placement')) await applyObject(env.hub, object);
    await app.waitUntilIdleOn('east');
    await app.remove();
  });
});
