import { expect, it } from 'vitest';
import { createReviewSlots } from './slots.js';

it('limits concurrent holders, and grants released slots in order', async () => {
  const slots = createReviewSlots({ concurrency: 2, waiting: 5, timeoutMs: 5000 });
  const [first, second] = [await slots.take(), await slots.take()];
  const order: string[] = [];
  const third = slots.take().then((end) => {
    order.push('third');
    return end;
  });
  const fourth = slots.take().then((end) => {
    order.push('fourth');
    return end;
  });
  await Promise.resolve();
  expect(order).toEqual([]);
  first?.();
  // Releasing a slot twice frees it only once.
  first?.();
  await third;
  expect(order).toEqual(['third']);
  second?.();
  await fourth;
  expect(order).toEqual(['third', 'fourth']);
});

it('rejects a caller if the wait times out or the queue is full', async () => {
  const slots = createReviewSlots({ concurrency: 1, waiting: 1, timeoutMs: 10 });
  const first = await slots.take();
  const late = slots.take();
  expect(await slots.take()).toBeUndefined();
  expect(await late).toBeUndefined();
  first?.();
  expect(await slots.take()).toBeDefined();
});
