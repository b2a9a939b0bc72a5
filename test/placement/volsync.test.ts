/** Applications whose claims VolSync protects, on the simulated clusters. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { findRamenCondition } from '../../api/placement/control.js';
import { vrgInWork } from '../../api/placement/managed-objects.js';
import { RAMEN_ANNOTATIONS } from '../../api/placement/names.js';
import type { ManifestWork } from '../../api/placement/types.js';
import { SIM_KINDS, type SimSecret } from '../../local/placement/kinds.js';
import { droverIn } from '../support/drover-in.js';
import { poll } from '../support/poll.js';
import { TestApplication } from './support/application.js';
import { startPlacementTestEnv, type PlacementTestEnv, type SimClusterName } from './support/environment.js';

let env: PlacementTestEnv;
beforeAll(async () => {
  // A short minute, because the key is checked every ten.
  env = await startPlacementTestEnv({ bridge: { DROVER_PLACEMENT_MINUTE: '3s' } });
});
afterAll(() => env.close());

const TIMEOUT = { timeout: 400_000 };
const FILES = { storageClass: 'cephfs' };

const volSyncOn = async (app: TestApplication, site: SimClusterName) =>
  vrgInWork(await env.hub.get<ManifestWork>(app.workKey(site)))?.spec.volSync;
const hubKeyOf = ({ namespace }: TestApplication) => ({
  ...SIM_KINDS.secret,
  namespace,
  name: 'app-vs-secret-hub',
});
const keyOn = async ({ namespace }: TestApplication, site: SimClusterName) =>
  (await env[site].kube.get<SimSecret>({ ...SIM_KINDS.secret, namespace, name: 'app-vs-secret' }))?.data?.[
    'psk.txt'
  ];

describe.concurrent('a VolSync application', TIMEOUT, () => {
  it('is deployed, tested, relocated without loss and deleted [P19.2] [P19.3] [P19.4] [P19.8] [P19.12] [P19.13]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'files').deploy(FILES);
    const destination = { rdSpec: [{ protectedPVC: { namespace: app.namespace, name: 'data' } }] };
    expect(await volSyncOn(app, 'west')).toMatchObject(destination);
    const key = Buffer.from((await keyOn(app, 'west')) ?? '', 'base64').toString();
    expect(key).toMatch(/^volsyncramen:[0-9a-f]{128}$/);

    await app.test('west');
    await app.waitForWriteOn('west');
    expect(await app.waitForCondition('Protected', 'False')).toContain('during a test failover');
    await app.patch({ spec: { action: null, dryRun: null } });
    await app.waitUntilIdleOn('east');

    await app.relocate('west');
    await app.waitUntilIdleOn('west');
    expect(await volSyncOn(app, 'west')).toEqual({});
    expect(await volSyncOn(app, 'east')).toMatchObject(destination);

    const { workflowId } = await app.workflow();
    await app.remove();
    await env.record('volsync', workflowId);
    const policy = { ...SIM_KINDS.policy, namespace: app.namespace, name: 'app-vs-secret' };
    expect([await env.hub.get(hubKeyOf(app)), await env.hub.get(policy)]).toEqual([undefined, undefined]);
  });

  it('gets addresses without Submariner, and a new key when its key is lost [P19.6] [P19.14]', async ({
    expect,
  }) => {
    const app = await new TestApplication(env, 'direct').create({
      ...FILES,
      annotations: { [RAMEN_ANNOTATIONS.submariner]: 'false' },
    });
    await app.waitUntilIdleOn('east');
    expect(await volSyncOn(app, 'east')).toMatchObject({
      rsSpec: [{ protectedPVC: { name: 'data' }, rsyncTLS: { tlsSecretRef: { name: 'app-vs-secret' } } }],
    });
    const lost = await keyOn(app, 'east');
    await env.hub.delete(hubKeyOf(app));
    await app.waitForEvent('DRPCDriftRepaired', 'VolSync key');
    const renewed = (await env.hub.get<SimSecret>(hubKeyOf(app)))?.data?.['psk.txt'];
    expect(renewed).not.toBe(lost);
    for (const site of ['east', 'west'] as const)
      await poll(
        () => keyOn(app, site),
        (found) => found === renewed,
      );
    await app.relocate('west');
    await app.waitUntilIdleOn('west');
    await app.remove();
  });
});

describe('when the primary cluster is lost', TIMEOUT, () => {
  afterEach(() => env.reset());

  it('a failover restores the last snapshot, and one without a snapshot waits for the user [P19.7] [P19.9]', async () => {
    const synced = await new TestApplication(env, 'synced').deploy(FILES);
    await env.west.updateSettings({ syncInterrupted: true });
    const unsynced = await new TestApplication(env, 'unsynced').create(FILES);
    await poll(
      () => volSyncOn(unsynced, 'west'),
      (volSync) => volSync?.rdSpec !== undefined,
      env.timeoutMs,
    );
    await unsynced.waitForCondition('PeerReady', 'True');
    await env.east.updateSettings({ partition: true, storagePartition: true });
    const snapshot = await env.west.snapshot(synced.namespace, 'data');
    for (const app of [synced, unsynced]) await app.failOver('west');

    await synced.waitForCondition('Progressing', 'WaitingForOldHome');
    const restored = await env.west.lines(`${synced.namespace}.data.volsync`);
    expect(snapshot).not.toEqual([]);
    expect(restored.slice(0, snapshot.length)).toEqual(snapshot);

    await unsynced.until((now) => findRamenCondition(now, 'Stuck')?.message?.includes('F1/skip') === true);
    const cli = (...args: string[]) => droverIn(env.dataDir, 'placement', ...args, '-n', unsynced.namespace);
    const { out } = await cli('describe', 'app');
    expect(out).toContain(`have a copy of the VolSync claims ${unsynced.namespace}/data`);
    expect(await cli('resolve', 'app', '1/F1/skip', '--yes')).toMatchObject({ code: 0 });
    await unsynced.waitForEvent('ClaimsNotRestored', `${unsynced.namespace}/data`);
    // The skip starts the application, but does not give up the only copy.
    await unsynced.waitForCondition('Stuck', 'SourceStillPrimary');
  });
});
