import { describe, expect, it } from 'vitest';
import type { StageStatus } from '../../../api/plan/types.js';
import type { RunDescription } from '../../../temporal/runs.js';
import type { SettlementState } from '../../../temporal/settlements.js';
import type { SettlementInput } from '../../../workflows/plan/contract.js';
import type { UnfinishedWork } from '../../../workflows/plan/contract/bridge.js';
import type { ActionOutcome } from '../../../workflows/plan/contract/tasks.js';
import { createTestSealer } from '../testing/sealer.js';
import { endOrphanedStages } from './end-stages.js';
import type { EndStagesDeps } from './end-stages.js';

const sealer = createTestSealer();
const FIELDS = { execution: 'ns/e', plan: 'p' };
const CLOSED = Date.parse('2030-01-01T00:00:00Z');
const SECOND = 1000;
const run: RunDescription = {
  workflowId: 'id',
  runId: 'r',
  firstRunId: 'r',
  state: 'Terminated',
  startTime: new Date(0),
  closeTime: new Date(CLOSED),
};
const stage = (phase: string): StageStatus => ({
  name: phase,
  phase,
  workflowExecutions: [{ workflowRef: { name: 'w' }, phase, actionStatuses: [{ name: 'a', phase }] }],
});
const outcome: ActionOutcome = { phase: 'Succeeded', round: 0, retryCount: 0 };
const ended = [{ workflow: 0, action: 0, outcome }];
const begun = [{ workflow: 0, action: 0 }];

/** A fake Temporal in which workflows close when terminated, and the test sets the settlement state. */
function temporal(
  workflows: Record<string, Partial<RunDescription>>,
  unfinished: Partial<UnfinishedWork> = {},
) {
  const world = {
    workflows: new Map(Object.entries(workflows)),
    settlement: { kind: 'none' } as SettlementState,
    terminated: [] as string[],
    started: [] as SettlementInput[],
  };
  const noop = (): void => undefined;
  const deps: EndStagesDeps = {
    cluster: 'c',
    sealer,
    bounds: { undoStepMs: 1, settleMs: 1, pauseReminderMs: 1 },
    taskWaitMs: 30_000,
    log: { debug: noop, info: noop, warn: noop, error: noop },
    runs: {
      describeChild: (_run, workflowId) => {
        const found = world.workflows.get(workflowId);
        return Promise.resolve(found && { ...run, closeTime: undefined as never, ...found, workflowId });
      },
      stageResult: () => Promise.resolve({ status: stage('Succeeded') }),
      terminate: (workflowId) => {
        world.terminated.push(workflowId);
        world.workflows.set(workflowId, { state: 'Terminated' });
        return Promise.resolve('accepted');
      },
      readStageActions: () => Promise.resolve({ begun, ended }),
      unfinished: () => Promise.resolve({ actions: [], plans: [], ...unfinished }),
      settlements: {
        getState: () => Promise.resolve(world.settlement),
        start: (input, { replaces = false } = {}) => {
          world.started.push({ ...input, ...(replaces && { replaces }) });
          return Promise.resolve();
        },
      },
    },
  };
  const poll = (seconds: number, stages = [stage('Running')]) =>
    endOrphanedStages(deps, run, { operation: 'Execute', stages, fields: FIELDS }, CLOSED + seconds * SECOND);
  return { world, poll };
}

/** An action that the stage started but did not finish. */
const ACTION = {} as UnfinishedWork['actions'][number];

describe('the stages of an externally ended run', () => {
  it('get two minutes to cancel themselves, and are then terminated [S5.59]', async () => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Running' } });
    expect(await poll(119)).toEqual({ kind: 'acting', message: 'stages that are still running: id/s0' });
    expect(world.terminated).toEqual([]);
    expect(await poll(120)).toMatchObject({ kind: 'acting' });
    expect(world.terminated).toEqual(['id/s0']);
    expect(await poll(122)).toMatchObject({ kind: 'over', stages: [{ index: 0, interrupted: true }] });
  });

  it.each([
    [
      'their workflow task keeps failing',
      { failing: { workflowId: 'id/s0', since: new Date(CLOSED), message: 'x' } },
    ],
    [
      'no worker picks them up',
      { waiting: { what: 'workflow' as const, since: new Date(CLOSED - 30 * SECOND) } },
    ],
  ])('are terminated immediately if %s', async (_, state) => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Running', ...state } });
    await poll(0);
    expect(world.terminated).toEqual(['id/s0']);
  });

  it('are not terminated while they wait for a worker slot', async () => {
    const waiting = { what: 'activity' as const, since: new Date(CLOSED - 60 * SECOND) };
    const { world, poll } = temporal({ 'id/s0': { state: 'Running', waiting } });
    await poll(0);
    expect(world.terminated).toEqual([]);
  });

  it('need no settlement if no action was interrupted, because their histories have the results', async () => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Terminated' } });
    const found = await poll(0);
    expect(world.started).toEqual([]);
    expect(found).toMatchObject({
      kind: 'over',
      unsettled: [],
      stages: [
        { index: 0, interrupted: true, begun, ended, status: { phase: 'Failed', reason: 'Interrupted' } },
      ],
    });
  });

  it('are settled once, before the run is finalized [S5.59]', async () => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Terminated' } }, { actions: [ACTION] });
    expect(await poll(0)).toMatchObject({ kind: 'acting' });
    expect(world.started).toMatchObject([{ cluster: 'c', workflowId: 'id/s0' }]);
    world.settlement = { kind: 'open', isAnswered: true, waitsFor: 'pods of Job x' };
    expect(await poll(600)).toMatchObject({
      kind: 'acting',
      message: expect.stringContaining('pods of Job x'),
    });
    world.settlement = { kind: 'ended', settled: ended };
    expect(await poll(601)).toMatchObject({ kind: 'over', stages: [{ settled: ended }], unsettled: [] });
    expect(world.started).toHaveLength(1);
  });

  it('replace a foreign workflow that has the id of their settlement', async () => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Terminated' } }, { actions: [ACTION] });
    world.settlement = { kind: 'foreign' };
    expect(await poll(0)).toMatchObject({ kind: 'acting' });
    expect(world.started).toMatchObject([{ workflowId: 'id/s0', runId: 'r', replaces: true }]);
  });

  it('are reported as unsettled if no worker settles them within 30 s [S5.59]', async () => {
    const { world, poll } = temporal({ 'id/s0': { state: 'Terminated' } }, { plans: [ACTION] });
    const waiting = { what: 'workflow' as const, since: new Date(CLOSED) };
    world.settlement = { kind: 'open', isAnswered: false, waiting };
    expect(await poll(29)).toMatchObject({ kind: 'acting' });
    expect(await poll(30)).toMatchObject({
      kind: 'over',
      stages: [{ index: 0, settled: [] }],
      unsettled: ['no worker is available to settle the interrupted actions of "id/s0"'],
    });
    // Workers that are running but busy will pick it up eventually.
    world.settlement = { kind: 'open', isAnswered: true, waiting };
    expect(await poll(60)).toMatchObject({ kind: 'acting' });
    world.settlement = { kind: 'failed', message: 'no such workflow type' };
    expect(await poll(0)).toMatchObject({ unsettled: [expect.stringContaining('no such workflow type')] });
  });

  it('include a rollback within the run, which is settled but not reported as a stage', async () => {
    const { world, poll } = temporal({ 'id/r0': { state: 'Running' } }, { actions: [ACTION] });
    await poll(120, [stage('Failed')]);
    expect(world.terminated).toEqual(['id/r0']);
    await poll(122, [stage('Failed')]);
    expect(world.started).toMatchObject([{ workflowId: 'id/r0' }]);
    world.settlement = { kind: 'ended', settled: ended };
    expect(await poll(124, [stage('Failed')])).toEqual({
      kind: 'over',
      stages: [],
      undone: [],
      unsettled: [],
    });
  });
});
