/** Second attempts, ended effects, and drills beside other plans, with every result read from the target. */
import { startRecorder } from '../support/recorder.js';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import type { DRPlan, DRPlanExecution } from '../../api/plan/types.js';
import { grant, type RbacRule } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { actionAt, condition, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';
import { kill, repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { createDrillNamespace, untilWaiting } from '../support/steering.js';

let stack: Stack;
let team: Stack;
let west: string;
beforeAll(async () => {
  [stack, team] = await Promise.all([openStack('in-effect'), openStack('team')]);
  west = await createDrillNamespace(stack.kube);
});
afterAll(async () => {
  await stack.kube.delete({ apiVersion: 'v1', kind: 'Namespace', name: west });
  await Promise.all([stack.close(), team.close()]);
});

const DEPLOYMENT = { apiVersion: 'apps/v1', kind: 'Deployment' };

async function createDeployment(replicas: number): Promise<string> {
  const name = unique('web');
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image: 'shop:1' }] } };
  const spec = { replicas, selector: { matchLabels: labels }, template };
  await stack.create({ ...DEPLOYMENT, metadata: { name, namespace: west }, spec });
  return name;
}
const replicasOf = (...names: string[]) =>
  Promise.all(
    names.map(
      async (name) =>
        (await stack.kube.get<{ spec: { replicas: number } }>({ ...DEPLOYMENT, namespace: west, name })).spec
          .replicas,
    ),
  );
const setReplicas = (name: string, replicas: number) =>
  stack.kube.patch({ ...DEPLOYMENT, namespace: west, name }, { spec: { replicas } }, { kind: 'merge' });
const patch = (name: string, replicas: number, subresource?: 'scale') => ({
  type: 'KubernetesResource',
  resource: {
    operation: 'Patch',
    subresource,
    manifest: JSON.stringify({ ...DEPLOYMENT, metadata: { name, namespace: west }, spec: { replicas } }),
  },
});
const scale = (name: string, replicas: number) => ({ name, ...patch(name, replicas, 'scale') });
const patchWithUndo = (name: string, ...args: Parameters<typeof patch>) => {
  const { type, resource } = patch(...args);
  return { name, type, resource: { ...resource, onConflict: 'Fail' } };
};
const awaitConfigMap = (name: string) => ({
  name: 'check',
  type: 'Wait',
  timeout: '2s',
  retryPolicy: { limit: 0 },
  wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name }, ready: true },
});
const createPlan = async (actions: object[], plan = {}, where = stack) =>
  (await where.simplePlan(unique('plan'), actions, { plan })).metadata.name;
const run = async (plan: string, spec = {}, where = stack) => where.ended(await where.execute(plan, spec));
const named = (name: string) => ({ metadata: { name } }) as DRPlanExecution;
const untilPlan = (name: string, isReached: (plan: DRPlan) => boolean) =>
  poll(() => stack.getPlan(name), isReached);

async function cli(...args: string[]): Promise<{ code: number; text: string }> {
  const { code, out, err } = await drover(...args, '--yes', '-n', stack.namespace);
  return { code, text: out + err };
}

describe.concurrent('a run that repeats a failed attempt [S5.63]', () => {
  async function failThenSucceed() {
    const [old, standby, fix] = [await createDeployment(1), await createDeployment(0), unique('fix')];
    const plan = await createPlan([scale(old, 0), scale(standby, 1), awaitConfigMap(fix)]);
    const first = (await run(plan)).metadata.name;
    await stack.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: fix, namespace: stack.namespace },
    });
    const second = (await run(plan)).metadata.name;
    await untilPlan(plan, ({ status }) => status.unrevertedAttempts?.[0].repeatedBy === second);
    return { plan, first, second, sites: () => replicasOf(old, standby) };
  }

  it('is not fully reverted alone, which the confirmation, the result and the plan report', async ({
    expect,
  }) => {
    const { plan, first, second, sites } = await failThenSucceed();
    const revert = unique('revert');
    expect((await cli('revert', second, '--no-all-attempts', '--name', revert)).text).toContain(
      `attempt "${first}" is not reverted`,
    );
    const hidden = { status: 'False', message: expect.stringContaining(`drover revert ${first}`) };
    expect(condition(await stack.ended(named(revert)), 'FullyReverted')).toMatchObject(hidden);
    expect(condition(await stack.get(named(second)), 'FullyReverted')).toMatchObject(hidden);
    const warned = await untilPlan(plan, (now) => condition(now, 'UnrevertedAttempts') !== undefined);
    expect(condition(warned, 'UnrevertedAttempts').message).toContain(first);
    expect(await sites()).toEqual([0, 1]);

    expect(await cli('revert', second, '--all-attempts', '--watch')).toMatchObject({ code: 0 });
    expect(await sites()).toEqual([1, 0]);
    await untilPlan(plan, (now) => condition(now, 'UnrevertedAttempts') === undefined);
  });

  it('is reverted together with it, newest first', async ({ expect }) => {
    const { plan, first, second, sites } = await failThenSucceed();
    const revert = unique('revert');
    const result = await cli('revert', second, '--watch', '--name', revert);
    expect(result).toMatchObject({ code: 0, text: expect.stringMatching(`and then +${first}`) });
    expect(await sites()).toEqual([1, 0]);
    expect(condition(await stack.get(named(revert)), 'FullyReverted').status).toBe('True');
    const last = await stack.get(named((await stack.get(named(first))).status.revertedBy.name));
    expect([last.spec.revertExecutionRef, condition(last, 'FullyReverted').status]).toEqual([first, 'True']);
    expect((await stack.getPlan(plan)).status.phase).toBe('Ready');
  });

  it('includes a successful run that was run again', async ({ expect }) => {
    const [old, standby] = [await createDeployment(1), await createDeployment(0)];
    const plan = await createPlan([scale(old, 0), scale(standby, 1)]);
    const first = (await run(plan)).metadata.name;
    await setReplicas(standby, 0);
    const second = (await run(plan, { rerun: 'Allowed' })).metadata.name;
    await untilPlan(plan, ({ status }) => status.unrevertedAttempts?.[0].name === first);
    expect(await cli('revert', second, '--all-attempts', '--watch', '--strict')).toMatchObject({ code: 0 });
    expect(await replicasOf(old, standby)).toEqual([1, 0]);
  });

  it('leaves a rollback to the attempt, so that the old site starts only after the new one has stopped [S5.65]', async ({
    expect,
  }) => {
    const [old, standby] = [await createDeployment(1), await createDeployment(0)];
    const fence = { name: 'fence', ...patch(old, 0), rollback: patch(old, 1) };
    const plan = await createPlan([fence, scale(standby, 1), awaitConfigMap(unique('missing'))]);
    await run(plan);
    const undone = await stack.ended(await stack.revert(await run(plan)));
    expect([actionAt(undone, 0, 0, 0).reason, condition(undone, 'FullyReverted').status]).toEqual([
      'LeftToAttempt',
      'True',
    ]);
    expect(await replicasOf(old, standby)).toEqual([1, 0]);
  });

  it('stops as a whole when it is cancelled, and a second revert goes on', async ({ expect }) => {
    const [web, other, open] = [await createDeployment(0), await createDeployment(0), unique('open')];
    const gate = { type: 'Wait', timeout: '2m', wait: awaitConfigMap(open).wait };
    const held = { ...scale(other, 1), rollback: gate };
    const plan = await createPlan([
      scale(web, 1),
      awaitConfigMap(open),
      held,
      { ...awaitConfigMap(unique('missing')), name: 'fail' },
    ]);
    // Only the first attempt gets as far as the action whose rollback waits.
    const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: open };
    const openGate = () =>
      stack.create({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata: { name: open, namespace: stack.namespace },
      });
    await openGate();
    const first = await run(plan);
    await stack.kube.delete(key);
    const second = await run(plan);
    const revert = await stack.revert(second);
    const holder = ({ status }: DRPlan) => status.currentExecution?.name ?? '';
    const next = holder(await untilPlan(plan, (now) => holder(now).startsWith(first.metadata.name)));
    expect((await stack.get(revert)).status.phase).toBe('Running');
    await expect(stack.execute(plan)).rejects.toThrow('is in use');
    await cli('cancel', revert.metadata.name);
    expect((await stack.ended(revert)).status.phase).toBe('Cancelled');
    expect([(await stack.get(named(next))).status.phase, await replicasOf(web)]).toEqual(['Cancelled', [1]]);
    await openGate();
    const again = await stack.ended(await stack.revert(second));
    expect([condition(again, 'FullyReverted').status, await replicasOf(web)]).toEqual(['True', [0]]);
  });

  it('is checked together with it by --dry-run, and ended together with it by --skip-all', async ({
    expect,
  }) => {
    const { first, second, sites } = await failThenSucceed();
    const check = await cli('revert', second, '--dry-run');
    expect(check).toMatchObject({ code: 0, text: expect.stringMatching(`Restore .*of ${first}`) });
    const ended = await cli('revert', second, '--skip-all', '--reason', 'west is home', '--watch');
    expect([ended.code, await sites()], ended.text).toEqual([0, [0, 1]]);
    expect((await stack.get(named(first))).status.revertedBy).toBeDefined();
  });

  it('takes the attempts of a nested plan, both its own and those of the outer run', async ({ expect }) => {
    const [web, fix] = [await createDeployment(0), unique('fix')];
    const inner = await createPlan([scale(web, 1), awaitConfigMap(fix)]);
    const outer = await createPlan([
      { name: 'inner', type: 'Plan', plan: { name: inner }, retryPolicy: { limit: 0 } },
    ]);
    await run(inner);
    await run(outer);
    await stack.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: fix, namespace: stack.namespace },
    });
    const result = await cli('revert', (await run(outer)).metadata.name, '--watch');
    expect([result.code, await replicasOf(web)], result.text).toEqual([0, [0]]);
  });

  it('exits with 1 only for what remains without having been skipped [S5.49]', async ({ expect }) => {
    const { second } = await failThenSucceed();
    const revert = unique('revert');
    const alone = await cli('revert', second, '--no-all-attempts', '--watch', '--name', revert);
    expect(alone).toMatchObject({ code: 1, text: expect.stringContaining('is not fully reverted') });
    expect((await drover('watch', revert, '-n', stack.namespace)).code).toBe(1);
    const other = (await failThenSucceed()).second;
    expect((await cli('revert', other, '--no-all-attempts', '--no-strict', '--watch')).code).toBe(0);

    const web = await createDeployment(0);
    const { resource } = patch(web, 1);
    const inner = await createPlan([{ ...scale(web, 1), resource: { ...resource, onConflict: 'Skip' } }]);
    const outer = await run(await createPlan([{ name: 'inner', type: 'Plan', plan: { name: inner } }]));
    await setReplicas(web, 4);
    const skipped = await cli('revert', outer.metadata.name, '--watch');
    expect([skipped.code, await replicasOf(web)], skipped.text).toEqual([0, [4]]);
  });

  it('asks if the rollbacks differ, if only in a header, and sends each one by one [S5.65]', async ({
    expect,
    onTestFinished,
  }) => {
    const recorder = await startRecorder();
    onTestFinished(() => recorder.close());
    const call = (path: string) => ({
      type: 'HTTP',
      http: { method: 'POST', url: `${recorder.url}${path}`, headers: { 'x-owner': '{{ .executionName }}' } },
    });
    const lock = { name: 'lock', ...call('/lock'), rollback: call('/unlock') };
    const plan = await createPlan([
      lock,
      scale(await createDeployment(0), 1),
      awaitConfigMap(unique('missing')),
    ]);
    const attempts = [await run(plan), await run(plan)].map(({ metadata }) => metadata.name);
    const refused = await cli('revert', attempts[1]!, '--watch');
    expect([refused.code, recorder.of('/unlock')], refused.text).toEqual([1, []]);
    expect(refused.text).toContain('--no-all-attempts');
    await cli('revert', attempts[1]!, '--no-all-attempts', '--watch');
    expect(await cli('revert', attempts[0]!, '--watch')).toMatchObject({ code: 0 });
    expect(recorder.of('/unlock').map(({ headers }) => headers['x-owner'])).toEqual(attempts.toReversed());
  });

  it('does not restore the values from before an attempt that was repaired by hand [S5.65]', async ({
    expect,
  }) => {
    const old = await createDeployment(2);
    const plan = await createPlan([scale(old, 0), awaitConfigMap(unique('missing'))]);
    await run(plan);
    await setReplicas(old, 6);
    const { code } = await cli('revert', (await run(plan)).metadata.name, '--all-attempts', '--watch');
    expect([code, await replicasOf(old)]).toEqual([0, [6]]);
  });

  it.for([
    ['--skip', undefined, 6],
    ['--skip', 'scale', 6],
    ['--overwrite', 'scale', 2],
  ] as const)(
    'stops at a value that someone has set between the attempts, until %s decides (subresource %s) [S5.65]',
    async ([flag, subresource, replicas], { expect }) => {
      const [old, standby] = [await createDeployment(2), await createDeployment(0)];
      const stop = patchWithUndo('stop', old, 0, subresource);
      const plan = await createPlan([stop, scale(standby, 1), awaitConfigMap(unique('missing'))]);
      const first = (await run(plan)).metadata.name;
      await setReplicas(old, 6);
      await run(plan);
      const last = (await run(plan)).metadata.name;
      const { code, text } = await cli('revert', last, '--watch');
      expect([code, await replicasOf(old, standby)], text).toEqual([1, [6, 0]]);
      expect(text).toContain(`drover revert ${last}`);
      const again = await cli('revert', last, flag, 'stop', '--reason', 'checked', '--watch');
      expect([again.code, await replicasOf(old, standby)], again.text).toEqual([0, [replicas, 0]]);
      expect((await stack.get(named(first))).status.revertedBy).toBeDefined();
    },
  );

  it('needs no decision if the first attempt was undone by hand [S5.65]', async ({ expect }) => {
    const [old, standby] = [await createDeployment(1), await createDeployment(0)];
    const plan = await createPlan([scale(old, 0), patchWithUndo('start', standby, 1)]);
    await run(plan);
    await Promise.all([setReplicas(old, 1), setReplicas(standby, 0)]);
    const second = (await run(plan, { rerun: 'Allowed' })).metadata.name;
    await untilPlan(plan, ({ status }) => status.unrevertedAttempts?.[0].repeatedBy === second);
    const result = await cli('revert', second, '--all-attempts', '--watch', '--strict');
    expect([result.code, await replicasOf(old, standby)], result.text).toEqual([0, [1, 0]]);
  });

  it('does not start the old site beside the drift that a rerun has repaired [S5.65]', async ({ expect }) => {
    const [old, standby] = [await createDeployment(1), await createDeployment(1)];
    // On the way back to zero, another count would be no conflict.
    const plan = await createPlan([scale(old, 0), scale(standby, 2)]);
    const first = (await run(plan)).metadata.name;
    await Promise.all([setReplicas(old, 1), setReplicas(standby, 5)]);
    const second = (await run(plan, { rerun: 'Allowed' })).metadata.name;
    await untilPlan(plan, ({ status }) => status.unrevertedAttempts?.[0].repeatedBy === second);
    const { text } = await cli('revert', second, '--all-attempts', '--watch');
    expect(text).toContain(`with the values that execution "${second}" found`);
    expect(await replicasOf(old, standby)).toEqual([0, 5]);
    const result = await cli(
      'revert',
      first,
      '--overwrite',
      standby,
      '--reason',
      'drift',
      '--watch',
      '--strict',
    );
    expect([result.code, await replicasOf(old, standby)], result.text).toEqual([0, [1, 1]]);
  });

  it('restores an object that only the selector of a newer attempt has found [S5.65]', async ({ expect }) => {
    const labels = { shop: unique('shop') };
    const createLabelled = async () => {
      const name = await createDeployment(2);
      await stack.kube.patch(
        { ...DEPLOYMENT, namespace: west, name },
        { metadata: { labels } },
        { kind: 'merge' },
      );
      return name;
    };
    const manifest = JSON.stringify({ ...DEPLOYMENT, metadata: { namespace: west }, spec: { replicas: 0 } });
    const resource = { operation: 'Patch', selector: { matchLabels: labels }, manifest };
    const web = await createLabelled();
    const plan = await createPlan([
      { name: 'stop', type: 'KubernetesResource', resource },
      awaitConfigMap(unique('missing')),
    ]);
    await run(plan);
    const api = await createLabelled();
    const second = (await run(plan)).metadata.name;
    expect(await replicasOf(web, api)).toEqual([0, 0]);
    const result = await cli('revert', second, '--all-attempts', '--watch', '--strict');
    expect([result.code, await replicasOf(web, api)], result.text).toEqual([0, [2, 2]]);
  });

  it('does not lift the fence of a live failover when a rerun fails [S5.65]', async ({ expect }) => {
    const [old, standby, name] = [await createDeployment(1), await createDeployment(0), unique('open')];
    const open = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name };
    await stack.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: stack.namespace },
    });
    const fence = { name: 'fence', ...patch(old, 0), rollback: patch(old, 1) };
    const plan = await createPlan([fence, scale(standby, 1), awaitConfigMap(name)], {
      onFailure: 'Rollback',
    });
    const first = (await run(plan)).metadata.name;
    await stack.kube.delete(open);
    const { status } = await run(plan, { rerun: 'Allowed' });
    expect(status.message).toContain(
      `not rolled back, because its rollbacks would also undo steps of execution "${first}"`,
    );
    expect(await replicasOf(old, standby)).toEqual([0, 1]);
  });

  it('accepts a deleted Deployment that GitOps has created again from the same manifest', async ({
    expect,
  }) => {
    const name = await createDeployment(0);
    const key = { ...DEPLOYMENT, namespace: west, name };
    const { spec } = await stack.kube.get(key);
    const object = { ...DEPLOYMENT, metadata: { name, namespace: west } };
    const resource = { operation: 'Delete', manifest: JSON.stringify(object) };
    const done = await run(await createPlan([{ name: 'delete', type: 'KubernetesResource', resource }]));
    await stack.create({ ...object, spec });
    const { status } = await stack.ended(await stack.revert(done));
    expect(status.phase, status.message).toBe('Succeeded');
  });

  it('names a run whose finally stage failed in its confirmation', async ({ expect }) => {
    const [web, plan, close] = [await createDeployment(0), unique('plan'), unique('close')];
    await stack.workflow(plan, { actions: [scale(web, 1)] });
    await stack.workflow(close, { actions: [awaitConfigMap('missing')] });
    const stage = (name: string) => ({ name, workflows: [{ workflowRef: { name } }] });
    await stack.plan(plan, { stages: [stage(plan), { ...stage(close), finally: true }] });
    const first = await run(plan);
    expect([first.status.reason, await replicasOf(web)]).toEqual(['FinallyFailed', [1]]);
    const { status } = await untilPlan(plan, (now) => now.status.unrevertedAttempts !== undefined);
    expect(status.phase).toBe('Ready');
    const { text } = await cli('run', plan);
    expect(text.split(`attempt "${first.metadata.name}" is not reverted`)).toHaveLength(2);
  });
});

it('finishes the revert of three attempts after a crash of the bridge and the worker [S5.63]', async ({
  expect,
  onTestFinished,
}) => {
  onTestFinished(repairStack);
  const recorder = await startRecorder();
  onTestFinished(() => recorder.close());
  const call = (path: string) => ({ type: 'HTTP', http: { method: 'POST', url: `${recorder.url}${path}` } });
  const [old, standby] = [await createDeployment(3), await createDeployment(0)];
  const swap = { name: 'swap', ...call('/swap'), rollback: call('/swap-back') };
  const plan = await createPlan([scale(old, 0), swap, scale(standby, 2), awaitConfigMap(unique('missing'))]);
  await run(plan);
  await run(plan);
  const last = await run(plan);
  const revert = await stack.revert(last);
  await poll(async () => (await stack.get(last)).status.revertedBy !== undefined);
  await kill('bridge', 'worker');
  await restartDeadComponents();
  const ended = await stack.ended(revert);
  expect(condition(ended, 'FullyReverted').status, ended.status.message).toBe('True');
  expect([await replicasOf(old, standby), recorder.of('/swap-back').length]).toEqual([[3, 0], 1]);
});

describe.concurrent('revert --skip-all [S5.64]', () => {
  async function runNested() {
    const [outerWeb, innerWeb] = [await createDeployment(0), await createDeployment(0)];
    const hook = (name: string) => ({ ...scale(name, 5), name: 'hook', hookType: 'post-rollback' });
    const inner = await createPlan([scale(innerWeb, 1), hook(innerWeb)]);
    const nested = { name: 'inner', type: 'Plan', plan: { name: inner } };
    const outer = await createPlan([scale(outerWeb, 1), nested, hook(outerWeb)]);
    const phases = () =>
      Promise.all([outer, inner].map(async (name) => (await stack.getPlan(name)).status.phase));
    return { outer, inner, phases, executed: await run(outer), sites: () => replicasOf(outerWeb, innerWeb) };
  }

  it('makes the plan and its nested plan Ready, and touches no target', async ({ expect }) => {
    const { executed, phases, sites } = await runNested();
    const { name } = executed.metadata;
    expect((await cli('revert', name, '--skip-all')).text).toContain('needs a reason');
    await expect(stack.revert(executed, { skipActions: ['*'] })).rejects.toThrow('needs a reason');
    expect(await cli('revert', name, '--skip-all', '--reason', 'west is home', '--watch')).toMatchObject({
      code: 0,
    });
    expect([await phases(), await sites()]).toEqual([
      ['Ready', 'Ready'],
      [1, 1],
    ]);
    expect(condition(await stack.get(executed), 'FullyReverted').status).toBe('False');
    await expect(stack.revert(executed)).rejects.toThrow('already reverted');
  });

  it('needs the verb override, also on the nested plan', async ({ expect }) => {
    const { outer, executed, phases, sites } = await runNested();
    const user = unique('user');
    const allow = (rules: RbacRule[]) =>
      grant(stack.kube, { namespace: stack.namespace, name: unique('role') }, rules, {
        kind: 'User',
        name: user,
      });
    const request = () =>
      stack.kube.as({ user }).create({
        apiVersion: executed.apiVersion,
        kind: executed.kind,
        metadata: { name: unique('revert'), namespace: stack.namespace },
        spec: {
          planRef: outer,
          operationType: 'Revert',
          revertExecutionRef: executed.metadata.name,
          skipActions: ['*'],
          reason: 'home',
        },
      });
    await allow([
      { apiGroups: [GROUP], resources: ['drplanexecutions'], verbs: ['create'] },
      { apiGroups: [GROUP], resources: ['drplans'], verbs: ['revert'] },
      { apiGroups: [''], resources: ['serviceaccounts'], verbs: ['use'] },
    ]);
    await poll(
      () => request().catch(String),
      (answer) => /may not override/.test(answer),
    );
    await allow([
      { apiGroups: [GROUP], resources: ['drplans'], resourceNames: [outer], verbs: ['override'] },
    ]);
    const revert = await stack.ended(await poll(() => request().catch(() => undefined), Boolean));
    expect(revert.status).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('may not override'),
    });
    expect([await phases(), await sites()]).toEqual([
      ['Executed', 'Executed'],
      [1, 1],
    ]);
  });
});

describe.concurrent('a drill beside the real run of another plan [O4.11]', () => {
  const drilled = (more = {}) => ({ drill: { fence: { namespaces: [west] }, default: 'Run', ...more } });

  it.for(['its own', 'another'])(
    'leaves the live site when a failover of %s namespace starts',
    async (place, { expect }) => {
      const [web, other] = [await createDeployment(0), await createDeployment(0)];
      const where = place === 'another' ? team : stack;
      const plan = await createPlan([scale(web, 1), scale(other, 1)], drilled({ holdFor: '30m' }));
      const failover = await createPlan([scale(web, 1)], {}, where);
      const drill = await untilWaiting(stack, await stack.execute(plan, { runMode: 'Drill' }), 'Hold');
      const real = await run(failover, { runMode: 'Emergency' }, where);
      const ended = await stack.ended(drill);
      expect(await replicasOf(web, other)).toEqual([1, 0]);
      expect(condition(ended, 'CleanedUp')).toMatchObject({ status: 'False', reason: 'DrillLeftovers' });
      expect(JSON.stringify(ended.status).includes(real.metadata.name)).toBe(where === stack);

      expect((await stack.ended(await stack.revert(ended))).status.reason).toBe('InUseByRealRun');
      await where.ended(await where.revert(real));
      expect((await stack.ended(await stack.revert(ended))).status.phase).toBe('Succeeded');
      expect(await replicasOf(web)).toEqual([0]);
    },
  );

  it('skips what a failover has in effect, until a failback that it may overlap has ended that', async ({
    expect,
  }) => {
    const web = await createDeployment(0);
    const start = { name: 'start', ...patch(web, 1), rollback: patch(web, 0) };
    const [failover, failback] = [await createPlan([start]), await createPlan([scale(web, 0)])];
    const plan = await createPlan([start], drilled({ mayOverlap: [failback] }));
    const real = await run(failover);
    expect(actionAt(await run(plan, { runMode: 'Drill' }), 0, 0, 0)).toMatchObject({
      reason: 'SkippedInDrill',
      message: expect.stringContaining(`in use by execution "${real.metadata.name}" of plan "${failover}"`),
    });
    expect(await replicasOf(web)).toEqual([1]);
    await run(failback);
    expect(actionAt(await run(plan, { runMode: 'Drill' }), 0, 0, 0).phase).toBe('Succeeded');
  });

  it('proves no recovery if it skips an action, but skips none that a failback by hand has undone [O4.12]', async ({
    expect,
  }) => {
    const [web, other] = [await createDeployment(0), await createDeployment(0)];
    const real = await run(await createPlan([scale(web, 1)]));
    const plan = await createPlan([scale(web, 1), scale(other, 1)], {
      ...drilled(),
      objectives: { rto: '1h' },
    });
    const drill = async () => (await run(plan, { runMode: 'Drill' })).status.objectives.rto.state;
    expect(await drill()).toBe('NotMeasured');
    expect((await stack.getPlan(plan)).status.drillHistory[0].incomplete).toBe(true);
    await stack.kube.patch(
      { ...DEPLOYMENT, namespace: west, name: web },
      { spec: { replicas: 0 } },
      { kind: 'merge' },
    );
    await stack.ended(await stack.revert(real, { skipActions: ['*'], reason: 'failed back by hand' }));
    expect(await drill()).toBe('Met');
  });

  it('keeps holding while the real run writes something else', async ({ expect }) => {
    const [web, other] = [await createDeployment(0), await createDeployment(0)];
    const plan = await createPlan([scale(web, 1)], drilled({ holdFor: '30m' }));
    const drill = await untilWaiting(stack, await stack.execute(plan, { runMode: 'Drill' }), 'Hold');
    await run(await createPlan([scale(other, 1)]));
    expect(await cli('clean-up', drill.metadata.name, '--wait')).toMatchObject({ code: 0 });
    expect(condition(await stack.ended(drill), 'CleanedUp').status).toBe('True');
    expect(await replicasOf(web, other)).toEqual([0, 1]);
  });
});
