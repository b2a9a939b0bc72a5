import { expect, it } from 'vitest';
import { listAttemptsBefore, warnBeforeRun } from '../../../api/plan/effects/attempts.js';
import { createHistory, writeDeployment, type SampleStep } from '../testing/histories.js';
import { listAttemptsBeneath, listUnrevertedAttempts, withAttempts } from './attempts.js';

const scale = (replicas: number) => writeDeployment('web', { spec: { replicas } });
const wait = (phase: string): SampleStep => ({
  type: 'Wait',
  wait: { duration: '1s' },
  status: { phase, effect: 'None' },
});
const PLAN = { metadata: { name: 'p', namespace: 'dr' } };
const UNDONE = { undone: ['0/0/0'], revertedBy: { name: 'undo' } };

/** A history of plan p, one letter for each run. */
const RUNS: Record<string, [SampleStep[], object?]> = {
  S: [[scale(1)]],
  F: [[scale(1), wait('Failed')]],
  /** Failed after it had only waited. */
  W: [[wait('Succeeded'), wait('Failed')]],
  /** Succeeded or failed, and reverted. */
  s: [[scale(1)], { status: UNDONE }],
  f: [[scale(1), wait('Failed')], { status: UNDONE }],
  /** Failed, and continued. */
  C: [[scale(1), wait('Failed')], { status: { continuedBy: { name: 'next', uid: 'next' } } }],
  D: [[wait('Succeeded')], { spec: { mode: 'Delete' } }],
  /** Succeeded in mode Upgrade, or on another object. */
  U: [[scale(1)], { spec: { mode: 'Upgrade' } }],
  O: [[writeDeployment('other', { spec: { replicas: 1 } })]],
  /** Succeeded with a request, which no failback ends. */
  R: [[scale(1), { type: 'HTTP', http: { method: 'POST', url: 'https://dns.example.com' } }]],
  /** Succeeded, also on an object that the failback leaves alone. */
  T: [[scale(1), writeDeployment('other', { spec: { replicas: 1 } })]],
  /** A catch-up that has failed. */
  X: [[scale(1), wait('Failed')], { status: { continues: { parts: [{ name: 'y', phase: 'Succeeded' }] } } }],
  /** Another plan, which only edits a workload. */
  L: [[writeDeployment('web', { spec: { paused: false } })], { plan: 'other' }],
  /** The failback of another plan. */
  B: [[scale(0)], { plan: 'failback' }],
};

function play(letters: string) {
  const history = createHistory();
  const runs = letters
    .split('')
    .map(
      (letter, index) =>
        history.add(`${letter}${index}`, RUNS[letter][0], { plan: 'p', ...RUNS[letter][1] }).run,
    );
  return { ...history, last: runs.at(-1) };
}

it.each([
  ['FS', ['F0']],
  ['FFS', ['F1', 'F0']],
  ['FF', ['F0']],
  ['FsS', ['F0']],
  ['FWS', ['W1', 'F0']],
  ['WS', []],
  ['fS', []],
  ['CS', []],
  ['SS', ['S0']],
  ['FSS', ['S1', 'F0']],
  ['FOS', []],
  ['SU', []],
  ['RBR', []],
  ['TBT', []],
  ['TLT', ['T0']],
  ['TBTT', ['T2']],
  ['FX', ['F0']],
  ['FDS', []],
  ['FBS', []],
])('names the attempts that the revert of the last run of %s takes [S5.63]', async (letters, expected) => {
  const { deps, last } = play(letters);
  const beneath = await listAttemptsBeneath(deps, last, false);
  const unrevertedAttempts = await listUnrevertedAttempts(deps, PLAN);
  expect(beneath.map(({ metadata }) => metadata.name)).toEqual(expected);
  expect(listAttemptsBefore({ unrevertedAttempts }, last)).toEqual(expected);
});

it.each([
  ['F', true],
  ['Fs', true],
  ['FS', false],
  ['FB', false],
  ['X', false],
  ['fs', false],
])('warns on the plan after %s: %s [S5.63]', async (letters, isNamed) => {
  const stale = withAttempts({ conditions: [] }, [{ name: 'old' }], 'then');
  const status = withAttempts(stale, await listUnrevertedAttempts(play(letters).deps, PLAN), 'now');
  const expected = isNamed ? [expect.stringContaining('"F0"')] : [];
  expect(status.conditions.map(({ message }) => message)).toEqual(expected);
  expect(warnBeforeRun(status)).toEqual(expected);
});

it('takes an attempt whose snapshot is lost to be in effect', async () => {
  const { deps, snapshots } = play('FB');
  snapshots.clear();
  expect(await listUnrevertedAttempts(deps, PLAN)).toMatchObject([{ name: 'F0' }]);
});

it('goes on naming a successful run when the run that repeated it is reverted [S5.63]', async () => {
  const status = { unrevertedAttempts: [{ name: 'S0', uid: 'uid-S0', repeatedBy: 's1' }] };
  expect(await listUnrevertedAttempts(play('Ss').deps, { ...PLAN, status })).toEqual([
    { name: 'S0', uid: 'uid-S0', startTime: expect.any(String) },
  ]);
});

it('reads nothing for a plan whose last two runs have succeeded on different objects', async () => {
  const { deps, reads } = play('FFFOS');
  expect([await listUnrevertedAttempts(deps, PLAN), reads]).toEqual([[], []]);
});
