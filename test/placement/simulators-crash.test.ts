/** Components of the simulated clusters crash in the middle of an operation without losing data. */
import { afterEach, beforeAll, expect, it } from 'vitest';
import {
  isVrgProtected,
  isVrgReady,
  isVrgSecondary,
  createManualApplication,
  type ManualApplication,
} from './support/manual-application.js';
import type { SimClusterProcess, PlacementTestEnv, TestSite } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';
import { watchVolumes } from './support/watcher.js';

const HOUR_MS = 3_600_000;
let env: PlacementTestEnv;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
let app: ManualApplication | undefined;
afterEach(async () => {
  await app?.close();
  app = undefined;
});

/** Kills components of a cluster during a delayed operation, restarts them, and removes the delay. */
async function interrupt(site: TestSite, parts: SimClusterProcess[]): Promise<void> {
  await site.kill(...parts);
  await env.restartKilled();
  await site.updateSettings({ finalSyncDelay: 0, demoteDelay: 0, restoreDelay: 0 });
}

const CASES: [string, SimClusterProcess[]][] = [
  ['agents', ['agents']],
  ['etcd', ['etcd']],
  ['API server', ['apiserver']],
  ['store', ['s3']],
  ['all', ['agents', 'apiserver', 'etcd', 's3']],
];

it.each(CASES)(
  'relocates without data loss despite crashes during final sync, demotion and restore: %s [P17.1]',
  async (_name, parts) => {
    await env.reset();
    const { east, west } = env;
    const manual = (app = await createManualApplication(env, 'crash'));
    const watcher = watchVolumes(env, manual);
    await manual.deploy(east, west);
    await watcher.snapshot('deploy', { runsIn: 'east' });

    await east.updateSettings({ finalSyncDelay: HOUR_MS });
    await manual.applyVrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.until(east, (vrg) => vrg.status?.prepareForFinalSyncComplete === true);
    await manual.place();
    const pending = await manual.applyVrg(east, { replicationState: 'primary', runFinalSync: true });
    expect(pending.status?.finalSyncComplete).toBe(false);
    await interrupt(east, parts);
    await manual.until(east, (vrg) => vrg.status?.finalSyncComplete === true);
    await watcher.snapshot('final sync');

    await east.updateSettings({ demoteDelay: HOUR_MS });
    const demoting = await manual.applyVrg(east, { replicationState: 'secondary', action: 'Relocate' });
    expect(isVrgSecondary(demoting)).toBe(false);
    await interrupt(east, parts);
    await manual.until(east, (vrg) => isVrgSecondary(vrg) && isVrgProtected(vrg));
    await watcher.snapshot('demote');

    await west.updateSettings({ restoreDelay: HOUR_MS });
    const restoring = await manual.applyVrg(west, { replicationState: 'primary', action: 'Relocate' });
    expect(isVrgReady(restoring)).toBe(false);
    await interrupt(west, parts);
    await manual.until(west, isVrgReady);
    await manual.place('west');
    const written = await east.written(await manual.image(west));
    const now = await manual.waitForLines(west, written.length + 3);
    expect(now.at(-1)).toContain(' west ');
    await watcher.snapshot('place west', { runsIn: 'west' });
    expect(watcher.summarizeLosses()).toEqual([]);
  },
);
