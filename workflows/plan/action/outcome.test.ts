import { describe, expect, it } from 'vitest';
import type { ActionStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import {
  applyOutcome,
  closeWorkflow,
  failedOnItsOwn,
  checkDependencies,
  skipWorkflow,
  withLostCommand,
} from './outcome.js';

const workflow = (
  ...actions: { phase: string; reason?: string; message?: string }[]
): WorkflowExecutionStatus => ({
  workflowRef: { name: 'w' },
  phase: 'Running',
  startTime: '2026-01-01T00:00:00.000Z',
  currentAction: 'a0',
  actionStatuses: actions.map((action, index) => ({ name: `a${index}`, ...action })),
});

describe('closeWorkflow', () => {
  const closed = (...actions: Parameters<typeof workflow>): WorkflowExecutionStatus => {
    const status = workflow(...actions);
    closeWorkflow(status);
    return status;
  };

  it('succeeds if all actions succeeded or were skipped intentionally', () => {
    const status = closed({ phase: 'Succeeded' }, { phase: 'Skipped', reason: 'WhenFalse' });
    expect(status).toMatchObject({ phase: 'Succeeded', progress: '2/2 actions completed' });
    expect(status).not.toHaveProperty('currentAction');
    expect(status.duration).toBeDefined();
  });

  it('names the action that caused the failure, not an interrupted one earlier in the list', () => {
    const status = closed(
      { phase: 'Failed', reason: 'FailFast' },
      { phase: 'Failed', reason: 'HTTPStatus', message: 'returned 500' },
    );
    expect(status).toMatchObject({ reason: 'ActionFailed', message: 'action "a1" failed: returned 500' });
  });

  it('takes its reason from an interrupted action', () => {
    expect(closed({ phase: 'Failed', reason: 'Cancelled' })).toMatchObject({
      phase: 'Failed',
      reason: 'Cancelled',
    });
    expect(closed({ phase: 'Succeeded' }, { phase: 'Skipped', reason: 'Cancelled' })).toMatchObject({
      phase: 'Failed',
      reason: 'Cancelled',
    });
  });

  it('is skipped if every action was skipped intentionally', () => {
    expect(closed({ phase: 'Skipped', reason: 'OtherMode' })).toMatchObject({
      phase: 'Skipped',
      reason: 'OtherMode',
    });
  });
});

it('skips a workflow and its pending actions', () => {
  const status = workflow({ phase: 'Succeeded' }, { phase: 'Pending' });
  skipWorkflow(status, { reason: 'Cancelled', message: 'cancelled' });
  expect(status).toMatchObject({ phase: 'Skipped', reason: 'Cancelled' });
  expect(status.actionStatuses?.map(({ phase }) => phase)).toEqual(['Succeeded', 'Skipped']);
});

it("keeps an action's existing outputs if the outcome has none", () => {
  const status = {
    name: 'a',
    phase: 'Running',
    outputs: { httpResponse: { statusCode: 200 } },
  } as ActionStatus;
  applyOutcome(status, {
    phase: 'Failed',
    reason: 'x',
    message: 'm',
    effect: 'None',
    round: 0,
    retryCount: 0,
  });
  expect(status.outputs).toEqual({ httpResponse: { statusCode: 200 } });
  const outputs = { httpResponse: { statusCode: 201 } };
  applyOutcome(status, { phase: 'Succeeded', outputs, round: 1, retryCount: 0 });
  expect(status.outputs).toEqual(outputs);
});

it.each(['Cancelled', 'FailFast', 'StageFailed'])("does not count %s as the item's own failure", (reason) => {
  expect(failedOnItsOwn({ phase: 'Failed', reason })).toBe(false);
});

describe('checkDependencies', () => {
  const item = (phase: string, reason?: string) => ({
    name: phase.toLowerCase(),
    phase,
    ...(reason !== undefined && { reason }),
  });
  const held = (graph: boolean, ...items: ReturnType<typeof item>[]) =>
    checkDependencies([...items.keys()], items, { graph, what: 'stage' });

  it('waits for unfinished dependencies, in a graph and in list order', () => {
    for (const graph of [true, false]) {
      expect(held(graph, item('Succeeded'), item('Running'))).toBe('wait');
      expect(held(graph, item('Succeeded'))).toBeUndefined();
    }
    expect(checkDependencies([3], [], { graph: true, what: 'stage' })).toBe('wait');
  });

  it('blocks an item in a graph after a failure or an unintentional skip', () => {
    const failed = { reason: 'DependencyFailed', message: 'stage "failed" did not succeed' };
    expect(held(true, item('Failed'))).toEqual(failed);
    expect(held(true, item('Skipped', 'DependencyFailed'))).toMatchObject({ reason: 'DependencyFailed' });
    expect(held(true, item('Skipped', 'WhenFalse'))).toBeUndefined();
  });

  it('continues after a failure in list order', () => {
    expect(held(false, item('Failed'), item('Skipped', 'FailFast'))).toBeUndefined();
  });
});

it.each([
  [{ type: 'Exec' }, { effect: 'Unknown' }, ['the command of action a']],
  [{ type: 'Exec' }, { effect: 'Unknown', outputs: { stopUnconfirmed: ['pod a'] } }, ['pod a']],
  [{ type: 'Exec' }, { effect: 'Done' }, undefined],
  [{ type: 'Exec', harmless: true }, { effect: 'Unknown' }, undefined],
  [{ type: 'HTTP' }, { effect: 'Unknown' }, undefined],
])('a failure of %j with %j may still run in %j [S11.5]', (action, known, places) => {
  const status: ActionStatus = { name: 'a', phase: 'Running' };
  const outcome = { phase: 'Failed', reason: 'Interrupted', message: '', round: 0, retryCount: 0, ...known };
  applyOutcome(status, withLostCommand({ name: 'a', ...action }, outcome));
  expect(status.outputs?.stopUnconfirmed).toEqual(places);
});

it('keeps the pods of every round of a command [S11.16]', () => {
  const status = { name: 'fence', phase: 'Running', outputs: { execPods: ['a', 'b', 'c'] } };
  const failed = { phase: 'Failed', reason: 'CommandFailed', message: '', effect: 'Done' } as const;
  applyOutcome(status, { ...failed, outputs: { execPods: ['a'] }, round: 1, retryCount: 0 });
  expect(status.outputs.execPods).toEqual(['a', 'b', 'c']);
});
