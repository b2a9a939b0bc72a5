/** A Terraform run from its turn to its end: the order of its steps and what it reports. */
import { ApplicationFailure } from '@temporalio/common';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { taskQueues } from '../../../workflows/core/contract.js';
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

const APPROVE = () =>
  ({ kind: 'answer', answer: 'approve', user: 'bob', at: 'now', permitted: true }) as const;

const refuse = (type: string): never => {
  throw ApplicationFailure.nonRetryable('no', type);
};

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

describe.concurrent('a run', () => {
  it('plans, waits for approval, applies, and releases its slot and turn [T4.1] [T4.2] [T4.3]', async ({
    expect,
  }) => {
    const run = await scripted.run({
      held: ['apply'],
      confirm: APPROVE,
      pin: { notifications: [{ name: 'ops', events: ['approval_required', 'task_completed'] }] },
    });
    const waiting = await run.until(
      'approval is requested',
      ({ progress }) => progress?.phase === 'apply_pending',
    );
    expect(waiting).toMatchObject({
      progress: { stage: 'apply_pending', waiting: { reason: 'ApprovalRequired' } },
      plan: { changesAdd: 1, changesChange: 0, changesDestroy: 1, planDigest: 'd1gest' },
      resources: { rows: [{ resourceAddress: 'a.one', applyStatus: 'pending' }, {}] },
    });
    expect(Date.parse(waiting.plan?.approveBy ?? '')).toBeGreaterThan(Date.now());
    expect(await run.request('1')).toMatchObject({ kind: 'done' });
    const apply = await run.operation('apply');
    apply.report({
      ...begun(),
      step: 'applying',
      moves: [{ address: 'a.one', action: 'create', status: 'completed' }],
    });
    await run.until(
      'a resource change completes',
      ({ progress, resources }) =>
        progress?.stage === 'applying' && resources?.rows[0]?.applyStatus === 'completed',
    );
    apply.end(
      applyEnd(
        { phase: 'applied' },
        { state: { serial: 1, lineage: 'l', resourceCount: 1 }, outputs: { a: '1' } },
      ),
    );
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(mergeRunUpdates(run.recording)).toMatchObject({
      progress: {
        phase: 'applied',
        stage: 'saving_state',
        reason: 'Applied',
        host: 'box',
        engineVersion: 'terraform 1.11.4',
      },
      resources: { rows: [{ applyStatus: 'completed' }, { applyStatus: 'completed' }] },
      answers: [{ user: 'bob', answer: 'approve' }],
      stateSaved: true,
      outputs: { a: '1' },
    });
    const { events } = run.recording;
    const order = ['enqueue', 'pin', 'slot', 'fetch', 'start plan-1', 'start apply', 'slot free', 'released'];
    expect(events.filter((event) => order.includes(event))).toEqual(order);
    expect(events).toContain('tell ops approval_required');
    const reasons = mergeRunUpdates(run.recording).events?.map(({ reason }) => reason);
    expect(reasons).toEqual(expect.arrayContaining(['ApplyPending', 'RequestDone', 'Applied']));
  });

  it("applies automatically with the bridge's permit if autoApply is set [T6.6]", async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true } });
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(run.recording.events).toContain('auto permit');
    expect(run.recording.updates.some(({ progress }) => progress?.phase === 'apply_pending')).toBe(false);
  });

  it('waits for a user if an acknowledgment is required [T6.6]', async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true }, permit: 'waits', confirm: APPROVE });
    const { progress } = await run.until('it waits', (whole) => whole.progress?.phase === 'apply_pending');
    expect(progress?.waiting?.message).toContain('something is in doubt');
    await run.request('1');
    expect(await run.result()).toMatchObject({ phase: 'applied' });
  });

  it('finishes if the plan has no changes [T4.1]', async ({ expect }) => {
    const run = await scripted.run({
      ends: { 'plan-1': planned({ hasChanges: false, resources: [], resourceCount: 0 }) },
    });
    expect(await run.result()).toMatchObject({ phase: 'planned_and_finished', reason: 'NoChanges' });
    expect(run.recording.events).toContain('slot free');
    expect(run.recording.events).not.toContain('start apply');
  });

  it('of type plan_only takes no slot and succeeds regardless of changes [T4.1]', async ({ expect }) => {
    const run = await scripted.run({ pin: { type: 'plan_only' } });
    expect(await run.result()).toMatchObject({ phase: 'success' });
    expect(mergeRunUpdates(run.recording).progress).toMatchObject({ phase: 'success', stage: 'completed' });
    expect(run.recording.events).toEqual(['enqueue', 'pin', 'fetch', 'start plan-1', 'released']);
  });

  it('of type drift_check calls no tasks and notifies only about new drift [T4.1] [T13.3]', async ({
    expect,
  }) => {
    const drifted = planned({ drifted: ['a.one'], driftedCount: 1, driftDigest: 'of the values' });
    const pin = {
      type: 'drift_check',
      tasks: [
        {
          name: 't',
          stages: ['pre_plan'],
          enforcementLevel: 'mandatory',
          overridable: false,
          timeoutMs: 1,
          maxRunMs: 1,
        },
      ],
      notifications: [{ name: 'ops', events: ['drift_detected'] }],
    } as const;
    const run = await scripted.run({ ends: { 'plan-1': drifted }, pin: pin as never });
    expect(await run.result()).toMatchObject({ phase: 'success', reason: 'Drifted' });
    const { drift } = mergeRunUpdates(run.recording);
    expect(drift).toMatchObject({
      hasDrift: true,
      driftCount: 1,
      resources: ['a.one'],
      digest: 'of the values',
    });
    expect(run.recording.events).toContain('tell ops drift_detected');
    const again = await scripted.run({
      ends: { 'plan-1': drifted },
      pin: { ...pin, knownDrift: drift?.digest ?? '' } as never,
    });
    await again.result();
    expect(again.recording.events).toEqual(['enqueue', 'pin', 'fetch', 'start plan-1', 'released']);
  });

  it('fails with the fetch or plan error and releases the slot [T4.1] [T3.4]', async ({ expect }) => {
    const refused = { kind: 'refused', reason: 'FetchFailed', message: 'no such host' } as const;
    const unfetched = await scripted.run({ fetch: () => Promise.resolve(refused) });
    expect(await unfetched.result()).toMatchObject({
      phase: 'failed',
      reason: 'FetchFailed',
      message: 'no such host',
    });
    expect(unfetched.recording.events).toContain('slot free');
    const broken = await scripted.run({
      ends: { 'plan-1': planEnd({ phase: 'failed', reason: 'PlanFailed', message: 'main.tf:3: no' }) },
    });
    expect(await broken.result()).toMatchObject({
      phase: 'failed',
      reason: 'PlanFailed',
      message: 'main.tf:3: no',
    });
    expect(mergeRunUpdates(broken.recording).progress).toMatchObject({ phase: 'failed', stage: 'planning' });
  });

  it('retries a lost plan twice, then fails with PlanLost [T7.4]', async ({ expect }) => {
    const lost = planEnd({ phase: 'lost', message: 'dead' });
    const twice = await scripted.run({ pin: { autoApply: true }, ends: { 'plan-1': lost, 'plan-2': lost } });
    expect(await twice.result()).toMatchObject({ phase: 'applied' });
    expect(twice.recording.events).toContain('start plan-3');
    const never = await scripted.run({ ends: { 'plan-1': lost, 'plan-2': lost, 'plan-3': lost } });
    expect(await never.result()).toMatchObject({ phase: 'failed', reason: 'PlanLost' });
    expect(mergeRunUpdates(never.recording).progress?.message).toContain('the last time: dead');
    expect(never.recording.events).not.toContain('start plan-4');
  });

  it("fails with its apply's error and reports a partial apply [T4.1] [T8.7]", async ({ expect }) => {
    const run = await scripted.run({
      pin: { autoApply: true },
      ends: {
        apply: applyEnd({ phase: 'failed', reason: 'ApplyFailed', message: 'quota', isPartial: true }),
      },
    });
    expect(await run.result()).toMatchObject({ phase: 'failed', reason: 'ApplyFailed' });
    expect(mergeRunUpdates(run.recording).progress).toMatchObject({ partial: true, message: 'quota' });
  });

  it('ends as apply_unknown if the outcome is unknown, and creates a reconcile run [T8.8] [T8.9]', async ({
    expect,
  }) => {
    const inDoubt = [{ address: 'a.one', action: 'create', why: 'noEnd', id: 'i-1' }] as const;
    const run = await scripted.run({
      pin: { autoApply: true },
      ends: {
        apply: applyEnd(
          { phase: 'apply_unknown', reason: 'EngineKilled', message: 'killed' },
          { inDoubt: [...inDoubt], inDoubtCount: 1 },
        ),
      },
    });
    expect(await run.result()).toMatchObject({ phase: 'apply_unknown', reason: 'EngineKilled' });
    expect(mergeRunUpdates(run.recording)).toMatchObject({
      inDoubt: [{ address: 'a.one', action: 'create', id: 'i-1' }],
      resources: { rows: [{ resourceAddress: 'a.one', applyStatus: 'unknown' }, { applyStatus: 'pending' }] },
    });
    const kept = run.recording.events.indexOf('slot kept');
    expect(kept).toBeGreaterThan(0);
    expect(run.recording.events.indexOf('create reconcile')).toBeGreaterThan(kept);
  });

  it('creates its follow-up runs, except for triggers that are disabled for it [T12.3] [T12.4]', async ({
    expect,
  }) => {
    const run = await scripted.run({
      held: ['apply'],
      pin: {
        autoApply: true,
        triggers: [
          { name: 'on', target: 'app' },
          { name: 'off', target: 'app' },
          { name: 'bad', target: 'app' },
        ],
      },
      confirm: (id) =>
        id === 'late'
          ? { kind: 'trigger', name: 'on', isOn: false, user: 'ann', at: 'now' }
          : { kind: 'trigger', name: 'off', isOn: false, user: 'ann', at: 'now' },
      create: (create) =>
        create.kind === 'trigger' && create.trigger === 'bad'
          ? { kind: 'refused', reason: 'Cycle', message: 'a -> b -> a' }
          : { kind: 'created', name: 'app-trg', uid: 'u', target: 'app' },
    });
    const apply = await run.operation('apply');
    expect(await run.request('off')).toMatchObject({ kind: 'done' });
    apply.end(applyEnd({ phase: 'applied' }));
    await run.result();
    expect(mergeRunUpdates(run.recording).triggers).toMatchObject([
      { name: 'on', status: 'triggered', targetRun: 'app-trg' },
      { name: 'off', status: 'skipped', temporarilyDisabled: true, disabledBy: 'ann' },
      { name: 'bad', status: 'failed', errorMessage: 'Cycle: a -> b -> a' },
    ]);
    const { events } = run.recording;
    expect(events.indexOf('create trigger on')).toBeGreaterThan(events.indexOf('slot free'));
  });

  it('re-enqueues itself until it gets its turn [T3.5]', async ({ expect }) => {
    const run = await scripted.run({ turn: 'test', pin: { type: 'plan_only' } });
    await run.handle.signal('locked', { reason: 'Locked', message: 'audit' });
    const { progress } = await run.until('it waits', (whole) => whole.progress?.waiting?.reason === 'Locked');
    expect(progress).toMatchObject({ phase: 'pending', waiting: { message: 'audit' } });
    await run.until(
      'the run is enqueued again',
      () => run.recording.events.filter((event) => event === 'enqueue').length > 1,
    );
    await run.handle.signal('granted', { run: run.uid });
    expect(await run.result()).toMatchObject({ phase: 'success' });
  });

  it('continues as new during a long wait and still gets its turn [T17.1]', async ({ expect }) => {
    const run = await scripted.run(
      { turn: 'test', pin: { type: 'plan_only' } },
      { maxAsks: 2, times: { enqueue: 200 } },
    );
    const first = (await run.handle.describe()).runId;
    const now = scripted.client.workflow.getHandle(run.handle.workflowId);
    await run.until(
      'the run is enqueued repeatedly',
      () => run.recording.events.filter((event) => event === 'enqueue').length > 4,
    );
    expect((await now.describe()).runId).not.toBe(first);
    await now.signal('granted', { run: run.uid });
    expect(await now.result()).toMatchObject({ phase: 'success' });
  });

  it("waits up to the lock timeout while a user's engine holds the lock [T3.3]", async ({ expect }) => {
    const held = {
      kind: 'held',
      by: 'user',
      reason: 'StateHeld',
      message: 'held by eve since noon',
    } as const;
    let attempts = 0;
    const soon = await scripted.run({
      pin: { autoApply: true },
      grant: () => ((attempts += 1) < 2 ? held : undefined),
    });
    expect(await soon.result()).toMatchObject({ phase: 'applied' });
    const never = await scripted.run({ grant: () => held });
    expect(await never.result()).toMatchObject({
      phase: 'failed',
      reason: 'StateLocked',
      message: held.message,
    });
    expect(never.recording.events).not.toContain('slot free');
  });

  it('notifies its targets once per event and reports the delivery results [T11.1]', async ({ expect }) => {
    const run = await scripted.run({
      pin: {
        autoApply: true,
        notifications: [
          { name: 'ops', events: ['task_created', 'task_planning', 'task_applying', 'task_completed'] },
          { name: 'sec', events: ['task_failed'] },
        ],
      },
      held: ['apply'],
      deliver: () => ({ status: 'failed', responseStatusCode: 500, errorMessage: 'no' }),
    });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until(
      'a delivery',
      ({ notifications }) =>
        notifications?.some(({ event, status }) => event === 'task_applying' && status === 'failed') === true,
    );
    apply.end(applyEnd({ phase: 'applied' }));
    await run.result();
    await run.until('the last notification', () => run.recording.events.includes('tell ops task_completed'));
    expect(run.recording.events.filter((event) => event.startsWith('tell')).toSorted()).toEqual([
      'tell ops task_applying',
      'tell ops task_completed',
      'tell ops task_created',
      'tell ops task_planning',
    ]);
  });

  it('fails with the reason of a permanent server rejection, and reports a slot that it cannot release [T4.1]', async ({
    expect,
  }) => {
    const gone = await scripted.run({ grant: () => refuse('Ended') });
    expect(await gone.result()).toMatchObject({ phase: 'failed', reason: 'Ended' });
    const other = await scripted.run({ pin: { autoApply: true }, release: () => refuse('OtherTurn') });
    expect(await other.result()).toMatchObject({ phase: 'applied' });
    expect(mergeRunUpdates(other.recording).events?.map(({ reason }) => reason)).toContain('NotReleased');
  });

  it.for<[string, object]>([
    ['tfOperation', { operation: 'x-plan-1', place: { mode: 'local' }, times: {} }],
    ['tfTaskStage', { stage: 'pre_plan', tasks: [], times: {} }],
    ['tfNotify', { event: 'task_failed', targets: ['ops'] }],
    [
      'tfSettle',
      {
        workspace: { namespace: 'x', name: 'x', uid: 'x' },
        closed: { run: 'x', name: 'x', workflowId: 'x', how: 'lost' },
      },
    ],
  ])('rejects a child workflow that is started externally: %s', async ([type, extra], { expect }) => {
    const unsealed = await scripted.client.workflow.start(type, {
      workflowId: `stranger-${type}-${Date.now()}`,
      taskQueue: taskQueues(scripted.cluster).worker,
      args: [{ cluster: scripted.cluster, parent: 'x', run: 'x', ...extra }],
    });
    await expect(unsealed.result()).rejects.toMatchObject({ cause: { type: 'NotSealed' } });
  });

  it('fails if it is started manually', async ({ expect }) => {
    const run = await scripted.run({ turn: 'test' }, {});
    const unsealed = await scripted.client.workflow.start('tfRun', {
      workflowId: `stranger-${run.uid}`,
      taskQueue: taskQueues(scripted.cluster).worker,
      args: [
        {
          cluster: scripted.cluster,
          object: { namespace: 'x', name: 'x', uid: 'unknown' },
          workspace: { name: 'w', uid: 'w' },
          type: 'plan_and_apply',
          isReconcile: false,
          createdAt: 'now',
          mirror: { debounceMs: 10, intervalMs: 20 },
        },
      ],
    });
    await expect(unsealed.result()).rejects.toThrow();
    await run.handle.signal('cancel');
    await run.result();
  });
});
