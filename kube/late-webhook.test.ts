import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { KubeError } from './error.js';
import { repeatIfReviewIsLate } from './late-webhook.js';

const NOT_REVIEWED =
  'Internal error occurred: failed calling webhook "validate.dr.bkbcs.tencent.com": failed to call webhook: context deadline exceeded';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it.each([
  ['a busy bridge', NOT_REVIEWED, 5000, 2, 'created after 3'],
  ['a bridge that stays silent', NOT_REVIEWED, 5000, Infinity, 'failed after 6'],
  ['a bridge that is down', NOT_REVIEWED, 10, 1, 'failed after 1'],
  ['an unknown outcome', 'etcdserver: request timed out', 7000, 1, 'failed after 1'],
])(
  'sends a write again only if its review was late: %s [O10.19]',
  async (_, message, ms, failures, expected) => {
    let calls = 0;
    const outcome = await repeatIfReviewIsLate(() => {
      calls += 1;
      vi.advanceTimersByTime(ms);
      const error = new KubeError(message, { code: 500, reason: 'InternalError' });
      return calls > failures ? Promise.resolve('created') : Promise.reject(error);
    }).catch(() => 'failed');
    expect(`${outcome} after ${calls}`).toBe(expected);
  },
);
