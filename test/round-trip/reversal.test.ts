/** A failback that is a forward run makes the failover usable again. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { drover } from '../support/drover.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';
import { condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { addUser, awaitEvent, awaitTrigger, createTrigger, keyIn } from '../triggers/support.js';
import { checkNow } from './support.js';
import { annotate, untilWaiting } from '../support/steering.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('reversal');
  await addUser(stack, 'alice', 'execute');
});
afterAll(() => stack.close());

const point = (name: string, site: string) => ({
  name: 'point',
  type: 'KubernetesResource',
  resource: {
    operation: 'Apply',
    manifest: JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { site } }),
  },
});
const NEVER = {
  name: 'never',
  type: 'Wait',
  timeout: '1s',
  retryPolicy: { limit: 0 },
  wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: 'absent' }, condition: 'object != null' },
};

async function createPair({ moreAtHome = [], linked = true } = {}) {
  const map = unique('site');
  const [away, home] = [`${map}-away`, `${map}-home`];
  const link = (name) => ({ plan: { readiness: {}, reversedBy: linked ? [name] : undefined } });
  await stack.simplePlan(away, [point(map, 'west')], link(home));
  await stack.simplePlan(home, [point(map, 'east'), ...moreAtHome], link(away));
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: map };
  return { away, home, map, read: () => stack.kube.get(key) };
}

const run = async (plan: string, spec = {}) => stack.ended(await stack.execute(plan, spec));
const phaseOf = async (plan: string) => (await stack.getPlan(plan)).status.phase;
const untilPhase = (plan: string, phase: string) => poll(async () => (await phaseOf(plan)) === phase);
const patchPlan = (name: string, spec: object) =>
  stack.kube.patch(keyIn(stack, 'DRPlan', name), { spec }, { kind: 'merge' });

describe.concurrent('spec.reversedBy', () => {
  it('makes the plan Ready with its checks and its trigger, and touches no target [S5.66] [O8.5]', async ({
    expect,
  }) => {
    const { away, home, read } = await createPair();
    await createTrigger(stack, 'alice', away, {
      planRef: away,
      runMode: 'Emergency',
      schedule: { cron: '0 0 29 2 *', timeZone: 'UTC' },
      approval: { approvers: { users: ['bob'] } },
    });
    const untilRunnable = (reason) =>
      awaitTrigger(stack, away, (trigger) => condition(trigger, 'PlanRunnable')?.reason === reason);
    const failover = await run(away);
    expect(condition(await untilRunnable('PlanExecuted'), 'Active').status).toBe('True');

    const failback = await run(home);
    const atHome = await read();
    expect([await phaseOf(away), await phaseOf(home)]).toEqual(['Ready', 'Executed']);
    expect((await stack.get(failover)).status.reversedBy.name).toBe(failback.metadata.name);
    await untilRunnable('Runnable');
    expect((await checkNow(stack, away)).ready.status).toBe('True');
    expect(await read()).toEqual(atHome);

    expect((await run(away)).status.phase).toBe('Succeeded');
    expect([await phaseOf(home), (await read()).data.site]).toEqual(['Ready', 'west']);
  });

  it('lets a reversed run be reverted only by force, also after a revert of the failback [S5.66]', async ({
    expect,
  }) => {
    const { away, home, read } = await createPair();
    const failover = await run(away);
    await stack.ended(await stack.revert(await run(home)));
    expect([await phaseOf(away), (await read()).data.site]).toEqual(['Ready', 'west']);
    await expect(stack.revert(failover)).rejects.toThrow(/was reversed by .*--force/);
    expect((await stack.ended(await stack.revert(failover, { force: true }))).status.phase).toBe('Succeeded');
    expect(await read()).toBeUndefined();
  });

  it('reverses nested runs, so that their plans can run again [S5.66]', async ({ expect }) => {
    const { away: inner, home } = await createPair({ linked: false });
    const outer = unique('outer');
    const nested = { name: 'inner', type: 'Plan', plan: { name: inner } };
    await stack.simplePlan(outer, [nested], { plan: { reversedBy: [home] } });
    await run(outer);
    expect(await phaseOf(inner)).toBe('Executed');
    await run(home);
    expect([await phaseOf(outer), await phaseOf(inner)]).toEqual(['Ready', 'Ready']);
    expect((await run(outer)).status.phase).toBe('Succeeded');
  });

  it.for([{ runMode: 'Preview' }, { mode: 'Delete' }])(
    'ignores a run with %j [S5.66]',
    async (spec, { expect }) => {
      const { away, home } = await createPair();
      const failover = await run(away);
      expect((await run(home, spec)).status.phase).toBe('Succeeded');
      expect([await phaseOf(away), (await stack.get(failover)).status.reversedBy]).toEqual([
        'Executed',
        undefined,
      ]);
    },
  );

  it('needs no rerun for an Emergency run after a failed failback [S5.66]', async ({ expect }) => {
    const { away, home, read } = await createPair({ moreAtHome: [NEVER] });
    await run(away);
    await expect(stack.execute(away, { runMode: 'Emergency' })).rejects.toThrow('rerun');
    expect((await run(home)).status.phase).toBe('Failed');
    await poll(async () => (await stack.getPlan(away)).status.reversalBegunBy);
    await expect(stack.execute(away)).rejects.toThrow('rerun');
    const { code, err } = await drover(
      'run',
      away,
      '--run-mode',
      'Emergency',
      '--yes',
      '--watch',
      '-n',
      stack.namespace,
    );
    expect(code, err).toBe(0);
    expect((await read()).data.site).toBe('west');
    await poll(async () => (await stack.getPlan(away)).status.reversalBegunBy === undefined);
  });

  it('stops a waiting failback for an Emergency run, and refuses a Planned one [S5.67]', async ({
    expect,
  }) => {
    const approval = { message: 'Go?', approvers: { users: ['bob'] } };
    const { away, home, read } = await createPair({
      moreAtHome: [{ name: 'ask', type: 'Approval', approval }],
    });
    await run(away);
    const failback = await untilWaiting(stack, await stack.execute(home), 'Approval');
    await expect(stack.execute(away, { rerun: 'Allowed' })).rejects.toThrow(
      'moves the other way and has not ended',
    );
    const failover = await run(away, { runMode: 'Emergency' });
    expect((await stack.ended(failback)).status).toMatchObject({
      phase: 'Cancelled',
      preemptedBy: { name: failover.metadata.name },
    });
    expect([failover.status.phase, (await read()).data.site]).toEqual(['Succeeded', 'west']);
    await poll(async () => (await stack.getPlan(home)).status.currentExecution === undefined);
    expect([await phaseOf(away), await phaseOf(home)]).toEqual(['Executed', 'Ready']);
  });

  it('refuses a revert beside a run of the other plan, and accepts it afterwards [S5.67]', async ({
    expect,
  }) => {
    const approval = { message: 'Go?', approvers: { users: ['bob'] } };
    const { away, home } = await createPair({ moreAtHome: [{ name: 'ask', type: 'Approval', approval }] });
    const failover = await run(away);
    const failback = await untilWaiting(stack, await stack.execute(home), 'Approval');
    await expect(stack.revert(failover)).rejects.toThrow('moves the other way and has not ended');
    await annotate(stack.kube, failback, 'cancel', 'true');
    await stack.ended(await stack.revert(await stack.ended(failback)));
    expect((await stack.ended(await stack.revert(failover))).status.phase).toBe('Succeeded');
  });

  it('lets a plan run its opposite plan as a step, and revert it [S5.67]', async ({ expect }) => {
    const { home } = await createPair({ linked: false });
    const outer = unique('outer');
    await stack.simplePlan(outer, [{ name: 'inner', type: 'Plan', plan: { name: home } }], {
      plan: { reversedBy: [home] },
    });
    const execution = await run(outer);
    expect(execution.status.phase).toBe('Succeeded');
    expect((await stack.ended(await stack.revert(execution))).status.phase).toBe('Succeeded');
  });

  it('refuses to continue a run after the other plan has had an effect [S5.67]', async ({ expect }) => {
    const { away, home, map } = await createPair({ moreAtHome: [NEVER] });
    const failback = await run(home);
    await stack.kube.patch(
      keyIn(stack, 'DRWorkflow', away),
      { spec: { actions: [point(map, 'west'), NEVER] } },
      { kind: 'merge' },
    );
    await poll(async () => (await run(away, { rerun: 'Allowed' })).status.phase === 'Failed');
    await expect(stack.execute(home, { continueExecutionRef: failback.metadata.name })).rejects.toThrow(
      'has since moved the other way',
    );
  });

  it('counts a failback that ran before the field was added, and only warns about an unknown name [S5.66]', async ({
    expect,
  }) => {
    const { away, home } = await createPair({ linked: false });
    await run(away);
    await run(home);
    expect(await phaseOf(away)).toBe('Executed');
    await patchPlan(away, { reversedBy: ['misspelled', home] });
    await untilPhase(away, 'Ready');
    expect(await awaitEvent(stack, away, 'ReversingPlanNotFound')).toContain('"misspelled"');
    expect(await phaseOf(home)).toBe('Executed');
  });
});

it('derives the state of a restored plan from its runs [S5.66]', async ({ expect }) => {
  const { away, home } = await createPair();
  await run(away);
  const { status } = await stack.getPlan(away);
  await stack.ended(await stack.revert(await run(home)));
  await stop('bridge');
  await stack.kube.patch(keyIn(stack, 'DRPlan', away), { status }, { kind: 'merge', subresource: 'status' });
  expect(await phaseOf(away)).toBe('Executed');
  await restartDeadComponents();
  await untilPhase(away, 'Ready');
});
