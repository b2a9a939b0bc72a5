/** Operations whose host, workflow or run is lost, and what is reported in the meantime (T7, T16). */
import { afterAll, beforeAll, describe, it } from 'vitest';
import {
  applyEnd,
  begun,
  planEnd,
  planned,
  startScriptedTerraform,
  mergeRunUpdates,
} from '../../support/scripted-terraform.js';
import type { ScriptedTerraform } from '../../support/scripted-terraform.js';
import { servers } from '../../support/servers.js';

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const old = (): string => new Date(Date.now() - 60_000).toISOString();
const runs = async (workflowId: string): Promise<number> => {
  let count = 0;
  for await (const _ of scripted.client.workflow.list({ query: `WorkflowId = '${workflowId}'` })) count += 1;
  return count;
};

describe.concurrent('an operation', () => {
  it('is retried until a full host accepts it [T2.5]', async ({ expect }) => {
    let tried = 0;
    const run = await scripted.run({
      pin: { type: 'plan_only' },
      start: () => ((tried += 1) < 4 ? { kind: 'full', message: 'four engines run here' } : undefined),
    });
    await run.until('it waits', ({ progress }) => progress?.waiting?.reason === 'HostFull');
    expect(await run.result()).toMatchObject({ phase: 'success' });
    expect(tried).toBe(4);
  });

  it('fails its run with the reason if it is rejected [T4.1]', async ({ expect }) => {
    const run = await scripted.run({
      start: () => ({ kind: 'refused', reason: 'EngineNotFound', message: 'no terraform here' }),
    });
    expect(await run.result()).toMatchObject({ phase: 'failed', reason: 'EngineNotFound' });
  });

  it('keeps its phase and slot while its runner is silent, and continues when the runner returns [T7.5]', async ({
    expect,
  }) => {
    const run = await scripted.run({
      held: ['apply'],
      pin: { autoApply: true, notifications: [{ name: 'ops', events: ['attention_required'] }] },
    });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying', heartbeatAt: old() });
    const silent = await run.until(
      'it is silent',
      ({ progress }) => progress?.waiting?.reason === 'HostSilent',
    );
    expect(silent.progress).toMatchObject({
      phase: 'running',
      waiting: { message: expect.stringContaining('host "box"') },
    });
    const reminders = () =>
      mergeRunUpdates(run.recording).events?.filter(({ reason }) => reason === 'HostSilent').length ?? 0;
    await run.until('a reminder', () => reminders() > 1);
    apply.report({ ...begun() });
    await run.until(
      'it is back',
      ({ progress }) => progress?.stage === 'applying' && progress.waiting === undefined,
    );
    apply.end(applyEnd({ phase: 'applied' }));
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(run.recording.events.filter((event) => event.startsWith('tell ops'))).toEqual([
      'tell ops attention_required HostSilent',
    ]);
  });

  it('reports each problem of its pod until the pod starts, and asks for attention once [T7.2]', async ({
    expect,
  }) => {
    const run = await scripted.run({
      held: ['plan-1'],
      pin: { type: 'plan_only', notifications: [{ name: 'ops', events: ['attention_required'] }] },
    });
    const plan = await run.operation('plan-1');
    for (const podProblem of ['Unschedulable', 'ImagePullBackOff']) {
      plan.report({ podProblem, heartbeatAt: old() });
      await run.until(
        podProblem,
        ({ progress }) =>
          progress?.waiting?.reason === 'PodNotStarted' && progress.waiting.message === podProblem,
      );
    }
    plan.report(begun());
    await run.until('it has started', ({ progress }) => progress?.waiting === undefined);
    plan.end(planned());
    expect(await run.result()).toMatchObject({ phase: 'success' });
    expect(run.recording.events.filter((event) => /^(start|tell) /.test(event))).toEqual([
      'start plan-1',
      'tell ops attention_required PodNotStarted',
    ]);
  });

  it('is started again on any host if it was only prepared on a silent host [T16.2]', async ({ expect }) => {
    const run = await scripted.run({ pin: { type: 'plan_only' }, held: ['plan-1'] });
    const plan = await run.operation('plan-1');
    plan.report({ heartbeatAt: old() });
    await run.until(
      'another start',
      () => run.recording.events.filter((event) => event === 'start plan-1').length > 1,
    );
    plan.report(begun());
    plan.end(planned());
    expect(await run.result()).toMatchObject({ phase: 'success' });
  });

  it('continues as new when its history grows long [T17.1]', async ({ expect }) => {
    const run = await scripted.run({ pin: { type: 'plan_only' }, held: ['plan-1'] });
    const plan = await run.operation('plan-1');
    const busy = setInterval(() => {
      plan.report(begun());
    }, 5);
    try {
      await run.until('the operation is updated', () => plan.news.revision > 1);
      for (let i = 0; i < 900 && (await runs(`${run.handle.workflowId}/plan-1`)) < 2; i += 1)
        await new Promise((resolve) => setTimeout(resolve, 100));
      expect(await runs(`${run.handle.workflowId}/plan-1`)).toBeGreaterThan(1);
    } finally {
      clearInterval(busy);
    }
    plan.end(planned());
    expect(await run.result()).toMatchObject({ phase: 'success' });
  });

  it('is tracked through its record if its workflow is terminated [T16.3]', async ({ expect }) => {
    const run = await scripted.run({ pin: { type: 'plan_only' }, held: ['plan-1'] });
    const plan = await run.operation('plan-1');
    plan.report(begun());
    await run.until('it plans', ({ progress }) => progress?.host === 'box');
    await scripted.client.workflow.getHandle(`${run.handle.workflowId}/plan-1`).terminate();
    plan.report({ step: 'saving_plan' });
    await run.until('the new stage is reported', ({ progress }) => progress?.stage === 'saving_plan');
    plan.end(planEnd({ phase: 'failed', reason: 'PlanFailed', message: 'no' }));
    expect(await run.result()).toMatchObject({ phase: 'failed', reason: 'PlanFailed' });
  });

  it('continues when its run is reset, and the reset run tracks it [T16.3]', async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true }, held: ['apply'] });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until('it applies', ({ progress }) => progress?.stage === 'applying');
    const { workflowService } = scripted.client;
    const execution = { workflowId: run.handle.workflowId, runId: (await run.handle.describe()).runId };
    const { history } = await workflowService.getWorkflowExecutionHistory({
      namespace: servers.temporalNamespace,
      execution,
    });
    const at = history?.events?.find((event) => Boolean(event.workflowTaskCompletedEventAttributes));
    await workflowService.resetWorkflowExecution({
      namespace: servers.temporalNamespace,
      workflowExecution: execution,
      reason: 'test',
      requestId: run.uid,
      workflowTaskFinishEventId: at?.eventId ?? null,
    });
    const again = scripted.client.workflow.getHandle(run.handle.workflowId);
    const isFollowed = async (): Promise<boolean> =>
      ((await again.describe()).raw.pendingActivities ?? []).some(
        ({ activityType }) => activityType?.name === 'tfWatchRecord',
      );
    for (let i = 0; i < 900 && !(await isFollowed()); i += 1)
      await new Promise((resolve) => setTimeout(resolve, 50));
    apply.end(applyEnd({ phase: 'applied' }));
    expect(await again.result()).toMatchObject({ phase: 'applied' });
    expect(run.recording.events.filter((event) => event === 'start apply')).toHaveLength(1);
  });
});

it('an operation is watched from the main queue while its host has no worker, and resumes when one returns [T16.1]', async ({
  expect,
}) => {
  const run = await scripted.run({ held: ['apply'], pin: { autoApply: true } });
  const apply = await run.operation('apply');
  apply.report({ ...begun(), step: 'restoring_plan' });
  await run.until('it prepares', ({ progress }) => progress?.stage === 'restoring_plan');
  await scripted.stopHost();
  apply.report({ ...begun(), step: 'applying' });
  await run.until('the record is watched', ({ progress }) => progress?.stage === 'applying');
  await scripted.startHost();
  apply.report({ ...begun(), step: 'saving_state' });
  await run.until('the run continues', ({ progress }) => progress?.stage === 'saving_state');
  apply.end(applyEnd({ phase: 'applied' }));
  expect(await run.result()).toMatchObject({ phase: 'applied' });
});
