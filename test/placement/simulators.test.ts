/** The simulated clusters by themselves: that they behave as the real ones do, and lose data where those would. */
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

/** Relocates in the right order, up to the point at which there is no primary any more. */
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

describe('the right order', { tags: ['nightly'] }, () => {
  it('relocates without losing a line [P17.1]', async () => {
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

  it('fails over with the loss of what was not replicated, and of nothing else [P17.1]', async () => {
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

  it('tries a failover and takes it back without losing a line [P8.3] [P17.1]', async () => {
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
    // The test's workload goes before its volume is demoted: the claim must be held until then.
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

it('the work agent repairs drift, and leaves alone a status that stays true [P17.1]', async () => {
  const { east, hub } = stand;
  await east.knobs({ applyAgain: [1200, 1200] });
  const manual = await begin('repair');
  const { name } = manual;
  await manual.vrg(east, { replicationState: 'secondary' });
  const read = () => hub.get({ ...KINDS.work, namespace: 'east', name: `${name}-${name}-vrg-mw` });
  const before = await poll(read, (work) => work?.['status'] !== undefined);
  // When the second is repaired, the first repair has said all that it has to say.
  for (let edits = 0; edits < 2; edits += 1) {
    const edit = { spec: { action: 'Relocate' } };
    await east.kube.patch({ ...KINDS.vrg, namespace: name, name }, edit, { kind: 'merge' });
    await manual.until(east, ({ spec }) => spec.action === undefined);
  }
  expect(await read()).toEqual(before);
});

describe('what loses data', () => {
  it('a decision taken from a primary without a final sync [P17.2] (a)', async () => {
    const manual = await begin('loss-a');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    const watcher = watch(stand, manual);
    await watcher.note('deploy', { runsIn: 'east' });
    await manual.place();
    await gone(manual, image);
    await watcher.note('take the decision');
    expect(watcher.told()).toEqual(['take the decision: gone']);
  });

  it('the flag taken off a primary whose decision went [P17.2] (b)', async () => {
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
    // Held by the flag.
    const watcher = watch(stand, manual);
    await watcher.note('take the decision');
    expect(watcher.told()).toEqual([]);
    await manual.vrg(east, { replicationState: 'primary' });
    await gone(manual, image);
    await watcher.note('take the flag off');
    expect(watcher.told()).toEqual(['take the flag off: gone']);
    expect(watcher.losses().map(({ line }) => line)).toEqual(await east.written(image));
  });

  it('primary again before it was Secondary, its claim being deleted [P17.2] (c)', async () => {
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

  it('the workload placed before the volumes are restored [P17.2] (d)', async () => {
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

  it('action Failover in a secondary manifest whose data was to be kept [P17.2] (e)', async () => {
    const manual = await begin('loss-e');
    const { east, west } = stand;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.knobs({ timeScale: 10 });
    await behind(image, 6);
    await manual.vrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    const watcher = watch(stand, manual);
    await watcher.note('take the decision');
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

/** Waits until the copy in west lacks a number of lines that were written in east. */
async function behind(image: string, count: number): Promise<void> {
  const { east, west } = stand;
  await poll(
    async () => lost(await east.written(image), await west.lines(image)).length,
    (lacking) => lacking >= count,
  );
}

/** Its content is gone on both sides, and the stores know nothing of its volume. */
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
