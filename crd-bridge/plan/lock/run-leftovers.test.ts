import { expect, it } from 'vitest';
import type { RunDescription, Runs } from '../../../temporal/runs.js';
import type { RunInput } from '../../../workflows/plan/contract.js';
import { inspectRunLeftovers } from './run-leftovers.js';
import type { RunLeftoversDeps } from './run-leftovers.js';

const closed: RunDescription = {
  workflowId: 'id',
  runId: 'r',
  firstRunId: 'r',
  state: 'Terminated',
  startTime: new Date(0),
  closeTime: new Date(0),
};

/** A closed run with two stages, the second of which is still running. */
function setup() {
  const terminated: string[] = [];
  let state: RunDescription['state'] = 'Running';
  const runs: Partial<Runs> = {
    input: () =>
      Promise.resolve({
        run: { namespace: 'ns', name: 'e', plan: { name: 'p' }, operation: 'Execute' },
        stages: [{ name: 'one' }, { name: 'two' }],
      } as RunInput),
    describeChild: (_run, workflowId) =>
      Promise.resolve(workflowId === 'id/s1' ? { ...closed, workflowId, state } : undefined),
    terminate: (workflowId) => {
      terminated.push(workflowId);
      state = 'Terminated';
      return Promise.resolve('accepted');
    },
    readStageActions: () => Promise.resolve({ begun: [], ended: [] }),
    unfinished: () => Promise.resolve({ actions: [], plans: [] }),
    settlements: { getState: () => Promise.resolve({ kind: 'none' }), start: () => Promise.resolve() },
  };
  const noop = (): void => undefined;
  const deps = {
    runs,
    cluster: 'c',
    settings: { bounds: {}, taskWaitMs: 30_000 },
    log: { debug: noop, info: noop, warn: noop, error: noop },
  } as unknown as RunLeftoversDeps;
  return { deps, terminated };
}

it('a leftover stage holds the plan, and is terminated only when the caller asks for it [S5.59]', async () => {
  const { deps, terminated } = setup();
  expect(await inspectRunLeftovers(deps, closed, false)).toContain('id/s1');
  expect(terminated).toEqual([]);
  expect(await inspectRunLeftovers(deps, closed, true)).toContain('id/s1');
  expect(terminated).toEqual(['id/s1']);
  expect(await inspectRunLeftovers(deps, closed, false)).toBeUndefined();
});

it('a run that completed normally, or that Temporal no longer has, leaves nothing behind', async () => {
  const { deps } = setup();
  expect(await inspectRunLeftovers(deps, { ...closed, state: 'Completed' }, true)).toBeUndefined();
  const forgotten = { ...deps, runs: { ...deps.runs, input: () => Promise.resolve(undefined) } };
  expect(await inspectRunLeftovers(forgotten, closed, true)).toBeUndefined();
});
