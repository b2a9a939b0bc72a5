import { expect, it } from 'vitest';
import { resourceType } from '../../api/task-flow/kind.js';
import type { EventNote } from '../core/status/events.js';
import type { FlowBridge } from './parts.js';
import { createUnservedController } from './unserved.js';

it('emits no Event while the replaced operator holds its Lease, and one afterwards [F1.10]', async () => {
  const backup = { metadata: { namespace: 'n', name: 'nightly' } };
  const notes: EventNote[] = [];
  let closed: string | undefined = 'another controller holds the Lease';
  const bridge = {
    operator: { name: 'cache' },
    cache: () => ({ get: () => backup, list: () => [backup] }),
    events: { record: (_: unknown, note: EventNote) => notes.push(note) },
    gate: { closed: () => closed },
  } as unknown as FlowBridge;
  const controller = createUnservedController(bridge, { type: resourceType('example.com/v1', 'Backup') });

  await controller.reconcile('n/nightly');
  expect(notes).toEqual([]);
  closed = undefined;
  for (const key of controller.resyncKeys()) await controller.reconcile(key);
  expect(notes).toMatchObject([
    {
      type: 'Warning',
      reason: 'KindNotServed',
      message: 'the cache operator does not serve the kind Backup, so nothing acts on this object',
    },
  ]);
});
