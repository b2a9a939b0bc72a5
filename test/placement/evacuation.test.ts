/** The evacuation and removal of a cluster, in the order of the manual (P12.5, P27, P28). The tests share their applications. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { PLACEMENT_ANNOTATIONS, RAMEN_API } from '../../api/placement/names.js';
import { SIM_KINDS, type SimClaim, type SimVrg } from '../../local/placement/kinds.js';
import {
  deleteSimS3Prefix,
  getSimS3Object,
  listSimS3Keys,
  putSimS3Object,
} from '../../local/placement/s3.js';
import { droverIn } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { startPlacementTestEnv, type PlacementTestEnv } from './support/environment.js';

let env: PlacementTestEnv;
let db: TestApplication, files: TestApplication, logs: TestApplication, shop: TestApplication;

const withPriority = (text: string) => ({ annotations: { [PLACEMENT_ANNOTATIONS.priority]: text } });
const cli = (...args: string[]) => droverIn(env.dataDir, 'placement', ...args);
const onAll = (verb: string, ...args: string[]) => cli(verb, '--from', 'east', '-A', '--yes', ...args);
const claimOf = ({ namespace }: TestApplication) => ({ ...SIM_KINDS.claim, namespace, name: 'data' });

beforeAll(async () => {
  env = await startPlacementTestEnv({
    bridge: Object.fromEntries(
      ['ANSWER', 'APPLIED', 'GATE', 'SECONDARY', 'FINAL_SYNC', 'RESTORE'].map((wait) => [
        `DROVER_PLACEMENT_${wait}_WAIT`,
        '2m',
      ]),
    ),
  });
  [db, files, logs, shop] = await Promise.all([
    new TestApplication(env, 'db').deploy(withPriority('high')),
    new TestApplication(env, 'files').deploy({ storageClass: 'cephfs', ...withPriority('10') }),
    new TestApplication(env, 'logs').deploy(),
    new TestApplication(env, 'shop').deploy(),
  ]);
});
afterAll(() => env.close());

/** A user who may list all placements, but change only this one. */
async function createUserOf(app: TestApplication): Promise<string> {
  const [apiGroup, name] = ['rbac.authorization.k8s.io', 'owner'];
  const common = { apiVersion: `${apiGroup}/v1`, metadata: { name } };
  const rules = [
    {
      apiGroups: ['ramendr.openshift.io'],
      resources: ['drplacementcontrols'],
      verbs: ['get', 'list', 'watch'],
    },
  ];
  await env.hub.create({ ...common, kind: 'ClusterRole', rules });
  await env.hub.create({
    ...common,
    kind: 'ClusterRoleBinding',
    subjects: [{ kind: 'User', name }],
    roleRef: { apiGroup, kind: 'ClusterRole', name },
  });
  await app.allow({ kind: 'User', name }, ['patch']);
  const config = parse(await readFile(join(env.dataDir, 'kubeconfig'), 'utf8')) as {
    users: { user: object }[];
  };
  for (const { user } of config.users) Object.assign(user, { as: name });
  const file = join(env.dataDir, name);
  await writeFile(file, stringify(config));
  return file;
}

describe('an evacuation', { timeout: 400_000 }, () => {
  it.each([
    ['--from north -A', 3, 'uses the cluster "north"; their clusters are east, west'],
    ['--from east -A -l tier=none', 3, 'no placement in any namespace with labels tier=none'],
    ['app west --from east', 64, '--from takes no placement'],
    ['app', 64, "missing required argument 'cluster'"],
    ['--from east -A', 4, 'priority is "high", which counts as 0'],
  ])('changes nothing for failover %s [P28.1]', async (args, code, message) => {
    expect(await cli('failover', ...args.split(' '))).toMatchObject({
      code,
      err: expect.stringContaining(message) as string,
    });
    expect((await db.get())?.metadata.generation).toBe(1);
  });

  it('holds a relocation until an emptied store has the claim again [P27.3] [P28.3]', async () => {
    await deleteSimS3Prefix(env.east.store, `${shop.namespace}/`);
    const relocate = () => cli('relocate', '--from', 'east', '-n', shop.namespace, '--yes');
    const held = await relocate();
    expect(held.out).toContain(`S3 profile s3-east lacks the claims ${shop.namespace}/data`);
    expect([held.code, await shop.decisions()]).toEqual([5, ['east']]);
    const annotations = { 'volumereplicationgroups.ramendr.openshift.io/vr-archived': null };
    await env.east.kube.patch(claimOf(shop), { metadata: { annotations } }, { kind: 'merge' });
    await shop.waitUntilIdleOn('west');
    expect(await relocate()).toMatchObject({
      code: 0,
      out: expect.stringContaining('no application') as string,
    });
  });

  it('holds a failover until the store is repaired and the restore is repeated [P27.2]', async () => {
    const { namespace } = shop;
    await deleteSimS3Prefix(env.east.store, `${namespace}/`);
    await shop.failOver('east');
    expect(await shop.waitForCondition('Stuck', 'ClaimsMissing')).toContain(`${namespace}/data`);
    for (const key of await listSimS3Keys(env.west.store, `${namespace}/app/`))
      await putSimS3Object(env.east.store, key, (await getSimS3Object(env.west.store, key))!);
    await env.east.kube.patch(
      { ...SIM_KINDS.vrg, namespace, name: 'app' },
      { status: { conditions: null } },
      { kind: 'merge', subresource: 'status' },
    );
    await shop.waitUntilIdleOn('east');
    await shop.remove();
  });

  it('does not list the applications of a lost cluster as available', async () => {
    await env.east.updateSettings({ partition: true, storagePartition: true });
    await db.waitForCondition('PrimaryUnreachable', 'True');
    expect((await cli('get', '-n', db.namespace)).out).toMatch(/Completed, east unreachable +Unknown/);
  });

  it('moves what the user may change, also if views take 7 s, and names the rest [P3.4] [P28.2]', async () => {
    await env.west.updateSettings({ viewDelay: 7000 });
    const { code, out } = await onAll('failover', '--kubeconfig', await createUserOf(db), '--timeout', '3m');
    await env.west.updateSettings({ viewDelay: 0, viewLimits: true });
    expect(out).toMatch(new RegExp(`${files.namespace}/app: .*cannot patch`));
    expect(out).toContain('0 queued, 0 restoring, 1 available, 0 stuck');
    expect([code, (await db.decisions()).toSorted()]).toEqual([1, ['(east)', 'west']]);
  });

  it('can be repeated, and holds an application without its claim until the loss is accepted [P27.2] [P27.4] [P28.2]', async () => {
    await deleteSimS3Prefix(env.east.store, `${logs.namespace}/`);
    const { code, out, err } = await onAll('failover');
    expect(err).toMatch(/MOVE\nfiles-\S+ +10 +\S+ ago +to west\ndb-.*already requested\n/);
    expect(out).toContain(`west has not restored the claims ${logs.namespace}/data`);
    expect(out).toContain('2 available, 1 stuck');
    expect([code, await env.west.kube.get(claimOf(logs))]).toEqual([5, undefined]);
    expect(await onAll('failover', '--accept-loss')).toMatchObject({
      code: 0,
      out: expect.stringContaining('3 available, 0 stuck') as string,
    });
    await logs.waitForEvent('ClaimsNotRestored', `${logs.namespace}/data`);
    for (const app of [db, files, logs])
      expect([(await app.get())?.metadata.generation, app.violations()]).toEqual([2, []]);
  });

  it('deletes a placement whose peer and its store are lost after one abandon [P12.3] [P12.5]', async () => {
    await env.east.kill('s3');
    await db.waitForCondition('Progressing', 'WaitingForOldHome');
    expect(await cli('abandon', '--from', 'east', '-n', db.namespace, '--yes')).toMatchObject({ code: 0 });
    await env.hub.delete(db.key);
    await db.waitUntilDeleted();
    expect(await db.decisions()).toEqual(['west']);
  });

  it('removes the lost cluster, and keeps the claims on the other [P12.5] [P28.4]', async () => {
    const cluster = { apiVersion: RAMEN_API, kind: 'DRCluster', name: 'east' };
    const readClaims = () =>
      Promise.all(
        [files, logs].map(async (app) => {
          const { uid = 'missing', deletionTimestamp } =
            (await env.west.kube.get<SimClaim>(claimOf(app)))?.metadata ?? {};
          return deletionTimestamp ?? uid;
        }),
      );
    const before = await poll(readClaims, (uids) => !uids.includes('missing'));
    for (const app of [files, logs]) await app.waitForCondition('Progressing', 'WaitingForOldHome');
    await env.hub.delete(cluster);
    for (const { namespace } of [files, logs])
      await poll(
        () => env.west.kube.get<SimVrg>({ ...SIM_KINDS.vrg, namespace, name: 'app' }),
        (vrg) => vrg?.spec.s3Profiles?.join() === 's3-west',
      );
    expect(await onAll('abandon', '--timeout', '2m')).toMatchObject({
      code: 0,
      out: expect.stringMatching(
        /abandoned for 2 of 2 applications\n.*0 cleaning up, 2 done, 0 stuck/,
      ) as string,
    });
    for (const app of [files, logs]) await env.hub.delete(app.key);
    for (const app of [files, logs]) await app.waitUntilDeleted();
    expect(await readClaims()).toEqual(before);
    for (const name of ['regional', 'metro']) await env.hub.delete({ ...cluster, kind: 'DRPolicy', name });
    const { items } = await env.hub.list(SIM_KINDS.work, { namespace: 'east' });
    for (const { metadata } of items.filter((work) => work.metadata.finalizers !== undefined))
      await env.hub.patch(
        { ...SIM_KINDS.work, namespace: 'east', name: metadata.name },
        { metadata: { finalizers: null } },
        { kind: 'merge' },
      );
    await poll(
      () => env.hub.get(cluster),
      (found) => found === undefined,
    );
  });
});
