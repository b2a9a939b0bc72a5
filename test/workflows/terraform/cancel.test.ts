/** Cancelling, interrupting and killing a Terraform run in each phase (T15). */
import { CancelledFailure, Context } from '@temporalio/activity';
import { afterAll, beforeAll, describe, it } from 'vitest';
import {
  applyEnd,
  begun,
  pinnedTask,
  planEnd,
  startScriptedTerraform,
  mergeRunUpdates,
} from '../../support/scripted-terraform.js';
import type { ScriptedTerraform, ScriptedTfRun } from '../../support/scripted-terraform.js';
import { servers } from '../../support/servers.js';

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const CANCEL = () => ({ kind: 'cancel', user: 'ann', interrupt: false }) as const;
const waitForStage = (run: ScriptedTfRun, stage: string) =>
  run.until(`it is at ${stage}`, ({ progress }) => progress?.stage === stage);

describe.concurrent('cancelling a run', () => {
  it('ends a queued run immediately and removes it from the queue [T15.1]', async ({ expect }) => {
    const run = await scripted.run({ turn: 'test' });
    await run.until('the run is enqueued', () => run.recording.events.includes('enqueue'));
    await run.handle.signal('cancel', { reason: 'wrong', requestedBy: 'ann' });
    expect(await run.result()).toMatchObject({ phase: 'cancelled', message: 'cancelled by ann: wrong' });
    expect(run.recording.events).toEqual(['enqueue', 'leave']);
  });

  it('cancels its running tasks and ends the run [T15.1]', async ({ expect }) => {
    const run = await scripted.run({
      pin: { tasks: [pinnedTask('scan', 'pre_plan')] },
      tasks: () => 'running',
      confirm: CANCEL,
    });
    await waitForStage(run, 'pre_plan_run_tasks');
    await run.until('the task is called', () => run.recording.events.includes('ask scan pre_plan'));
    expect(await run.request('1')).toMatchObject({ kind: 'done' });
    expect(await run.result()).toMatchObject({ phase: 'cancelled', reason: 'Cancelled' });
    expect(run.recording.events).toContain('cancel tasks pre_plan');
    expect(mergeRunUpdates(run.recording).tasks).toMatchObject([{ name: 'scan', status: 'cancelled' }]);
    expect(run.recording.events).not.toContain('start plan-1');
  });

  it('discards a plan that is waiting for approval [T15.1]', async ({ expect }) => {
    const run = await scripted.run();
    await waitForStage(run, 'apply_pending');
    await run.handle.cancel();
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
    expect(run.recording.events).toContain('slot free');
    expect(run.recording.events).not.toContain('start apply');
  });

  it('cancels a fetch in progress [T15.2]', async ({ expect }) => {
    const run = await scripted.run({
      fetch: async () => {
        const { cancellationSignal, heartbeat } = Context.current();
        while (!cancellationSignal.aborted) {
          heartbeat();
          await new Promise((resolve) => setTimeout(resolve, 50));
        }
        throw new CancelledFailure('cancelled');
      },
    });
    await waitForStage(run, 'fetching');
    await run.handle.signal('cancel');
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
  });

  it('revokes a plan that has not started [T15.2]', async ({ expect }) => {
    const run = await scripted.run({ held: ['plan-1'] });
    await run.operation('plan-1');
    await run.handle.signal('cancel');
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
    expect(run.recording.events).toContain('revoke plan-1: revoked');
    expect(run.recording.events).not.toContain('interrupt plan-1');
  });

  it('does not wait for a host that never accepts the plan [T15.2]', async ({ expect }) => {
    const run = await scripted.run({ start: () => ({ kind: 'full', message: 'two engines run here' }) });
    const { progress } = await run.until(
      'the host is full',
      (whole) => whole.progress?.waiting?.reason === 'HostFull',
    );
    expect(progress?.waiting?.message).toBe('two engines run here');
    await run.handle.signal('cancel');
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
  });

  it('interrupts a running plan, and kills it if it does not stop [T15.2]', async ({ expect }) => {
    const run = await scripted.run({ held: ['plan-1'] });
    const plan = await run.operation('plan-1');
    plan.report({ ...begun(), step: 'planning' });
    await waitForStage(run, 'planning');
    await run.handle.signal('cancel');
    await run.until('a kill', () => run.recording.events.includes('kill plan-1'));
    plan.end(planEnd({ phase: 'cancelled', reason: 'Cancelled', message: 'interrupted' }));
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
    const { events } = run.recording;
    expect(events.filter((event) => event.endsWith('plan-1'))).toEqual([
      'start plan-1',
      'interrupt plan-1',
      'kill plan-1',
    ]);
  });

  it('revokes an apply that is still being prepared [T15.2]', async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true }, held: ['apply'] });
    const apply = await run.operation('apply');
    apply.report({ step: 'restoring_plan' });
    await waitForStage(run, 'restoring_plan');
    await run.handle.signal('cancel');
    expect(await run.result()).toMatchObject({ phase: 'cancelled' });
    expect(run.recording.events).toContain('revoke apply: revoked');
  });

  it('has no effect if the apply starts first [T15.2] [T15.3]', async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true }, held: ['apply'] });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'restoring_plan' });
    await waitForStage(run, 'restoring_plan');
    await run.handle.signal('cancel');
    await run.until(
      'a CancelNeedsInterrupt event',
      ({ events }) => events?.some(({ reason }) => reason === 'CancelNeedsInterrupt') === true,
    );
    apply.end(applyEnd({ phase: 'applied' }));
    expect(await run.result()).toMatchObject({ phase: 'applied' });
  });

  it('requires an interrupt during an apply, and notifies if the engine is slow to stop [T15.3] [T7.7]', async ({
    expect,
  }) => {
    const contexts: unknown[] = [];
    const run = await scripted.run({
      pin: { autoApply: true, notifications: [{ name: 'ops', events: ['attention_required'] }] },
      held: ['apply'],
      confirm: (id, context) => {
        contexts.push(context);
        return id === 'kill'
          ? { kind: 'kill', user: 'ann', reason: 'it hangs' }
          : { kind: 'cancel', user: 'ann', interrupt: id === 'interrupt' };
      },
    });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await waitForStage(run, 'applying');
    expect(await run.request('plain')).toMatchObject({ kind: 'refused', reason: 'CancelNeedsInterrupt' });
    expect(await run.request('interrupt')).toMatchObject({ kind: 'done' });
    apply.report({ isInterrupted: true });
    await run.until('it is stuck', ({ progress }) => progress?.waiting?.reason === 'Stuck');
    await run.until('a notification is sent', () =>
      run.recording.events.includes('tell ops attention_required Stuck'),
    );
    expect(await run.request('kill')).toMatchObject({ kind: 'done' });
    expect(contexts.at(-1)).toMatchObject({
      phase: 'running',
      stage: 'applying',
      operation: { id: `${run.uid}-apply`, interruptedAt: expect.any(String) },
    });
    apply.end(applyEnd({ phase: 'apply_unknown', reason: 'EngineKilled', message: 'killed' }));
    expect(await run.result()).toMatchObject({ phase: 'apply_unknown' });
    expect(run.recording.events.filter((event) => event.startsWith('tell ops'))).toHaveLength(1);
  });

  it('is not needed after applyTimeout interrupts the engine, and a slow stop is reported [T7.7]', async ({
    expect,
  }) => {
    const run = await scripted.run({ pin: { autoApply: true, applyTimeoutMs: 300 }, held: ['apply'] });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until('it is stuck', ({ progress }) => progress?.waiting?.reason === 'Stuck');
    apply.end(applyEnd({ phase: 'failed', reason: 'ApplyTimeout', message: 'too long' }));
    expect(await run.result()).toMatchObject({ phase: 'failed', reason: 'ApplyTimeout' });
  });

  it('is only recorded while the state is being saved [T15.4]', async ({ expect }) => {
    const run = await scripted.run({ pin: { autoApply: true }, held: ['apply'], confirm: CANCEL });
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'saving_state' });
    const { stateSaved } = await waitForStage(run, 'saving_state');
    expect(stateSaved).toBe(false);
    expect(await run.request('1')).toMatchObject({ kind: 'refused', reason: 'CancelTooLate' });
    await run.until('a reminder', ({ events }) => events?.some(({ reason }) => reason === 'Saving') === true);
    apply.end(applyEnd({ phase: 'applied' }, { state: { serial: 1, lineage: 'l', resourceCount: 1 } }));
    expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect(mergeRunUpdates(run.recording).stateSaved).toBe(true);
  });
});
