import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlanStatus } from '../../../api/plan/types.js';
import { upsertHistoryEntry } from './history.js';
import {
  recordAbandonedOnPlan,
  recordEndOnPlan,
  clearPlanLock,
  acquirePlanLock,
  isPlanExecuted,
} from './plan-state.js';
import type { ExecutionIdentity } from './plan-state.js';
import { releaseFinishedHolder } from './rules.js';

const execution = (
  uid: string,
  operation: 'Execute' | 'Revert' = 'Execute',
  target = '1',
): ExecutionIdentity => ({
  name: `run-${uid}`,
  namespace: 'ns',
  uid,
  operation,
  ...(operation === 'Revert' && { target: { name: `run-${target}`, uid: target } }),
});
const at = '2026-01-01T00:00:00Z';
const end = (phase: 'Succeeded' | 'Failed' | 'Cancelled') => ({ phase, startTime: at, completionTime: at });

function lock(status: DRPlanStatus | undefined, identity: ExecutionIdentity): DRPlanStatus {
  const taken = acquirePlanLock(status, identity, at);
  if (taken === undefined) throw new Error('busy');
  return taken;
}

describe('the lock', () => {
  it('has one holder, can be reacquired by that holder, and is denied to others', () => {
    const held = lock({ phase: 'Ready' }, execution('1'));
    expect(held.currentExecution).toMatchObject({ name: 'run-1', uid: '1' });
    expect(held.executionHistory).toMatchObject([{ uid: '1', phase: 'Running' }]);
    expect(acquirePlanLock(held, execution('1'), at)).toEqual(held);
    expect(acquirePlanLock(held, execution('2'), at)).toBeUndefined();
    // Same name, different object.
    expect(acquirePlanLock(held, { ...execution('2'), name: 'run-1' }, at)).toBeUndefined();
  });

  it('is released only by its holder [S5.4] [S5.21]', () => {
    const held = lock({ phase: 'Ready' }, execution('1'));
    expect(recordEndOnPlan(held, execution('2'), end('Succeeded'))).toEqual(held);
    expect(clearPlanLock(held, '2')).toEqual(held);
    expect(clearPlanLock(held, '1').currentExecution).toBeUndefined();
    expect(recordEndOnPlan(held, execution('1'), end('Failed')).currentExecution).toBeUndefined();
  });
});

describe('recording the end of an execution on its plan', () => {
  it('sets Executed on success and Ready after a revert; a failure or cancellation keeps the phase [S1.17]', () => {
    let status = recordEndOnPlan(lock({ phase: 'Ready' }, execution('1')), execution('1'), end('Succeeded'));
    expect(status).toMatchObject({ phase: 'Executed', lastExecutionRef: 'run-1', lastExecutionTime: at });
    status = recordEndOnPlan(lock(status, execution('2', 'Revert')), execution('2', 'Revert'), end('Failed'));
    expect(status).toMatchObject({ phase: 'Executed', lastExecutionRef: 'run-1' });
    status = recordEndOnPlan(
      lock(status, execution('3', 'Revert')),
      execution('3', 'Revert'),
      end('Succeeded'),
    );
    expect(status).toMatchObject({ phase: 'Ready', lastExecutionRef: 'run-3' });
    expect(isPlanExecuted(status)).toBe(false);
  });

  it('keeps Executed when the reverted run is not the latest successful one', () => {
    const run = (
      before: DRPlanStatus | undefined,
      identity: ExecutionIdentity,
      phase: 'Succeeded' | 'Failed',
    ) => recordEndOnPlan(lock(before, identity), identity, end(phase));
    const first = run({ phase: 'Ready' }, execution('1'), 'Succeeded');
    expect(first.executedBy?.uid).toBe('1');
    // A failed rerun is undone; the first run is still in effect.
    const failed = run(first, execution('2'), 'Failed');
    const undone = run(failed, execution('3', 'Revert', '2'), 'Succeeded');
    expect(undone).toMatchObject({ phase: 'Executed', executedBy: { uid: '1' } });
    expect(isPlanExecuted(undone)).toBe(true);
    // This holds even after the first run has dropped out of the history.
    let many = undone;
    for (let n = 10; n < 25; n += 1) many = run(many, execution(String(n), 'Revert', '2'), 'Failed');
    const back = run(many, execution('30', 'Revert', '1'), 'Succeeded');
    expect(back.phase).toBe('Ready');
    expect(back.executedBy).toBeUndefined();
    expect(back.executionHistory?.[0]).toMatchObject({ uid: '30', revertOf: '1' });
  });

  it('sets Ready after a Delete run, and restores the previous executedBy when that run is reverted [S1.19]', () => {
    const run = (before: DRPlanStatus | undefined, identity: ExecutionIdentity) =>
      recordEndOnPlan(lock(before, identity), identity, end('Succeeded'));
    const installed = run({ phase: 'Ready' }, { ...execution('1'), mode: 'Install' });
    const upgraded = run(installed, { ...execution('2'), mode: 'Upgrade' });
    expect(upgraded).toMatchObject({ phase: 'Executed', executedBy: { uid: '2' } });
    const deleted = run(upgraded, { ...execution('3'), mode: 'Delete' });
    expect(deleted).toMatchObject({ phase: 'Ready', lastExecutionRef: 'run-3' });
    expect(deleted.executedBy).toBeUndefined();
    expect(deleted.executionHistory?.map((row) => row.mode)).toEqual(['Delete', 'Upgrade', 'Install']);
    const restored = run(deleted, execution('4', 'Revert', '3'));
    expect(restored).toMatchObject({ phase: 'Executed', executedBy: { uid: '2', name: 'run-2' } });
    expect(restored.conditions).toMatchObject([{ type: 'Executed', status: 'True', reason: 'Restored' }]);
    expect(run(restored, execution('5', 'Revert', '2')).phase).toBe('Ready');
  });

  it('takes the revert target from the history row when only its name is known', () => {
    const first = recordEndOnPlan(lock({ phase: 'Ready' }, execution('1')), execution('1'), end('Succeeded'));
    const locked = lock(first, execution('2', 'Revert', '1'));
    const nameOnly = { ...execution('2', 'Revert'), target: { name: 'another' } };
    expect(recordEndOnPlan(locked, nameOnly, end('Succeeded')).phase).toBe('Ready');
  });

  it('remembers the execution while the plan is Invalid', () => {
    const status = recordEndOnPlan(
      lock({ phase: 'Invalid' }, execution('1')),
      execution('1'),
      end('Succeeded'),
    );
    expect(status.phase).toBe('Invalid');
    expect(isPlanExecuted(status)).toBe(true);
  });

  it('is recognized in statuses written by bcs-drplan-controller', () => {
    expect(isPlanExecuted({ phase: 'Executed' })).toBe(true);
    const row = { name: 'a', operationType: 'Execute', phase: 'Succeeded' };
    expect(isPlanExecuted({ phase: 'Invalid', executionHistory: [{ ...row, phase: 'Failed' }, row] })).toBe(
      true,
    );
    expect(
      isPlanExecuted({ phase: 'Invalid', executionHistory: [{ ...row, operationType: 'Revert' }, row] }),
    ).toBe(false);
    expect(isPlanExecuted(undefined)).toBe(false);
  });

  it('never overwrites a newer execution when it is repeated or late [S5.24]', () => {
    const first = recordEndOnPlan(lock({ phase: 'Ready' }, execution('1')), execution('1'), end('Succeeded'));
    const second = lock(first, execution('2', 'Revert'));
    expect(recordEndOnPlan(second, execution('1'), end('Succeeded'))).toEqual(second);
    const third = recordEndOnPlan(second, execution('2', 'Revert'), end('Succeeded'));
    expect(recordEndOnPlan(third, execution('1'), end('Succeeded'))).toEqual(third);
  });

  it('still closes the history row if the lock was released in the meantime', () => {
    const swept = clearPlanLock(lock({ phase: 'Ready' }, execution('1')), '1');
    const status = recordEndOnPlan(swept, execution('1'), end('Cancelled'));
    expect(status.executionHistory).toMatchObject([{ uid: '1', phase: 'Cancelled' }]);
    expect(status.phase).toBe('Ready');
  });
});

describe('state that bcs-drplan-controller left on a plan', () => {
  const row = { name: 'run-1', namespace: 'ns', operationType: 'Execute', startTime: at };
  const held = (phase: string): DRPlanStatus => ({
    phase: 'Ready',
    currentExecution: { name: 'run-1', namespace: 'ns' },
    executionHistory: [{ ...row, phase }],
  });

  it('loses the lock and has its open row closed when the execution is abandoned [S5.14]', () => {
    expect(recordAbandonedOnPlan(held('Running'), execution('1'), end('Failed'))).toEqual({
      phase: 'Ready',
      executionHistory: [{ ...row, uid: '1', phase: 'Failed', completionTime: at }],
    });
    expect(recordAbandonedOnPlan({ phase: 'Ready' }, execution('1'), end('Failed'))).toBeUndefined();
    const taken = lock({ ...held('Running'), currentExecution: undefined }, execution('2'));
    expect(recordAbandonedOnPlan(taken, execution('1'), end('Failed'))?.currentExecution?.uid).toBe('2');
  });

  it('keeps a single row, matched without a uid, when Drover releases an ended execution', () => {
    for (const phase of ['Running', 'Succeeded']) {
      expect(recordEndOnPlan(held(phase), execution('1'), end('Succeeded'))).toMatchObject({
        phase: 'Executed',
        executionHistory: [{ uid: '1', phase: 'Succeeded' }],
      });
    }
  });

  it('has its lock released and its row closed if the execution is gone', () => {
    const over = { kind: 'over', why: 'gone' } as const;
    const freed = releaseFinishedHolder(held('Running'), { name: 'run-1', namespace: 'ns' }, over);
    expect(freed.currentExecution).toBeUndefined();
    expect(freed.executionHistory).toMatchObject([{ name: 'run-1', phase: 'Cancelled' }]);
  });
});

describe('history', () => {
  const row = (uid: string, phase: string) => ({ name: `run-${uid}`, uid, operationType: 'Execute', phase });

  it('keeps ten rows, newest first, one per uid, and never reopens one [S5.23]', () => {
    fc.assert(
      fc.property(
        fc.array(
          fc.record({
            uid: fc.nat({ max: 14 }).map(String),
            phase: fc.constantFrom('Running', 'Succeeded', 'Failed'),
          }),
          { maxLength: 40 },
        ),
        (writes) => {
          let rows = upsertHistoryEntry(undefined, row('first', 'Running'));
          for (const write of writes) {
            const before = rows.find((known) => known.uid === write.uid);
            rows = upsertHistoryEntry(rows, row(write.uid, write.phase));
            const after = rows.find((known) => known.uid === write.uid);
            if (before !== undefined && isTerminalExecution(before.phase)) {
              expect(isTerminalExecution(after?.phase)).toBe(true);
            }
            if (before === undefined) expect(rows[0]?.uid).toBe(write.uid);
          }
          expect(rows.length).toBeLessThanOrEqual(10);
          expect(new Set(rows.map((known) => known.uid)).size).toBe(rows.length);
        },
      ),
    );
  });

  it('distinguishes executions with the same name, and keeps bcs-drplan-controller rows that have no uid [S5.23]', () => {
    const old = { name: 'run', operationType: 'Execute', phase: 'Succeeded' };
    const rows = upsertHistoryEntry(upsertHistoryEntry([old], { ...row('1', 'Running'), name: 'run' }), {
      ...row('2', 'Running'),
      name: 'run',
    });
    expect(rows.map((known) => known.uid)).toEqual(['2', '1', undefined]);
  });
});
