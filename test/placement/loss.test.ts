/** Losing Temporal or the hub, coexisting with Ramen, and unauthorized callers (P1.4, P13, P16). */
import { cp, rm } from 'node:fs/promises';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { leaseKey } from '../../api/placement/lease.js';
import { DRPC } from '../../api/placement/names.js';
import { dataPaths } from '../../local/paths.js';
import { KINDS, type Vrg } from '../../local/placement/kinds.js';
import { SITES } from '../../local/placement/records.js';
import type { EntityInput } from '../../workflows/core/contract-entity.js';
import { taskQueues } from '../../workflows/core/contract.js';
import { openAttacker } from '../support/attacker.js';
import { poll } from '../support/poll.js';
import { Application } from './support/application.js';
import { startStand, type Stand } from './support/stand.js';

let stand: Stand;
beforeAll(async () => {
  stand = await startStand({ isDurable: true });
});
afterEach(() => stand.reset());
afterAll(() => stand.close());

const NIGHTLY = { tags: ['nightly'], timeout: 600_000 };
const HOUR_MS = 3_600_000;

it('does nothing while Ramen holds its Lease, and then adopts every placement [P1.4]', NIGHTLY, async () => {
  const old = await new Application(stand, 'old').deploy();
  const { apiVersion, kind, ...metadata } = leaseKey('ramen-system');
  const spec = {
    holderIdentity: 'ramen',
    leaseDurationSeconds: 3600,
    renewTime: new Date().toISOString().replace('Z', '000Z'),
  };
  await stand.hub.create({ apiVersion, kind, metadata, spec });
  await old.event('OriginalControllerRunning');
  await old.failOver('west');
  const fresh = await new Application(stand, 'fresh').create();
  await fresh.event('OriginalControllerRunning');
  expect([(await fresh.get())?.metadata.finalizers, (await old.get())?.status?.phase]).toEqual([
    undefined,
    'Deployed',
  ]);
  await stand.hub.patch(leaseKey('ramen-system'), { spec: { holderIdentity: '' } }, { kind: 'merge' });
  await Promise.all([old.restsOn('west'), fresh.restsOn('east')]);
  await old.event('DRPCAdopted');
  await Promise.all([old.remove(), fresh.remove()]);
});

it('reports a cancellation that arrives before the first workflow task [P9.1]', NIGHTLY, async () => {
  await stand.kill('worker');
  const app = await new Application(stand, 'early').create();
  await (await app.workflow()).cancel();
  await stand.heal();
  expect(await app.event('CancelIgnored')).toContain('no plan is running');
  await app.restsOn('east');
  await app.remove();
});

it(
  'lets a caller with only Temporal access move nothing, even with seals from a history [P1.8] [P16.1]',
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'forged').deploy();
    const attacker = await openAttacker(stand.temporal, { address: stand.temporalAddress });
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

    await stand.kill('bridge');
    await app.annotate('abandon', 'east');
    await stand.heal();
    await app.event('DRPCResolveRefused', 'its author is unknown');
    await app.event('DRPCAdopted');
    await app.restsOn('east');
    await app.remove();
  },
);

it(
  'reports an unreachable and then a lost Temporal in status, and starts the next epoch on request [P12.4] [P13.1] [P13.2]',
  NIGHTLY,
  async () => {
    const [app, forced] = await Promise.all([
      new Application(stand, 'temporal').deploy(),
      new Application(stand, 'forced').deploy(),
    ]);
    await stand.kill('temporal');
    await stand.west.knobs({ restoreDelay: HOUR_MS });
    await app.relocate('west');
    await app.says('Progressing', 'TemporalUnreachable');
    await stand.hub.delete(forced.key);
    await forced.annotate('force-delete', 'true');
    await forced.gone();
    await stand.heal();
    await app.waitsAt('R6');
    await poll(
      () => stand.hub.get({ ...forced.key, ...KINDS.placement }),
      (placement) => placement?.metadata.finalizers === undefined,
    );

    await stand.kill('temporal', 'bridge', 'worker');
    for (const suffix of ['', '-wal', '-shm'])
      await rm(`${dataPaths(stand.dataDir).temporalDb}${suffix}`, { force: true });
    await stand.reset();
    expect(await app.says('Progressing', 'TemporalMismatch')).toContain('placement resolve app adopt');
    await app.annotate('resolve', 'adopt');
    await app.restsOn('west');
    await Promise.all([app.remove(), forced.remove()]);
  },
);

it(
  'finishes running plans on a hub restored from a backup, and does not start an old Failover [P13.3] [P13.4]',
  NIGHTLY,
  async () => {
    const deploy = (name: string) => new Application(stand, name).deploy();
    const apps = await Promise.all([deploy('idle'), deploy('failing'), deploy('moving'), deploy('stale')]);
    const [idle, failing, moving, stale] = apps;
    await stale.failOver('west');
    const outdated = await stale.restsOn('west');
    await stale.relocate('east');
    await stale.restsOn('east');
    await stand.east.knobs({ demoteDelay: HOUR_MS });
    await Promise.all([failing.failOver('west'), moving.relocate('west')]);
    await Promise.all([failing.waitsAt('F9'), moving.waitsAt('R5')]);

    await stand.kill('bridge', 'worker');
    await Promise.all(SITES.map((site) => stand[site].kill('agents')));
    for (const app of apps) {
      const { metadata, spec } = app === stale ? outdated : await app.until(() => true);
      await (await app.workflow()).terminate();
      for (const key of [
        app.key,
        { ...app.key, ...KINDS.decision, name: 'app-decision-1' },
        ...SITES.flatMap((site) => [app.workKey(site), app.viewKey(site)]),
      ]) {
        await stand.hub
          .patch(key, { metadata: { finalizers: null } }, { kind: 'merge' })
          .catch(() => undefined);
        await stand.hub.delete(key);
      }
      await stand.hub.create({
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
    await stand.reset();
    await Promise.all([idle.restsOn('east'), failing.restsOn('west'), moving.restsOn('west')]);
    const advice = await stale.says('Progressing', 'Paused');
    expect((await stale.get())?.status?.phase).toBe('WaitForUser');
    await stale.writesOn('east');
    await stale.keepsOnly('west');
    await stale.annotate('resolve', /\d+\/pause\/retry/.exec(advice)?.[0] ?? '');
    await stale.restsOn('west');
    await Promise.all(apps.map((app) => app.remove()));
  },
);

// This test must run last, because the rollback breaks the recorded hub history.
it(
  "does not resume an old failover after the hub's etcd is rolled back while the agents run (Ramen 250, 300) [P3.8] [P13.3]",
  NIGHTLY,
  async () => {
    const app = await new Application(stand, 'back').deploy({ storageClass: 'regional-mode' });
    const { etcd } = dataPaths(stand.dataDir);
    await stand.west.knobs({ modeNever: true });
    await app.failOver('west');
    await app.waitsAt('F3');
    await stand.kill('etcd');
    await cp(etcd, `${etcd}.snapshot`, { recursive: true });
    await stand.reset();
    await app.restsOn('west');
    await app.relocate('east');
    await app.restsOn('east');

    await stand.kill('bridge', 'worker', 'apiserver', 'etcd');
    await Promise.all(SITES.map((site) => stand[site].kill('agents')));
    await rm(etcd, { recursive: true });
    await cp(`${etcd}.snapshot`, etcd, { recursive: true });
    await stand.heal();
    await app.event('HubPutBack');
    await app.says('Progressing', 'Paused');
    expect((await stand.west.kube.get<Vrg>({ ...app.key, ...KINDS.vrg }))?.spec.replicationState).toBe(
      'secondary',
    );
    await app.writesOn('east');
  },
);
