import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION } from '../../../api/core/group.js';
import { idempotencyKey, nestedExecutionName } from '../../../api/plan/naming.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { NestedState, NestedTask } from '../../../workflows/plan/contract/bridge.js';
import { pollNestedUndo } from './undo.js';
import type { NestedObjects } from './objects.js';

const AT = { stage: 0, workflow: 0, action: 0 };
const TARGET = { name: 'run', uid: 'run-uid' };
const REVERT = { name: 'revert', uid: 'revert-uid' };

/** Returns the name and idempotency key of the nested execution for a round. */
function named(run: { name: string; uid: string }, direction: 'forward' | 'undo', round: number) {
  const key = idempotencyKey({ uid: run.uid, at: AT, direction, round });
  return { name: nestedExecutionName({ executionName: run.name, actionName: 'sub', key }), key };
}

function execution(
  of: { name: string; uid: string },
  direction: 'forward' | 'undo',
  status: Partial<DRPlanExecutionStatus>,
  { round = 0, owner = of.uid }: { round?: number; owner?: string } = {},
): DRPlanExecution {
  const { name, key } = named(of, direction, round);
  return {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name,
      namespace: 'ns',
      uid: `uid of ${name}`,
      annotations: { [ANNOTATIONS.key]: key },
      ownerReferences: [{ apiVersion: API_VERSION, kind: 'DRPlanExecution', name: of.name, uid: owner }],
    },
    spec: { planRef: 'inner', operationType: direction === 'undo' ? 'Revert' : 'Execute' },
    status: status,
  };
}

const DONE: Partial<DRPlanExecutionStatus> = {
  phase: 'Succeeded',
  stageStatuses: [
    {
      name: 's',
      phase: 'Succeeded',
      workflowExecutions: [
        {
          workflowRef: { name: 'w' },
          phase: 'Succeeded',
          actionStatuses: [{ name: 'a', phase: 'Succeeded' }],
        },
      ],
    },
  ],
};

/** Polls the undo once, in a cluster that holds the given executions. */
async function poll(
  existing: DRPlanExecution[],
  {
    forward = {},
    run = { ...REVERT, operation: 'Revert', target: TARGET },
    ...more
  }: Partial<Omit<NestedTask, 'task'>> & {
    forward?: Partial<NonNullable<ActionTask['forward']>>;
    run?: object;
  } = {},
): Promise<{ state: NestedState; did: string[] }> {
  const did: string[] = [];
  const objects: NestedObjects = {
    listUnobserved: () => [],
    find: (_, name) => Promise.resolve(existing.find(({ metadata }) => metadata.name === name)),
    create: (_, { name, spec }) => {
      did.push(`create ${spec.operationType} of ${spec.revertExecutionRef ?? ''} by ${spec.runMode ?? ''}`);
      const created = { metadata: { name, namespace: 'ns', uid: 'made' }, spec };
      return Promise.resolve(created as DRPlanExecution);
    },
    cancel: (_, { metadata }, { force }) => {
      did.push(`cancel ${metadata.name}${force ? ' by force' : ''}`);
      return Promise.resolve();
    },
    isOpen: () => Promise.resolve(false),
    findUidInHistory: () => Promise.resolve(undefined),
  };
  const task = {
    run: { namespace: 'ns', ...run, runMode: 'Emergency' },
    at: AT,
    direction: 'undo',
    name: 'sub',
    round: 0,
    forward: { phase: 'Succeeded', round: 0, ...forward },
  } as unknown as ActionTask;
  return { state: await pollNestedUndo(objects, { task, ...more }), did };
}

const child = execution(TARGET, 'forward', DONE);
const own = (status: Partial<DRPlanExecutionStatus>): DRPlanExecution => execution(REVERT, 'undo', status);
const recorded = (name: string) => ({ outputs: { planExecutionRef: { name } } }) as never;

describe('the undo of a nested plan', () => {
  it('creates a Revert of the nested execution of the target, in the run mode of the parent, and waits for it', async () => {
    const { state, did } = await poll([child]);
    expect(did).toEqual([`create Revert of ${child.metadata.name} by Emergency`]);
    expect(state).toMatchObject({ kind: 'waiting', ref: { name: named(REVERT, 'undo', 0).name } });
    expect(await poll([child, own({ phase: 'Running' })])).toMatchObject({
      state: { kind: 'waiting', ref: { phase: 'Running' } },
      did: [],
    });
  });

  it('succeeds when its Revert succeeds', async () => {
    const revert = own({ phase: 'Succeeded' });
    expect((await poll([child, revert])).state).toMatchObject({
      kind: 'ended',
      outcome: { phase: 'Succeeded', outputs: { planExecutionRef: { name: revert.metadata.name } } },
    });
  });

  it('cancels a running execution before undoing it, by force if requested', async () => {
    const running = execution(TARGET, 'forward', { ...DONE, phase: 'Running' });
    expect(await poll([running])).toMatchObject({
      state: { kind: 'waiting' },
      did: [`cancel ${running.metadata.name}`],
    });
    expect((await poll([running], { stop: true, force: true })).did).toEqual([
      `cancel ${running.metadata.name} by force`,
    ]);
  });

  it('reports which parts were not undone', async () => {
    const conditions = [
      { type: 'FullyReverted', status: 'False', reason: 'Left', message: 'not undone: 0/0/1' },
    ];
    const partly = own({ phase: 'Succeeded', conditions: conditions as never });
    const { state } = await poll([child, partly]);
    expect(state).toMatchObject({ outcome: { phase: 'Skipped', reason: 'NotFullyReverted' } });
    expect(JSON.stringify(state)).toContain('not undone: 0/0/1');
  });

  it('fails when its Revert fails, and reports the cause and where to find details', async () => {
    const { state } = await poll([child, own({ phase: 'Failed', reason: 'UndoFailed', message: 'no way' })]);
    expect(state).toMatchObject({ outcome: { phase: 'Failed', reason: 'UndoFailed', effect: 'Unknown' } });
    expect(JSON.stringify(state)).toMatch(/ended Failed: UndoFailed: no way; see: drover describe/);
  });

  it('treats an execution that was reverted separately as already undone', async () => {
    const by = execution(TARGET, 'forward', { ...DONE, revertedBy: { name: 'theirs', uid: 'x' } });
    const already = { kind: 'ended', outcome: { phase: 'Skipped', reason: 'AlreadyUndone' } };
    expect(await poll([by])).toMatchObject({ state: already, did: [] });
    const raced = own({ phase: 'Failed', reason: 'AlreadyReverted', message: 'by theirs' });
    expect((await poll([child, raced])).state).toMatchObject(already);
  });

  it('does nothing if there is nothing to undo', async () => {
    const nothing = { kind: 'ended', outcome: { phase: 'Skipped', reason: 'NothingToUndo' } };
    expect(await poll([])).toMatchObject({ state: nothing, did: [] });
    const idle = execution(TARGET, 'forward', { phase: 'Failed', stageStatuses: [] });
    expect(await poll([idle])).toMatchObject({ state: nothing, did: [] });
    const raced = own({ phase: 'Failed', reason: 'NothingToUndo' });
    expect((await poll([child, raced])).state).toMatchObject(nothing);
    // Actions that the execution's own rollback already undid do not count.
    const undone = execution(TARGET, 'forward', { ...DONE, phase: 'Failed', undone: ['0/0/0'] });
    expect(await poll([undone])).toMatchObject({ state: nothing, did: [] });
  });

  it('reports that the execution no longer exists', async () => {
    const gone = { kind: 'ended', outcome: { phase: 'Skipped', reason: 'ExecutionGone' } };
    expect((await poll([], { forward: recorded(child.metadata.name) })).state).toMatchObject(gone);
    expect((await poll([], { forward: { effect: 'Done' } as never })).state).toMatchObject(gone);
  });

  it.each([
    ['JournalGap', 'Failed', 'NotFullyReverted'],
    ['RestoredCopy', 'Failed', 'NotFullyReverted'],
    ['SiteLost', 'Failed', 'AlreadyUndone'],
    ['JournalGap', 'Succeeded', 'AlreadyUndone'],
  ])(
    'after %s, doubts a retry only of a plan that had not succeeded (%s) [S10.6]',
    async (lost, phase, reason) => {
      const target = { ...child, metadata: TARGET, status: { reason: lost } };
      const nested = execution(TARGET, 'forward', { ...DONE, phase, revertedBy: { name: 'theirs' } });
      expect((await poll([target, nested], { forward: { phase: 'Failed' } })).state).toMatchObject({
        outcome: { phase: 'Skipped', reason },
      });
    },
  );

  it('keeps that doubt after a continuation has skipped the action [S10.6]', async () => {
    const chain = { ...TARGET, parts: [], restored: true, lost: true };
    const run = { ...REVERT, operation: 'Revert', target: { ...TARGET, chain } };
    const nested = execution(TARGET, 'forward', { ...DONE, phase: 'Failed', undone: ['0/0/0'] });
    expect(
      (await poll([nested], { run, forward: { phase: 'Skipped', effect: 'Done' } })).state,
    ).toMatchObject({
      outcome: { reason: 'NotFullyReverted' },
    });
  });

  it('does not repeat in a rollback the command at which the nested rollback has stopped [S11.5]', async () => {
    const stopped = execution(TARGET, 'forward', { ...DONE, phase: 'Cancelled', undoMayRun: true });
    expect(await poll([stopped], { run: { ...TARGET, operation: 'Execute' } })).toMatchObject({
      state: { outcome: { reason: 'UndoFailed', outputs: { planExecutionRef: { commandMayRun: true } } } },
      did: [],
    });
    expect((await poll([stopped])).did).toHaveLength(1);
  });

  it('undoes every round, newest first, including one that was not yet recorded', async () => {
    const [first, second] = [0, 1].map((round) => execution(TARGET, 'forward', DONE, { round }));
    if (first === undefined || second === undefined) throw new Error('no rounds');
    expect((await poll([first, second])).did).toEqual([
      `create Revert of ${second.metadata.name} by Emergency`,
    ]);
    const done = execution(REVERT, 'undo', { phase: 'Succeeded' }, { round: 1 });
    expect((await poll([first, second, done])).did).toEqual([
      `create Revert of ${first.metadata.name} by Emergency`,
    ]);
    const both = await poll([first, second, done, own({ phase: 'Succeeded' })]);
    expect(both.state).toMatchObject({ outcome: { phase: 'Succeeded' } });
    expect(JSON.stringify(both.state)).toContain(second.metadata.name);
    expect(JSON.stringify(both.state)).toContain(first.metadata.name);
  });

  it('ignores an execution that has the expected name but a different owner', async () => {
    const theirs = execution(TARGET, 'forward', DONE, { owner: 'other' });
    expect(await poll([theirs])).toMatchObject({
      state: { outcome: { phase: 'Skipped', reason: 'NothingToUndo' } },
      did: [],
    });
    const taken = execution(REVERT, 'undo', { phase: 'Succeeded' }, { owner: 'other' });
    expect(await poll([child, taken])).toMatchObject({
      state: { outcome: { phase: 'Failed', reason: 'NameTaken' } },
      did: [],
    });
  });

  it('creates nothing new when stopped, and cancels its Revert', async () => {
    expect(await poll([child], { stop: true })).toMatchObject({
      state: { outcome: { phase: 'Failed', reason: 'Cancelled' } },
      did: [],
    });
    const revert = own({ phase: 'Running' });
    expect(await poll([child, revert], { stop: true })).toMatchObject({
      state: { kind: 'waiting' },
      did: [`cancel ${revert.metadata.name}`],
    });
  });
});

it.each(['its own', 'left by a revert', 'one level deeper'])(
  'stops a rollback at a nested run with an unobserved action: %s [S9.5]',
  async (which) => {
    const deeper = which === 'one level deeper' ? ['innermost'] : [];
    const actionStatuses = [
      { type: 'Job', phase: 'Skipped', effect: 'Unknown', unobserved: deeper.length === 0 },
    ];
    const lost = {
      metadata: {
        name: 'inner',
        annotations: { [ANNOTATIONS.key]: 'u/s0/w0/a0/forward/0' },
        ownerReferences: [{ uid: 'u' }],
      },
      spec: { planRef: 'db' },
      status: {
        phase: 'Failed',
        revertedBy: which === 'left by a revert' ? { name: 'r' } : undefined,
        stageStatuses: [{ workflowExecutions: [{ actionStatuses }] }],
      },
    };
    const task = {
      name: 'db',
      at: { stage: 0, workflow: 0, action: 0 },
      run: { name: 'outer', uid: 'u', operation: 'Execute' },
    };
    expect(
      await pollNestedUndo(
        { find: () => Promise.resolve(lost), listUnobserved: () => deeper } as never,
        { task } as never,
      ),
    ).toMatchObject({
      outcome: { phase: 'Failed', message: expect.stringContaining('then revert "outer"') },
    });
  },
);
