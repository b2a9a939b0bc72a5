/** Runs whose writes another client undoes before they end, go on or are continued. */
import { afterAll, beforeAll, describe, it } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { openSites } from '../support/sites.js';
import { actionAt, condition, openStack, poll, unique, type Stack } from '../support/stack.js';
import { annotate, steer, untilWaiting } from '../support/steering.js';

let stack: Stack;
beforeAll(async () => {
  stack = await openStack('undone');
  const rules = [{ apiGroups: [GROUP], resources: ['*'], verbs: ['patch', 'approve'] }];
  await grant(stack.kube, metadataOf('ana'), rules, { kind: 'User', name: 'ana' });
});
afterAll(() => stack.close());

const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment' };
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const EMERGENCY = { runMode: 'Emergency' };
const metadataOf = (name: string) => ({ name, namespace: stack.namespace });
const keyOf = (name: string) => ({ ...DEPLOYMENT, ...metadataOf(name) });
const replicasOf = async (name: string) =>
  (await stack.kube.get<{ spec: { replicas: number } }>(keyOf(name))).spec.replicas;
const setReplicas = (name: string, replicas: number) =>
  stack.kube.patch(keyOf(name), { spec: { replicas } }, { kind: 'merge', subresource: 'scale' });
const untilReplicas = (name: string, replicas: number) =>
  poll(async () => (await replicasOf(name)) === replicas);

const scale = (name: string, replicas: number, ...others: string[]): Action => ({
  name: `${replicas === 0 ? 'stop' : 'start'}-${name}`,
  type: 'KubernetesResource',
  resource: {
    operation: 'Patch',
    subresource: 'scale',
    manifest: [name, ...others]
      .map((one) => JSON.stringify({ ...DEPLOYMENT, metadata: metadataOf(one), spec: { replicas } }))
      .join('\n---\n'),
  },
});
const gate = (name: string, timeout = '2m'): Action => ({
  name: 'gate',
  type: 'Wait',
  timeout,
  retryPolicy: { limit: 0 },
  wait: { for: { ...MAP, name }, ready: true },
});
const open = (name: string) => stack.create({ ...MAP, metadata: metadataOf(name) });
const ASK: Action = {
  name: 'ask',
  type: 'Approval',
  approval: { message: 'Go?', approvers: { users: ['ana'] } },
};
const nest = (name: string): Action => ({ name: 'nested', type: 'Plan', plan: { name } });
const approve = (run: DRPlanExecution) => annotate(stack.kube.as({ user: 'ana' }), run, 'approve', 'true');
const next = async (run: DRPlanExecution, spec = {}) =>
  stack.ended(
    await stack.execute(run.spec.planRef, {
      continueExecutionRef: run.metadata.name,
      reason: 'checked',
      ...spec,
    }),
  );

/** Creates a running and a stopped workload without pods. */
async function createSites() {
  const id = unique('app');
  const [old, standby] = [`${id}-old`, `${id}-new`];
  for (const name of [old, standby]) {
    const labels = { app: name };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'shop:1' }] } };
    const spec = {
      replicas: name === old ? 2 : 0,
      paused: true,
      selector: { matchLabels: labels },
      template,
    };
    await stack.create({ ...DEPLOYMENT, metadata: metadataOf(name), spec });
  }
  const read = () => Promise.all([old, standby].map(replicasOf));
  return { id, old, standby, read, stop: scale(old, 0), start: scale(standby, 2) };
}

/** Each action has a stage of its own. */
async function planInStages(id: string, actions: Action[], spec = {}, last = {}) {
  for (const [n, action] of actions.entries()) await stack.workflow(`${id}-${n}`, { actions: [action] });
  const stages = actions.map((_, n) => ({
    name: `s${n}`,
    workflows: [{ workflowRef: { name: `${id}-${n}` } }],
    ...(n === actions.length - 1 && last),
  }));
  await stack.plan(id, { stages, ...spec });
}

describe.concurrent('a continuation', () => {
  async function failAndRestart() {
    const sites = await createSites();
    await stack.simplePlan(sites.id, [sites.stop, gate(sites.id, '2s'), sites.start]);
    const failed = await stack.ended(await stack.execute(sites.id));
    await setReplicas(sites.old, 2);
    await open(sites.id);
    return { ...sites, failed };
  }

  it.for([
    ['repeatActions', [0, 2]],
    ['skipActions', [2, 2]],
  ] as const)('asks about an undone write, and takes %s [S14.14]', async ([choice, replicas], { expect }) => {
    const { failed, read, stop } = await failAndRestart();
    const { status } = await next(failed);
    expect(status).toMatchObject({ phase: 'Failed', reason: 'DecisionNeeded' });
    expect(status.message).toContain('it was stopped, and has replicas');
    expect(await read()).toEqual([2, 0]);
    expect((await next(failed, { [choice]: [stop.name] })).status.phase).toBe('Succeeded');
    expect(await read()).toEqual(replicas);
  });

  it('repeats it in an emergency, as its prompt says [S14.14]', async ({ expect }) => {
    const { failed, read } = await failAndRestart();
    const flags = ['--run-mode', 'Emergency', '--reason', 'lost', '--yes', '--watch', '-n', stack.namespace];
    const result = await drover('continue', failed.metadata.name, ...flags);
    expect(JSON.stringify(result)).toContain('one that is undone is repeated');
    expect(result.code).toBe(0);
    expect(await read()).toEqual([0, 2]);
  });
});

describe.concurrent('a run that has waited for a person', () => {
  it('goes on if its writes hold, or if it has replaced them itself [S14.12]', async ({ expect }) => {
    const { id, old, stop, start, read } = await createSites();
    await planInStages(id, [stop, scale(old, 1), ASK, start]);
    const run = await approve(await untilWaiting(stack, await stack.execute(id), 'Approval'));
    expect((await stack.ended(run)).status.phase).toBe('Succeeded');
    expect(await read()).toEqual([1, 2]);
  });

  it.for([{ onFailure: 'Rollback' }, { failurePolicy: 'Continue' }])(
    'asks after an approval, with %j [S14.12]',
    async (spec, { expect }) => {
      const { id, old, standby, stop, start, read } = await createSites();
      await planInStages(id, [stop, ASK, start, scale(standby, 3)], spec);
      const run = await untilWaiting(stack, await stack.execute(id), 'Approval');
      await setReplicas(old, 1);
      const ended = await stack.ended(await approve(run));
      expect(ended.status).toMatchObject({ phase: 'Failed', reason: 'DecisionNeeded' });
      expect(ended.status.message).toContain('--repeat 0/0/0');
      expect(await read()).toEqual([1, 0]);
      expect((await next(ended, { repeatActions: ['0/0/0'] })).status.phase).toBe('Succeeded');
      expect(await read()).toEqual([0, 3]);
    },
  );

  it.for(['resume', 'retry'])('asks after a %s [S14.12]', async (verb, { expect }) => {
    const { id, old, stop, start, read } = await createSites();
    const wait = gate(id, verb === 'retry' ? '2s' : '2m');
    await stack.simplePlan(id, [stop, wait, start], { plan: { onFailure: 'Pause' } });
    const run = await stack.execute(id);
    await untilReplicas(old, 0);
    await (verb === 'retry' ? untilWaiting(stack, run, 'Failure') : steer(stack, run, 'pause'));
    await setReplicas(old, 2);
    await open(id);
    await steer(stack, run, verb, verb === 'retry' ? { at: '0/0/1', round: 0 } : '');
    expect((await stack.ended(run)).status.reason).toBe('DecisionNeeded');
    expect(await read()).toEqual([2, 0]);
  });

  it.for(['Planned', 'Emergency'])(
    'asks about a write of the %s run around it [S14.12]',
    async (runMode, { expect }) => {
      const { id, old, stop, start, read } = await createSites();
      await stack.simplePlan(`${id}-in`, [ASK, start]);
      await stack.simplePlan(id, [stop, nest(`${id}-in`)]);
      const outer = await untilWaiting(stack, await stack.execute(id, { runMode }), 'Nested');
      await setReplicas(old, 2);
      await approve({
        ...outer,
        metadata: metadataOf(actionAt(outer, 0, 0, 1).outputs.planExecutionRef.name),
      });
      const ended = await stack.ended(outer);
      expect(ended.status.reason).toBe('DecisionNeeded');
      expect(await read()).toEqual([2, 0]);
      expect((await next(ended, { runMode, repeatActions: [stop.name] })).status.phase).toBe('Succeeded');
      expect(await read()).toEqual([0, 2]);
    },
  );

  it('repeats the write of an earlier stage in an emergency, and can be reverted [S14.13]', async ({
    expect,
  }) => {
    const { id, old, stop, start, read } = await createSites();
    await planInStages(id, [stop, ASK, start]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await setReplicas(old, 1);
    const ended = await stack.ended(await approve(run));
    expect(ended.status.interventions).toMatchObject([{ verb: 'repeat', at: '0/0/0', result: 'Applied' }]);
    expect(ended.status.phase).toBe('Succeeded');
    expect(await read()).toEqual([0, 2]);
    expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
    expect(await read()).toEqual([2, 0]);
  });

  it('repeats no action that would stop what the run has started since [S14.13]', async ({ expect }) => {
    const { id, old, standby, start, read } = await createSites();
    const note = { ...MAP, metadata: metadataOf(id) };
    const last = { name: 'note', type: 'KubernetesResource', resource: { manifest: JSON.stringify(note) } };
    await stack.simplePlan(id, [scale(old, 0, standby), start, ASK, last]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await setReplicas(old, 1);
    const ended = await stack.ended(await approve(run));
    expect([ended.status.reason, actionAt(ended, 0, 0, 3).phase]).toEqual(['DecisionNeeded', 'Failed']);
    expect(await read()).toEqual([1, 2]);
  });

  it('asks in an emergency about the write of a nested plan [S14.13] [S14.14]', async ({ expect }) => {
    const { id, old, stop, start, read } = await createSites();
    await stack.simplePlan(`${id}-in`, [stop]);
    await stack.simplePlan(id, [nest(`${id}-in`), ASK, start]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await setReplicas(old, 2);
    const ended = await stack.ended(await approve(run));
    expect([ended.status.reason, await read()]).toEqual(['DecisionNeeded', [2, 0]]);
    expect(ended.status.message).toContain('--repeat 0/0/0');
    expect([(await next(ended, EMERGENCY)).status.reason, await read()]).toEqual(['DecisionNeeded', [2, 0]]);
    const { status } = await next(ended, { ...EMERGENCY, repeatActions: ['0/0/0'] });
    expect([status.phase, await read()], status.message).toEqual(['Succeeded', [0, 2]]);
  });

  it('asks in an emergency about a role that a nested plan has changed [S14.13]', async ({ expect }) => {
    const { id, start, read } = await createSites();
    const withRole = (role: string) => ({ ...MAP, metadata: metadataOf(id), data: { role } });
    await stack.create(withRole('primary'));
    const resource = { operation: 'Patch', manifest: JSON.stringify(withRole('standby')) };
    await stack.simplePlan(`${id}-in`, [{ name: 'demote', type: 'KubernetesResource', resource }]);
    await stack.simplePlan(id, [nest(`${id}-in`), ASK, start]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await stack.kube.patch({ ...MAP, ...metadataOf(id) }, withRole('primary'), { kind: 'merge' });
    const { status } = await stack.ended(await approve(run));
    expect([status.reason, await read()]).toEqual(['DecisionNeeded', [2, 0]]);
  });

  it('goes on in an emergency without a lost object, which is no fence [S14.13]', async ({ expect }) => {
    const { id, stop, start, read } = await createSites();
    const manifest = JSON.stringify({ ...MAP, metadata: metadataOf(id) });
    await stack.simplePlan(id, [
      { name: 'banner', type: 'KubernetesResource', resource: { manifest } },
      stop,
      ASK,
      start,
    ]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await stack.kube.delete({ ...MAP, ...metadataOf(id) });
    const { status } = await stack.ended(await approve(run));
    expect([status.reason, await read()]).toEqual(['RecoveryUndone', [0, 2]]);
  });

  it('asks in an emergency if the repeat fails [S14.13]', async ({ expect }) => {
    const { id, old, start, read } = await createSites();
    const other = await createSites();
    const stop = { ...scale(old, 0, other.old), retryPolicy: { limit: 0 } };
    await stack.simplePlan(id, [stop, ASK, start]);
    const run = await untilWaiting(stack, await stack.execute(id, EMERGENCY), 'Approval');
    await setReplicas(old, 2);
    await stack.kube.delete(keyOf(other.old));
    const { status } = await stack.ended(await approve(run));
    expect([status.reason, (await read())[1]], status.message).toEqual(['DecisionNeeded', 0]);
    expect(status.message).toContain('its repeat failed');
  });
});

describe.concurrent('the end of a run', () => {
  async function undoStart(id: string, standby: string, spec = {}) {
    const run = await stack.execute(id, spec);
    await untilReplicas(standby, 2);
    await setReplicas(standby, 0);
    await open(id);
    return stack.ended(run);
  }

  it('fails without a rollback, and can be continued and reverted [S14.10]', async ({ expect }) => {
    const { id, standby, stop, start, read } = await createSites();
    await stack.simplePlan(id, [stop, start, gate(id)], { plan: { onFailure: 'Rollback' } });
    const ended = await undoStart(id, standby);
    const failure = { phase: 'Failed', reason: 'RecoveryUndone' };
    expect(ended.status).toMatchObject(failure);
    expect(await stack.temporal.workflow.getHandle(ended.status.temporal.workflowId).result()).toMatchObject(
      failure,
    );
    expect((await stack.getPlan(id)).status).toMatchObject({
      phase: 'Ready',
      executionHistory: [{ phase: 'Failed' }],
    });
    expect((await drover('watch', ended.metadata.name, '-n', stack.namespace)).code).toBe(1);
    expect(await read()).toEqual([0, 0]);

    const continued = await next(ended, { repeatActions: [start.name] });
    expect([continued.status.phase, await read()]).toEqual(['Succeeded', [0, 2]]);
    await stack.ended(await stack.revert(continued));
    expect(await read()).toEqual([2, 0]);
  });

  it('is a failure for its finally stage too, and can be reverted [S14.10]', async ({ expect }) => {
    const { id, standby, stop, start, read } = await createSites();
    const close = { name: 'close', type: 'Wait', wait: { duration: '10ms' } };
    await planInStages(id, [stop, start, gate(id), close], {}, { finally: true });
    const ended = await undoStart(id, standby);
    expect([ended.status.reason, ended.status.stageStatuses[3].runPhase]).toEqual([
      'RecoveryUndone',
      'Failed',
    ]);
    expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
    expect(await read()).toEqual([2, 0]);
  });

  it.for([
    ['Planned', 'DecisionNeeded', 2],
    ['Emergency', 'RecoveryUndone', 0],
  ] as const)('fails its %s parent with %s [S14.10]', async ([runMode, reason, replicas], { expect }) => {
    const { id, standby, stop, start, read } = await createSites();
    await stack.simplePlan(`${id}-in`, [start, gate(id)]);
    await stack.simplePlan(id, [nest(`${id}-in`), stop], { plan: { onFailure: 'Rollback' } });
    const ended = await undoStart(id, standby, { runMode });
    expect([ended.status.reason, condition(ended, 'RolledBack')]).toEqual([reason, undefined]);
    expect(await read()).toEqual([replicas, 0]);
    if (runMode === 'Planned') await setReplicas(standby, 2);
    expect((await next(ended, { runMode })).status.phase).toBe('Succeeded');
    expect(await read()).toEqual([0, 2]);
  });

  it('prints the commands that finish the run around it [S14.10]', async ({ expect }) => {
    const { id, standby, stop, start, read } = await createSites();
    await stack.simplePlan(`${id}-in`, [start, gate(id)]);
    await stack.simplePlan(id, [nest(`${id}-in`), stop]);
    const { message } = (await undoStart(id, standby)).status as { message: string };
    for (const [, command, choice = ''] of message.matchAll(/"drover ([^"]+)"(?: with (--repeat \S+))?/g)) {
      const args = `${command} ${choice} --yes --watch -n ${stack.namespace}`.split(/ +/);
      const { code, out, err } = await drover(...args);
      expect(code, out + err).toBe(0);
    }
    expect(await read(), message).toEqual([0, 2]);
  });

  it("succeeds with an autoscaler's zero [S14.1] [S14.10]", async ({ expect }) => {
    const { id, standby, start } = await createSites();
    await stack.create({
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { ...metadataOf(id), labels: { 'scaledobject.keda.sh/name': id } },
      spec: { maxReplicas: 2, scaleTargetRef: { ...DEPLOYMENT, name: standby } },
    });
    await stack.simplePlan(id, [start, gate(id)]);
    const ended = await undoStart(id, standby);
    expect(ended.status.phase).toBe('Succeeded');
    expect(condition(ended, 'EffectsHold').message).toContain('an autoscaler has scaled it to zero');
  });

  it('fails only for a Subscription that cannot be deployed [S14.11]', async ({ expect, onTestFinished }) => {
    const sites = await openSites(stack.kube, { sites: ['a'], feeds: ['web'] });
    onTestFinished(() => sites.close());
    const deploy = async (feed: string, ...more: Action[]) => {
      const name = unique('sub');
      const subscription = {
        name,
        feeds: [sites.feed(feed)],
        subscribers: [{ clusterAffinity: sites.affinity('a') }],
      };
      await stack.simplePlan(name, [{ name: 'move', type: 'Subscription', subscription }, ...more]);
      return (await stack.ended(await stack.execute(name))).status;
    };
    const [healthy, missing] = await Promise.all([deploy('web'), deploy('missing')]);
    expect([healthy.phase, missing.reason]).toEqual(['Succeeded', 'RecoveryUndone']);
    expect(missing.message).toMatch(/its feed ConfigMap \S+missing does not exist/);
    await sites.fail('a', 'no space');
    const failed = await deploy('web', { name: 'settle', type: 'Wait', wait: { duration: '8s' } });
    expect(failed.message).toContain('it has failed in every cluster: no space');
  });
});

it.concurrent('reads back an Executed plan without readiness checks [S14.6]', async ({ expect }) => {
  const { id, standby, start } = await createSites();
  const untilReason = (reason: string) =>
    poll(
      () => stack.getPlan(id),
      (plan) => condition(plan, 'EffectsHold')?.reason === reason,
    );
  await stack.simplePlan(id, [start]);
  await stack.ended(await stack.execute(id));
  const { apiVersion, kind } = (await untilReason('EffectsHold')) as KubeObject;
  await setReplicas(standby, 0);
  const annotations = { [`${GROUP}/check-readiness`]: 'now' };
  await stack.kube.patch(
    { apiVersion, kind, ...metadataOf(id) },
    { metadata: { annotations } },
    { kind: 'merge' },
  );
  expect(condition(await untilReason('RecoveryUndone'), 'EffectsHold').status).toBe('False');
});
