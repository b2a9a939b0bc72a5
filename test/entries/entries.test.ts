/** The shipped workflows of entries, as `init` writes them, with only the access that `join` grants. The operators are stand-ins. */
import { beforeAll, describe, expect, it } from 'vitest';
import { DATABASE_TYPE } from '../../api/plan/gitops.js';
import { keyOf } from '../../kube/client.js';
import { sites, succeed, useSites } from '../round-trip/protected.js';
import { actionsOf } from '../support/action-statuses.js';
import { poll } from '../support/stack.js';
import { ADDRESSES, deployApplication } from './application.js';
import { installCloudNativePg, runCloudNativePg } from './cloudnative-pg.js';
import { INGRESS } from './external-dns.js';
import { report } from './reconcile.js';
import { DESTINATION, failMover, installVolSync, SOURCE } from './volsync.js';

useSites();
beforeAll(() =>
  Promise.all([sites.a, sites.b].flatMap((kube) => [installCloudNativePg(kube), installVolSync(kube)])),
);

const trigger = { schedule: '*/5 * * * *' };
const source = { sourcePVC: 'uploads', trigger };
const pull = (repository = 'repository'): [object, object] => [
  { ...source, restic: { repository: 'repository', copyMethod: 'Clone' } },
  { trigger, restic: { repository, copyMethod: 'Direct', destinationPVC: 'uploads' } },
];
const push = (destination: object): [object, object] => [
  { ...source, rsyncTLS: { address: 'uploads.site-b', keySecret: 'key' } },
  { rsyncTLS: destination },
];
const EMERGENCY = ['--run-mode', 'Emergency'];
const until = (holds: () => unknown) => poll(() => Promise.resolve(holds()));

describe('the shipped entries [O12.19] [O13.12]', { timeout: 1_200_000 }, () => {
  it.each([
    [
      'into the claim, and its name at Cloudflare',
      { copyMethod: 'Direct', destinationPVC: 'uploads' },
      'cloudflare',
    ],
    ['into snapshots, and its name in Route 53', { copyMethod: 'Snapshot' }, 'aws'],
  ] as const)('move a volume that is pushed %s, there and back', async (_, destination, provider) => {
    const shop = await deployApplication({ volume: push(destination), provider });
    await shop.protect();
    await shop.expectReady('site-b');
    const written = ['first'];
    for (const [from, to] of [
      ['site-a', 'site-b'],
      ['site-b', 'site-a'],
    ]) {
      written.push(`last at ${from}`);
      shop.files[`${from}/uploads`] = [...written];
      await shop.move(to);
      expect(shop.files[`${to}/uploads`]).toEqual(written);
      expect(shop.dns.resolve(shop.host)).toEqual([ADDRESSES[to]]);
    }
    await shop.expectReady('site-b', /ready: True[^]*oldest data at site-b, uploads, was [\d.]+m?s old/);
  });

  it.each([
    ['finds no backup', false],
    ['has found no backup, and failed since', true],
  ])('fail an Emergency run whose restore %s, and start nothing', async (_, hasFailed) => {
    const shop = await deployApplication({ volume: pull('another') });
    await shop.protect();
    await shop.expectReady('site-b', 'uploads found no backup');
    if (hasFailed) {
      await failMover(shop.both[1], DESTINATION, shop.app, 'uploads');
      const destination = await sites.b.get({ ...DESTINATION, namespace: shop.app, name: 'uploads' });
      await report(sites.b, destination, {
        latestMoverStatus: { result: 'Failed', logs: 'Fatal: wrong password' },
      });
    }
    const { status } = await shop.stack.ended(await shop.start('to-site-b', ...EMERGENCY));
    expect(status).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('restore-is-not-empty'),
    });
    expect((await shop.readStates())[1]).toEqual({ web: 0 });
  });

  it('refuse a Planned move while backups fail, and do not wait for a lost repository in an Emergency', async () => {
    const shop = await deployApplication({ volume: pull(), kind: 'StatefulSet' });
    expect(await shop.protect()).not.toContain('asks to move data');
    await shop.expectReady('site-b');
    await failMover(shop.both[1], DESTINATION, shop.app, 'uploads');
    await shop.expectReady('site-b', 'the restores of uploads fail');
    await failMover(shop.both[0], SOURCE, shop.app, 'uploads');
    await shop.expectReady('site-b', 'the backups of uploads fail');
    await shop.move('site-b', ...EMERGENCY);
    expect([shop.files['site-b/uploads'], (await shop.readStates())[1]]).toEqual([['first'], { web: 1 }]);
  });

  it('switch a host name that a release has added, and not one that is the address of a site', async () => {
    const shop = await deployApplication({ provider: 'pdns' });
    await shop.protect();
    for (const { name: site, kube } of shop.both)
      for (const name of ['files', site]) {
        const spec = { rules: [{ host: `${name}.${shop.host}` }] };
        const ingress = await kube.create({ ...INGRESS, metadata: { namespace: shop.app, name }, spec });
        const status = { loadBalancer: { ingress: [{ ip: ADDRESSES[site] }] } };
        await kube.patch(keyOf(ingress), { status }, { kind: 'merge', subresource: 'status' });
        await until(() => shop.dns.resolve(`${name}.${shop.host}`).length);
      }
    await shop.expectReady('site-b', `no traffic entry switches files.${shop.host}`);
    await shop.protect();
    await shop.move('site-b');
    const resolved = ['files', 'site-a'].flatMap((name) => shop.dns.resolve(`${name}.${shop.host}`));
    expect(resolved).toEqual([ADDRESSES['site-b'], ADDRESSES['site-a']]);

    for (const { kube } of shop.both) await kube.delete({ ...INGRESS, namespace: shop.app, name: 'files' });
    await shop.expectReady(
      'site-a',
      /files\.\S+ is no longer published.*remove the traffic entries a-files\S+ and files/,
    );
  });

  it("keep the old site's files without consent if it has run and stopped again during a move", async () => {
    const shop = await deployApplication({ volume: pull() });
    const { app, stack, files } = shop;
    await shop.protect();
    await shop.expectReady('site-b');
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
    const failOver = (...flags: string[]) =>
      sites.cli('failover', app, '--to', 'site-b', '--yes', '--watch', '-n', stack.namespace, ...flags);
    shop.both[1].isLost = true;
    const run = await shop.start('to-site-b');
    await stack.until(run, (one) =>
      actionsOf(one).some(({ name, phase }) => name === 'restored' && phase === 'Running'),
    );
    for (const replicas of [1, 0]) await sites.a.patch(web, { spec: { replicas } }, { kind: 'merge' });
    files['site-a/uploads'] = ['first', 'late'];
    shop.both[1].isLost = false;
    expect((await stack.ended(run)).status.message).toContain('scaled or edited repeatedly since the stop');
    const refused = await failOver();
    expect(refused.out + refused.err).toContain('what it has written since will be lost');
    expect(files['site-a/uploads']).toEqual(['first', 'late']);
    const accepted = await failOver('--accept', `PlanNotReady:${app}-to-site-b/stop`);
    expect(accepted.code, accepted.out + accepted.err).toBe(0);
  });

  it('finish a move whose old site has restarted, and never go back to a fenced database', async () => {
    const shop = await deployApplication({});
    const { app, stack } = shop;
    const databases = await runCloudNativePg(shop.both, app);
    await until(() => databases['site-b']?.syncedAt);
    await shop.protect();
    await shop.expectReady('site-b');
    const web = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: app, name: 'web' };
    const scale = (replicas: number) => sites.a.patch(web, { spec: { replicas } }, { kind: 'merge' });
    const failOver = (...flags: string[]) =>
      sites.cli('failover', app, '--to', 'site-b', '--yes', '--watch', '-n', stack.namespace, ...flags);
    const run = await shop.start('to-site-b');
    await until(() => databases['site-a'].token);
    await scale(1);
    expect((await stack.ended(run)).status.message).toContain('has started since the stop');
    const refused = await failOver();
    expect(refused.out + refused.err).toContain('stop its workloads again');
    await scale(0);
    const accepted = await failOver('--accept', `PlanNotReady:${app}-to-site-b/stop`);
    expect(accepted.code, accepted.out + accepted.err).toBe(0);
    expect(await shop.readStates()).toEqual([{ web: 0 }, { web: 1 }]);

    await shop.move('site-a', ...EMERGENCY);
    await until(() => databases['site-b'].isFenced);
    const { status } = await stack.ended(await shop.start('to-site-b', ...EMERGENCY));
    expect(status).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('has not rejoined since'),
    });
    expect(await shop.readStates()).toEqual([{ web: 1 }, { web: 0 }]);
    expect([databases['site-a'].isFenced, databases['site-b'].isFenced]).toEqual([false, true]);
  });

  it('keep the old claim without consent if a person has skipped the final sync', async () => {
    const shop = await deployApplication({ volume: push({ destinationPVC: 'uploads' }) });
    await shop.protect();
    await shop.expectReady('site-b');
    shop.both[0].isLost = true;
    shop.files['site-a/uploads'] = ['unsent'];
    const run = await shop.start('to-site-b');
    for (const [action, position] of Object.entries({ sent: '2/0/6', final: '2/0/8' })) {
      await shop.stack.until(run, ({ status }) =>
        actionsOf({ status }).some((one) => one.name === action && one.phase === 'Running'),
      );
      await succeed(
        'skip',
        run.metadata.name,
        '--action',
        position,
        '--force',
        '--reason',
        'slow',
        '--yes',
        '-n',
        shop.stack.namespace,
      );
    }
    expect((await shop.stack.ended(run)).status.message).toContain(
      'site-a may have files that it has not sent',
    );
    expect(shop.files['site-a/uploads']).toEqual(['unsent']);
  });

  it('move weights, also while the old site cannot change its own', async () => {
    const shop = await deployApplication({ provider: 'aws', isWeighted: true });
    await shop.protect();
    await shop.move('site-b');
    expect(shop.dns.resolve(shop.host)).toEqual([ADDRESSES['site-b']]);
    shop.both[1].isLost = true;
    await shop.move('site-a', ...EMERGENCY);
    expect(shop.dns.resolve(shop.host)).toEqual([ADDRESSES['site-a']]);
  });

  it('move a database, a volume and a name unattended, lose a site, and rejoin it with consent', async () => {
    const shop = await deployApplication({ volume: pull(), provider: 'pdns' });
    const { app, stack, files, both } = shop;
    const databases = await runCloudNativePg(both, app);
    await until(() => databases['site-b']?.syncedAt);
    expect(await shop.protect()).toMatch(
      /moves data with: +workflow move-cloudnative-pg, workflow move-volsync/,
    );
    await shop.expectReady('site-b');
    const write = (site: string, value: string) => {
      expect(databases[site]).toMatchObject({ isPrimary: true, isFenced: false });
      databases[site].rows.push(value);
      files[`${site}/uploads`] = [value];
    };
    const expectServing = (site: string, rows: string[]) => {
      expect(databases[site]).toMatchObject({ isPrimary: true, rows });
      expect(files[`${site}/uploads`]).toEqual(rows.slice(-1));
      expect(shop.dns.resolve(shop.host)).toEqual([ADDRESSES[site]]);
    };

    databases['site-b'].isCutOff = true;
    await shop.expectReady('site-b', 'db-b does not stream from db-a');
    databases['site-b'].isCutOff = false;
    databases['site-a'].archiveFails = true;
    await shop.expectReady('site-b', 'db-a cannot archive its WAL');
    // Consent to the gap does not let the run demote a database that could not come back.
    const stuck = await shop.start('to-site-b', '--accept', `PlanNotReady:${app}-to-site-b/data/db-a`);
    expect((await stack.ended(stuck)).status.message).toContain('repair the archive');
    databases['site-a'].archiveFails = false;
    write('site-a', 'one');
    await shop.move('site-b');
    expectServing('site-b', ['one']);
    write('site-b', 'two');
    await shop.move('site-a');
    expectServing('site-a', ['one', 'two']);

    both[0].isLost = true;
    await sites.stop('site-a');
    write('site-a', 'lost');
    const { objectives } = await shop.move('site-b', ...EMERGENCY);
    expect(objectives).toMatchObject({ rpo: { state: 'Measured' } });
    expectServing('site-b', ['one', 'two']);
    write('site-b', 'three');
    await sites.restart();
    both[0].isLost = false;
    await until(() => databases['site-a'].isFenced);
    await poll(shop.readApplication, (found) =>
      JSON.stringify(found?.status?.gaps ?? []).includes('rejoin-site-a'),
    );

    const wrong = await stack.ended(await shop.start('rejoin-site-b'));
    expect(wrong.status.reason).toBe('AlreadyAtSite');
    const rejoin = await stack.until(
      await shop.start('rejoin-site-a'),
      ({ status }) => status?.waitingFor === 'Approval',
    );
    expect([databases['site-a'].rows.at(-1), files['site-a/uploads']]).toEqual(['lost', ['lost']]);
    await sites.cli('approve', rejoin.metadata.name, '--yes', '-n', stack.namespace);
    const { status } = await stack.ended(rejoin);
    expect(status.phase, status.message).toBe('Succeeded');
    expectServing('site-b', ['one', 'two', 'three']);
    const cluster = await sites.a.get({ ...DATABASE_TYPE, namespace: app, name: 'db-a' });
    expect(cluster.spec.bootstrap).toEqual({ initdb: { database: 'app' } });
    await shop.expectReady('site-a');
    await shop.move('site-a');
    expectServing('site-a', ['one', 'two', 'three']);
  });
});
