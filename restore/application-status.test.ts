import { expect, it } from 'vitest';
import { at, SAMPLE_START } from '../api/plan/testing/sample-runs.js';
import { mergeApplicationStatus } from './application-status.js';

const state = (activeSite: string, second: number) => ({
  activeSite,
  move: { execution: activeSite, startTime: at(second) },
  inventory: { site: activeSite, takenAt: at(second) },
});
const merge = (status: object, archived: object, ageSeconds: number) =>
  mergeApplicationStatus(
    { metadata: { creationTimestamp: at(-ageSeconds) }, status },
    archived,
    SAMPLE_START,
  );

it('takes the later move, and distrusts the first inventory of a new copy [O13.9]', () => {
  const surveyed = { ...state('a', -1), move: undefined, surveyedAt: at(-1) };
  expect(merge(surveyed, state('b', -100), 5)).toEqual(state('b', -100));
  expect(merge(state('a', -200), state('b', -100), 7200)).toEqual(state('b', -100));
  expect(merge(state('a', -50), state('b', -100), 7200)).toBeUndefined();
  expect(merge(surveyed, {}, 5)).toBeUndefined();
});
