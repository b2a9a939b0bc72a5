/** A decision covers what runs: an approval cannot be skipped, and it covers nested plans. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Action, DRPlanExecution, DRPlanSpec } from '../../api/plan/types.js';
import { listRunOperations } from '../../api/plan/view/operations.js';
import { listRunWaits } from '../../api/plan/view/waits.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { actionAt, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { annotate, steer, untilWaiting } from '../support/steering.js';
import { addUser, awaitEvent, keyIn } from './support.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('decisions'), startRecorder()]);
  await addUser(stack, 'manager', 'approve');
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const approvers = { users: ['manager', 'deputy'] };
const ASK: Action = { name: 'go', type: 'Approval', approval: { message: 'Move?', approvers } };
const PAUSE = { onFailure: 'Pause' } as const;
const SKIP = { at: '0/0/0', reason: 'in a hurry' };

const call = (path: string, query = '') =>
  http('call', `${recorder.url}/${path}?${query}`, { retryPolicy: { limit: 0 } });
const nest = (name: string, params?: { name: string; value: string }[]): Action => ({
  name: 'inner',
  type: 'Plan',
  plan: { name, params },
});
const createPlan = async (actions: Action[], plan: Partial<DRPlanSpec> = {}, workflow = {}) =>
  (await stack.simplePlan(unique('plan'), actions, { plan, workflow })).metadata.name;
const edit = (kind: string, name: string, spec: object) =>
  stack.kube.patch(keyIn(stack, kind, name), { spec }, { kind: 'merge' });
const countCalls = (...paths: string[]) => paths.map((path) => recorder.of(`/${path}`).length);
const untilCalled = (path: string) =>
  poll(
    () => Promise.resolve(recorder.of(`/${path}`).length),
    (count) => count > 0,
  );

async function answer(run: DRPlanExecution, verb: string, waitingFor = 'Approval'): Promise<void> {
  await untilWaiting(stack, run, waitingFor);
  await annotate(stack.kube.as({ user: 'manager' }), run, verb, 'true');
}

/** Waits until the first action has a nested execution other than the given one. */
async function findNested(run: DRPlanExecution, earlier?: DRPlanExecution): Promise<DRPlanExecution> {
  const nameIn = (now: DRPlanExecution) => actionAt(now, 0, 0, 0)?.outputs?.planExecutionRef?.name;
  const now = await stack.until(run, (one) => ![undefined, earlier?.metadata.name].includes(nameIn(one)));
  return stack.kube.get(keyIn(stack, 'DRPlanExecution', nameIn(now)));
}

describe.concurrent('a rejected approval', () => {
  it('is not skipped by a request, a signal or a continuation, and can be asked again [O2.4] [O1.10]', async () => {
    const plan = await createPlan([ASK, call('own')], {
      ...PAUSE,
      steering: { requireAuthorization: false },
    });
    const run = await stack.execute(plan);
    const { name } = run.metadata;
    await answer(run, 'reject');
    const waiting = await untilWaiting(stack, run, 'Failure');
    const offered = listRunOperations(waiting, listRunWaits(waiting), {}).map(({ id }) => id);
    expect([offered.includes('retry'), offered.includes('skip')]).toEqual([true, false]);
    for (const at of ['0/0', '0/0/0'])
      await expect(steer(stack, run, 'skip', { ...SKIP, at })).rejects.toThrow('ApprovalNotSkippable');
    const flags = ['--reason', 'in a hurry', '--yes', '-n', stack.namespace];
    expect((await drover('skip', name, ...flags)).err).toContain('approval "go" has failed');
    await stack.temporal.workflow.getHandle(waiting.status.temporal.workflowId).signal('skip');
    expect((await steer(stack, run, 'abort', { at: '0/0' })).result).toBe('Applied');
    expect((await stack.ended(run)).status.phase).toBe('Failed');
    expect((await drover('continue', name, '--skip', 'go', ...flags)).err).toContain('only its approvers');

    const again = await stack.execute(plan, { continueExecutionRef: name });
    await untilWaiting(stack, again, 'Approval');
    expect(countCalls('own')).toEqual([0]);
    await answer(again, 'approve');
    expect([(await stack.ended(again)).status.phase, countCalls('own')]).toEqual(['Succeeded', [1]]);
  });

  it('is not skipped with the Plan action that contains it, at any depth [O2.4]', async () => {
    const middle = await createPlan([nest(await createPlan([ASK]))]);
    const run = await stack.execute(await createPlan([nest(middle), call('outer')], PAUSE));
    await untilWaiting(stack, run, 'Nested');
    await expect(steer(stack, run, 'skip', { ...SKIP, force: true })).rejects.toThrow(
      'contains approval "go"',
    );
    const first = await findNested(run);
    await answer(await findNested(first), 'reject');
    await untilWaiting(stack, run, 'Failure');
    await expect(steer(stack, run, 'skip', SKIP)).rejects.toThrow('contains approval "go"');
    expect(countCalls('outer')).toEqual([0]);

    await steer(stack, run, 'retry', { at: '0/0' });
    await answer(await findNested(await findNested(run, first)), 'approve');
    expect([(await stack.ended(run)).status.phase, countCalls('outer')]).toEqual(['Succeeded', [1]]);
  });

  it('is not tolerated in an emergency, at any depth [O2.4]', async () => {
    const middle = await createPlan([nest(await createPlan([ASK]))]);
    const tolerated = { ...nest(middle), emergency: { tolerateFailure: true } };
    const run = await stack.execute(await createPlan([tolerated, call('tolerant')]), {
      runMode: 'Emergency',
    });
    await answer(await findNested(await findNested(run)), 'reject');
    const done = await stack.ended(run);
    expect([done.status.phase, countCalls('tolerant')]).toEqual(['Failed', [0]]);
  });

  it.each(['workflow', 'stage', 'plan'])('stops a %s that continues after failures [O2.4]', async (level) => {
    const goOn = { failurePolicy: 'Continue' } as const;
    const path = `refused-${level}`;
    const uses = [await createPlan([ASK]), await createPlan([call(path)])].map((name) => ({
      workflowRef: { name },
    }));
    const stages =
      level === 'stage'
        ? [{ name: 'both', workflows: uses, ...goOn }]
        : uses.map((use, index) => ({ name: `stage-${index}`, workflows: [use] }));
    const plan = await createPlan([ASK, call(path)], level === 'workflow' ? {} : { stages, ...goOn }, goOn);
    const run = await stack.execute(plan);
    await answer(run, 'reject');
    expect([(await stack.ended(run)).status.phase, countCalls(path)]).toEqual(['Failed', [0]]);
  });

  it.each([
    ['was never asked', () => [], 0],
    ['guards only its own workflow', () => [{ ...call('own-work'), name: 'work' }], 1],
  ])('under Continue, if it %s, decides about the next stage', async (_, listRest, calls) => {
    const path = `next-${calls}`;
    const names = [
      await createPlan([call('unasked', 'status=400'), ASK, ...listRest()]),
      await createPlan([call(path)]),
    ];
    const stages = names.map((name) => ({ name, workflows: [{ workflowRef: { name } }] }));
    await stack.ended(await stack.execute(await createPlan([ASK], { stages, failurePolicy: 'Continue' })));
    expect(countCalls(path)).toEqual([calls]);
  });

  it('cannot be avoided by skipping its Plan action before that starts [O2.4]', async () => {
    const gate = nest(await createPlan([nest(await createPlan([ASK]))]));
    const plain = { ...nest(await createPlan([ASK, call('plain')])), name: 'plain' };
    const plan = await createPlan([call('early', 'status=400'), gate, plain], PAUSE);
    const run = await stack.execute(plan);
    await untilWaiting(stack, run, 'Failure');
    await expect(steer(stack, run, 'skip', { ...SKIP, at: '0/0/1' })).rejects.toThrow(
      'contains approval "go"',
    );
    expect((await steer(stack, run, 'skip', { ...SKIP, at: '0/0/2' })).result).toBe('Applied');
    await steer(stack, run, 'abort', { at: '0/0' });
    await stack.ended(run);
    const skips = {
      continueExecutionRef: run.metadata.name,
      skipActions: ['0/0/0', '0/0/1'],
      reason: 'hurry',
    };
    await expect(stack.execute(plan, skips)).rejects.toThrow('contains approval "go"');
  });

  it('differs from a nested plan that fails after its approval, which can be skipped [O2.4]', async () => {
    const inner = await createPlan([ASK, call('broken', 'status=400')]);
    const run = await stack.execute(await createPlan([nest(inner), call('after')], PAUSE));
    await answer(await findNested(run), 'approve');
    await untilWaiting(stack, run, 'Failure');
    expect((await steer(stack, run, 'skip', SKIP)).result).toBe('Applied');
    expect([(await stack.ended(run)).status.phase, countCalls('after')]).toEqual(['Succeeded', [1]]);
  });
});

describe.concurrent('a change of a parameter [O2.3]', () => {
  const names = ['site', 'note'];
  const parameters = names.map((name) => ({ name, default: 'west' }));
  const steering = { changeableParams: names };
  const move = (path: string) => call(`${path}-{{ .params.site }}`, 'fail=1&note={{ .params.note }}');

  it('is refused in a retry if an Approval has shown it', async () => {
    const ask = { ...ASK, approval: { message: 'Move to {{ .params.site }}?', approvers } };
    const run = await stack.execute(
      await createPlan([ask, move('shown')], { ...PAUSE, steering }, { parameters }),
    );
    await answer(run, 'approve');
    await untilWaiting(stack, run, 'Failure');
    const retry = (params: object) =>
      steer(stack, run, 'retry', { at: '0/0', reason: 'r', force: true, params });
    await expect(retry({ site: 'north' })).rejects.toThrow('approved by action "go"');
    await retry({ note: 'other' });
    expect([(await stack.ended(run)).status.phase, countCalls('shown-north')]).toEqual(['Succeeded', [0]]);
  });

  it('is refused if a nested Approval has shown it', async () => {
    const gate = await createPlan(
      [{ ...ASK, approval: { message: '{{ .params.site }}?', approvers } }],
      {},
      { parameters },
    );
    const actions = [nest(gate, [{ name: 'site', value: '{{ .params.site }}' }]), move('gated')];
    const plan = await createPlan(actions, { ...PAUSE, steering }, { parameters });
    const run = await stack.execute(plan);
    await answer(await findNested(run), 'approve');
    await untilWaiting(stack, run, 'Failure');
    const retry = { at: '0/0', reason: 'r', force: true, params: { site: 'north' } };
    await expect(steer(stack, run, 'retry', retry)).rejects.toThrow('approved by action "inner"');
    await steer(stack, run, 'abort', { at: '0/0' });
    await stack.ended(run);
    const params = [{ name: 'site', value: 'north' }];
    const next = { continueExecutionRef: run.metadata.name, reason: 'r', repeatActions: ['call'], params };
    await expect(stack.execute(plan, next)).rejects.toThrow('ask again with --repeat 0/0/0');
  });

  it('is refused in the continuations of a proposal', async () => {
    const plan = await createPlan(
      [call('proposed-{{ .params.site }}', 'status=400')],
      { steering },
      { parameters },
    );
    const run = await stack.execute(plan, { approval: { approvers } });
    await answer(run, 'approve', 'Proposal');
    await stack.ended(run);
    const second = await stack.ended(await stack.execute(plan, { continueExecutionRef: run.metadata.name }));
    const change = {
      continueExecutionRef: second.metadata.name,
      reason: 'r',
      params: [{ name: 'site', value: 'north' }],
    };
    await expect(stack.execute(plan, change)).rejects.toThrow('approved by manager');
  });
});

describe.concurrent('a change of a nested plan', () => {
  it('fails a proposal, also if a parameter chooses that plan two levels down [O8.7]', async () => {
    const inner = await createPlan([call('staging')]);
    const parameters = [{ name: 'which', required: true }];
    const middle = await createPlan(
      [nest('{{ .params.which }}')],
      { globalParams: [{ name: 'which', value: 'none' }] },
      { parameters },
    );
    const plan = await createPlan([nest(middle, [{ name: 'which', value: inner }])]);
    const run = await untilWaiting(stack, await stack.execute(plan, { approval: { approvers } }), 'Proposal');
    await edit('DRWorkflow', inner, { actions: [call('production')] });
    // The bridge may have ended the proposal already.
    await annotate(stack.kube.as({ user: 'manager' }), run, 'approve', 'true').catch(() => undefined);
    expect((await stack.ended(run)).status.reason).toBe('PlanChanged');
    expect(countCalls('staging', 'production')).toEqual([0, 0]);
  });

  it.each([
    ['Proposal', 'Planned'],
    ['Approval', 'Emergency'],
  ] as const)('after the %s does not reach a run in mode %s [O8.7]', async (gate, runMode) => {
    const [hold, approved, changed] = ['hold', 'approved', 'changed'].map((path) => `${gate}-${path}`);
    const inner = await createPlan([call(approved)]);
    const steps = [call(hold, 'held'), nest(await createPlan([nest(inner)]))];
    const plan = await createPlan(gate === 'Approval' ? [ASK, ...steps] : steps);
    const run = await stack.execute(plan, {
      runMode,
      ...(gate === 'Proposal' && { approval: { approvers } }),
    });
    await answer(run, 'approve', gate);
    await untilCalled(hold);
    await edit('DRWorkflow', inner, { actions: [call(changed)] });
    recorder.release(`/${hold}`);
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
    expect(countCalls(approved, changed)).toEqual([1, 0]);
    const name = (await stack.getPlan(inner)).status?.executionHistory?.[0]?.name ?? '';
    expect(await awaitEvent(stack, name, 'PlanChanged')).toContain('uses the earlier version');
    expect((await stack.ended(await stack.revert(run))).status.phase).toBe('Succeeded');
  });

  it('does not reach a continuation that keeps the approval [O8.7]', async () => {
    const inner = await createPlan([call('kept')]);
    const plan = await createPlan([ASK, call('flaky', 'fail=1'), nest(inner)]);
    const run = await stack.execute(plan);
    await answer(run, 'approve');
    expect((await stack.ended(run)).status.phase).toBe('Failed');
    await edit('DRWorkflow', inner, { actions: [call('replaced')] });
    const choices = {
      continueExecutionRef: run.metadata.name,
      skipActions: ['call'],
      reason: 'done by hand',
    };
    expect((await stack.ended(await stack.execute(plan, choices))).status.phase).toBe('Succeeded');
    expect(countCalls('kept', 'replaced')).toEqual([1, 0]);
  });

  it('to another ServiceAccount refuses the nested run [O8.7]', async () => {
    const inner = await createPlan([call('account')]);
    const run = await untilWaiting(
      stack,
      await stack.execute(await createPlan([ASK, nest(inner)])),
      'Approval',
    );
    await edit('DRPlan', inner, { serviceAccountName: 'default' });
    await answer(run, 'approve');
    expect(actionAt(await stack.ended(run), 0, 0, 1).reason).toBe('PlanChanged');
    expect(countCalls('account')).toEqual([0]);
  });

  it('reaches a run that needs no approval [O8.7]', async () => {
    const inner = await createPlan([call('before')]);
    const run = await stack.execute(await createPlan([call('free', 'held'), nest(inner)]));
    await untilCalled('free');
    await edit('DRWorkflow', inner, { actions: [call('fixed')] });
    recorder.release('/free');
    expect([(await stack.ended(run)).status.phase, countCalls('before', 'fixed')]).toEqual([
      'Succeeded',
      [0, 1],
    ]);
  });
});
