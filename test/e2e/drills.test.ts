/** Run modes, fenced drills and previews on the real stack (docs/dev/contracts/operations/2-drills.md). */
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { API_VERSION, GROUP, LABELS } from '../../api/core/group.js';
import type { Action, DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder } from '../support/recorder.js';
import type { Recorder } from '../support/recorder.js';
import { kill, repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { actionAt, condition, http, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { annotate, createDrillNamespace, eventMessages, steer, untilWaiting } from '../support/steering.js';
import { crashBridgeAt } from '../faults/bridge-crash.js';

let stack: Stack;
let production: Recorder;
let sandbox: Recorder;
let fenced: string;
beforeAll(async () => {
  [stack, production, sandbox] = await Promise.all([openStack('drills'), startRecorder(), startRecorder()]);
  fenced = await createDrillNamespace(stack.kube);
});
afterAll(async () => {
  await Promise.all([production.close(), sandbox.close()]);
  await stack.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: fenced });
  await stack.close();
});

const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const write = (name: string, more = {}, object = {}) => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: '{{ .params.namespace }}' },
      ...object,
    }),
  },
  ...more,
});
const call = (path: string, query = '', more = {}) =>
  http(path, `${sandbox.url}/${path}?${query}`, { retryPolicy: { limit: 0 }, ...more });
const exists = async (name: string, namespace = fenced) =>
  (await stack.kube.get({ apiVersion: 'v1', kind: 'ConfigMap', namespace, name })) !== undefined;
const arrived = (path: string) =>
  poll(
    () => Promise.resolve(sandbox.of(path).length),
    (count) => count > 0,
  );

async function createPlan(actions: Action[], drill = {}, plan = {}): Promise<string> {
  const settings = {
    fence: { namespaces: [fenced], hosts: [new URL(sandbox.url).host] },
    params: [{ name: 'namespace', value: fenced }],
    default: 'Run' as const,
    ...drill,
  };
  const workflow = { parameters: [{ name: 'namespace', default: stack.namespace }] };
  return (await stack.simplePlan(unique('plan'), actions, { workflow, plan: { drill: settings, ...plan } }))
    .metadata.name;
}
const startDrill = (plan: string, more = {}) => stack.execute(plan, { runMode: 'Drill', ...more });
const runDrill = async (plan: string, more = {}) => stack.ended(await startDrill(plan, more));
const planKey = (name: string) => ({
  apiVersion: API_VERSION,
  kind: 'DRPlan',
  namespace: stack.namespace,
  name,
});

describe('a fenced drill', () => {
  it('tells an approver that it is a drill [O4.2]', async () => {
    const approval = { message: 'Switch the traffic.', approvers: { users: ['manager'] } };
    const run = await startDrill(await createPlan([{ name: 'ask', type: 'Approval', approval }]));
    await stack.until(run, ({ status }) => status?.waitingFor === 'Approval');
    expect((await cli('approve', run.metadata.name)).err).toMatch(/This is a drill.*Switch the traffic/);
    await cli('cancel', run.metadata.name, '--yes');
    await stack.ended(run);
  });

  it('runs in its fence, holds, cleans up and leaves the plan as it was [O4.1] [O4.2] [O4.4] [O4.7] [O4.8]', async () => {
    const notify = {
      name: 'tell',
      type: 'Notify',
      notify: { type: 'Webhook', url: `${sandbox.url}/tell`, template: 'moved' },
    };
    const plan = await createPlan(
      [
        write('held'),
        call('switch'),
        notify,
        write('checked', { drill: 'DryRun' }),
        http('real', `${production.url}/real`, { drill: 'Skip' }),
      ],
      { holdFor: '1h' },
    );
    expect(await cli('drill', plan, '--name', plan, '--yes')).toMatchObject({ code: 0 });
    const drill = await untilWaiting(stack, { metadata: { name: plan } } as DRPlanExecution, 'Hold');
    expect(condition(drill, 'Progressing').reason).toBe('Holding');
    expect([await exists('held'), await exists('held', stack.namespace), await exists('checked')]).toEqual([
      true,
      false,
      false,
    ]);
    expect((await stack.getPlan(plan)).status).toMatchObject({ currentDrill: { name: plan } });
    await expect(startDrill(plan)).rejects.toThrow('is in use');
    await expect(annotate(stack.kube, drill, 'pause', '')).rejects.toThrow('NotWhileUndoing');
    expect(await cli('clean-up', plan, '--wait', '--yes')).toMatchObject({ code: 0 });

    const ended = await stack.ended(drill);
    const coverage = { ran: 3, dryRun: 1, skipped: 1 };
    expect(ended.status).toMatchObject({ phase: 'Succeeded', drillCoverage: coverage });
    expect(ended.status.holdUntil).toBeUndefined();
    expect(condition(ended, 'CleanedUp')).toMatchObject({
      status: 'True',
      reason: 'RequestsNotUndone',
      message: expect.stringContaining('0/0/1 (switch)'),
    });
    expect(await exists('held')).toBe(false);
    expect(sandbox.of('/switch')).toMatchObject([{ headers: { 'drover-run-mode': 'Drill' } }]);
    expect(JSON.parse(sandbox.of('/tell')[0].body)).toMatchObject({ text: '[DRILL] moved' });
    expect(production.requests).toEqual([]);
    const { status } = await stack.getPlan(plan);
    expect(status).toMatchObject({
      phase: 'Ready',
      drillHistory: [{ name: plan, phase: 'Succeeded', cleanedUp: true, coverage }],
    });
    expect([
      status.currentDrill,
      status.executionHistory,
      status.executedBy,
      status.lastExecutionRef,
    ]).toEqual(Array(4).fill(undefined));
    await expect(stack.revert(ended)).rejects.toThrow('a fenced drill that has cleaned up');
  });

  it('may run on an executed plan, which can still be reverted afterwards [O4.1] [O4.8]', async () => {
    const plan = await createPlan([write('both')]);
    const real = await stack.ended(await stack.execute(plan));
    expect(condition(await runDrill(plan), 'CleanedUp').reason).toBe('Undone');
    expect((await stack.getPlan(plan)).status).toMatchObject({
      phase: 'Executed',
      executedBy: { name: real.metadata.name },
    });
    expect(await exists('both', stack.namespace)).toBe(true);
    expect((await stack.ended(await stack.revert(real))).status.phase).toBe('Succeeded');
  });

  it('fails an action that a parameter points at production, and names the fence field [O4.3]', async () => {
    const ended = await runDrill(await createPlan([write('escape')]), {
      params: [{ name: 'namespace', value: stack.namespace }],
    });
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({
      reason: 'PolicyRefused',
      effect: 'None',
      message: `ConfigMap ${stack.namespace}/escape is outside the drill's fence: spec.drill.fence.namespaces allows ${fenced}`,
    });
    expect(await exists('escape', stack.namespace)).toBe(false);
  });

  it('needs the label on its namespaces, when it is created and when it writes [O4.4]', async () => {
    const namespace = await createDrillNamespace(stack.kube);
    const key = { apiVersion: 'v1', kind: 'Namespace', name: namespace };
    onTestFinished(async () => void (await stack.kube.delete(key)));
    const fence = { namespaces: [namespace], hosts: [new URL(sandbox.url).host] };
    const plan = await createPlan([call('gate', 'held'), write('late')], {
      fence,
      params: [{ name: 'namespace', value: namespace }],
    });
    const drill = await startDrill(plan);
    await arrived('/gate');
    await stack.kube.patch(key, { metadata: { labels: { [LABELS.drillTarget]: null } } }, { kind: 'merge' });
    sandbox.release('/gate');
    expect(actionAt(await stack.ended(drill), 0, 0, 1)).toMatchObject({
      reason: 'PolicyRefused',
      message: expect.stringContaining('lacks the label'),
    });
    await expect(startDrill(plan)).rejects.toThrow(
      `kubectl label namespace ${namespace} ${LABELS.drillTarget}=allowed`,
    );
  });

  it('fails if the dry run of an action finds a problem [O4.2]', async () => {
    const ended = await runDrill(
      await createPlan([write('fine'), write('broken', { drill: 'DryRun' }, { data: { 'no spaces': 'x' } })]),
    );
    expect(ended.status).toMatchObject({
      phase: 'Failed',
      reason: 'DryRunFailed',
      preflight: { findings: [{ at: '0/0/1', level: 'Problem' }] },
    });
    expect(await exists('fine')).toBe(false);
  });

  it('is cancelled at its timeout, and cleans up without a hold [O4.1] [O4.7]', async () => {
    const sleep = { name: 'sleep', type: 'Wait', wait: { duration: '1h' } };
    const ended = await runDrill(await createPlan([write('slow'), sleep], { timeout: '3s', holdFor: '1h' }));
    expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'DrillTimeout' });
    expect([condition(ended, 'CleanedUp').status, await exists('slow')]).toEqual(['True', false]);
  });

  it('with leftovers blocks new drills until a revert, which stays in the fence [O4.7] [O4.8]', async () => {
    const rollback = {
      retryPolicy: { limit: 0 },
      http: { url: `${sandbox.url}/undo?fail=1`, method: 'POST' },
    };
    const plan = await createPlan([write('left'), call('do', '', { rollback })]);
    const ended = await runDrill(plan);
    expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'DrillCleanupFailed' });
    expect([condition(ended, 'CleanedUp').reason, await exists('left')]).toEqual(['DrillLeftovers', true]);
    await expect(startDrill(plan)).rejects.toThrow(`drover revert ${ended.metadata.name}`);
    expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
    expect(sandbox.of('/undo')[1].headers['drover-run-mode']).toBe('Drill');
    expect(await exists('left')).toBe(false);
    const { status } = await stack.getPlan(plan);
    expect([status.executionHistory, status.drillHistory[1].cleanedUp]).toEqual([undefined, true]);
    expect((await runDrill(plan)).status.phase).toBe('Succeeded');
  });

  it('that is terminated has leftovers and releases its lock [O4.7]', async () => {
    const plan = await createPlan([write('orphan')], { holdFor: '1h' });
    const drill = await untilWaiting(stack, await startDrill(plan), 'Hold');
    await annotate(stack.kube, drill, 'cancel', 'terminate');
    const ended = await stack.ended(drill);
    expect([ended.status.reason, condition(ended, 'CleanedUp').reason]).toEqual([
      'RunTerminated',
      'DrillLeftovers',
    ]);
    expect((await stack.getPlan(plan)).status.drillHistory).toMatchObject([{ cleanedUp: false }]);
    await stack.ended(await stack.revert(ended));
    expect(await exists('orphan')).toBe(false);
  });

  it('runs nested plans only as fenced drills [O4.5]', async () => {
    const inner = await createPlan([write('inner')], { holdFor: '1h' });
    const open = (await stack.simplePlan(unique('open'), [http('real', `${production.url}/nested`)])).metadata
      .name;
    const nest = (name: string, plan: object) => ({ name, type: 'Plan', plan });
    const outer = unique('outer');
    const actions = [
      nest('fenced', { name: inner }),
      nest('open', { name: open }),
      nest('planned', { name: inner, runMode: 'Planned' }),
    ];
    await stack.simplePlan(outer, actions, {
      workflow: { failurePolicy: 'Continue' },
      plan: { drill: { fence: {} } },
    });
    const ended = await runDrill(outer);
    expect(actionAt(ended, 0, 0, 0).phase).toBe('Succeeded');
    for (const index of [1, 2])
      expect(JSON.stringify(actionAt(ended, 0, 0, index))).toContain('DrillNotFenced');
    expect([condition(ended, 'CleanedUp').reason, await exists('inner'), production.requests]).toEqual([
      'Undone',
      false,
      [],
    ]);
  });

  it('can be steered with the verb drill [O1.3]', async () => {
    const plan = await createPlan([write('steered')], { holdFor: '1h' });
    const rules = [
      { apiGroups: [GROUP], resources: ['drplanexecutions'], verbs: ['get', 'patch'] },
      { apiGroups: [GROUP], resources: ['drplans'], verbs: ['drill'] },
    ];
    await grant(stack.kube, { namespace: stack.namespace, name: 'driller' }, rules, {
      kind: 'User',
      name: 'driller',
    });
    const drill = await untilWaiting(stack, await startDrill(plan), 'Hold');
    expect(await steer(stack, drill, 'clean-up', '', stack.kube.as({ user: 'driller' }))).toMatchObject({
      result: 'Applied',
      user: 'driller',
    });
    await stack.ended(drill);
  });
});

describe('a real run', () => {
  const sleep = { name: 'sleep', type: 'Wait', when: 'runMode == "Drill"', wait: { duration: '1h' } };
  const sleeping = async (plan: string) =>
    stack.until(await startDrill(plan), (now) => actionAt(now, 0, 0, 1)?.phase === 'Running');

  it('pre-empts a drill, which cleans up alongside it [O4.6] [O3.2]', async () => {
    const plan = await createPlan([write('contested'), sleep, call('real-run', 'held')]);
    const drill = await sleeping(plan);
    const real = await stack.execute(plan, { runMode: 'Emergency' });
    expect((await stack.ended(drill)).status).toMatchObject({ phase: 'Cancelled', reason: 'Preempted' });
    await expect(startDrill(plan)).rejects.toThrow('is in use');
    sandbox.release('/real-run');
    expect((await stack.ended(real)).status.phase).toBe('Succeeded');
    expect([await exists('contested'), await exists('contested', stack.namespace)]).toEqual([false, true]);
  });

  it('pre-empts it although the bridge crashed after taking the lock [O4.6] [O11.3]', async () => {
    onTestFinished(repairStack);
    const plan = await createPlan([write('crashed'), sleep, call('after-crash', 'held')]);
    const drill = await sleeping(plan);
    const crashed = await crashBridgeAt(stack.kube, {
      resource: 'drplans/status',
      matches: ({ object }) => object.metadata.name === plan && 'currentExecution' in object.status,
      write: 'stored',
    });
    const real = await stack.execute(plan, { runMode: 'Emergency' });
    await crashed();
    await poll(
      () => stack.kube.get<DRPlan>(planKey(plan)),
      (now) => now?.status?.currentExecution?.uid === real.metadata.uid,
    );
    expect((await stack.get(drill)).status.phase).toBe('Running');
    await restartDeadComponents();
    expect((await stack.ended(drill)).status.reason).toBe('Preempted');
    sandbox.release('/after-crash');
    expect((await stack.ended(real)).status.phase).toBe('Succeeded');
  });
});

describe('a drill without a fence', () => {
  it('is refused, also with the field of earlier releases [O3.3] [S17.9]', async () => {
    const plan = (await stack.simplePlan(unique('plan'), [call('unfenced')])).metadata.name;
    for (const more of [{}, { requireFence: false }])
      await expect(startDrill(plan, more)).rejects.toThrow('has no spec.drill');
    expect(await cli('drill', plan, '--yes')).toMatchObject({
      code: 3,
      err: expect.stringContaining('has no spec.drill'),
    });
    expect([(await stack.getPlan(plan)).status.phase, sandbox.of('/unfenced')]).toEqual(['Ready', []]);
  });
});

describe('an emergency', () => {
  it('uses the emergency limits and tolerates a failure, whose effect a revert undoes [O3.4]', async () => {
    const drain = call('drain', 'held', {
      retryPolicy: { limit: 5 },
      emergency: { timeout: '1s', retryLimit: 0, tolerateFailure: true },
      rollback: { http: { url: `${sandbox.url}/undrain?delay=1500`, method: 'POST' } },
    });
    const plan = (
      await stack.simplePlan(unique('plan'), [
        drain,
        call('promote', '', { dependsOn: ['drain'], accept: ['NoRollback'] }),
      ])
    ).metadata.name;
    const ended = await stack.ended(await stack.execute(plan, { runMode: 'Emergency' }));
    expect(ended.status.phase).toBe('Succeeded');
    expect(actionAt(ended, 0, 0, 0)).toMatchObject({
      phase: 'Skipped',
      reason: 'ToleratedInEmergency',
      effect: 'Unknown',
      order: 1,
    });
    expect([sandbox.of('/drain').length, sandbox.of('/promote').length]).toEqual([1, 1]);
    await poll(
      () => eventMessages(stack, ended.metadata.name, 'FailureTolerated'),
      ({ length }) => length === 1,
    );
    expect(actionAt(await stack.ended(await stack.revert(ended)), 0, 0, 0).phase).toBe('Succeeded');
  });
});

describe('a preview', () => {
  it('checks every action, even while the plan is locked, and changes nothing [O4.9]', async () => {
    const broken = write('unplanned', { when: 'runMode == "Emergency"' }, { data: { 'no spaces': 'x' } });
    const plan = await createPlan([call('locked', 'held'), write('previewed'), broken]);
    const real = await stack.execute(plan, { params: [{ name: 'namespace', value: fenced }] });
    await arrived('/locked');
    const before = (await stack.getPlan(plan)).status;
    const planned = await stack.ended(await stack.execute(plan, { runMode: 'Preview' }));
    expect(planned.status).toMatchObject({ phase: 'Succeeded', preflight: { problems: 0 } });
    expect(actionAt(planned, 0, 0, 1)).toMatchObject({ phase: 'Skipped', reason: 'DryRun' });
    const emergency = await cli('run', plan, '--run-mode', 'Preview', '--preview-of', 'Emergency', '--watch');
    expect(emergency).toMatchObject({
      code: 1,
      err: expect.stringMatching(/PreviewProblems[^]*Problem at 0\/0\/2/),
    });
    expect((await stack.getPlan(plan)).status).toEqual(before);
    expect([sandbox.of('/locked').length, await exists('previewed', stack.namespace)]).toEqual([1, false]);
    sandbox.release('/locked');
    await stack.ended(real);
    await expect(stack.revert(planned)).rejects.toThrow('a preview, which changes nothing');
  });

  it('is rejected while three others are running [O4.9]', async () => {
    onTestFinished(repairStack);
    const plan = await createPlan([write('busy')]);
    await kill('worker');
    const previews = await Promise.all([1, 2, 3].map(() => stack.execute(plan, { runMode: 'Preview' })));
    for (const preview of previews) await stack.until(preview, ({ status }) => status?.phase === 'Running');
    await expect(stack.execute(plan, { runMode: 'Preview' })).rejects.toThrow('3 running previews');
    await restartDeadComponents();
    for (const preview of previews) expect((await stack.ended(preview)).status.phase).toBe('Succeeded');
  });
});
