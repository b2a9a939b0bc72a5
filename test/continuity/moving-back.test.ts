/** What a takeover cannot finish at once. Each test continues the previous one. */
import { readdir } from 'node:fs/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { API_VERSION } from '../../api/core/group.js';
import { startJournalBucket, type JournalBucket } from '../../local/journal-bucket.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionsOf } from '../support/action-statuses.js';
import {
  conditionOf,
  continuing,
  createFolder,
  destroySites,
  NAMESPACE,
  post,
  reverting,
  startSite,
  takeOver,
  type Site,
} from './support/sites.js';

const MAP = { apiVersion: 'v1', kind: 'ConfigMap', namespace: NAMESPACE, name: 'own' };
let bucket: JournalBucket;
let recorder: Recorder;
let a: Site;
let b: Site;

const step = (name: string, query = '') => post(recorder.url, name, query);
const count = (name: string) => recorder.of(`/${name}`).length;
const copied = (claim: string) =>
  poll(
    () => readdir(bucket.folder, { recursive: true }),
    (names) => !names.some((one) => one.startsWith(claim) && one.endsWith('.open')),
  );

beforeAll(async () => {
  [bucket, recorder] = await Promise.all([startJournalBucket(await createFolder()), startRecorder()]);
  a = await startSite({ ...bucket.env, DROVER_JOURNAL_MODE: 'Required' });
  b = await startSite({ ...bucket.env, DROVER_JOURNAL_MODE: 'Required', DROVER_STANDBY: 'true' });
  const manifest = '{ apiVersion: v1, kind: ConfigMap, metadata: { name: own } }';
  await a.plan('own', [
    [
      { name: 'write', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } },
      step('call', 'held'),
    ],
  ]);
  await a.plan('inner', [[step('inner')]]);
  await a.plan('outer', [[{ name: 'nested', type: 'Plan', plan: { name: 'inner' } }]]);
  await a.plan('back', [[step('x'), step('y', 'held'), step('z')]]);
  await a.plan('forth', [[{ ...step('forth'), rollback: { type: 'Plan', plan: { name: 'back' } } }]]);
  await b.plan('other', [[step('other')]]);
  await b.ended(await b.start('other', { runMode: 'Preview' }, 'outer-1'));
  for (const plan of ['outer', 'forth']) await a.ended(await a.start(plan, {}, `${plan}-1`));
  await copied('000001');
  await a.start('own', {}, 'own-1');
  await a.start('forth', reverting('forth-1'));
  await poll(() => count('call') > 0 && count('y') > 0);
  await takeOver(b, '--allow-partial');
}, 600_000);
afterAll(() => Promise.all([destroySites(), recorder.close()]));

it('restores a run that was left out once its name is free [S10.8]', async () => {
  expect((await b.cli('takeover', '--yes')).err).toContain('another execution has this name');
  await b.kube.delete({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    namespace: NAMESPACE,
    name: 'outer-1',
  });
  await poll(async () => (await b.get('outer-1')) === undefined);
  expect((await takeOver(b)).out).toContain('restored 1 execution');
  expect(conditionOf(await b.run('outer', reverting('outer-1')), 'FullyReverted')).toBe('True');
  expect(count('undo-inner')).toBe(1);
  expect((await takeOver(b)).out).toContain('already active, with claim 2');
});

it('repeats no step of a lost rollback plan [S10.6]', async () => {
  const [lost] = (await b.getPlan('back')).status!.executionHistory!;
  expect(actionsOf(await b.run('forth', reverting('forth-1')))[0].message).toContain(
    `drover continue ${lost.name}`,
  );
  await b.run('back', { ...continuing(lost.name), skipActions: ['y'] });
  expect(conditionOf(await b.run('forth', reverting('forth-1')), 'FullyReverted')).toBe('True');
  expect(['x', 'y', 'z'].map(count)).toEqual([1, 1, 1]);
});

it('undoes an object of the first cluster after moving back [S10.7]', async () => {
  await expect(b.start('own', { ...continuing('own-1'), skipActions: ['call'] })).rejects.toThrow(
    'took effect in cluster',
  );
  await b.ended(await b.start('own', { ...continuing('own-1'), skipActions: ['write', 'call'] }, 'own-2'));
  const partial = await b.run('own', reverting('own-2'));
  expect([conditionOf(partial, 'FullyReverted'), actionsOf(partial)[0].reason]).toEqual([
    'False',
    'InOtherCluster',
  ]);
  await copied('000002');
  await a.ended('own-1');
  await takeOver(a);
  expect(await a.kube.get(MAP)).toBeDefined();
  expect(conditionOf(await a.run('own', reverting('own-2')), 'FullyReverted')).toBe('True');
  expect([await a.kube.get(MAP), count('undo-call')]).toEqual([undefined, 1]);
});
