import { expect, it, onTestFinished, vi } from 'vitest';
import { createDeadHolderCheck } from './dead-holders.js';

it('a lock holder is dead once its object has been missing for a while and neither its run nor a batch is open [M2.2]', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const temporal = { state: 'Terminated', batches: [] as object[] };
  const isDead = createDeadHolderCheck({
    cluster: 'c',
    config: { 'orphan-confirm': 30_000 },
    kube: { get: () => Promise.resolve(undefined) },
    runs: { describe: () => Promise.resolve(temporal), listOpen: () => temporal.batches },
  } as never);
  const isDeadWith = (state: string, ...batches: object[]): Promise<boolean> => {
    Object.assign(temporal, { state, batches });
    return isDead({ namespace: 'global', name: 'move', uid: 'gone', epoch: 1 });
  };
  expect(await isDeadWith('Terminated')).toBe(false);
  vi.advanceTimersByTime(30_000);
  expect([
    await isDeadWith('Running'),
    await isDeadWith('Terminated', {}),
    await isDeadWith('Terminated'),
  ]).toEqual([false, false, true]);
});
