/** Tests that the simulated clusters behave like real ones, and lose data where real ones would. */
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { listSimS3Keys } from '../../local/placement/s3.js';
import { poll } from '../support/poll.js';
import {
  isVrgProtected,
  isVrgReady,
  isVrgSecondary,
  createManualApplication,
  type ManualApplication,
} from './support/manual-application.js';
import { findLostLines, type PlacementTestEnv } from './support/environment.js';
import { sharedPlacementEnv } from './support/shared-environment.js';
import { watchVolumes } from './support/watcher.js';

let env: PlacementTestEnv;
let app: ManualApplication | undefined;
beforeAll(async () => {
  env = await sharedPlacementEnv();
});
afterEach(async () => {
  await app?.close();
  app = undefined;
  await env.reset();
});
const begin = async (prefix: string): Promise<ManualApplication> =>
  (app = await createManualApplication(env, prefix));

/** Runs the steps of a relocate in the correct order, until neither cluster is primary. */
async function demote(manual: ManualApplication): Promise<void> {
  const { east } = env;
  await manual.applyVrg(east, { replicationState: 'primary', prepareForFinalSync: true });
  await manual.until(east, (vrg) => vrg.status?.prepareForFinalSyncComplete === true);
  await manual.place();
  await manual.applyVrg(east, { replicationState: 'primary', runFinalSync: true });
  await manual.until(east, (vrg) => vrg.status?.finalSyncComplete === true);
  await manual.applyVrg(east, { replicationState: 'secondary', action: 'Relocate' });
  await manual.until(east, (vrg) => isVrgSecondary(vrg) && isVrgProtected(vrg));
}

describe('with steps in the correct order', () => {
  it('relocates without data loss [P17.1]', async () => {
    const manual = await begin('relocate');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('deploy', { runsIn: 'east' });
    await demote(manual);
    await watcher.snapshot('demote');
    await manual.applyVrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.until(west, isVrgReady);
    await manual.place('west');
    const written = await east.written(image);
    const now = await manual.waitForLines(west, written.length + 3);
    expect(findLostLines(written, now)).toEqual([]);
    expect(now.at(-1)).toContain(' west ');
    await watcher.snapshot('place west', { runsIn: 'west' });
    expect(watcher.summarizeLosses()).toEqual([]);
  });

  it('loses only unreplicated data in a failover [P17.1]', async () => {
    const manual = await begin('failover');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.updateSettings({ storagePartition: true });
    await waitForReplicationLag(image, 4);
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('cut', { runsIn: 'east' });
    const replicated = await west.lines(image);
    await manual.applyVrg(west, { replicationState: 'primary', action: 'Failover' });
    await manual.until(west, isVrgReady);
    await watcher.snapshot('promote west', { takes: 'west' });
    await manual.place('west', 'east');
    const now = await manual.waitForLines(west, replicated.length + 3);
    const written = await east.written(image);
    expect(findLostLines(replicated, now)).toEqual([]);
    expect(findLostLines(written, now).length).toBeGreaterThan(3);
    await watcher.snapshot('place west', { runsIn: 'west' });
    expect(watcher.summarizeLosses()).toEqual(['place west: left, excused']);
    expect(watcher.losses().length).toBeGreaterThan(3);

    await east.updateSettings({ storagePartition: false });
    await manual.applyVrg(east, { replicationState: 'secondary', action: 'Failover' });
    await manual.place('west');
    await manual.until(east, isVrgSecondary);
    await poll(
      () => east.lines(image),
      (lines) => findLostLines(now, lines).length === 0,
    );
    expect(await manual.claim(east)).toBeUndefined();
  });

  it('runs and reverts a test failover without data loss [P8.3] [P17.1]', async () => {
    const manual = await begin('test');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    await manual.applyVrg(west, {
      replicationState: 'primary',
      action: 'Failover',
      dryRun: true,
      test: 'true',
    });
    await manual.until(west, isVrgReady);
    await manual.place('west', 'east');
    await poll(
      () => west.written(image),
      (lines) => lines.length > 2,
    );
    // The test workload is removed before its volume is demoted. The claim must be kept until the demotion.
    await west.updateSettings({ demoteDelay: 60_000 });
    await manual.applyVrg(west, { replicationState: 'secondary', action: 'Failover', test: 'true' });
    await manual.place('east');
    await poll(
      () => manual.claim(west),
      (claim) => claim?.metadata.finalizers?.includes('kubernetes.io/pvc-protection') !== true,
    );
    expect(await manual.claim(west)).toBeDefined();
    await west.updateSettings({ demoteDelay: 0 });
    await manual.until(west, isVrgSecondary);
    const written = await east.written(image);
    await poll(
      () => west.lines(image),
      (lines) => findLostLines(written, lines).length === 0,
    );
    expect(findLostLines(written, await east.lines(image))).toEqual([]);
    expect((await west.lines(image)).filter((line) => line.includes(' west '))).toEqual([]);
  });
});

it('the work agent repairs drift without rewriting an unchanged status [P17.1]', async () => {
  const { east, hub } = env;
  await east.updateSettings({ applyAgain: [1200, 1200] });
  const manual = await begin('repair');
  const { name } = manual;
  await manual.applyVrg(east, { replicationState: 'secondary' });
  const read = () => hub.get({ ...SIM_KINDS.work, namespace: 'east', name: `${name}-${name}-vrg-mw` });
  const before = await poll(read, (work) => work?.['status'] !== undefined);
  // Once the second edit is repaired, the first repair has finished all of its status writes.
  for (let edits = 0; edits < 2; edits += 1) {
    const edit = { spec: { action: 'Relocate' } };
    await east.kube.patch({ ...SIM_KINDS.vrg, namespace: name, name }, edit, { kind: 'merge' });
    await manual.until(east, ({ spec }) => spec.action === undefined);
  }
  expect(await read()).toEqual(before);
});

describe('data is lost when', () => {
  it("a primary's decision is removed without a final sync [P17.2] (a)", async () => {
    const manual = await begin('loss-a');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('deploy', { runsIn: 'east' });
    await manual.place();
    await expectVolumeDeleted(manual, image);
    await watcher.snapshot('remove the decision');
    expect(watcher.summarizeLosses()).toEqual(['remove the decision: gone']);
  });

  it('the final sync flag is cleared on a primary whose decision was removed [P17.2] (b)', async () => {
    const manual = await begin('loss-b');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    await manual.applyVrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    await poll(
      () => manual.claim(east),
      (claim) => claim?.metadata.deletionTimestamp !== undefined,
    );
    // The final sync flag keeps the claim from being deleted.
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('remove the decision');
    expect(watcher.summarizeLosses()).toEqual([]);
    await manual.applyVrg(east, { replicationState: 'primary' });
    await expectVolumeDeleted(manual, image);
    await watcher.snapshot('clear the flag');
    expect(watcher.summarizeLosses()).toEqual(['clear the flag: gone']);
    expect(watcher.losses().map(({ line }) => line)).toEqual(await east.written(image));
  });

  it('a VRG with a terminating claim is promoted again before it is Secondary [P17.2] (c)', async () => {
    const manual = await begin('loss-c');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    // With a slow work agent, the flag holds the claim only if applyVrg waits for it.
    await east.updateSettings({ demoteDelay: 3_600_000, applyDelay: 3000 });
    await manual.applyVrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.place();
    await poll(
      () => manual.claim(east),
      (claim) => claim?.metadata.deletionTimestamp !== undefined,
    );
    await manual.applyVrg(east, { replicationState: 'secondary', action: 'Relocate' });
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('demote');
    expect(watcher.summarizeLosses()).toEqual([]);
    await manual.applyVrg(east, { replicationState: 'primary', action: 'Relocate' });
    await expectVolumeDeleted(manual, image);
    await watcher.snapshot('promote again');
    expect(watcher.summarizeLosses()).toEqual(['promote again: gone']);
  });

  it('the workload is placed before the volumes are restored [P17.2] (d)', async () => {
    const manual = await begin('loss-d');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    await demote(manual);
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('demote');
    await west.updateSettings({ restoreDelay: 3_600_000 });
    await manual.applyVrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.place('west');
    await poll(
      () => manual.claim(west),
      (claim) => claim?.status?.phase === 'Bound',
    );
    await watcher.snapshot('place west', { runsIn: 'west' });
    await west.updateSettings({ restoreDelay: 0 });
    await manual.until(west, isVrgReady);
    const now = await manual.waitForLines(west, 3);
    const written = await east.written(image);
    expect(await manual.image()).not.toBe(image);
    expect(findLostLines(written, now)).toEqual(written);
    await watcher.snapshot('restore', { runsIn: 'west' });
    expect(watcher.summarizeLosses()).toEqual(['place west: left']);
    expect(watcher.losses().map(({ line }) => line)).toEqual(written);
  });

  it('a VRG with unreplicated data is demoted with action Failover [P17.2] (e)', async () => {
    const manual = await begin('loss-e');
    const { east, west } = env;
    await manual.deploy(east, west);
    const image = await manual.image();
    await east.updateSettings({ timeScale: 10 });
    await waitForReplicationLag(image, 6);
    await manual.applyVrg(east, { replicationState: 'primary', prepareForFinalSync: true });
    await manual.until(east, (vrg) => vrg?.status?.prepareForFinalSyncComplete === true);
    await manual.place();
    const watcher = watchVolumes(env, manual);
    await watcher.snapshot('remove the decision');
    await manual.applyVrg(east, { replicationState: 'secondary', action: 'Failover' });
    await manual.until(east, isVrgSecondary);
    const replicated = await west.lines(image);
    await poll(
      () => east.lines(image),
      (lines) => lines.length === replicated.length,
    );
    await watcher.snapshot('demote as a failover does');
    await manual.applyVrg(west, { replicationState: 'primary', action: 'Relocate' });
    await manual.until(west, isVrgReady);
    await manual.place('west');
    const now = await manual.waitForLines(west, replicated.length + 1);
    await watcher.snapshot('place west', { runsIn: 'west' });
    expect(watcher.summarizeLosses()).toEqual(['demote as a failover does: gone']);
    expect(findLostLines(await east.written(image), now).length).toBeGreaterThan(5);
  });
});

/** Waits until the copy on west lacks at least `count` lines that were written on east. */
async function waitForReplicationLag(image: string, count: number): Promise<void> {
  const { east, west } = env;
  await poll(
    async () => findLostLines(await east.written(image), await west.lines(image)).length,
    (missing) => missing >= count,
  );
}

/** Waits until the volume's data is deleted on both clusters, and checks that no S3 store has its PersistentVolume. */
async function expectVolumeDeleted(manual: ManualApplication, image: string): Promise<void> {
  const { east, west } = env;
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
    expect(await listSimS3Keys(store, `${name}/${name}/v1.PersistentVolume/`)).toEqual([]);
}
