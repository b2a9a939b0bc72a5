/** Two sites that take over from each other. Each test continues the previous one. */
import { randomBytes } from 'node:crypto';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { dataPaths } from '../../local/data/paths.js';
import { isRecordedProcessAlive, readState } from '../../local/data/state.js';
import { startJournalBucket, type JournalBucket } from '../../local/journal-bucket.js';
import { destroyEnvironment, signalEnvironment } from '../../local/lose-site.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionsOf } from '../support/action-statuses.js';
import { startBucketGate } from './support/bucket-gate.js';
import {
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  post,
  replaceRecord,
  reverting,
  revertPastDoubts,
  startSite,
  takeOver,
  type Site,
} from './support/sites.js';

let bucket: JournalBucket;
let gate: Awaited<ReturnType<typeof startBucketGate>>;
let recorder: Recorder;
let a: Site;
let b: Site;

beforeAll(async () => {
  [bucket, recorder] = await Promise.all([startJournalBucket(await createFolder()), startRecorder()]);
  gate = await startBucketGate(bucket);
  a = await startSite({ ...gate.env, DROVER_JOURNAL_MODE: 'Required' });
  b = await startSite({ ...bucket.env, DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'true' });
});
afterAll(() => Promise.all([destroySites(), recorder.close()]).then(() => gate.close()));

const step = (name: string, query = '') => post(recorder.url, name, query);
const count = (name: string) => recorder.of(`/${name}`).length;
const arrived = (name: string) => poll(() => count(name) > 0);

it('a standby admits plans, runs previews, refuses runs, and reports the age of the journal [S10.5]', async () => {
  for (const site of [a, b]) await site.plan('done', [[step('done')]]);
  await a.ended(await a.start('done', {}, 'done-1'));
  await a.create('DRTrigger', 'site-down', {
    planRef: 'done',
    runMode: 'Emergency',
    alarm: { matchLabels: { alertname: 'SiteDown' } },
    approval: { approvers: { users: ['ana'] } },
  });

  await expect(b.start('done')).rejects.toThrow(
    /is a standby of cluster \w+; to make it active, run "drover takeover"/,
  );
  expect((await b.run('done', { runMode: 'Preview' })).status.phase).toBe('Succeeded');
  expect(count('done')).toBe(1);
  await poll(b.state, ({ report }) => report.newestRecord);
  expect((await b.cli('doctor')).out).toMatch(/journal +standby; the newest record in \S+ is \w+ old/);
  expect((await a.cli('doctor')).out).toMatch(/journal +active in mode Required/);
});

it('claims nothing with a wrong key, an empty prefix or an altered record', async () => {
  const keys = await createFolder();
  await writeFile(join(keys, 'first'), randomBytes(32).toString('base64'));
  const refusal = async (...args: string[]) => {
    const { code, err } = await b.cli('takeover', '--yes', ...args);
    expect(code, err).toBe(3);
    return err;
  };
  expect(await refusal('--journal-keys', keys)).toContain('a key "first" that is not among the journal keys');
  expect(await refusal('--journal-url', `${bucket.env.DROVER_JOURNAL_URL}/other`)).toContain(
    'there is no journal at',
  );
  const record = (await readdir(bucket.folder, { recursive: true })).find((name) =>
    name.includes('/seal-ring/'),
  )!;
  const intact = await readFile(join(bucket.folder, record));
  await replaceRecord(bucket, record, Buffer.from(intact).fill(0, intact.length - 8));
  expect(await refusal()).toContain('was truncated, altered or renamed');
  await replaceRecord(bucket, record, intact);
  expect(await readdir(join(bucket.folder, 'claims'))).toHaveLength(1);
});

it('waits for a silent bucket in mode Required, and a lost worker repeats only the upload [S10.2] [S10.3]', async () => {
  await a.plan('waits', [[step('before', 'held'), { ...step('after'), timeout: '5s' }]]);
  const name = await a.start('waits');
  await arrived('before');
  gate.decide = () => 'silent';
  await poll(
    () => a.get(name),
    (run) => conditionOf(run, 'Journaled') === 'False',
  );
  recorder.release('/before');
  await poll(
    () => a.get(name),
    (run) => actionsOf(run)[0].message?.includes('waiting for the journal'),
  );
  // The SDK throttles the heartbeat that keeps the result.
  await sleep(1500);
  const { worker } = (await readState(dataPaths(a.dataDir).state))!.processes;
  process.kill(worker.pid, 'SIGKILL');
  await poll(async () => !(await isRecordedProcessAlive(worker)));
  await startSite({}, a.dataDir);
  expect(count('after')).toBe(0);

  gate.restore();
  expect((await a.ended(name)).status.phase).toBe('Succeeded');
  expect([count('before'), count('after')]).toEqual([1, 1]);
  await poll(
    () => a.get(name),
    (run) => conditionOf(run, 'Journaled') === 'True',
  );
});

it('an old site that is thawed after the takeover starts no new action [S10.4]', async () => {
  await a.plan('frozen', [[step('fence'), step('promote', 'held'), step('route')]], {
    onFailure: 'Rollback',
  });
  await a.start('frozen', {}, 'frozen-1');
  await arrived('promote');
  await signalEnvironment(a.dataDir, 'SIGSTOP');
  recorder.release('/promote');
  expect((await takeOver(b)).out).toContain('DRTrigger default/site-down is suspended');

  // The bridge stays frozen at first, so that only the worker's own check can stop the run.
  const { processes } = (await readState(dataPaths(a.dataDir).state))!;
  for (const [name, { pid }] of Object.entries(processes))
    if (name !== 'bridge') process.kill(pid, 'SIGCONT');
  await poll(
    async () =>
      count('route') > 0 ||
      (await readFile(processes.worker.log, 'utf8')).includes('has taken over with claim 2'),
  );
  expect(count('route')).toBe(0);
  await signalEnvironment(a.dataDir, 'SIGCONT');
  expect((await a.ended('frozen-1')).status.reason).toBe('TakenOver');
  await expect(a.start('frozen')).rejects.toThrow('has taken over with claim 2');
  expect(['fence', 'promote', 'route', 'undo-fence'].map(count)).toEqual([1, 1, 0, 0]);
});

it('the new site continues, and the first one reverts all of it after moving back [S10.5]', async () => {
  await expect(b.start('done')).rejects.toThrow('was executed by "done-1"');
  const name = await b.start('frozen', { ...continuing('frozen-1'), skipActions: ['promote'] });
  expect((await b.ended(name)).status.phase).toBe('Succeeded');
  expect(conditionOf(await b.run('done', reverting('done-1')), 'FullyReverted')).toBe('True');
  expect((await takeOver(b)).out).toContain('already active');
  await poll(
    () => readdir(bucket.folder, { recursive: true }),
    (names) => !names.some((one) => /^000002.*\.open$/.test(one)),
  );

  await takeOver(a);
  expect(conditionOf(await a.run('frozen', reverting(name)), 'FullyReverted')).toBe('True');
  expect(recorder.requests.slice(-3).map(({ path }) => path)).toEqual([
    '/undo-route',
    '/undo-promote',
    '/undo-fence',
  ]);
  expect((await a.getPlan('done')).status.phase).toBe('Ready');
  await expect(a.start('done', reverting('done-1'))).rejects.toThrow();
  await expect(b.start('done')).rejects.toThrow('standby');
});

it('goes on without the bucket in mode BestEffort, and a takeover names every doubt [S10.3] [S10.6]', async () => {
  await startSite(gate.env, a.dataDir);
  await a.plan('gap', [
    [step('one'), step('two', 'held'), step('three')],
    [step('four', 'held'), step('five')],
  ]);
  const copied = new Set<string>();
  gate.decide = ({ record }) => (copied.add(JSON.stringify(record) ?? ''), 'pass');
  await a.start('gap', {}, 'gap-1');
  await poll(() => [...copied].some((record) => record.includes('"currentAction":"two"')));
  gate.decide = () => 'silent';
  recorder.release('/two');
  await arrived('four');
  await poll(
    () => a.get('gap-1'),
    (run) => conditionOf(run, 'Journaled') === 'False',
  );
  await destroyEnvironment(a.dataDir);

  const { out, err } = await takeOver(b);
  expect(err).toContain('whole runs may be missing');
  expect(out).toMatch(/in doubt: 0\/0\/1 .*two.*three.*four.*five/);
  await expect(b.start('gap', continuing('gap-1'))).rejects.toThrow(
    /two.*three.*four.*five.* may have taken effect/,
  );
  const { revert, accepted } = await revertPastDoubts(b, 'gap', 'gap-1');
  expect([accepted, conditionOf(revert, 'FullyReverted')]).toEqual([['three', 'four', 'five'], 'False']);
  expect(['undo-one', 'undo-two', 'undo-three', 'undo-five'].map(count)).toEqual([1, 1, 0, 0]);
});
