import { expect, it } from 'vitest';
import { createActivitySlots } from './activity-slots.js';

it('an attempt that hangs on its target makes room for another, until its target answers [S3.71]', async () => {
  const slots = createActivitySlots(() => 'queue');
  const supplier = slots.supplierFor('queue', 1, () => undefined);
  const context = {} as never;
  supplier.tryReserveSlot(context);
  expect(supplier.tryReserveSlot(context)).toBeNull();
  const waiting = supplier.reserveSlot(context, new AbortController().signal);
  const answer = slots.exempt('old:6443');
  await waiting;
  expect(slots.isAwaited('old:6443')).toBe(true);
  answer();
  supplier.releaseSlot(context);
  expect(supplier.tryReserveSlot(context)).toBeNull();
  supplier.releaseSlot(context);
  expect(supplier.tryReserveSlot(context)).not.toBeNull();
});
