/** Takeovers from a journal that lacks records. Each test continues the previous one. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startJournalBucket, type JournalBucket } from '../../local/journal-bucket.js';
import { objectRecordId } from '../../runtime/journal/names.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startBucketGate } from './support/bucket-gate.js';
import {
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  NAMESPACE,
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
let damaged: { name: string; intact: Buffer };

const count = (name: string) => recorder.of(`/${name}`).length;
const listRecords = () => readdir(bucket.folder, { recursive: true });
const recordOf = (name: string) => `/drplanexecutions/${objectRecordId({ namespace: NAMESPACE, name })}`;
const copied = (name: string, claim = '000001') =>
  poll(listRecords, (names) =>
    names.some((one) => one.startsWith(claim) && one.includes(recordOf(name)) && one.endsWith('.ended')),
  );

/** The second step fails once, and the run's continuation `NAME-2` finishes it. */
function createFailingPlan(name: string) {
  const step = (own: string, query = '') => post(recorder.url, `${name}-${own}`, query);
  const { rollback: _, ...check } = {
    ...step('check'),
    http: { url: `${recorder.url}/${name}-check?fail=1` },
  };
  return a.plan(name, [[step('first'), check, step('last')]]);
}
async function fail(name: string) {
  expect((await a.ended(await a.start(name, {}, `${name}-1`))).status.phase).toBe('Failed');
  await copied(`${name}-1`);
}
const finish = async (name: string) =>
  expect((await a.ended(await a.start(name, continuing(`${name}-1`), `${name}-2`))).status.phase).toBe(
    'Succeeded',
  );

beforeAll(async () => {
  [bucket, recorder] = await Promise.all([startJournalBucket(await createFolder()), startRecorder()]);
  gate = await startBucketGate(bucket);
  a = await startSite(gate.env);
  b = await startSite({ ...bucket.env, DROVER_STANDBY: 'true' });
  const manifest = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: own } }';
  await a.plan('own', [
    [{ name: 'write', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } }],
  ]);
  await a.ended(await a.start('own', {}, 'own-1'));
  await a.plan('outer', [[{ name: 'nested', type: 'Plan', plan: { name: 'inner' } }]]);
  await a.plan('paused', [[{ name: 'nested', type: 'Plan', plan: { name: 'retried' } }]], {
    onFailure: 'Pause',
  });
  await Promise.all(['inner', 'retried'].map(createFailingPlan));
  let isPauseCopied = false;
  gate.decide = ({ name, record }) => {
    isPauseCopied ||=
      name.includes(recordOf('paused-1')) && JSON.stringify(record ?? '').includes('PlanFailed');
    return 'pass';
  };
  await a.start('paused', {}, 'paused-1');
  await poll(() => isPauseCopied);
  await Promise.all(['unstarted', 'unseen', 'undone'].map(createFailingPlan));
  await Promise.all([copied('own-1'), ...['unstarted', 'unseen', 'undone', 'outer'].map(fail)]);

  // The journal gets these continuations and the revert as they are before their start, and nothing else.
  gate.decide = ({ method, name, record }) => {
    const { status } = (record ?? {}) as {
      status?: { temporal?: object; currentExecution?: { name: string } };
    };
    const isUnstarted =
      ['unstarted-2', 'outer-2', 'undone-2'].some((one) => name.includes(recordOf(one))) && !status?.temporal;
    const isLocked = status?.currentExecution?.name === 'unstarted-2';
    return method === 'GET' || (method === 'PUT' && (isUnstarted || isLocked)) ? 'pass' : 'drop';
  };
  await finish('unstarted');
  await finish('outer');
  await a.ended(await a.start('undone', reverting('undone-1'), 'undone-2'));
  gate.decide = () => 'silent';
  expect((await a.cli('retry', 'paused-1', '--yes', '--continue')).code).toBe(0);
  expect((await a.ended('paused-1')).status.phase).toBe('Succeeded');
  await finish('unseen');

  const name = (await listRecords())
    .filter((one) => one.includes('/prior-state/'))
    .sort()
    .at(-1)!;
  damaged = { name, intact: await readFile(join(bucket.folder, name)) };
}, 600_000);
afterAll(() => Promise.all([destroySites(), recorder.close()]).then(() => gate.close()));

it('restores prior state that was left out, once its record is repaired [S10.8]', async () => {
  await replaceRecord(bucket, damaged.name, damaged.intact.subarray(0, -8));
  expect((await takeOver(b, '--allow-partial')).out).toMatch(/unstarted-2 .* it may have run/);
  await replaceRecord(bucket, damaged.name, damaged.intact);
  expect((await takeOver(b)).out).toContain('1 other object');
  const { items } = await b.kube.list({ apiVersion: 'v1', kind: 'Secret' }, { namespace: NAMESPACE });
  expect(items).toMatchObject([
    { metadata: { ownerReferences: [{ uid: (await b.get('own-1')).metadata.uid }] } },
  ]);
  expect((await takeOver(b)).out).toContain('already active, with claim 2');
});

it('doubts the steps of a continuation whose start is lost [S10.6]', async () => {
  await expect(b.start('unstarted', continuing('unstarted-1'))).rejects.toThrow(
    /unstarted-last.* may have taken effect/,
  );
  const { revert, accepted } = await revertPastDoubts(b, 'unstarted', 'unstarted-1');
  expect([accepted, conditionOf(revert, 'FullyReverted')]).toEqual([['unstarted-last'], 'False']);
  await copied(revert.metadata.name, '000002');
});

it('keeps no step that a revert without a recorded start may have undone [S10.6]', async () => {
  expect(count('undo-undone-first')).toBe(1);
  await expect(b.start('undone', continuing('undone-1'))).rejects.toThrow('has been undone at least in part');
  expect((await b.get('undone-1')).status.conditions).toContainEqual(
    expect.objectContaining({
      type: 'FullyReverted',
      status: 'False',
      message: expect.stringContaining('"undone-2"'),
    }),
  );
});

it('asks before it runs a nested plan that a lost continuation may have run [S10.6]', async () => {
  await expect(b.start('outer', continuing('outer-1'))).rejects.toThrow(/nested.*check the targets/);
});

it.each([
  ['continuation', 'outer', 'inner'],
  ['retry', 'paused', 'retried'],
])('undoes on demand what a lost %s may have done in a nested plan [S10.6]', async (_, outer, inner) => {
  const revert = await b.run(outer, { ...reverting(`${outer}-1`), undoUnknown: true, reason: 'checked' });
  expect([`${inner}-last`, `undo-${inner}-last`, `undo-${inner}-first`].map(count)).toEqual([1, 1, 1]);
  // A retry that had started the plan from its first step would have left no record either.
  expect(conditionOf(revert, 'FullyReverted')).toBe('False');
  await copied(revert.metadata.name, '000002');
});

it('does not continue a run again after moving back to the site that had continued it [S9.1]', async () => {
  gate.restore();
  await poll(a.state, ({ site, report }) => site.phase === 'Standby' && report.problem === undefined);
  await takeOver(a);
  await expect(a.start('unseen', continuing('unseen-1'))).rejects.toThrow('go on with "unseen-2"');
  expect(count('unseen-last')).toBe(1);
});

it('begins a journal at another URL only when a user confirms it [S10.5]', async () => {
  await poll(a.state, ({ site }) => site.url);
  await startSite({ ...bucket.env, DROVER_JOURNAL_URL: `${bucket.env.DROVER_JOURNAL_URL}/moved` }, a.dataDir);
  await poll(a.state, ({ report }) => report.problem?.includes('to begin a new journal'));
  expect((await a.cli('doctor')).code).not.toBe(0);
  expect((await listRecords()).filter((name) => name.startsWith('moved/claims/'))).toEqual([]);
  expect((await takeOver(a)).out).toContain('begins a new journal');
  await poll(listRecords, (names) => names.some((name) => /^moved\/.*\/complete$/.test(name)));
});

it('changes only the mode of a local environment if no URL is given', async () => {
  await startSite({ DROVER_JOURNAL_MODE: 'Required' }, a.dataDir);
  const { report } = await poll(a.state, (state) =>
    JSON.stringify(state.report.settings).includes('Required'),
  );
  expect(report.settings.url).toContain('/moved');
});
