import { expect, it } from 'vitest';
import { withUnseenJob, withUnstoppedJob } from './running-work.js';

const task = { type: 'Job', name: 'promote' };
const UNNAMED = ['Job of action "promote"'];
const jobRef = { namespace: 'db', name: 'promote-1' };
const failed = (reason: string, effect: string, outputs?: object) => ({
  phase: 'Failed',
  reason,
  effect,
  outputs,
});
const placesOf = ({ outputs }: { outputs?: { stopUnconfirmed?: string[] } }) => outputs?.stopUnconfirmed;

it.each([
  ['a restarted worker finds the total timeout over', failed('TotalTimeout', 'Unknown'), UNNAMED],
  ['the outputs are those of the Job before a rerun', failed('Timeout', 'Done', { jobRef }), UNNAMED],
  [
    'the handler has named its pods',
    failed('Timeout', 'Done', { stopUnconfirmed: ['pod db/p'] }),
    ['pod db/p'],
  ],
  ['no Job was created', failed('Timeout', 'None'), undefined],
  ['the Job has failed', failed('JobFailed', 'Done', { jobRef }), undefined],
])('names an unseen Job, or none, when %s', (_, outcome, places) => {
  expect(placesOf(withUnseenJob(outcome, task))).toEqual(places);
  expect(withUnseenJob(outcome, { ...task, type: 'HTTP' })).toBe(outcome);
});

it.each([
  [failed('Unreachable', 'Done', { jobRef }), ['Job db/promote-1']],
  [failed('Unreachable', 'Unknown'), UNNAMED],
  [failed('Unreachable', 'None'), undefined],
  [failed('JobFailed', 'Done', { jobRef }), undefined],
])('after %j in a silent cluster, %j may still be running', (outcome, places) => {
  expect(placesOf(withUnstoppedJob(outcome, task))).toEqual(places);
});
