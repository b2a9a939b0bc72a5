/** Moves to a copy that is incomplete, old or empty, as a user sees them (P29). */
import { afterEach, beforeAll, expect, it } from 'vitest';
import { findRamenCondition, isDrpcIdle, primaryClusterOf } from '../../api/placement/control.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { sampleApplication } from '../../local/placement/sample.js';
import { droverIn } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { findLostLines, type PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
afterEach(() => env.reset());

const LONG_TIMEOUT = { timeout: 600_000 };
const cli = ({ namespace }: TestApplication, ...args: string[]) =>
  droverIn(env.dataDir, 'placement', ...args, '-n', namespace);
const cutStorageLink = () =>
  Promise.all([env.east, env.west].map((site) => site.updateSettings({ storagePartition: true })));

async function deployAndFailOverSlowly(name: string) {
  const app = await new TestApplication(env, name).deploy();
  await env.east.updateSettings({ resyncDelay: 600_000 });
  await env.west.updateSettings({ timeScale: 10 });
  await app.failOver('west');
  await app.until((now) => isDrpcIdle(now) && primaryClusterOf(now) === 'west');
  await app.waitForCondition('CopyAtRisk', 'Incomplete');
  await app.waitForWriteOn('west');
  return app;
}

it(
  'holds a failback during the resync, and warns in the prompt of --from [P29.2] [P29.5]',
  LONG_TIMEOUT,
  async () => {
    const app = await deployAndFailOverSlowly('resync');
    const { code, out, err } = await cli(app, 'failover', '--from', 'west', '--yes');
    expect(err).toContain('the copy on east is incomplete: no sync has completed since the failover');
    expect([code, out]).toEqual([5, expect.stringContaining('drover placement relocate app east')]);
    const held = await app.get();
    expect([primaryClusterOf(held!), findRamenCondition(held, 'PeerReady')?.status]).toEqual([
      'west',
      'True',
    ]);
    const [image = ''] = (await env.west.images()).filter((one) => one.includes(`${app.namespace}.`));
    const written = await env.west.lines(image);
    await app.allowLossOfLinesNotOn('east');
    await env.reset();
    await app.waitUntilIdleOn('east');
    expect(findLostLines(written, await env.east.lines(image))).toEqual([]);
    await app.remove();
  },
);

it(
  'keeps the whole copy if its cluster was silent, until the user fails back [P29.3]',
  LONG_TIMEOUT,
  async () => {
    const app = await deployAndFailOverSlowly('silent');
    const [image = ''] = (await env.west.images()).filter((one) => one.includes(`${app.namespace}.`));
    const written = await env.west.lines(image);
    await env.west.updateSettings({ viewDead: true });
    const { code, out } = await cli(app, 'failover', 'app', 'east', '--watch', '--yes');
    expect([code, out]).toEqual([1, expect.stringContaining('the copy on east is incomplete')]);
    await env.reset();
    expect(await app.waitForCondition('Stuck', 'SourceStillPrimary')).toContain(
      'the only whole copy is on west',
    );
    await app.failOver('west');
    await app.waitUntilIdleOn('west');
    expect(findLostLines(written, await env.west.lines(image))).toEqual([]);
    await app.remove();
  },
);

it(
  'is not Protected from a test until a later sync, and holds a relocation [P29.2] [P29.4]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'tested').deploy();
    await app.test('west');
    expect(await app.waitForCondition('Protected', 'False')).toContain('since the test');
    await cutStorageLink();
    expect(await cli(app, 'revert-test', 'app', '--watch', '--yes')).toMatchObject({ code: 0 });
    expect(findRamenCondition(await app.get(), 'Protected')).toMatchObject({ status: 'False' });
    const { err } = await cli(app, 'relocate', 'app', 'west', '--yes');
    expect(err).toContain('the relocation waits, and the application keeps running');

    await app.waitUntilWaitingAt('R1');
    await app.waitForWriteOn('east');
    await env.reset();
    await app.waitUntilIdleOn('west');

    await app.remove();
  },
);

it('counts and names an application that starts without data [P29.5]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'empty').create({
    spec: { pvcSelector: { matchLabels: { app: 'other' } } },
  });
  await app.until(isDrpcIdle);
  await app.waitForCondition('CopyAtRisk', 'NoClaims');
  const failOver = (...flags: string[]) => cli(app, 'failover', '--from', 'east', '--yes', ...flags);
  expect(await failOver()).toMatchObject({ code: 5, out: expect.stringContaining('no-data=true') });
  expect(await app.decisions()).toEqual(['east']);
  await env.east.updateSettings({ viewDead: true });
  await app.until((now) => primaryClusterOf(now) === 'west');
  const { code, out } = await failOver();
  expect([code, out]).toEqual([
    1,
    expect.stringMatching(
      /app: west has none of .*\n.*1 available, 0 stuck, 1 without data\nheld, .*empty-\w+\/app/,
    ),
  ]);
  expect((await failOver('--no-strict')).code).toBe(0);
  await app.waitForEvent('WithoutData');
  await env.reset();
  await app.waitForCondition('Stuck', 'NoClaimsProtected');
  expect(
    await env.east.kube.get({ ...SIM_KINDS.claim, namespace: app.namespace, name: 'data' }),
  ).toBeDefined();
  expect((await failOver('--accept-loss')).code).toBe(0);
  await app.until(isDrpcIdle);
  await app.remove();
});

it('fails over an application that is deleted while its primary is lost [P12.6]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'pruned').deploy({ storageClass: 'cephfs' });
  await env.east.updateSettings({ viewDead: true });
  await env.hub.delete(app.key);
  await app.waitUntilWaitingAt('X1');
  const abandoned = await cli(app, 'abandon', '--from', 'east', '--yes');
  expect([abandoned.code, abandoned.out]).toEqual([1, expect.stringContaining('still uses east')]);
  await cli(app, 'failover', '--from', 'east', '--yes');
  await app.waitForWriteOn('west');
  await env.reset();
  await poll(
    () => app.get(),
    (control) => control === undefined,
    env.timeoutMs,
  );
  expect(await app.decisions()).toEqual(['west']);
  const [image = ''] = (await env.west.images()).filter((one) => one.includes(`${app.namespace}.`));
  const [first] = await env.east.written(image);
  expect(await env.west.lines(image)).toContain(first);
});

it('names a claim that never synced, and goes on once it is deleted [P27.6]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'added').deploy();
  await cutStorageLink();
  const source = { ...SIM_KINDS.configMap, namespace: app.namespace, name: 'app' };
  const { data } = sampleApplication(app.namespace) as { data: { manifests: string } };
  const extra = data.manifests.split('\n')[0]!.replace('"name":"data"', '"name":"extra"');
  await env.hub.patch(source, { data: { manifests: `${data.manifests}\n---\n${extra}` } }, { kind: 'merge' });
  await app.until(({ status }) => status?.resourceConditions?.resourceMeta?.protectedpvcs?.includes('extra'));
  await cli(app, 'failover', 'app', 'west', '--accept-loss', '--yes');
  await app.until((now) =>
    findRamenCondition(now, 'Progressing')?.message.includes('If a claim never synced'),
  );
  await env.west.kube.delete({ ...SIM_KINDS.claim, namespace: app.namespace, name: 'extra' });
  await app.waitForWriteOn('west');
  await env.reset();
  expect(primaryClusterOf(await app.until(isDrpcIdle))).toBe('west');
  await app.remove();
});

it(
  'does not relocate a claim that the selector misses, until it is selected [P18.11]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'uploads').deploy();
    const { namespace } = app;
    const { data } = sampleApplication(namespace) as { data: { manifests: string } };
    const claim = JSON.parse(data.manifests.split('\n')[0]!) as { metadata: { labels: object } };
    const deployWith = (labels: object) => {
      const uploads = JSON.stringify({ ...claim, metadata: { name: 'uploads', labels } });
      const manifests = `${data.manifests}\n---\n${uploads}`;
      return env.hub.patch(
        { ...SIM_KINDS.configMap, namespace, name: 'app' },
        { data: { manifests } },
        { kind: 'merge' },
      );
    };
    await deployWith({});
    expect(await app.waitForCondition('Protected', 'Error')).toContain(`${namespace}/uploads`);
    await app.relocate('west');
    expect(await app.waitForCondition('Stuck', 'NoClaimsProtected')).toContain(`${namespace}/uploads`);
    const key = { ...SIM_KINDS.claim, namespace, name: 'uploads' };
    const readVolumeOn = async (site: 'east' | 'west') =>
      (await env[site].kube.get<{ spec: { volumeName?: string } }>(key))?.spec.volumeName;
    const volume = await poll(() => readVolumeOn('east'), Boolean);
    expect(await app.decisions()).toEqual(['east']);

    await deployWith(claim.metadata.labels);
    await env.east.kube.patch(key, { metadata: { labels: claim.metadata.labels } }, { kind: 'merge' });
    await app.until((now) => isDrpcIdle(now) && primaryClusterOf(now) === 'west');
    expect(await readVolumeOn('west')).toBe(volume);
    await app.remove();
  },
);

it(
  'keeps an unselected claim of a silent primary, also after it is labelled [P18.11]',
  LONG_TIMEOUT,
  async () => {
    const app = await new TestApplication(env, 'missed').deploy();
    const { namespace } = app;
    const { data } = sampleApplication(namespace) as { data: { manifests: string } };
    const claim = JSON.parse(data.manifests.split('\n')[0]!) as { metadata: { labels: object } };
    const { labels } = claim.metadata;
    const deployWith = (selected: object): Promise<unknown> => {
      const uploads = JSON.stringify({ ...claim, metadata: { name: 'uploads', labels: selected } });
      const manifests = `${data.manifests}\n---\n${uploads}`;
      return env.hub.patch(
        { ...SIM_KINDS.configMap, namespace, name: 'app' },
        { data: { manifests } },
        { kind: 'merge' },
      );
    };
    await deployWith({});
    await app.waitForCondition('Protected', 'Error');
    await env.east.updateSettings({ viewDead: true });
    const { code, out, err } = await cli(app, 'failover', 'app', 'west', '--yes', '--watch');
    expect([code, out + err]).toEqual([
      1,
      expect.stringContaining(`no data of the deployed claims ${namespace}/uploads`),
    ]);

    const key = { ...SIM_KINDS.claim, namespace, name: 'uploads' };
    await deployWith(labels);
    await poll(() => env.west.kube.get(key), Boolean);
    await env.west.kube.patch(key, { metadata: { labels } }, { kind: 'merge' });
    await app.until(({ status }) =>
      status?.resourceConditions?.resourceMeta?.protectedpvcs?.includes('uploads'),
    );
    await env.reset();
    expect(await app.waitForCondition('Stuck', 'NoClaimsProtected')).toContain('a label no longer brings it');
    expect(await app.decisions()).toEqual(['west', '(east)']);
    await cli(app, 'failover', 'app', 'west', '--accept-loss', '--yes');
    await app.until(isDrpcIdle);
    await app.remove();
  },
);

it('abandons the silent primary of a deletion only with --accept-loss [P12.8]', LONG_TIMEOUT, async () => {
  const app = await new TestApplication(env, 'given-up').deploy();
  await env.east.updateSettings({ viewDead: true });
  await env.hub.delete(app.key);
  await app.waitUntilWaitingAt('X1');
  const abandon = (...flags: string[]) => cli(app, 'abandon', 'app', 'east', '--yes', ...flags);
  expect((await abandon()).code).toBe(3);
  await app.waitForEvent('DRPCResolveRefused', 'abandon app east --accept-loss');
  expect((await abandon('--accept-loss')).code).toBe(0);
  await app.waitUntilDeleted();
  await env.reset();
});
