/**
 * The placement lifecycle on a real hub with two simulated clusters. I1 to I5 and the volume data are checked whenever
 * a placement becomes idle [P4.3].
 */
import { beforeAll, describe, it } from 'vitest';
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { LABELS } from '../../api/core/group.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { PLACEMENT_ANNOTATIONS, RAMEN_ANNOTATIONS, RAMEN_API } from '../../api/placement/names.js';
import { dataPaths } from '../../local/data/paths.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { readState } from '../../local/data/state.js';
import { droverIn } from '../support/drover-in.js';
import { writeKubeconfigOf } from '../support/shipped-rbac.js';
import { TestApplication } from './support/application.js';
import type { PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});

describe.concurrent('with both clusters healthy', { timeout: 400_000 }, () => {
  it('deploy, failover, relocate and delete match the golden traces (Ramen 340, 715, 1880, 2268) [P1.1] [P4.2] [P4.3] [P10.1] [P10.2] [P12.1]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'golden').deploy({ storageClass: 'regional-mode' });
    await app.failOver('west');
    await app.waitUntilIdleOn('west');
    await app.relocate('east');
    const { status } = await app.waitUntilIdleOn('east');
    expect(Date.parse(status?.lastGroupSyncTime ?? '')).toBeGreaterThanOrEqual(
      Date.parse(status?.actionStartTime ?? ''),
    );
    await expect.poll(() => app.viewIntervalOf('east'), { timeout: 60_000 }).toBe(30);
    const { workflowId } = await app.workflow();
    await app.remove();
    await env.record('life', workflowId);
    const west = await env.hub.get({ apiVersion: RAMEN_API, kind: 'DRCluster', name: 'west' });
    await env.record('cluster', parseEpochAnnotation(west?.metadata ?? {})?.workflowId ?? '');
    await expect
      .poll(() => app.trace().slice(app.trace().indexOf('Deploying CreatingMW FF')), { timeout: 10_000 })
      .toEqual([
        'Deploying CreatingMW FF',
        'Deploying UpdatingPlRule FF',
        'Deployed UpdatingPlRule TF',
        'Deployed EnsuringVolSyncSetup TF',
        'Deployed SettingUpVolSyncDest TF',
        'Deployed Completed TT',
        'Initiating CheckingFailoverPrerequisites TF',
        'FailingOver CheckingFailoverPrerequisites FF',
        'FailingOver WaitForStorageMaintenanceActivation FF',
        'FailingOver FailingOverToCluster FF',
        'FailingOver WaitingForResourceRestore FF',
        'FailedOver WaitForReadiness FF',
        'FailedOver WaitForReadiness TF',
        'FailedOver UpdatedPlacement TF',
        'FailedOver Cleaning Up TF',
        'FailedOver EnsuringVolSyncSetup TF',
        'FailedOver SettingUpVolSyncDest TF',
        'FailedOver Completed TT',
        'Initiating PreparingFinalSync TT',
        'Relocating ClearingPlacement FF',
        'Relocating RunningFinalSync FF',
        'Relocating FinalSyncComplete FF',
        'Relocating EnsuringVolumesAreSecondary FF',
        'Relocating WaitingForResourceRestore FF',
        'Relocating WaitForReadiness FF',
        'Relocated UpdatedPlacement TF',
        'Relocated Cleaning Up TF',
        'Relocated EnsuringVolSyncSetup TF',
        'Relocated SettingUpVolSyncDest TF',
        'Relocated Completed TT',
        'Deleting Deleting TT',
        'Deleting Deleted TT',
      ]);
    expect(await app.decisions()).toEqual(['east']);
    const left = [app.workKey('east'), app.workKey('west'), app.viewKey('east'), app.viewKey('west')];
    for (const key of left) expect(await env.hub.get(key)).toBeUndefined();
    const placement = await env.hub.get({ ...app.key, ...SIM_KINDS.placement });
    expect(placement?.metadata.finalizers).toBeUndefined();
  });

  it('reverting a test failover updates the conditions to the latest generation [P8.1] [P8.3] [P10.3]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'test').deploy();
    const { actionStartTime, actionDuration } = (await app.get())?.status ?? {};
    await app.test('west');
    expect(await app.decisions()).toEqual(['west', '(east)']);
    await Promise.all([app.waitForWriteOn('east'), app.waitForWriteOn('west')]);
    await app.patch({ spec: { action: null, dryRun: null } });
    const control = await app.waitUntilIdleOn('east');
    expect(control.status).toMatchObject({ phase: 'Deployed', actionStartTime, actionDuration });
    for (const type of ['Available', 'PeerReady', 'Protected'])
      expect(findRamenCondition(control, type)).toMatchObject({ status: 'True', observedGeneration: 3 });
    await app.remove();
  });

  it('the CLI promotes a test failover [P8.2]', async ({ expect }) => {
    const app = await new TestApplication(env, 'keep').deploy();
    await app.test('west');
    await app.allowLossOfLinesNotOn('west');
    expect(
      await droverIn(env.dataDir, 'placement', 'promote', 'app', '--yes', '-n', app.namespace),
    ).toMatchObject({ code: 0 });
    await app.waitUntilIdleOn('west');
    await app.remove();
  });

  it('admission rejects an unknown cluster and protects annotations, and the workflow rejects the cluster if admission is off (Ramen 1047, 1070) [P1.2] [P1.5] [P1.6] [P2.4]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'wrong').deploy();
    const north = { spec: { action: 'Failover', failoverCluster: 'north' } };
    await expect(app.patch(north)).rejects.toThrow('spec.failoverCluster "north": must be one of east, west');
    await expect(app.patch({ spec: { drPolicyRef: { name: 'metro' } } })).rejects.toThrow(
      'drPolicyRef is immutable',
    );
    const { metadata } = await app.patch({
      metadata: {
        annotations: {
          [RAMEN_ANNOTATIONS.appNamespace]: 'kube-system',
          [RAMEN_ANNOTATIONS.lastCluster]: null,
        },
      },
    });
    expect(metadata.annotations).toMatchObject({
      [RAMEN_ANNOTATIONS.appNamespace]: app.namespace,
      [RAMEN_ANNOTATIONS.lastCluster]: 'east',
    });

    await env.hub.patch(
      { ...SIM_KINDS.namespace, name: app.namespace },
      { metadata: { labels: { [LABELS.admission]: 'disabled' } } },
      { kind: 'merge' },
    );
    await expect.poll(() => app.patch(north), { timeout: 60_000 }).toBeDefined();
    expect(await app.waitForCondition('Available', 'ValidationFailed')).toContain(
      '"north": must be one of east, west',
    );
    await app.waitForEvent('DRPCRequestRefused', '"north"');
    await app.patch({ spec: { action: null } });
    const control = await app.waitUntilIdleOn('east');
    expect(control.status?.conditions?.map(({ type }) => type)).toEqual([
      'Available',
      'PeerReady',
      'Protected',
      'Stuck',
      'Progressing',
    ]);
    await app.remove();
  });

  it('a manual request needs its RBAC verb, and one for a past step is rejected with an Event [P1.8] [P11.3]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'asks').deploy();
    await app.allow({ kind: 'User', name: 'ann' }, ['get', 'patch']);
    const byAnn = (): Promise<unknown> =>
      env.hub
        .as({ user: 'ann' })
        .patch(
          app.key,
          { metadata: { annotations: { [PLACEMENT_ANNOTATIONS.abandon]: 'west' } } },
          { kind: 'merge' },
        )
        .catch(String);
    await expect.poll(byAnn, { timeout: 60_000 }).toContain('ann lacks the verb "abandon"');
    await expect(app.annotate('resolve', 'please')).rejects.toThrow('allowed: PLAN/STEP/retry');
    await app.annotate('resolve', '1/D2/skip');
    await app.waitForEvent('DRPCResolveRefused', 'plan 1 is not at step D2; no plan is running');
    await app.until(({ metadata }) => metadata.annotations?.[PLACEMENT_ANNOTATIONS.requests] === undefined);
    await app.remove();
  });

  it('a cancellation is ignored, and a terminated workflow is replaced by the next epoch [P9.1] [P13.2]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'epochs').deploy();
    const first = await app.workflow();
    await first.cancel();
    await app.waitForEvent('CancelIgnored');
    await app.patch({ spec: { failoverCluster: 'west' } });
    await app.waitUntilIdleOn('east');
    expect((await app.workflow()).workflowId).toBe(first.workflowId);
    await first.terminate();
    await app.relocate('west');
    await app.waitUntilIdleOn('west');
    expect((await app.workflow()).workflowId).toBe(first.workflowId.replace(/1$/, '2'));
    await app.remove();
  });

  it('a deleted ManifestWork is recreated, and deleting the Placement deletes the DRPlacementControl (Ramen 2808) [P3.8] [P12.1]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'drift').deploy();
    await env.hub.delete(app.workKey('west'));
    await app.waitForEvent('DRPCDriftRepaired', 'the ManifestWork of west is gone');
    expect(await env.hub.get(app.workKey('west'))).toBeDefined();
    await env.hub.delete({ ...app.key, ...SIM_KINDS.placement });
    await app.waitUntilDeleted();
    expect(await env.hub.get({ ...app.key, ...SIM_KINDS.placement })).toBeUndefined();
    await app.remove();
  });
});

it(
  'fails over from the CLI while east is down, and cleans up east when it returns (Ramen 533, 830, 1151, 1659, 2156, 2370, 2809, 2811) [P1.3] [P3.4] [P3.6] [P10.4] [P10.5] [P10.6] [P12.3]',
  { timeout: 400_000 },
  async ({ expect }) => {
    const [app, doomed] = await Promise.all([
      new TestApplication(env, 'dead').deploy(),
      new TestApplication(env, 'doomed').deploy(),
    ]);
    const cli = (...args: string[]) => droverIn(env.dataDir, 'placement', ...args, '-n', app.namespace);
    await env.east.kill('agents', 's3');
    await env.hub.delete(doomed.key);
    await app.relocate('west');
    expect(await app.waitForCondition('Stuck', 'ClusterUnreachable')).toContain(
      'use Failover to leave an unreachable cluster',
    );
    await app.waitForEvent('DRPCStuck');
    await app.waitForCondition('Protected', 'Unknown');
    const metrics = await fetch(
      `http://127.0.0.1:${(await readState(dataPaths(env.dataDir).state))?.ports.bridgeMetrics}/metrics`,
    );
    expect(await metrics.text()).toMatch(
      /^ramen_workload_protection_status\{[^]*^drover_placement_stuck\{reason="ClusterUnreachable"[^]*^drover_placement_step_seconds_count/m,
    );

    const unconfirmed = await cli('failover', 'app', 'west');
    expect(unconfirmed).toMatchObject({
      code: 4,
      err: expect.stringMatching(/east +unavailable[^]*data written on east since the last sync/),
    });
    // The shipped role must suffice to see a refusal.
    const onCall = `${env.dataDir}/on-call.kubeconfig`;
    await writeKubeconfigOf(env.dataDir, 'on-call', onCall);
    await env.hub.create({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'RoleBinding',
      metadata: { namespace: app.namespace, name: 'on-call' },
      subjects: [{ kind: 'User', name: 'on-call' }],
      roleRef: { kind: 'ClusterRole', name: 'drover-placement-operator' },
    });
    expect(await cli('resolve', 'app', '1/D2/retry', '--yes', '--kubeconfig', onCall)).toMatchObject({
      code: 3,
      err: expect.stringContaining('plan 1 is not at step D2; no plan is running'),
    });
    await app.allowLossOfLinesNotOn('west');
    expect(await cli('failover', 'app', 'west', '--watch', '--yes')).toMatchObject({
      code: 0,
      out: expect.stringContaining('app runs on west'),
    });
    await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await app.waitForWriteOn('west');
    await expect.poll(() => app.viewIntervalOf('west'), { timeout: 60_000 }).toBe(30);
    expect(await app.decisions()).toEqual(['west', '(east)']);
    expect((await app.get())?.status?.lastGroupSyncTime).toBeUndefined();
    expect((await cli('get')).out).toMatch(/app +west +FailedOver, Cleaning Up +True +False +False/);
    await expect
      .poll(async () => (await cli('describe', 'app')).out, { timeout: 60_000 })
      .toMatch(
        /drpolicies.ramendr.openshift.io\/regional[^]*[●*] demote east +F8 +\d[^]*east +Unknown[^]*placement abandon app east/,
      );

    expect(await doomed.waitForCondition('Stuck', 'ClusterUnreachable')).toContain('placement abandon app');
    expect(
      await droverIn(
        env.dataDir,
        'placement',
        'abandon',
        'app',
        'east',
        '--accept-loss',
        '--yes',
        '-n',
        doomed.namespace,
      ),
    ).toMatchObject({ code: 0, err: expect.stringContaining('accepted') });
    await doomed.waitUntilDeleted();
    expect((await droverIn(env.dataDir, 'status')).out).toMatch(/degraded[^]*east: agents +died/);
    expect(await env.restartKilled()).toEqual(['east: s3', 'east: agents']);
    await app.waitUntilIdleOn('west');
    await expect.poll(() => env.hub.get(doomed.workKey('east')), { timeout: 60_000 }).toBeUndefined();
    await Promise.all([app.remove(), doomed.remove()]);
  },
);
