import { expect, describe, it } from 'vitest';
import {
  EMPTY_RUN_QUEUE,
  addToRunQueue,
  grantTurns,
  lostRun,
  rebuildRunQueue,
  toQueueView,
  explainQueueWait,
  removeFromRunQueue,
} from './queue.js';
import type { RunQueueConstraints, RunQueue } from './queue.js';
import type { QueuedRun } from '../contract.js';

const OPEN: RunQueueConstraints = { isRecovering: false, maxConcurrentPlans: 2 };
const run = (name: string, second: number, extra: Partial<QueuedRun> = {}): QueuedRun => ({
  run: `uid-${name}`,
  name,
  workflowId: `tfr/c/ns/${name}/u`,
  type: 'plan_and_apply',
  isReconcile: false,
  createdAt: `2026-01-01T00:00:0${second}Z`,
  ...extra,
});
const queueOf = (...runs: QueuedRun[]): RunQueue => runs.reduce(addToRunQueue, EMPTY_RUN_QUEUE);
const names = (runs: readonly QueuedRun[]): string[] => runs.map(({ name }) => name);

describe('a queue', () => {
  it('grants one apply run at a time, by creation time and UID, regardless of arrival order [T3.2]', () => {
    const queue = queueOf(run('c', 2), run('b', 1), run('a', 1));
    const first = grantTurns(queue, OPEN);
    expect(names(first.granted)).toEqual(['a']);
    expect(grantTurns(first.queue, OPEN).granted).toEqual([]);
    const second = grantTurns(removeFromRunQueue(first.queue, 'uid-a'), OPEN);
    expect(names(second.granted)).toEqual(['b']);
    expect(names(second.queue.waiting)).toEqual(['c']);
  });

  it('puts a reconcile run first [T3.2]', () => {
    const queue = queueOf(run('a', 1), run('z', 9, { isReconcile: true }));
    expect(names(grantTurns(queue, OPEN).granted)).toEqual(['z']);
  });

  it('runs plans concurrently, up to the limit [T3.2]', () => {
    const plans = [
      run('p', 1, { type: 'plan_only' }),
      run('q', 2, { type: 'drift_check' }),
      run('r', 3, { type: 'plan_only' }),
    ];
    const { queue, granted } = grantTurns(queueOf(...plans, run('a', 4)), OPEN);
    expect(names(granted)).toEqual(['p', 'q', 'a']);
    expect(names(queue.waiting)).toEqual(['r']);
    expect(names(grantTurns(removeFromRunQueue(queue, 'uid-q'), OPEN).granted)).toEqual(['r']);
  });

  it('grants nothing while it is locked, plans included [T3.2]', () => {
    const queue = queueOf(run('a', 1), run('p', 2, { type: 'plan_only' }));
    const locked = { ...OPEN, locked: { reason: 'audit' } };
    expect(grantTurns(queue, locked)).toEqual({ queue, granted: [] });
    expect(explainQueueWait(queue, locked, run('a', 1))).toMatchObject({ reason: 'Locked' });
    expect(toQueueView(queue, locked).locked).toEqual({ reason: 'audit' });
  });

  it('grants only plans and reconcile runs during recovery [T8.8]', () => {
    const recovering = { ...OPEN, isRecovering: true };
    const queue = queueOf(
      run('a', 1),
      run('d', 2, { type: 'drift_check' }),
      run('p', 3, { type: 'plan_only' }),
      run('r', 4, { isReconcile: true }),
    );
    const after = grantTurns(queue, recovering);
    expect(names(after.granted)).toEqual(['r', 'p']);
    expect(names(after.queue.waiting)).toEqual(['a', 'd']);
    expect(explainQueueWait(after.queue, recovering, run('a', 1)).reason).toBe('NeedsReconcile');
  });

  it('enqueues a run once, and removes it whether it is waiting or granted', () => {
    const queue = queueOf(run('a', 1));
    expect(addToRunQueue(queue, run('a', 1))).toBe(queue);
    expect(removeFromRunQueue(queue, 'uid-x')).toBe(queue);
    const { queue: granted } = grantTurns(queue, OPEN);
    expect(addToRunQueue(granted, run('a', 1))).toBe(granted);
    expect(removeFromRunQueue(granted, 'uid-a')).toEqual(EMPTY_RUN_QUEUE);
    expect(lostRun(run('a', 1))).toMatchObject({ run: 'uid-a', how: 'lost' });
  });

  it('is rebuilt with the turns that were already granted [T3.5]', () => {
    const queue = rebuildRunQueue([
      { ...run('b', 1), isGranted: false },
      { ...run('a', 2), isGranted: true },
      { ...run('p', 3, { type: 'plan_only' }), isGranted: true },
    ]);
    expect(queue.current?.name).toBe('a');
    expect(names(queue.planning)).toEqual(['p']);
    expect(names(queue.waiting)).toEqual(['b']);
    expect(explainQueueWait(queue, OPEN, run('b', 1)).message).toContain('"a"');
  });
});
