/** The bucket is down together with the active site. Each test continues the previous one. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startMinioBucket } from '../../scripts/minio.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startDurableSite, type DurableSite } from './support/boot.js';
import {
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  post,
  reverting,
  takeOver,
} from './support/sites.js';
import { ANNOTATIONS } from '../../api/core/group.js';

const WITHOUT = ['--without-journal', '--reason', 'region lost'];
let recorder: Recorder;
let a: DurableSite;
let b: DurableSite;

const step = (name: string, query = '') => post(recorder.url, name, query);
const count = (name: string) => recorder.of(`/${name}`).length;

beforeAll(async () => {
  const bucket = await startMinioBucket(await createFolder());
  recorder = await startRecorder();
  a = await startDurableSite(bucket, { DROVER_JOURNAL_MODE: 'Required' });
  b = await startDurableSite(bucket, { DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'true' });
  for (const site of [a, b]) {
    for (const name of ['done', 'named', 'late']) await site.plan(name, [[step(name)]]);
    await site.plan('both', [[step('both', 'held')]]);
  }
  const schedule = { cron: '0 0 29 2 *', timeZone: 'UTC' };
  for (const site of [a, b])
    await site.create('DRTrigger', 'weekly', {
      planRef: 'done',
      runMode: 'Preview',
      schedule,
      suspend: site === a,
    });
  await a.plan('open', [[step('open-1'), step('open-2', 'held')]]);
  for (const name of ['done', 'named']) await a.ended(await a.start(name, {}, `${name}-1`));
  for (const name of ['both', 'open']) await a.start(name, {}, `${name}-1`);
  await poll(() => count('both') > 0 && count('open-2') > 0);
  await poll(
    () => b.cli('takeover', '--dry-run'),
    ({ err }) => /interrupted +default\/(both|open)-1, default\/(both|open)-1\n/.test(err),
  );
  await a.kill();
  b.loseBucket();
  recorder.release('/both');
}, 600_000);
afterAll(() =>
  Promise.all([destroySites(), recorder.close()]).then(() => [a, b].map(({ gate }) => gate.close())),
);

it('names the way out, asks for a reason, and runs with the plans that it has [S10.13]', async () => {
  await b.kill(['bridge']);
  await b.boot();
  expect((await b.cli('takeover', '--yes')).err).toContain('takeover --without-journal --reason TEXT');
  expect(await b.cli('takeover', '--without-journal', '--yes')).toMatchObject({ code: 64 });

  const { err } = await takeOver(b, ...WITHOUT);
  expect(err).toMatch(/with claim 1\n[^]*the old site is not fenced[^]*all runs of the old site are missing/);
  expect((await b.getPlan('done')).metadata.annotations[ANNOTATIONS.writtenFor]).toMatch(/^[0-9a-f]{8}$/);
  for (const [plan, name] of [
    ['both', 'both-2'],
    ['named', 'named-1'],
  ]) {
    const run = await b.ended(await b.start(plan, { runMode: 'Emergency' }, name));
    expect(run.status).toMatchObject({ phase: 'Succeeded', journal: { mode: 'BestEffort' } });
  }
  expect((await b.cli('doctor')).out).toMatch(/took over without the journal .*region lost.*not fenced/);
});

it('claims the journal once it answers, and restores the history without merging it [S10.13]', async () => {
  b.gate.restore();
  await poll(b.state, ({ site }) => site.withoutJournal.isClaimed);
  expect((await b.cli('doctor')).out).toContain("the old site's runs are missing");
  const own = await b.get('named-1');
  const { out, err } = await takeOver(b);
  expect(out).toContain(
    'plan default/both has runs at both sites, which are not merged: both-2 here, and both-1 at the old site',
  );
  expect(out).toContain('drover continue open-1');
  expect(out).toContain('DRTrigger default/weekly is suspended');
  expect(err).toContain('left out: DRPlanExecution default/named-1: another execution has this name');
  // Its condition Journaled changes as the journal catches up.
  expect((await b.get('named-1')).status).toEqual({ ...own.status, conditions: expect.any(Array) });
  expect((await b.getPlan('both')).status.executedBy.name).toBe('both-2');
  await expect(b.start('both', { ...continuing('both-1'), skipActions: ['both'] })).rejects.toThrow('both-2');
  await expect(b.start('done')).rejects.toThrow('was executed by "done-1"');
  const revert = await b.run('done', reverting('done-1'));
  expect([conditionOf(revert, 'FullyReverted'), revert.status.journal.mode]).toEqual(['True', 'Required']);
});

it('becomes a standby again if another site has claimed the journal meanwhile [S10.13]', async () => {
  await a.boot();
  await poll(a.state, ({ site }) => site.phase === 'Standby');
  await Promise.all(['both-1', 'open-1'].map(a.ended));
  a.loseBucket();
  await poll(a.state, ({ report }) => report.problem);
  await takeOver(a, ...WITHOUT);
  expect((await a.run('late')).status.phase).toBe('Succeeded');

  // The other site loses its role, and takes it again with the number that the first one has chosen.
  await b.kube.delete({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace: 'drover-system',
    name: 'drover-journal',
  });
  await poll(b.state, ({ site, report }) => site.phase === 'Standby' && report?.newestRecord);
  await takeOver(b);
  a.gate.restore();
  await poll(a.state, ({ site }) => site.phase === 'Standby');
  await expect(a.start('done')).rejects.toThrow('has taken over with claim 3');
  expect((await b.run('done')).status.phase).toBe('Succeeded');
  expect((await a.cli('takeover', '--dry-run', '--allow-partial')).err).toMatch(
    /have run here, but the journal lacks them.*default\/late-/,
  );
});
