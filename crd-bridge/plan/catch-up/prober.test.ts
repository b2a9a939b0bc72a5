import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createProber, PROBE_INTERVAL_MS } from './prober.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const SILENT = { result: 'NotChecked', cluster: 'a:6443' };
const HOLDS = { result: 'Holds', cluster: 'a:6443' };
const steps = ['one', 'two', 'three'].map((address) => ({
  address,
  action: {},
  status: { unreachable: { kind: 'Cluster', name: 'a:6443' } },
}));

it.each([
  ['one probe while the cluster is silent', SILENT, 1],
  ['a probe for each account once it answers', HOLDS, 3],
  ['a probe for each account if the first fails for a cause of its own', { result: 'NotChecked' }, 3],
])('sends %s [S9.20]', async (_, reading, count) => {
  const send = vi.fn(() => Promise.resolve(reading));
  const probe = createProber(send);
  expect(await Promise.all([...steps, ...steps].map(probe))).toEqual(Array(6).fill(reading));
  expect(send).toHaveBeenCalledTimes(count);
});

it('finds the return although the account that always asks first gets no answer [S9.20]', async () => {
  const probe = createProber(({ address }) => Promise.resolve(address === 'one' ? SILENT : HOLDS));
  const last = [];
  for (let round = 0; round < 40; round += 1) {
    last.push((await Promise.all(steps.map(probe))).at(-1));
    vi.advanceTimersByTime(PROBE_INTERVAL_MS);
  }
  expect(last).toContain(HOLDS);
});
