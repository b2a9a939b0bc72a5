/** Nested plans on real servers. A nested run is an execution that can be inspected, cancelled and reverted. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../api/core/group.js';
import type { Action, DRPlanExecution, PlanAction } from '../../api/plan/types.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { actionAt, condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('nested'), startRecorder()]);
});
afterAll(async () => {
  await recorder.close();
  await stack.close();
});

const nested = (
  name: string,
  plan: Partial<PlanAction> & { name: string },
  more: Partial<Action> = {},
): Action => ({
  name,
  type: 'Plan',
  plan,
  ...more,
});
const call = (name: string, path: string, more: Partial<Action> = {}): Action =>
  http(name, `${recorder.url}/${path}`, {
    rollback: { http: { url: `${recorder.url}/${path}-undo`, method: 'POST' } },
    retryPolicy: { limit: 0 },
    ...more,
  });
const keyOf = (name: string) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlanExecution',
  namespace: stack.namespace,
  name,
});
const refOf = (execution: DRPlanExecution, action = 0) =>
  actionAt(execution, 0, 0, action)?.outputs?.planExecutionRef;

/** Returns the nested execution once the action's status refers to it. */
async function waitForChild(parent: DRPlanExecution, action = 0): Promise<DRPlanExecution> {
  const seen = await stack.until(parent, (now) => refOf(now, action) !== undefined);
  return stack.get({ metadata: { name: refOf(seen, action)?.name ?? '' } } as DRPlanExecution);
}
const cancel = (execution: DRPlanExecution) =>
  stack.kube.patch(
    keyOf(execution.metadata.name),
    { metadata: { annotations: { [ANNOTATIONS.cancel]: 'true' } } },
    { kind: 'merge' },
  );

/** Creates an inner plan with these actions and an outer plan that runs it. Their names share a prefix. */
async function createNestedPlans(inner: Action[], action: Partial<Action> = {}, after: Action[] = []) {
  const prefix = unique('p');
  await stack.simplePlan(`${prefix}-inner`, inner);
  await stack.simplePlan(`${prefix}-outer`, [nested('inner', { name: `${prefix}-inner` }, action), ...after]);
  return { stem: prefix, inner: `${prefix}-inner`, outer: `${prefix}-outer` };
}
const slow = (path: string, more: Partial<Action> = {}) => call('slow', `${path}?delay=20000`, more);

describe('a nested plan', () => {
  it("runs in its own execution, with the parent's requester and parameters, and is reverted with the parent [S3.58]", async () => {
    const prefix = unique('ok');
    await stack.simplePlan(
      `${prefix}-inner`,
      [
        call('call', `${prefix}-{{ .params.site }}`),
        { name: 'settle', type: 'Wait', wait: { duration: '10ms' } },
      ],
      { workflow: { parameters: [{ name: 'site' }] } },
    );
    await stack.simplePlan(
      `${prefix}-outer`,
      [
        nested('inner', {
          name: '{{ .params.which }}-inner',
          params: [{ name: 'site', value: 'to-{{ .params.site }}' }],
        }),
        call('after', `${prefix}-after/{{ .outputs.inner.planExecutionRef.name }}`),
      ],
      {
        plan: {
          globalParams: [
            { name: 'site', value: 'b' },
            { name: 'which', value: prefix },
          ],
        },
      },
    );
    const outer = await stack.kube.as({ user: 'alice', groups: ['system:masters'] }).create<DRPlanExecution>({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      metadata: { name: `${prefix}-run`, namespace: stack.namespace },
      spec: { planRef: `${prefix}-outer`, operationType: 'Execute', runMode: 'Emergency' },
    });
    const ended = await stack.ended(outer);
    expect(ended.status?.phase).toBe('Succeeded');
    const child = await waitForChild(ended);
    expect(child.metadata.name.length).toBeLessThanOrEqual(63);
    expect(child).toMatchObject({
      metadata: {
        ownerReferences: [{ name: outer.metadata.name, uid: outer.metadata.uid, controller: true }],
        labels: { [LABELS.execution]: outer.metadata.uid, [LABELS.action]: '0.0.0' },
        annotations: { [ANNOTATIONS.requestedBy]: 'alice' },
      },
      spec: {
        planRef: `${prefix}-inner`,
        operationType: 'Execute',
        runMode: 'Emergency',
        params: [{ name: 'site', value: 'to-b' }],
      },
      status: { phase: 'Succeeded' },
    });
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({
      phase: 'Succeeded',
      message: `execution "${child.metadata.name}" of plan "${prefix}-inner" succeeded`,
      outputs: { planExecutionRef: { uid: child.metadata.uid, phase: 'Succeeded', plan: `${prefix}-inner` } },
    });
    expect(recorder.effects(`/${prefix}-to-b`)).toBe(1);
    expect(recorder.of(`/${prefix}-after/${child.metadata.name}`)).toHaveLength(1);
    expect((await stack.getPlan(`${prefix}-inner`)).status?.phase).toBe('Executed');

    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status).toMatchObject({ phase: 'Succeeded' });
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
    const undo = await waitForChild(revert);
    expect(undo).toMatchObject({
      metadata: { ownerReferences: [{ uid: revert.metadata.uid }] },
      spec: { operationType: 'Revert', revertExecutionRef: child.metadata.name },
      status: { phase: 'Succeeded' },
    });
    expect(recorder.effects(`/${prefix}-to-b-undo`)).toBe(1);
    expect((await stack.getPlan(`${prefix}-inner`)).status?.phase).toBe('Ready');
    // Newest first: the action after the nested plan is undone before it.
    const undone = recorder.requests.map(({ path }) => path).filter((path) => path.endsWith('-undo'));
    expect(undone).toEqual([`/${prefix}-after/${child.metadata.name}-undo`, `/${prefix}-to-b-undo`]);
  });

  it('fails the parent with the reason and a describe command, and its changes can be reverted', async () => {
    const { stem: prefix, outer } = await createNestedPlans([
      call('done', 'nested-done'),
      call('bad', 'nested-bad?status=400'),
    ]);
    const ended = await stack.ended(await stack.execute(outer));
    const child = await waitForChild(ended);
    expect(ended.status?.phase).toBe('Failed');
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'PlanFailed', effect: 'Done' });
    const message = actionAt(ended, 0, 0, 0)?.message ?? '';
    expect(message).toContain(
      `execution "${child.metadata.name}" of plan "${prefix}-inner" failed: StageFailed`,
    );
    expect(message).toContain(`drover describe ${child.metadata.name} -n ${stack.namespace}`);
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status?.phase).toBe('Succeeded');
    expect(recorder.of('/nested-done-undo')).toHaveLength(1);
  });

  it('that is in use fails the action, and changes nothing', async () => {
    const { inner, outer } = await createNestedPlans([slow('busy')]);
    const holder = await stack.execute(inner);
    await stack.until(holder, (now) => now.status?.phase === 'Running');
    const ended = await stack.ended(await stack.execute(outer));
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'PlanBusy', effect: 'None' });
    expect(actionAt(ended, 0, 0, 0)?.message).toContain(holder.metadata.name);
    await cancel(holder);
  });

  it('is undone by onFailure: Rollback too', async () => {
    const prefix = unique('back');
    await stack.simplePlan(`${prefix}-inner`, [call('call', `${prefix}`)]);
    await stack.simplePlan(
      `${prefix}-outer`,
      [nested('inner', { name: `${prefix}-inner` }), call('bad', `${prefix}-bad?status=400`)],
      { plan: { onFailure: 'Rollback' } },
    );
    const ended = await stack.ended(await stack.execute(`${prefix}-outer`));
    expect(condition(ended, 'RolledBack')).toMatchObject({ status: 'True' });
    expect(recorder.effects(`/${prefix}-undo`)).toBe(1);
    expect((await stack.getPlan(`${prefix}-inner`)).status?.phase).toBe('Ready');
  });

  it('can be the rollback of another action', async () => {
    const prefix = unique('by');
    await stack.simplePlan(`${prefix}-inner`, [call('call', `${prefix}-inner`)]);
    await stack.simplePlan(`${prefix}-outer`, [
      call('call', prefix, { rollback: { type: 'Plan', plan: { name: `${prefix}-inner` } } }),
    ]);
    const ended = await stack.ended(await stack.execute(`${prefix}-outer`));
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status).toMatchObject({ phase: 'Succeeded' });
    expect(recorder.effects(`/${prefix}-inner`)).toBe(1);
    expect(await waitForChild(revert)).toMatchObject({ spec: { operationType: 'Execute' } });
  });
});

it('a nested plan can be a rollback hook, and runs once per revert', async () => {
  const prefix = unique('hook');
  await stack.simplePlan(`${prefix}-inner`, [call('call', `${prefix}-inner`)]);
  await stack.simplePlan(`${prefix}-outer`, [
    call('call', prefix),
    nested('before', { name: `${prefix}-inner` }, { hookType: 'pre-rollback' }),
  ]);
  for (const times of [1, 2]) {
    const ended = await stack.ended(await stack.execute(`${prefix}-outer`));
    expect(actionAt(ended, 0, 0, 1)).toMatchObject({ phase: 'Skipped', reason: 'OtherMode' });
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status).toMatchObject({ phase: 'Succeeded' });
    expect(recorder.effects(`/${prefix}-inner`)).toBe(times);
    expect(recorder.effects(`/${prefix}-undo`)).toBe(times);
    const hook = await waitForChild(revert, 1);
    expect(hook).toMatchObject({
      metadata: { ownerReferences: [{ uid: revert.metadata.uid }] },
      spec: { operationType: 'Execute', mode: 'Rollback' },
    });
  }
});

describe('a running nested plan', () => {
  const running = async (action: Partial<Action> = {}) => {
    const path = unique('stop');
    const plans = await createNestedPlans([call('first', `${path}-first`), slow(path)], action);
    const outer = await stack.execute(plans.outer);
    const child = await waitForChild(outer);
    await poll(
      () => Promise.resolve(recorder.of(`/${path}`).length),
      (count) => count === 1,
    );
    return { ...plans, path, execution: outer, child };
  };

  it('is cancelled with its parent, finishes before it, and can be reverted [S3.58]', async () => {
    const { execution, child, path } = await running();
    await cancel(execution);
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Cancelled');
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'Cancelled', effect: 'Done' });
    const stopped = await stack.get(child);
    expect(stopped.status).toMatchObject({
      phase: 'Cancelled',
      cancelRequest: { requestedBy: `DRPlanExecution ${stack.namespace}/${execution.metadata.name}` },
    });
    expect(Date.parse(stopped.status?.completionTime ?? '')).toBeLessThanOrEqual(
      Date.parse(ended.status?.completionTime ?? ''),
    );
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status?.phase).toBe('Succeeded');
    expect(recorder.of(`/${path}-first-undo`)).toHaveLength(1);
  });

  it('is cancelled at the timeout of its action', async () => {
    const { execution, child } = await running({ timeout: '3s' });
    const ended = await stack.ended(execution);
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'Timeout' });
    expect(actionAt(ended, 0, 0, 0)?.message).toContain('timed out after 3s');
    expect((await stack.get(child)).status?.phase).toBe('Cancelled');
  });

  it('continues its rollback when the parent is cancelled, until the cancellation is forced [S3.58]', async () => {
    const prefix = unique('force');
    await stack.simplePlan(
      `${prefix}-inner`,
      [
        call('done', `${prefix}-done`, {
          rollback: { http: { url: `${recorder.url}/${prefix}-undo?delay=60000`, method: 'POST' } },
        }),
        call('bad', `${prefix}-bad?status=400`),
      ],
      { plan: { onFailure: 'Rollback' } },
    );
    await stack.simplePlan(`${prefix}-outer`, [nested('inner', { name: `${prefix}-inner` })]);
    const outer = await stack.execute(`${prefix}-outer`);
    const child = await waitForChild(outer);
    await poll(
      () => Promise.resolve(recorder.of(`/${prefix}-undo`).length),
      (count) => count > 0,
      60_000,
    );
    await cancel(outer);
    const cancelled = await stack.until(child, (now) => now.status?.cancelRequest !== undefined, 60_000);
    expect(cancelled.status?.phase).toBe('Running');
    const { workflowId = '' } = (await stack.get(outer)).status?.temporal ?? {};
    await stack.temporal.workflow.getHandle(workflowId).signal('cancel', { force: true });
    // It finishes long before the undo would.
    const stopped = await stack.ended(child);
    expect(condition(stopped, 'RolledBack')).toMatchObject({ status: 'False' });
    expect((await stack.ended(outer)).status?.phase).toBe('Cancelled');
  });

  it('is cancelled by the deletion of its parent, and leaves no lock behind [S3.58]', async () => {
    const { execution, child, inner, outer } = await running();
    await stack.kube.delete(keyOf(execution.metadata.name), { propagationPolicy: 'Background' });
    await poll(
      () => stack.kube.get(keyOf(execution.metadata.name)),
      (found) => found === undefined,
    );
    expect((await stack.get(child)).status?.phase).toBe('Cancelled');
    for (const name of [inner, outer]) {
      const plan = await stack.getPlan(name);
      expect(plan.status?.currentExecution).toBeUndefined();
      expect(plan.status?.executionHistory?.[0]?.phase).toBe('Cancelled');
    }
  });

  it('that a user deletes fails the action once its run has finished, and is reverted with its parent [S5.68]', async () => {
    const { execution, child, path } = await running();
    await stack.kube.delete(keyOf(child.metadata.name));
    const ended = await stack.ended(execution);
    const action = actionAt(ended, 0, 0, 0);
    expect(action?.phase).toBe('Failed');
    // The last poll may have happened before or after the execution was deleted.
    expect(['ExecutionDeleted', 'PlanCancelled']).toContain(action?.reason);
    await poll(async () => (await stack.kube.get(keyOf(child.metadata.name))) === undefined);
    const revert = await stack.ended(await stack.revert(ended));
    expect(revert.status?.phase).toBe('Succeeded');
    expect(recorder.of(`/${path}-first-undo`)).toHaveLength(1);
  });

  it('that was reverted manually is not undone again', async () => {
    const { outer } = await createNestedPlans([call('first', 'by-hand')]);
    const ended = await stack.ended(await stack.execute(outer));
    await stack.ended(await stack.revert(await waitForChild(ended)));
    const revert = await stack.ended(await stack.revert(ended));
    expect(actionAt(revert, 0, 0, 0)).toMatchObject({ phase: 'Skipped', reason: 'AlreadyUndone' });
    expect(condition(revert, 'FullyReverted')?.status).toBe('True');
  });
});

describe('chains of nested plans', () => {
  const chain = (plan: string, next: string) =>
    stack.workflow(plan, { actions: [nested('next', { name: next })] });
  const create = (name: string, workflow = name) =>
    stack.create({
      apiVersion: API_VERSION,
      kind: 'DRPlan',
      metadata: { name, namespace: stack.namespace },
      spec: { stages: [{ name: 's', workflows: [{ workflowRef: { name: workflow } }] }] },
    });
  const ready = (name: string, status: 'True' | 'False') =>
    poll(
      () => stack.getPlan(name),
      (plan) => condition(plan, 'Ready')?.status === status,
    );

  it('are Invalid until the nested plan exists, and block its deletion', async () => {
    const prefix = unique('late');
    await chain(`${prefix}-a`, `${prefix}-b`);
    await create(`${prefix}-a`);
    const before = await ready(`${prefix}-a`, 'False');
    expect(condition(before, 'Ready')).toMatchObject({ reason: 'NestedPlanNotFound' });
    await stack.simplePlan(`${prefix}-b`, [call('call', prefix)]);
    await ready(`${prefix}-a`, 'True');
    const key = { apiVersion: API_VERSION, kind: 'DRPlan', namespace: stack.namespace, name: `${prefix}-b` };
    await expect(stack.kube.delete(key)).rejects.toThrow(`is run by an action of DRPlan "${prefix}-a"`);
    await stack.kube.delete({ ...key, name: `${prefix}-a` });
    await poll(
      () => stack.kube.delete(key).catch((error: unknown) => error),
      (result) => result === true,
    );
  });

  it('are rejected if they form a cycle, and become Invalid if a workflow change creates one [S3.58]', async () => {
    const prefix = unique('ring');
    await stack.simplePlan(`${prefix}-c`, [call('call', prefix)]);
    await chain(`${prefix}-b`, `${prefix}-c`);
    await create(`${prefix}-b`);
    await ready(`${prefix}-b`, 'True');
    await chain(`${prefix}-a`, `${prefix}-b`);
    await create(`${prefix}-a`);
    await ready(`${prefix}-a`, 'True');
    await chain(`${prefix}-back`, `${prefix}-a`);
    await expect(create(`${prefix}-d`, `${prefix}-back`)).resolves.toBeDefined();
    const workflow = {
      apiVersion: API_VERSION,
      kind: 'DRWorkflow',
      namespace: stack.namespace,
      name: `${prefix}-c`,
    };
    const actions = [nested('next', { name: `${prefix}-a` })];
    await stack.kube.patch(workflow, { spec: { actions } }, { kind: 'merge' });
    for (const name of ['a', 'b', 'c']) {
      const plan = await ready(`${prefix}-${name}`, 'False');
      expect(condition(plan, 'Ready')).toMatchObject({ reason: 'PlanCycle' });
    }
    expect(condition(await stack.getPlan(`${prefix}-a`), 'Ready')?.message).toContain(
      `${prefix}-a → ${prefix}-b → ${prefix}-c → ${prefix}-a`,
    );
    await expect(create(`${prefix}-c2`, `${prefix}-c`)).rejects.toThrow('a plan cannot contain itself');
    await stack.kube.patch(workflow, { spec: { actions: [call('call', prefix)] } }, { kind: 'merge' });
    for (const name of ['a', 'b', 'c']) await ready(`${prefix}-${name}`, 'True');
  });

  it('run five levels deep but not six, even with names from parameters [S3.58]', async () => {
    const prefix = unique('deep');
    const levels = [0, 1, 2, 3, 4, 5, 6];
    // The name comes from an execution parameter, so the depth is known only at run time.
    for (const level of levels.slice(0, -1)) {
      await stack.simplePlan(
        `${prefix}-${level}`,
        [
          nested('next', {
            name: '{{ .params.stem }}-' + String(level + 1),
            params: [{ name: 'stem', value: '{{ .params.stem }}' }],
          }),
        ],
        { workflow: { parameters: [{ name: 'stem' }] } },
      );
    }
    await stack.simplePlan(`${prefix}-6`, [call('call', prefix)], {
      workflow: { parameters: [{ name: 'stem' }] },
    });
    const params = [{ name: 'stem', value: prefix }];
    const fits = await stack.ended(await stack.execute(`${prefix}-1`, { params }));
    expect(fits.status?.phase).toBe('Succeeded');
    await stack.ended(await stack.revert(fits));
    const deep = await stack.ended(await stack.execute(`${prefix}-0`, { params }));
    expect(deep.status?.phase).toBe('Failed');
    expect(deep.status?.message).toContain('at most 5 are allowed');
    expect(recorder.effects(`/${prefix}`)).toBe(1);
  });

  it('fail if a parameter refers back to a running plan', async () => {
    const prefix = unique('loop');
    await stack.simplePlan(prefix, [nested('self', { name: '{{ .params.next }}' })], {
      workflow: { parameters: [{ name: 'next' }] },
    });
    const ended = await stack.ended(
      await stack.execute(prefix, { params: [{ name: 'next', value: prefix }] }),
    );
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({ phase: 'Failed', reason: 'PlanCycle', effect: 'None' });
  });
});

it('only the bridge can mark an execution as nested in another', async () => {
  await stack.simplePlan('forged', [slow('forged')]);
  const execution = await stack.create<DRPlanExecution>({
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name: unique('forged'),
      namespace: stack.namespace,
      annotations: { [ANNOTATIONS.nestedIn]: '{}', [ANNOTATIONS.key]: 'x' },
    },
    spec: { planRef: 'forged', operationType: 'Execute' },
  });
  expect(execution.metadata.annotations).not.toHaveProperty([ANNOTATIONS.nestedIn]);
  expect(execution.metadata.annotations).not.toHaveProperty([ANNOTATIONS.key]);
  await cancel(execution);
});
