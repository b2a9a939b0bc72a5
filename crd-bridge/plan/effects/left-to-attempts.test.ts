import { expect, it } from 'vitest';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { compileWork } from '../start/work.js';
import { createHistory, writeDeployment, type SampleStep } from '../testing/histories.js';
import { listActionsLeftTo, withPodsOf } from './left-by-newer-runs.js';
import { findActionsOfAttempts, findRunBeneath } from './left-to-attempts.js';
import { listContestedUndos } from '../start/contested-undos.js';

const request = (path: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: `https://db.example.com/${path}` },
});
const fence = (undo = 'unfence', status = {}): SampleStep => ({
  ...request('fence'),
  rollback: request(undo),
  status,
});
const start = writeDeployment('web', { spec: { replicas: 2 } });
const failed: SampleStep = {
  type: 'Wait',
  wait: { duration: '1s' },
  status: { phase: 'Failed', effect: 'None' },
};
const ownLease = fence('leases/{{ .outputs.a0.httpResponse.body }}');

it.each([
  ['has sent it and has started a workload', [fence(), start], fence(), 'LeftToAttempt'],
  ['has written no object', [fence()], fence(), 'LeftToAttempt'],
  ['did not send it', [fence('unfence', { phase: 'Skipped' }), start], fence(), 'Pending'],
  [
    'may have sent it unobserved',
    [fence('unfence', { phase: 'Skipped', effect: 'Unknown', unobserved: true }), start],
    fence(),
    'Pending',
  ],
  ['had another rollback', [fence('other'), start], fence(), 'Pending'],
  ['has outputs of its own for it', [ownLease, start], ownLease, 'Pending'],
  ['has written the same', [start], start, 'LeftToAttempt'],
  ['has written another value', [writeDeployment('web', { spec: { replicas: 3 } })], start, 'Pending'],
  [
    'has failed at that write',
    [{ ...start, status: { phase: 'Failed', effect: 'Unknown' } }],
    start,
    'Pending',
  ],
])('the undo of an action, if an earlier attempt %s [S5.65]', async (_, attempt, own, expected) => {
  const history = createHistory();
  history.add('first', [...attempt, failed], { plan: 'p' });
  const { run, snapshot } = history.add('second', [own, start], { plan: 'p' });
  const planStep = async (allAttempts: boolean) => {
    const revert = {
      metadata: { ...run.metadata, name: 'undo', uid: 'undo' },
      spec: { ...run.spec, allAttempts },
    };
    const { equal: leftTo } = await findActionsOfAttempts(history.deps, revert, run, snapshot);
    const [step] = listActionStatuses(compileWork(snapshot, run, {}, { leftTo }).statuses);
    return step?.reason ?? step?.phase;
  };
  expect([await planStep(true), await planStep(false)]).toEqual([expected, 'Pending']);
});

it.each([
  ['a successful run with objects', [fence(), start], undefined, 'first'],
  ['a failed attempt with objects', [start, failed], undefined, 'first'],
  ['a run with only requests', [fence()], undefined, 'first'],
  ['a failed attempt with only requests', [fence(), failed], undefined, 'first'],
  ['a failed attempt that has changed nothing', [failed], undefined, undefined],
  ['the installation that it upgrades', [start], 'Upgrade', undefined],
])('the run beneath a new one, after %s [S5.65]', async (_, steps, mode, expected) => {
  const history = createHistory();
  const { run } = history.add('first', steps, { plan: 'p' });
  const next = { metadata: { ...run.metadata, name: 'next', uid: 'next' }, spec: { ...run.spec, mode } };
  expect((await findRunBeneath(history.deps, next, undefined))?.metadata.name).toBe(expected);
  expect(await findRunBeneath(history.deps, next, run)).toBeUndefined();
});

it.each([
  ['LeftToAttempt', ['db-0', 'db-1']],
  ['SkippedByUser', ['db-0']],
])(
  'the rollback of an attempt, if the newer revert has skipped its own with %s [S11.16]',
  async (reason, pods) => {
    const history = createHistory();
    const command = (status) => ({ type: 'Exec', exec: { command: ['fence'] }, status });
    const { run } = history.add('first', [command({ outputs: { execPods: ['db-0'] } }), failed], {
      plan: 'p',
    });
    history.add('second', [command({ outputs: { execPods: ['db-0', 'db-1'] } })], {
      plan: 'p',
      status: { revertedBy: { name: 'undo' } },
    });
    history.add('undo', [command({ phase: 'Skipped', reason })], {
      plan: 'p',
      spec: { operationType: 'Revert' },
    });
    const { status } = withPodsOf(await listActionsLeftTo(history.deps, run), run);
    expect(listActionStatuses(status?.stageStatuses)[0]?.outputs?.execPods).toEqual(pods);
  },
);

const promote: SampleStep = { ...request('promote'), rollback: request('demote') };
const refused: SampleStep = { ...promote, status: { phase: 'Failed', effect: 'None' } };
const slowFence: SampleStep = { ...fence(), rollback: { ...request('unfence'), timeout: '9m' } };

it.each([
  ['has the same rollback', [fence(), promote, failed], [fence(), refused], ['0/0/0'], []],
  ['had another timeout', [fence(), promote, failed], [slowFence, refused], ['0/0/0'], []],
  [
    'had another rollback',
    [fence('other'), promote, failed],
    [fence(), refused],
    [],
    ['NoRollback:p/s/shop-s/a0'],
  ],
  ['had another rollback, and nothing after it', [fence('other'), failed], [fence(), refused], [], []],
  [
    'has succeeded with only requests',
    [fence(), promote],
    [fence(), refused],
    [],
    ['NoRollback:p/s/shop-s/a0'],
  ],
  ['has succeeded, like this one', [fence(), promote], [fence(), promote], [], []],
])('a fence, if the run before %s [S5.65]', async (_, earlier, own, left, asked) => {
  const history = createHistory();
  history.add('first', earlier, { plan: 'p' });
  const { run: target, snapshot } = history.add('second', own, { plan: 'p' });
  const revert = { metadata: { ...target.metadata, name: 'undo', uid: 'undo' }, spec: target.spec };
  const { equal } = await findActionsOfAttempts(history.deps, revert, target, snapshot);
  const risks = await listContestedUndos(history.deps, revert, { target, snapshot });
  expect([[...equal.keys()], risks.map(({ entry }) => entry)]).toEqual([left, asked]);
});
