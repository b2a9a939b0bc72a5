import { expect, it } from 'vitest';
import { KubeError } from './error.js';
import { retryOnConflict } from './retry-on-conflict.js';

it.each([
  { reason: 'Conflict', code: 409, failures: 4, options: {}, calls: 5, ends: 'written' },
  { reason: 'Conflict', code: 409, failures: 5, options: {}, calls: 5, ends: 'Conflict' },
  { reason: 'Conflict', code: 409, failures: 5, options: { tries: 3 }, calls: 3, ends: 'Conflict' },
  { reason: 'AlreadyExists', code: 409, failures: 1, options: {}, calls: 1, ends: 'AlreadyExists' },
  { reason: 'AlreadyExists', code: 409, failures: 1, options: { creates: true }, calls: 2, ends: 'written' },
  { reason: 'Forbidden', code: 403, failures: 1, options: { creates: true }, calls: 1, ends: 'Forbidden' },
])('ends as $ends after $failures times $reason, with $options', async (given) => {
  const { reason, code, failures, options } = given;
  let calls = 0;
  const write = (): Promise<string> => {
    calls += 1;
    return calls > failures
      ? Promise.resolve('written')
      : Promise.reject(new KubeError('no', { code, reason }));
  };
  const ends = await retryOnConflict(write, options).catch((error: KubeError) => error.reason);
  expect({ calls, ends }).toEqual({ calls: given.calls, ends: given.ends });
});
