/** Tests that the simulated clusters behave like real ones, and lose data where real ones would. */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { KINDS } from '../../local/placement/kinds.js';
import { listKeys } from '../../local/placement/s3.js';
import { poll } from '../support/stack.js';
import { isProtected, isReady, isSecondary, openManual, type Manual } from './support/by-hand.js';
import { lost, startStand, type Stand } from './support/stand.js';
import { watch } from './support/watcher.js';

let stand: Stand;
let app: Manual | undefined;
beforeAll(async () => {
  stand = await startStand();
});
afterAll(() => stand.close());
afterEach(async () => {
  await app?.close();
  app = undefined;
  await stand.reset();
});
const begin = async (prefix: string): Promise<Manual> => (app = await openManual(stand, prefix));

/** Runs the steps of a relocate in the correct order, until neither cluster is primary. */
async function demote(manual: Manual): Promise<void> {
  const { east } = stand;
  await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
  await manual.until(east, (vrg) => vrg.status?.prepareForFinalSyncComplete === true);
  await manual.place();
  await manual.vrg(east, { replicationState: 'primary', runFinalSync: true });
  await manual.until(east, (vrg) => vrg.status?.finalSyncComplete === true);
  await manual.vrg(east, { replicationState: 'secondary', action: 'Relocate' });
  await manual.until(east, (vrg) => isSecondary(vrg) && isProtected(vrg));
}

describe('with steps in the correct order', { tags: ['nightly'] }, () => {
  it('relocates without data loss [P17.1]', async () => {
    const manual = await begin('relocate');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    const watcher = watch(stand, manual);
    await watcher.note('deploy', { runsIn: 'east' });
    await demote(manual);
    await watcher.note('demote');
    await manual.vrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.until(west, isReady);
    await manual.place('west');
    const written = await east.written(image);
    const now = await manual.writes(west, written.length + 3);
    expect(lost(written, now)).toEqual([]);
    expect(now.at(-1)).toContain(' west ');
    await watcher.note('place west', { runsIn: 'west' });
    expect(watcher.told()).toEqual([]);
  });

  it('loses only unreplicated data in a failover [P17.1]', async () => {
    const manual = await begin('failover');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.knobs({ storagePartition: true });
    await behind(image, 4);
    const watcher = watch(stand, manual);
    await watcher.note('cut', { runsIn: 'east' });
    const replicated = await west.lines(image);
    await manual.vrg(west, { replicationState: 'primary', action: 'Failover' });
    await manual.until(west, isReady);
    await watcher.note('promote west', { takes: 'west' });
    await manual.place('west', 'east');
    const now = await manual.writes(west, replicated.length + 3);
    const written = await east.written(image);
    expect(lost(replicated, now)).toEqual([]);
    expect(lost(written, now).length).toBeGreaterThan(3);
    await watcher.note('place west', { runsIn: 'west' });
    expect(watcher.told()).toEqual(['place west: left, excused']);
    expect(watcher.losses().length).toBeGreaterThan(3);

    await east.knobs({ storagePartition: false });
    await manual.vrg(east, { replicationState: 'secondary', action: 'Failover' });
    await manual.place('west');
    await manual.until(east, isSecondary);
    await poll(
      () => east.lines(image),
      (lines) => lost(now, lines).length === 0,
    );
    expect(await manual.claim(east)).toBeUndefined();
  });

  it('runs and reverts a test failover without data loss [P8.3] [P17.1]', async () => {
    const manual = await begin('test');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await manual.vrg(west, { replicationState: 'primary', action: 'Failover', dryRun: true, test: 'true' });
    await manual.until(west, isReady);
    await manual.place('west', 'east');
    await poll(
      () => west.written(image),
      (lines) => lines.length > 2,
    );
    // The test workload is removed before its volume is demoted. The claim must be kept until the demotion.
    await west.knobs({ demoteDelay: 60_000 });
    await manual.vrg(west, { replicationState: 'secondary', action: 'Failover', test: 'true' });
    await manual.place('east');
    await poll(
      () => manual.claim(west),
      (claim) => claim?.metadata.finalizers?.includes('kubernetes.io/pvc-protection') !== true,
    );
    expect(await manual.claim(west)).toBeDefined();
    await west.knobs({ demoteDelay: 0 });
    await manual.until(west, isSecondary);
    const written = await east.written(image);
    await poll(
      () => west.lines(image),
      (lines) => lost(written, lines).length === 0,
    );
    expect(lost(written, await east.lines(image))).toEqual([]);
    expect((await west.lines(image)).filter((line) => line.includes(' west '))).toEqual([]);
  });
});

it('the work agent repairs drift without rewriting an unchanged status [P17.1]', async () => {
  const { east, hub } = stand;
  await east.knobs({ applyAgain: [1200, 1200] });
  const manual = await begin('repair');
  const { name } = manual;
  await manual.vrg(east, { replicationState: 'secondary' });
  const read = () => hub.get({ ...KINDS.work, namespace: 'east', name: `${name}-${name}-vrg-mw` });
  const before = await poll(read, (work) => work?.['status'] !== undefined);
  // Once the second edit is repaired, the first repair has finished all of its status writes.
  for (let edits = 0; edits < 2; edits += 1) {
    const edit = { spec: { action: 'Relocate' } };
    await east.kube.patch({ ...KINDS.vrg, namespace: name, name }, edit, { kind: 'merge' });
    await manual.until(east, ({ spec }) => spec.action === undefined);
  }
  expect(await read()).toEqual(before);
});

describe('data is lost when', () => {
  it("a primary's decision is removed without a final sync [P17.2] (a)", async () => {
    const manual = await begin('loss-a');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    const watcher = watch(stand, manual);
    await watcher.note('deploy', { runsIn: 'east' });
    await manual.place();
    await gone(manual, image);
    await watcher.note('remove the decision');
    expect(watcher.told()).toEqual(['remove the decision: gone']);
  });

  it('the final sync flag is cleared on a primary whose decision was removed [P17.2] (b)', async () => {
    const manual = await begin('loss-b');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    await poll(
      () => manual.claim(east),
      (claim) => claim?.metadata.deletionTimestamp !== undefined,
    );
    // The final sync flag keeps the claim from being deleted.
    const watcher = watch(stand, manual);
    await watcher.note('remove the decision');
    expect(watcher.told()).toEqual([]);
    await manual.vrg(east, { replicationState: 'primary' });
    await gone(manual, image);
    await watcher.note('clear the flag');
    expect(watcher.told()).toEqual(['clear the flag: gone']);
    expect(watcher.losses().map(({ line }) => line)).toEqual(await east.written(image));
  });

  it('a VRG with a terminating claim is promoted again before it is Secondary [P17.2] (c)', async () => {
    const manual = await begin('loss-c');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.knobs({ demoteDelay: 3_600_000 });
    await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    await poll(
      () => manual.claim(east),
      (claim) => claim?.metadata.deletionTimestamp !== undefined,
    );
    await manual.vrg(east, { replicationState: 'secondary', action: 'Relocate' });
    const watcher = watch(stand, manual);
    await watcher.note('demote');
    expect(watcher.told()).toEqual([]);
    await manual.vrg(east, { replicationState: 'primary', action: 'Relocate' });
    await gone(manual, image);
    await watcher.note('promote again');
    expect(watcher.told()).toEqual(['promote again: gone']);
  });

  it('the workload is placed before the volumes are restored [P17.2] (d)', async () => {
    const manual = await begin('loss-d');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await demote(manual);
    const watcher = watch(stand, manual);
    await watcher.note('demote');
    await west.knobs({ restoreDelay: 3_600_000 });
    await manual.vrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.place('west');
    await poll(
      () => manual.claim(west),
      (claim) => claim?.status?.phase === 'Bound',
    );
    await watcher.note('place west', { runsIn: 'west' });
    await west.knobs({ restoreDelay: 0 });
    await manual.until(west, isReady);
    const now = await manual.writes(west, 3);
    const written = await east.written(image);
    expect(await manual.image()).not.toBe(image);
    expect(lost(written, now)).toEqual(written);
    await watcher.note('restore', { runsIn: 'west' });
    expect(watcher.told()).toEqual(['place west: left']);
    expect(watcher.losses().map(({ line }) => line)).toEqual(written);
  });

  it('a VRG with unreplicated data is demoted with action Failover [P17.2] (e)', async () => {
    const manual = await begin('loss-e');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.knobs({ timeScale: 10 });
    await behind(image, 6);
    await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    const watcher = watch(stand, manual);
    await watcher.note('remove the decision');
    await manual.vrg(east, { replicationState: 'secondary', action: 'Failover' });
    await manual.until(east, isSecondary);
    const replicated = await west.lines(image);
    await poll(
      () => east.lines(image),
      (lines) => lines.length === replicated.length,
    );
    await watcher.note('demote as a failover does');
    await manual.vrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.until(west, isReady);
    await manual.place('west');
    const now = await manual.writes(west, replicated.length + 1);
    await watcher.note('place west', { runsIn: 'west' });
    expect(watcher.told()).toEqual(['demote as a failover does: gone']);
    expect(lost(await east.written(image), now).length).toBeGreaterThan(5);
  });
});

/** Waits until the copy on west lacks at least `count` lines that were written on east. */
async function behind(image: string, count: number): Promise<void> {
  const { east, west } = stand;
  await poll(
    async () => lost(await east.written(image), await west.lines(image)).length,
    (lacking) => lacking >= count,
  );
}

/** Waits until the volume's data is deleted on both clusters, and checks that no S3 store has its PersistentVolume. */
async function gone(manual: Manual, image: string): Promise<void> {
  const { east, west } = stand;
  await poll(
    () => manual.claim(east),
    (claim) => claim === undefined,
  );
  await poll(
    async () => [await east.lines(image), await west.lines(image)].flat(),
    (lines) => lines.length === 0,
  );
  expect((await east.written(image)).length).toBeGreaterThan(0);
  const { name } = manual;
  for (const { store } of [east, west])
    expect(await listKeys(store, `${name}/${name}/v1.PersistentVolume/`)).toEqual([]);
}
