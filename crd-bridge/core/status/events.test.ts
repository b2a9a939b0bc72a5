import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { KubeClient } from '../../../kube/client.js';
import { createEventRecorder } from './events.js';

function recordWarnings(count: number) {
  const writes = { open: 0, peak: 0, notes: [] as string[] };
  const create = async ({ note }: { note: string }) => {
    writes.notes.push(note);
    writes.peak = Math.max(writes.peak, ++writes.open);
    await nextTurn();
    writes.open -= 1;
    if (note === '3') throw new Error('rejected');
  };
  const kube = { create } as unknown as KubeClient;
  const recorder = createEventRecorder({ kube, controller: 'c', instance: 'i', onWrite() {}, onError() {} });
  const notes = Array.from({ length: count }, (_, index) => String(index));
  for (const message of notes)
    recorder.record(
      { metadata: { name: 'run' } },
      { type: 'Warning', reason: 'R', action: 'A', message, key: message },
    );
  return { recorder, writes, notes };
}

it('writes a burst of Events in order, 16 at a time, even if one fails', async () => {
  const { writes, notes } = recordWarnings(220);
  await expect.poll(() => writes.notes, { timeout: 30_000 }).toEqual(notes);
  expect(writes.peak).toBe(16);
});

it('has written every queued Event when a flush ends', async () => {
  const { recorder, writes, notes } = recordWarnings(220);
  await recorder.flush();
  expect(writes).toMatchObject({ notes, open: 0 });
});
