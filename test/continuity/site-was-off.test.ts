/** A site in mode BestEffort that starts again while the bucket is down. Each test continues the previous one. */
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startMinioBucket } from '../../scripts/minio.js';
import { actionsOf } from '../support/action-statuses.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { startDurableSite, type DurableSite } from './support/boot.js';
import { createFolder, destroySites, post, revertPastDoubts, takeOver } from './support/sites.js';

let recorder: Recorder;
let a: DurableSite;
let b: DurableSite;

beforeAll(async () => {
  const bucket = await startMinioBucket(await createFolder());
  recorder = await startRecorder();
  a = await startDurableSite(bucket);
  b = await startDurableSite(bucket, { DROVER_STANDBY: 'true' });
}, 600_000);
afterAll(() =>
  Promise.all([destroySites(), recorder.close()]).then(() => [a, b].map(({ gate }) => gate.close())),
);

const step = (name: string, query = '') => post(recorder.url, name, query);
const count = (name: string) => recorder.of(`/${name}`).length;
const arrived = (...names: string[]) => poll(() => names.every((name) => count(name) > 0));
const release = (...names: string[]) => names.forEach((name) => recorder.release(`/${name}`));
const isHeld = (name: string) =>
  poll(
    () => a.get(name),
    (run) => actionsOf(run).some(({ message }) => message?.includes('this site was off')),
  );
const phaseOf = async (name: string) => (await a.ended(name)).status.phase;

it('holds no run after the bridge and then the worker have restarted [S10.12]', async () => {
  await a.plan('restart', [[step('restart-1', 'held'), step('restart-2')]]);
  await a.start('restart', {}, 'restart');
  await arrived('restart-1');
  a.loseBucket();
  for (const name of ['bridge', 'worker']) {
    await a.kill([name]);
    await a.boot();
  }
  release('restart-1');
  expect(await phaseOf('restart')).toBe('Succeeded');
});

it(
  'holds the open runs until a release, which uses up no timeout, but no new one [S10.12]',
  { timeout: 400_000 },
  async () => {
    const limit = '60s';
    await a.plan('open', [[{ ...step('open-1', 'held'), totalTimeout: limit }, step('open-2')]]);
    await a.plan('inner', [[step('inner-1', 'held')]]);
    await a.plan('outer', [[{ name: 'nested', type: 'Plan', timeout: limit, plan: { name: 'inner' } }]]);
    await a.plan('cancelled', [[step('cancelled-1', 'held')]]);
    await a.plan('calm', [[step('calm-1', 'held'), step('calm-2')]]);
    await a.plan('urgent', [[{ name: 'nested', type: 'Plan', plan: { name: 'calm', runMode: 'Planned' } }]]);
    await a.plan('new', [[step('new')]]);
    for (const name of ['open', 'outer', 'cancelled']) await a.start(name, {}, name);
    await a.start('urgent', { runMode: 'Emergency' }, 'urgent');
    await arrived('open-1', 'inner-1', 'calm-1', 'cancelled-1');
    const expiry = sleep(65_000);
    await a.kill();
    release('open-1', 'inner-1', 'calm-1', 'cancelled-1');
    await a.boot();

    expect((await a.run('new')).status.phase).toBe('Succeeded');
    await Promise.all([isHeld('open'), isHeld('outer'), isHeld('urgent'), isHeld('cancelled'), expiry]);
    expect((await a.cli('doctor')).out).toMatch(/6 open runs held[^]*--release-runs/);
    expect((await a.cli('cancel', 'cancelled', '--yes')).code).toBe(0);
    expect(await phaseOf('cancelled')).toBe('Cancelled');
    const shown = await a.cli('describe', 'open');
    expect(shown.out + shown.err).toContain('drover takeover --release-runs');
    expect(['open-1', 'open-2', 'inner-1', 'calm-2'].map(count)).toEqual([1, 0, 1, 0]);

    const released = await a.cli('takeover', '--release-runs', '--yes');
    expect(released.err).toMatch(/open before .*default\/open/);
    expect(await Promise.all(['open', 'outer', 'urgent'].map(phaseOf))).toEqual(Array(3).fill('Succeeded'));
    expect([recorder.effects('/open-1'), recorder.effects('/inner-1'), count('cancelled-1')]).toEqual([
      1, 1, 1,
    ]);
    expect((await a.cli('takeover', '--release-runs', '--yes')).out).toContain('no run is held');
  },
);

it('lets an Emergency run and its nested runs go on with the scope NonEmergency [S10.12]', async () => {
  await a.plan('part', [[step('part-1', 'held'), step('part-2')]]);
  await a.plan('exempt', [[{ name: 'nested', type: 'Plan', plan: { name: 'part', runMode: 'Planned' } }]]);
  await a.start('exempt', { runMode: 'Emergency' }, 'exempt');
  await arrived('part-1');
  await a.kill();
  release('part-1');
  await a.boot({ DROVER_JOURNAL_HOLD: 'NonEmergency' });
  expect(await phaseOf('exempt')).toBe('Succeeded');
});

it('goes on by itself once it reads its own claim [S10.12]', async () => {
  await a.plan('resumes', [[step('resumes-1', 'held'), step('resumes-2')]]);
  await a.start('resumes', { runMode: 'Emergency' }, 'resumes');
  await arrived('resumes-1');
  await a.kill();
  release('resumes-1');
  await a.boot({ DROVER_JOURNAL_HOLD: 'All' });
  await isHeld('resumes');
  a.gate.restore();
  expect(await phaseOf('resumes')).toBe('Succeeded');
});

it('does not finish a run that the other site has reverted [S10.12]', async () => {
  await a.plan('orders', [[step('freeze'), step('catch-up', 'held'), step('promote')]]);
  await poll(a.state, ({ report }) => report.problem === undefined && report.lagSeconds === 0);
  await a.start('orders', { runMode: 'Emergency' }, 'orders');
  await arrived('catch-up');
  await a.kill();
  await takeOver(b);
  await revertPastDoubts(b, 'orders', 'orders');
  release('catch-up');
  a.loseBucket();
  await a.boot();
  await isHeld('orders');
  a.gate.restore();
  expect((await a.ended('orders')).status.reason).toBe('TakenOver');
  expect(['undo-freeze', 'catch-up', 'promote'].map(count)).toEqual([1, 1, 0]);
  expect((await a.cli('takeover', '--release-runs', '--yes')).err).toContain('this site is a standby');
});
