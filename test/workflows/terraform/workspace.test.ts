/** The order of runs in a workspace, and the handling of lost runs (T3, T16.3). */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { poll, pollFor } from '../../support/poll.js';
import type { QueueView } from '../../../workflows/terraform/contract.js';
import { applyEnd, begun, planned, startScriptedTerraform } from '../../support/scripted-terraform.js';
import type {
  ScriptedTerraform,
  ScriptedTfRun,
  ScriptedWorkspace,
  TfScript,
} from '../../support/scripted-terraform.js';
import { servers } from '../../support/servers.js';

let scripted: ScriptedTerraform;
beforeAll(async () => {
  scripted = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
});
afterAll(() => scripted.close());

const open = async (desired = {}): Promise<ScriptedWorkspace> => {
  const workspace = scripted.workspace();
  await workspace.startEpoch(1, desired);
  return workspace;
};
const second = (n: number): string => `2026-01-01T00:00:${String(n).padStart(2, '0')}Z`;
const add = (
  workspace: ScriptedWorkspace,
  script: TfScript = {},
  input: { createdAt?: string; isReconcile?: boolean } = {},
): Promise<ScriptedTfRun> =>
  scripted.run({ turn: 'workspace', ...script }, { workspaceOf: workspace, ...input });
const waitForEvent = (run: ScriptedTfRun, event: string): Promise<unknown> =>
  pollFor(
    `${event}; saw ${run.recording.events.join(', ')}`,
    () => run.recording.events.includes(event) || undefined,
  );
const queueOf = (workspace: ScriptedWorkspace): Promise<QueueView> => workspace.handle().query('queue');
const waitForQueue = (
  workspace: ScriptedWorkspace,
  what: string,
  test: (waitForQueue: QueueView) => boolean,
): Promise<QueueView> => poll(() => queueOf(workspace), test, { expected: what });
const HELD: TfScript = { pin: { autoApply: true }, held: ['apply'] };

describe.concurrent('a workspace', () => {
  it('grants turns one at a time in creation order, and runs plans concurrently [T3.2]', async ({
    expect,
  }) => {
    const workspace = await open();
    const first = await add(workspace, HELD, { createdAt: second(1) });
    const apply = await first.operation('apply');
    const late = await add(workspace, { pin: { autoApply: true } }, { createdAt: second(9) });
    const early = await add(workspace, { pin: { autoApply: true } }, { createdAt: second(2) });
    const plans = await Promise.all(
      [1, 2, 3].map((n) =>
        add(workspace, { pin: { type: 'plan_only' }, held: ['plan-1'] }, { createdAt: second(4 + n) }),
      ),
    );
    const seen = await waitForQueue(
      workspace,
      'two plans running and three runs waiting',
      ({ planning, waiting }) => planning.length === 2 && waiting.length === 3,
    );
    expect(seen.current?.run).toBe(first.uid);
    expect(seen.waiting.map(({ run }) => run)).toEqual([
      early.uid,
      plans.find(({ uid }) => !seen.planning.some(({ run }) => run === uid))?.uid,
      late.uid,
    ]);
    await late.until('the run reports Queued', ({ progress }) => progress?.waiting?.reason === 'Queued');
    expect(new Set(late.recording.events)).toEqual(new Set(['enqueue']));
    apply.end(applyEnd({ phase: 'applied' }));
    for (const plan of plans) void plan.operation('plan-1').then((operation) => operation.end(planned()));
    await Promise.all([first, early, late, ...plans].map((run) => run.result()));
    expect(workspace.slot.turn).toBe(3);
    expect(Date.parse(early.recording.finish?.progress?.completionTime ?? '')).toBeLessThan(
      Date.parse(late.recording.finish?.progress?.completionTime ?? ''),
    );
    await waitForQueue(
      workspace,
      'the queue is empty',
      ({ current, planning, waiting }) => current === undefined && planning.length + waiting.length === 0,
    );
  });

  it('grants nothing while it is locked, and resumes when it is unlocked [T3.2]', async ({ expect }) => {
    const workspace = await open({ locked: { reason: 'audit' } });
    const run = await add(workspace, { pin: { type: 'plan_only' } });
    const { progress } = await run.until(
      'the run reports Locked',
      (whole) => whole.progress?.waiting?.reason === 'Locked',
    );
    expect(progress?.waiting?.message).toContain('audit');
    expect((await queueOf(workspace)).locked).toEqual({ reason: 'audit' });
    await pollFor(
      'the lock is reported',
      () => workspace.updates.some(({ waiting }) => waiting?.reason === 'Locked') || undefined,
    );
    // The run may have enqueued itself again in the meantime.
    expect(new Set(run.recording.events)).toEqual(new Set(['enqueue']));
    await workspace.desire(2, {});
    expect(await run.result()).toMatchObject({ phase: 'success' });
    await pollFor(
      'the unlock is reported',
      () =>
        (workspace.updates.at(-1)?.waiting === null && workspace.updates.at(-1)?.observedGeneration === 2) ||
        undefined,
    );
  });

  it('allows only reconcile runs after an unknown outcome, until one finishes or a user resolves it [T8.8]', async ({
    expect,
  }) => {
    const workspace = await open();
    const unknown = applyEnd({ phase: 'apply_unknown', reason: 'RunnerLost', message: 'lost' });
    const bad = await add(workspace, { pin: { autoApply: true }, ends: { apply: unknown } });
    expect(await bad.result()).toMatchObject({ phase: 'apply_unknown' });
    const next = await add(workspace, { pin: { autoApply: true } }, { createdAt: second(1) });
    await next.until(
      'the run reports NeedsReconcile',
      ({ progress }) => progress?.waiting?.reason === 'NeedsReconcile',
    );
    await pollFor(
      'needs_reconcile is reported',
      () => workspace.updates.at(-1)?.state === 'needs_reconcile' || undefined,
    );
    const reconcile = await add(workspace, { pin: { autoApply: true } }, { isReconcile: true });
    expect(await reconcile.result()).toMatchObject({ phase: 'applied' });
    expect(await next.result()).toMatchObject({ phase: 'applied' });
    workspace.slot = { turn: 9, held: { kind: 'recovery', holder: 'x', since: second(1) } };
    await workspace.handle().signal('released', { run: (await add(workspace, { turn: 'test' })).uid });
    await workspace.handle().executeUpdate('request', { args: [{ id: 'resolve-1' }] });
    expect(workspace.events).toContain('request resolve-1');
    const last = await add(workspace, { pin: { autoApply: true } });
    expect(await last.result()).toMatchObject({ phase: 'applied' });
  });

  it('settles a run that was terminated during its apply, and passes the turn on [T16.3] [T3.4]', async ({
    expect,
  }) => {
    const workspace = await open();
    const run = await add(workspace, HELD);
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until('it applies', ({ progress }) => progress?.stage === 'applying');
    const next = await add(workspace, { pin: { autoApply: true } });
    await run.handle.terminate();
    const { uid, handle } = run;
    const closed = { run: uid, name: 'x', workflowId: handle.workflowId, how: 'terminated' };
    await workspace.handle().signal('runClosed', closed);
    await waitForEvent(run, 'revoke apply: begun');
    // The run enqueues itself again periodically.
    expect(new Set(next.recording.events)).toEqual(new Set(['enqueue']));
    apply.end(applyEnd({ phase: 'applied' }));
    await pollFor('its end', () => workspace.events.includes('end failed RunTerminated') || undefined);
    expect(run.recording.events).toContain('slot free');
    expect(run.recording.events.filter((event) => event === 'start apply')).toHaveLength(1);
    expect(await next.result()).toMatchObject({ phase: 'applied' });
  });

  it('settles a slot holder whose object and workflow are gone, without being notified [T3.4] [T16.3]', async ({
    expect,
  }) => {
    const workspace = await open();
    const run = await add(workspace, HELD);
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until('it applies', ({ progress }) => progress?.stage === 'applying');
    const next = await add(workspace, { pin: { autoApply: true } });
    const { uid, handle } = run;
    await handle.terminate();
    workspace.runs.delete(uid);
    workspace.found = { lost: { run: uid, name: 'x', workflowId: handle.workflowId, how: 'lost' } };
    // The workspace reconciles periodically. Here, a signal triggers the reconcile.
    await workspace.handle().signal('released', { run: uid });
    await waitForEvent(run, 'revoke apply: begun');
    expect(next.recording.events).not.toContain('start apply');
    workspace.found = {};
    apply.end(applyEnd({ phase: 'applied' }));
    await pollFor('the slot', () => run.recording.events.includes('slot free') || undefined);
    expect(await next.result()).toMatchObject({ phase: 'applied' });
  });

  it('interrupts the plan of a terminated run, and kills it if it does not stop [T16.3] [T15.2]', async ({
    expect,
  }) => {
    const workspace = await open();
    const run = await add(workspace, { held: ['plan-1'] });
    const plan = await run.operation('plan-1');
    plan.report({ ...begun(), step: 'planning' });
    await run.until('it plans', ({ progress }) => progress?.stage === 'planning');
    const next = await add(workspace, { pin: { autoApply: true } });
    const { uid, handle } = run;
    await handle.terminate();
    const closed = { run: uid, name: 'x', workflowId: handle.workflowId, how: 'terminated' };
    await workspace.handle().signal('runClosed', closed);
    await waitForEvent(run, 'kill plan-1');
    const events = run.recording.events.filter((event) => event.endsWith('plan-1'));
    expect(events).toEqual(['start plan-1', 'interrupt plan-1', 'kill plan-1']);
    expect(workspace.events).not.toContain('end failed RunTerminated');
    plan.end({
      verdict: { kind: 'plan', verdict: { phase: 'cancelled', reason: 'Killed', message: 'killed' } },
    });
    await pollFor('its end', () => workspace.events.includes('end failed RunTerminated') || undefined);
    expect(await next.result()).toMatchObject({ phase: 'applied' });
  });

  it('tracks the apply of a run that was lost with the former workspace, and reports where its state is [T16.3]', async ({
    expect,
  }) => {
    const former = await open();
    const run = await add(former, HELD);
    const apply = await run.operation('apply');
    apply.report({ ...begun(), step: 'applying' });
    await run.until('it applies', ({ progress }) => progress?.stage === 'applying');
    await former.handle().terminate();
    const { uid, handle } = run;
    await handle.terminate();
    const workspace = await open();
    workspace.closed = () => 'closed';
    workspace.former = { uid: former.uid, turn: 1 };
    const closed = { run: uid, name: 'x', workflowId: handle.workflowId, how: 'lost' };
    await workspace.handle().signal('runClosed', closed);
    await waitForEvent(run, 'revoke apply: begun');
    expect(workspace.events.filter((event) => event.startsWith('end'))).toEqual([]);
    apply.end(applyEnd({ phase: 'applied' }));
    await pollFor('its end', () => workspace.ends.length > 0 || undefined);
    expect(workspace.ends).toMatchObject([
      {
        phase: 'failed',
        reason: 'WorkspaceReplaced',
        message: expect.stringContaining(`uid ${former.uid}`) as string,
      },
    ]);
    expect(run.recording.events).toContain('slot free');
  });

  it('settles a lost run with an unknown outcome as apply_unknown [T16.3]', async ({ expect }) => {
    const workspace = await open();
    const run = await add(workspace, HELD);
    const apply = await run.operation('apply');
    apply.report(begun());
    await run.handle.terminate();
    const { uid, handle } = run;
    await workspace
      .handle()
      .signal('runClosed', { run: uid, name: 'x', workflowId: handle.workflowId, how: 'lost' });
    await waitForEvent(run, 'revoke apply: begun');
    apply.end(applyEnd({ phase: 'apply_unknown', reason: 'RunnerLost', message: 'lost' }));
    await pollFor('its end', () => workspace.events.includes('end apply_unknown RunnerLost') || undefined);
    expect(run.recording.events).toContain('slot kept');
  });

  it('fails a run whose workflow is gone when its turn comes [T16.3]', async ({ expect }) => {
    const workspace = await open();
    const run = await add(workspace, HELD, { createdAt: second(1) });
    const apply = await run.operation('apply');
    const lost = await add(workspace, {}, { createdAt: second(2) });
    const next = await add(workspace, { pin: { autoApply: true } }, { createdAt: second(3) });
    await waitForQueue(workspace, 'both wait', ({ waiting }) => waiting.length === 2);
    await lost.handle.terminate();
    apply.end(applyEnd({ phase: 'applied' }));
    await pollFor('its end', () => workspace.events.includes('end failed RunLost') || undefined);
    expect(await next.result()).toMatchObject({ phase: 'applied' });
  });

  it('ignores a false report that a run has closed [T16.3]', async ({ expect }) => {
    const workspace = await open();
    workspace.closed = () => 'alive';
    const run = await add(workspace, HELD);
    const apply = await run.operation('apply');
    await workspace
      .handle()
      .signal('runClosed', { run: run.uid, name: 'x', workflowId: run.handle.workflowId, how: 'lost' });
    await pollFor(
      'the report is checked',
      () => workspace.events.includes('confirm lost: alive') || undefined,
    );
    expect((await queueOf(workspace)).current?.run).toBe(run.uid);
    apply.end(applyEnd({ phase: 'applied' }));
    expect(await run.result()).toMatchObject({ phase: 'applied' });
  });

  it('continues as new after maxGrants grants and keeps its waiting runs [T17.1]', async ({ expect }) => {
    const workspace = await open({ maxGrants: 2 });
    const first = (await workspace.handle().describe()).runId;
    const held = await add(workspace, HELD, { createdAt: second(1) });
    const apply = await held.operation('apply');
    const others = await Promise.all(
      [2, 3, 4, 5].map((n) => add(workspace, { pin: { autoApply: true } }, { createdAt: second(n) })),
    );
    apply.end(applyEnd({ phase: 'applied' }));
    for (const run of [held, ...others]) expect(await run.result()).toMatchObject({ phase: 'applied' });
    expect((await workspace.handle().describe()).runId).not.toBe(first);
    expect(workspace.slot.turn).toBe(5);
  });

  it('rebuilds its queue from the existing runs in a new epoch, and grants the current turn again [T3.5]', async ({
    expect,
  }) => {
    const workspace = await open();
    const held = await add(workspace, HELD, { createdAt: second(1) });
    const apply = await held.operation('apply');
    const next = await add(workspace, { pin: { autoApply: true } }, { createdAt: second(2) });
    await waitForQueue(workspace, 'one waits', ({ waiting }) => waiting.length === 1);
    await workspace.handle().terminate();
    await workspace.startEpoch(2);
    const seen = await waitForQueue(workspace, 'it is rebuilt', ({ current }) => current !== undefined);
    expect(seen).toMatchObject({ current: { run: held.uid }, waiting: [{ run: next.uid }] });
    apply.end(applyEnd({ phase: 'applied' }));
    expect(await next.result()).toMatchObject({ phase: 'applied' });
  });

  it('starts a drift check when one is due [T13.1] [T13.2]', async ({ expect }) => {
    const workspace = scripted.workspace();
    workspace.found = { lastDriftCheck: new Date(Date.now() - 3_000_000).toISOString() };
    await workspace.startEpoch(1, {
      drift: { intervalMs: 3_001_500, startTime: '00:00', endTime: '23:59:59', timeZone: 'Europe/Berlin' },
    });
    await pollFor('a check', () => workspace.events.includes('drift') || undefined);
    expect(workspace.events.filter((event) => event === 'drift')).toHaveLength(1);
  });

  it('retires once its runs have finished and its state is empty [T3.7]', async ({ expect }) => {
    const workspace = await open();
    workspace.found = { state: { serial: 1, lineage: 'l', turn: 1, resourceCount: 3 } };
    await workspace.retire();
    const blocked = () => workspace.updates.at(-1)?.waiting;
    await pollFor('it is blocked', () => blocked()?.reason === 'DeletionBlocked' || undefined);
    expect(blocked()?.message).toContain('3 resources');
    workspace.found = { state: { serial: 2, lineage: 'l', turn: 2, resourceCount: 0 } };
    const destroy = await add(workspace, { pin: { autoApply: true, isDestroy: true } });
    await destroy.result();
    expect(await workspace.handle().result()).toEqual({ kind: 'retired' });
    expect(workspace.events).toContain('release');
  });

  it('retires despite its resources if deletionPolicy is Orphan [T3.7]', async ({ expect }) => {
    const workspace = await open();
    workspace.found = { state: { serial: 1, lineage: 'l', turn: 1, resourceCount: 3 } };
    await workspace.retire();
    await pollFor(
      'it is blocked',
      () => workspace.updates.at(-1)?.waiting?.reason === 'DeletionBlocked' || undefined,
    );
    await workspace.desire(2, { deletionPolicy: 'Orphan' });
    expect(await workspace.handle().result()).toEqual({ kind: 'retired' });
  });
});
