/** Losing Temporal or the hub, coexisting with Ramen, and unauthorized callers (P1.4, P13, P16). */
import { cp, rm } from 'node:fs/promises';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { ramenLeaseKey } from '../../api/placement/lease.js';
import { DRPC } from '../../api/placement/names.js';
import { dataPaths } from '../../local/data/paths.js';
import { SIM_KINDS, type SimVrg } from '../../local/placement/kinds.js';
import { SIM_CLUSTERS } from '../../local/placement/records.js';
import type { EntityInput } from '../../workflows/core/contract-entity.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { openAttacker } from '../support/attacker.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { startPlacementTestEnv, type PlacementTestEnv } from './support/environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await startPlacementTestEnv({ isDurable: true });
});
afterEach(() => env.reset());
afterAll(() => env.close());

const LONG_TIMEOUT = { timeout: 600_000 };
const HOUR_MS = 3_600_000;

it(
  'does nothing while Ramen holds its Lease, and then adopts every placement [P1.4]',
  LONG_TIMEOUT,
  async () => {
    const old = await new TestApplication(env, 'old').deploy();
    const { apiVersion, kind, ...metadata } = ramenLeaseKey('ramen-system');
    const spec = {
      holderIdentity: 'ramen',
      leaseDurationSeconds: 3600,
      renewTime: new Date().toISOString().replace('Z', '000Z'),
    };
    await env.hub.create({ apiVersion, kind, metadata, spec });
    await old.waitForEvent('OriginalControllerRunning');
    await old.failOver('west');
    const fresh = await new TestApplication(env, 'fresh').create();
    await fresh.waitForEvent('OriginalControllerRunning');
    expect([(await fresh.get())?.metadata.finalizers, (await old.get())?.status?.phase]).toEqual([
      undefined,
      'Deployed',
    ]);
    await env.hub.patch(ramenLeaseKey('ramen-system'), { spec: { holderIdentity: '' } }, { kind: 'merge' });
    await Promise.all([old.waitUntilIdleOn('west'), fresh.waitUntilIdleOn('east')]);
    await old.waitForEvent('DRPCAdopted');
    await Promise.all([old.remove(), fresh.remove()]);
  },
);

it('reports a cancellation that arrives before the first workflow task [P9.1]', LONG_TIMEOUT, async () => {
  await env.kill('worker');
  const app = await new TestApplication(env, 'early').create();
  await (await app.workflow()).cancel();
  await env.restartKilled();
  expect(await app.waitForEvent('CancelIgnored')).toContain('no plan is running');
  await app.waitUntilIdleOn('east');
  await app.remove();
});

it(
  'lets a caller with only Temporal access move nothing, even with seals from a history [P1.8] [P16.1]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'forged').deploy();
    const attacker = await openAttacker(env.temporal, { address: env.temporalAddress });
    const workflow = await app.workflow();
    const { entity, desired } = await attacker.inputOf<EntityInput<object>>(workflow.workflowId);
    const queues = taskQueues(entity.cluster);
    await workflow.signal('desired', {
      ...desired,
      generation: 2,
      spec: { ...desired.spec, action: 'Failover', failoverCluster: 'west' },
    });
    await workflow.signal('retire', { reason: 'forged', seal: desired.seal });
    const abandon = {
      verb: 'abandon',
      what: 'east',
      id: 'x',
      at: new Date().toISOString(),
      seal: desired.seal,
    };
    expect(await workflow.executeUpdate('resolve', { args: [abandon] })).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining('seal is invalid'),
    });
    await workflow.terminate();
    const write = {
      authority: { entity, desired },
      site: {},
      token: '9.9.9',
      mutation: { kind: 'decision', current: 'west', retained: [] },
    };
    const record = {
      kind: DRPC.kind,
      object: entity,
      epoch: 1,
      speaker: 'entity',
      sequence: Date.now(),
      update: { entity, content: { annotations: {} } },
    };
    const forged = await attacker.forgeAs(
      { type: 'drPlacement', workflowId: workflow.workflowId },
      { kind: 'activity', queue: queues.worker, name: 'placement.write', input: write },
      { kind: 'activity', queue: queues.bridge, name: 'record', input: record },
    );
    await attacker.close();
    expect(forged).toMatchObject([
      { result: { kind: 'NotSealed', message: expect.stringContaining('is managed by run') } },
      { failure: 'NotSealed' },
    ]);

    await env.kill('bridge');
    await app.annotate('abandon', 'east');
    await env.restartKilled();
    await app.waitForEvent('DRPCResolveRefused', 'its author is unknown');
    await app.waitForEvent('DRPCAdopted');
    await app.waitUntilIdleOn('east');
    await app.remove();
  },
);

it(
  'reports an unreachable and then a lost Temporal in status, and starts the next epoch on request [P12.4] [P13.1] [P13.2]',
  LONG_TIMEOUT,
  async () => {
    const [app, forced] = await Promise.all([
      new TestApplication(env, 'temporal').deploy(),
      new TestApplication(env, 'forced').deploy(),
    ]);
    await env.kill('temporal');
    await env.west.updateSettings({ restoreDelay: HOUR_MS });
    await app.relocate('west');
    await app.waitForCondition('Progressing', 'TemporalUnreachable');
    await env.hub.delete(forced.key);
    await forced.annotate('force-delete', 'true');
    await forced.waitUntilDeleted();
    await env.restartKilled();
    await app.waitUntilWaitingAt('R6');
    await poll(
      () => env.hub.get({ ...forced.key, ...SIM_KINDS.placement }),
      (placement) => placement?.metadata.finalizers === undefined,
    );

    await env.kill('temporal', 'bridge', 'worker');
    for (const suffix of ['', '-wal', '-shm'])
      await rm(`${dataPaths(env.dataDir).temporalDb}${suffix}`, { force: true });
    await env.reset();
    expect(await app.waitForCondition('Progressing', 'TemporalMismatch')).toContain(
      'placement resolve app adopt',
    );
    await app.annotate('resolve', 'adopt');
    await app.waitUntilIdleOn('west');
    await Promise.all([app.remove(), forced.remove()]);
  },
);

it(
  'finishes running plans on a hub restored from a backup, and does not start an old Failover [P13.3] [P13.4]',
  LONG_TIMEOUT,
  async () => {
    const deploy = (name: string) => new TestApplication(env, name).deploy();
    const apps = await Promise.all([deploy('idle'), deploy('failing'), deploy('moving'), deploy('stale')]);
    const [idle, failing, moving, stale] = apps;
    await stale.failOver('west');
    const outdated = await stale.waitUntilIdleOn('west');
    await stale.relocate('east');
    await stale.waitUntilIdleOn('east');
    await env.east.updateSettings({ demoteDelay: HOUR_MS });
    await Promise.all([failing.failOver('west'), moving.relocate('west')]);
    await Promise.all([failing.waitUntilWaitingAt('F9'), moving.waitUntilWaitingAt('R5')]);

    await env.kill('bridge', 'worker');
    await Promise.all(SIM_CLUSTERS.map((site) => env[site].kill('agents')));
    for (const app of apps) {
      const { metadata, spec } = app === stale ? outdated : await app.until(() => true);
      await (await app.workflow()).terminate();
      for (const key of [
        app.key,
        await app.allowDecisionEdit(),
        ...SIM_CLUSTERS.flatMap((site) => [app.workKey(site), app.viewKey(site)]),
      ]) {
        await env.hub
          .patch(key, { metadata: { finalizers: null } }, { kind: 'merge' })
          .catch(() => undefined);
        await env.hub.delete(key);
      }
      await env.hub.create({
        ...DRPC,
        metadata: {
          name: 'app',
          namespace: app.namespace,
          annotations: metadata.annotations,
          finalizers: metadata.finalizers,
        },
        spec,
      });
    }
    await env.reset();
    await Promise.all([
      idle.waitUntilIdleOn('east'),
      failing.waitUntilIdleOn('west'),
      moving.waitUntilIdleOn('west'),
    ]);
    const advice = await stale.waitForCondition('Progressing', 'Paused');
    expect((await stale.get())?.status?.phase).toBe('WaitForUser');
    await stale.waitForWriteOn('east');
    await stale.allowLossOfLinesNotOn('west');
    await stale.annotate('resolve', /\d+\/pause\/retry/.exec(advice)?.[0] ?? '');
    await stale.waitUntilIdleOn('west');
    await Promise.all(apps.map((app) => app.remove()));
  },
);

// This test must run last, because the rollback breaks the recorded hub history.
it(
  "does not resume an old failover after the hub's etcd is rolled back while the agents run (Ramen 250, 300) [P3.8] [P13.3]",
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'back').deploy({ storageClass: 'regional-mode' });
    const { etcd } = dataPaths(env.dataDir);
    await env.west.updateSettings({ modeNever: true });
    await app.failOver('west');
    await app.waitUntilWaitingAt('F3');
    await env.kill('etcd');
    await cp(etcd, `${etcd}.snapshot`, { recursive: true });
    await env.reset();
    await app.waitUntilIdleOn('west');
    await app.relocate('east');
    await app.waitUntilIdleOn('east');

    await env.kill('bridge', 'worker', 'apiserver', 'etcd');
    await Promise.all(SIM_CLUSTERS.map((site) => env[site].kill('agents')));
    await rm(etcd, { recursive: true });
    await cp(`${etcd}.snapshot`, etcd, { recursive: true });
    await env.restartKilled();
    await app.waitForEvent('HubPutBack');
    await app.waitForCondition('Progressing', 'Paused');
    expect((await env.west.kube.get<SimVrg>({ ...app.key, ...SIM_KINDS.vrg }))?.spec.replicationState).toBe(
      'secondary',
    );
    await app.waitForWriteOn('east');
  },
);
