/** Components of the simulated clusters crash in the middle of an operation without losing data. */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { isProtected, isReady, isSecondary, openManual, type Manual } from './support/by-hand.js';
import { startStand, type SitePart, type Stand, type TestSite } from './support/stand.js';
import { watch } from './support/watcher.js';

const HOUR_MS = 3_600_000;
let stand: Stand;
beforeAll(async () => {
  stand = await startStand();
});
afterAll(() => stand.close());
let app: Manual | undefined;
afterEach(async () => {
  await app?.close();
  app = undefined;
});

/** Kills components of a cluster during a delayed operation, restarts them, and removes the delay. */
async function interrupt(site: TestSite, parts: SitePart[]): Promise<void> {
  await site.kill(...parts);
  await stand.heal();
  await site.knobs({ finalSyncDelay: 0, demoteDelay: 0, restoreDelay: 0 });
}

const CASES: [string, SitePart[]][] = [
  ['agents', ['agents']],
  ['etcd', ['etcd']],
  ['API server', ['apiserver']],
  ['store', ['s3']],
  ['all', ['agents', 'apiserver', 'etcd', 's3']],
];

it.each(CASES)(
  'relocates without data loss despite crashes during final sync, demotion and restore: %s [P17.1]',
  { tags: ['nightly'] },
  async (_name, parts) => {
    await stand.reset();
    const { east, west } = stand;
    const manual = (app = await openManual(stand, 'crash'));
    const watcher = watch(stand, manual);
    await manual.deploy(east, west);
    await watcher.note('deploy', { runsIn: 'east' });

    await east.knobs({ finalSyncDelay: HOUR_MS });
    await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.until(east, (vrg) => vrg.status?.prepareForFinalSyncComplete === true);
    await manual.place();
    const pending = await manual.vrg(east, { replicationState: 'primary', runFinalSync: true });
    expect(pending.status?.finalSyncComplete).toBe(false);
    await interrupt(east, parts);
    await manual.until(east, (vrg) => vrg.status?.finalSyncComplete === true);
    await watcher.note('final sync');

    await east.knobs({ demoteDelay: HOUR_MS });
    const demoting = await manual.vrg(east, { replicationState: 'secondary', action: 'Relocate' });
    expect(isSecondary(demoting)).toBe(false);
    await interrupt(east, parts);
    await manual.until(east, (vrg) => isSecondary(vrg) && isProtected(vrg));
    await watcher.note('demote');

    await west.knobs({ restoreDelay: HOUR_MS });
    const restoring = await manual.vrg(west, { replicationState: 'primary', action: 'Relocate' });
    expect(isReady(restoring)).toBe(false);
    await interrupt(west, parts);
    await manual.until(west, isReady);
    await manual.place('west');
    const written = await east.written(await manual.image(west));
    const now = await manual.writes(west, written.length + 3);
    expect(now.at(-1)).toContain(' west ');
    await watcher.note('place west', { runsIn: 'west' });
    expect(watcher.told()).toEqual([]);
  },
);
