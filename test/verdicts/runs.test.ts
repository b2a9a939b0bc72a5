/** Verdicts that the generated cases of model.test.ts do not reach, or reach only by chance. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ObjectKey } from '../../kube/object.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { FAKE_NODE_NAME } from '../../api/core/pod-status.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';
import { actionAt, condition, http, poll, unique, type Stack } from '../support/stack.js';
import { annotate, eventMessages, untilWaiting } from '../support/steering.js';
import { openBench, readReport, replaceWithBackup, takeBackup, type Bench } from './model/bench.js';

let bench: Bench;
let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [bench, recorder] = await Promise.all([openBench(), startRecorder()]);
  ({ stack } = bench);
});
afterAll(() => Promise.all([recorder.close(), bench.close()]));

const cli = (...args: string[]) => drover(...args, '-n', stack.namespace);
const call = (name: string, query = '', more = {}) =>
  http(name, `${recorder.url}/${name}?${query}`, { retryPolicy: { limit: 0 }, ...more });
const queries = (name) => recorder.of(`/${name}`).map(({ query }) => query);
const plan = async (actions: Action[], spec = {}) =>
  (await stack.simplePlan(unique('plan'), actions, { plan: spec })).metadata.name;
const run = async (name: string, spec = {}) => stack.ended(await stack.execute(name, spec));
const revert = async (execution: DRPlanExecution, spec = {}) =>
  stack.ended(await stack.revert(execution, spec));
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const putMap = (name, data, labels = {}) =>
  stack.create({ ...MAP, metadata: { name, namespace: stack.namespace, labels }, data });
const ask = {
  name: 'ask',
  type: 'Approval',
  approval: { message: 'Go on?', approvers: { users: ['ana', 'ben'] } },
};
const answer = (user: string, execution: DRPlanExecution, verb: string, value = 'true') =>
  annotate(stack.kube.as({ user }), execution, verb, value);
const fence = (params = {}) => ({
  drill: {
    default: 'Run',
    fence: { hosts: ['127.0.0.1'], namespaces: [bench.objects] },
    params: toParams(params),
  },
});
const toParams = (values: object) => Object.entries(values).map(([name, value]) => ({ name, value }));
const fenced = (name) => ({ ...MAP, namespace: bench.objects, name });
const create = (name) => writeMap(name, 'Create');
const writeMap = (name, operation) => ({
  name,
  type: 'KubernetesResource',
  resource: {
    operation,
    manifest: JSON.stringify({
      ...MAP,
      metadata: { name, namespace: bench.objects },
      data: { by: '{{ .executionName }}' },
    }),
  },
});

async function repeated(name: string, list: object, spec = {}) {
  await stack.workflow(name, { actions: [call(name, '{{ .params.item }}')] });
  const workflows = [{ workflowRef: { name }, forEach: { param: 'item', itemsFrom: 'list' } }];
  await stack.plan(name, {
    globalParams: [{ name: 'list', ...list }],
    stages: [{ name, workflows }],
    ...spec,
  });
  return name;
}

describe.concurrent('guards', () => {
  it('a Wait tests failWhen first, and reads escaped keys [S3.62]', async ({ expect }) => {
    await putMap('guarded', { lag: 'high' }, { 'app.kubernetes.io/name': 'db' });
    const wait = {
      for: { ...MAP, name: 'guarded' },
      jsonPath: '{.metadata.labels.app\\.kubernetes\\.io/name}',
      value: 'db',
    };
    const ended = await run(
      await plan([
        { name: 'a', type: 'Wait', wait },
        { name: 'b', type: 'Wait', wait: { ...wait, failWhen: 'object.data.lag == "high"' } },
      ]),
    );
    expect(actionAt(ended, 0, 0, 1).reason).toBe('FailWhen');
  });

  it('a whole number does not disable the guard of a poll [S8.8]', async ({ expect }) => {
    const url = `${recorder.url}/lag?body=${encodeURIComponent('{"lag":120.0}')}`;
    const ended = await run(
      await plan([
        {
          name: 'a',
          type: 'HTTP',
          http: { url, until: 'response.status == 200', failWhen: 'response.json.lag * 1.5 > 60' },
        },
      ]),
    );
    expect(actionAt(ended, 0, 0, 0).reason).toBe('ResponseRejected');
  });

  it('forEach takes every match with select: All, and is refused without it [S8.17]', async ({ expect }) => {
    for (const name of ['one', 'two']) await putMap(name, {}, { each: 'yes' });
    const from = (select?) => ({
      valueFrom: { manifestRef: { ...MAP, labelSelector: 'each=yes', jsonPath: '{.metadata.name}', select } },
    });
    await run(await repeated('all', from('All')));
    expect(queries('all')).toEqual(['?one', '?two']);
    const refused = await stack.ended(await stack.execute(await repeated('newest', from())));
    expect([refused.status.reason, queries('newest')]).toEqual(['ValueAmbiguous', []]);
  });

  it('forEach keeps digits, and a drill replaces its items [S8.17] [O4.1]', async ({ expect }) => {
    const name = await repeated('digits', { value: '[1.10, 12345678901234567890]' }, fence({ item: 'test' }));
    await run(name, { runMode: 'Drill' });
    await run(name);
    expect(queries(name)).toEqual(['?test', '?1.10', '?12345678901234567890']);
  });
});

describe.concurrent('drills', () => {
  it('a real run replaces what a drill created, and the drill leaves it [O4.10]', async ({ expect }) => {
    const shared = { ...create('shared'), rollback: writeMap('shared', 'Delete') };
    const name = await plan([shared], { drill: { ...fence().drill, holdFor: '1h' } });
    const drill = await untilWaiting(stack, await stack.execute(name, { runMode: 'Drill' }), 'Hold');
    const real = await run(name, { runMode: 'Emergency' });
    await stack.ended(drill);
    expect((await revert(drill)).status.reason).toBe('InUseByRealRun');
    expect((await stack.kube.get(fenced('shared'))).data.by).toBe(real.metadata.name);
    await expect(stack.revert(real, { runMode: 'Drill' })).rejects.toThrow('was a real run');
    for (const one of [real, drill]) expect((await revert(one)).status.phase).toBe('Succeeded');
    expect(await stack.kube.get(fenced('shared'))).toBeUndefined();
  });

  it.for(['Create', 'Apply'])(
    'a real %s replaces what a drill created, and the clean-up frees it [O4.10]',
    async (operation, { expect }) => {
      const [claim, user] = [unique('claim'), unique('user')];
      const name = await plan(
        [claim, user].map((one) => writeMap(one, operation)),
        { drill: { ...fence().drill, holdFor: '1h' } },
      );
      const drill = await untilWaiting(stack, await stack.execute(name, { runMode: 'Drill' }), 'Hold');
      const protect = (finalizers) =>
        stack.kube.patch(fenced(claim), { metadata: { finalizers } }, { kind: 'merge' });
      const { uid } = (await protect(['example.com/in-use'])).metadata;
      const real = await stack.execute(name, { runMode: 'Emergency' });
      await stack.until(real, (now) => actionAt(now, 0, 0, 0)?.message?.includes('which a drill created'));
      await poll(async () => (await stack.kube.get(fenced(user))) === undefined);
      await protect(null);
      for (const one of [real, drill]) expect((await stack.ended(one)).status.phase).toBe('Succeeded');
      expect((await stack.kube.get(fenced(claim))).metadata.uid).not.toBe(uid);
      await revert(real);
      expect(await stack.kube.get(fenced(claim))).toBeUndefined();
    },
  );

  it.for(['deleted', 'nested'])(
    'a drill does not undo a real run that is %s [O4.10]',
    async (how, { expect }) => {
      const start = call(`start-${how}`, '', { rollback: call(`stop-${how}`) });
      const actions =
        how === 'deleted'
          ? [start]
          : [
              { name: 'inner', type: 'Plan', plan: { name: await plan([start]) }, drill: 'Skip' },
              { ...start, when: 'runMode == "Drill"' },
            ];
      const name = await plan(actions, fence());
      const { apiVersion, kind, metadata } = await run(name);
      const key = { apiVersion, kind, namespace: stack.namespace, name: metadata.name };
      if (how === 'deleted') {
        await stack.kube.delete(key);
        await poll(async () => (await stack.kube.get(key)) === undefined);
      }
      const drill = await run(name, { runMode: 'Drill' });
      expect(actionAt(drill, 0, 0, actions.length - 1).message).toContain('in use by execution');
      expect(queries(`stop-${how}`)).toEqual([]);
    },
  );

  it('the clean-up of a nested drill does not race a real run of its parent [O4.10]', async ({ expect }) => {
    const inner = await plan([call('raced', '', { rollback: call('undo-raced') })], fence());
    const outer = await plan(
      [
        call('before-race', 'held', { drill: 'Skip' }),
        { name: 'inner', type: 'Plan', plan: { name: inner } },
      ],
      { drill: { ...fence().drill, holdFor: '1h' } },
    );
    const drill = await untilWaiting(stack, await stack.execute(outer, { runMode: 'Drill' }), 'Hold');
    const real = await stack.execute(outer, { runMode: 'Emergency' });
    await poll(() => JSON.stringify(bench.executionsOf(inner)).includes('could undo its work'));
    recorder.release('/before-race');
    expect((await stack.ended(real)).status.phase).toBe('Succeeded');
    expect([condition(await stack.ended(drill), 'CleanedUp').status, queries('undo-raced')]).toEqual([
      'False',
      [],
    ]);
  });

  it('a drill that changed its own object cleans up beside a real run [O4.10]', async ({ expect }) => {
    const actions = [writeMap('twice', 'Apply'), { ...writeMap('twice', 'Apply'), name: 'again' }];
    const name = await plan(actions, { drill: { ...fence().drill, holdFor: '1h' } });
    const drill = await untilWaiting(stack, await stack.execute(name, { runMode: 'Drill' }), 'Hold');
    const real = await run(name, { runMode: 'Emergency' });
    expect(condition(await stack.ended(drill), 'CleanedUp').status).toBe('True');
    expect((await stack.kube.get(fenced('twice'))).data.by).toBe(real.metadata.name);
  });

  const holdDrill = async (actions: object[]) => {
    const name = await plan(actions, { drill: { ...fence().drill, holdFor: '1h' } });
    return {
      name,
      drill: await untilWaiting(stack, await stack.execute(name, { runMode: 'Drill' }), 'Hold'),
    };
  };
  const toAction = (
    action: string,
    { apiVersion, kind, ...metadata }: ObjectKey,
    spec: object,
    how = {},
  ) => ({
    name: action,
    type: 'KubernetesResource',
    resource: { operation: 'Apply', manifest: JSON.stringify({ apiVersion, kind, metadata, spec }), ...how },
  });
  const deployment = (name) => ({ ...fenced(name), apiVersion: 'apps/v1', kind: 'Deployment' });
  const mounting = (name) => ({
    replicas: 0,
    selector: { matchLabels: { name } },
    template: {
      metadata: { labels: { name } },
      spec: {
        containers: [{ name, image: 'app' }],
        volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
      },
    },
  });
  const scale = (name) =>
    toAction('scale', deployment(name), { replicas: 1 }, { operation: 'Patch', subresource: 'scale' });

  const toJob = (name) => {
    // No volume is ever bound here, so the scheduler would keep the pod pending.
    const nodeName = FAKE_NODE_NAME;
    const { metadata, spec } = mounting(name).template;
    const template = {
      spec: { template: { metadata, spec: { ...spec, restartPolicy: 'Never', nodeName } } },
    };
    return { name: 'job', type: 'Job', job: { namespace: bench.objects, template } };
  };

  it.for<[string, string, ((name) => object)[]]>([
    ['workload', 'Apply', [() => toAction('app', deployment('workload'), mounting('workload')), scale]],
    ['job', 'Create', [toJob]],
  ])(
    "a real run deletes the drill's %s that keeps its claim, and retries its %s [O4.10]",
    async ([user, operation, steps], { expect }) => {
      const claim = { ...fenced(user), kind: 'PersistentVolumeClaim' };
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      const retried = { timeout: '8s', retryPolicy: { limit: 10, interval: '1s' } };
      const { name } = await holdDrill([
        { ...toAction('claim', claim, spec, { operation }), ...retried },
        ...steps.map((step) => step(user)),
      ]);
      const selection = { namespace: bench.objects, labelSelector: `name=${user}` };
      const listPods = async () => (await stack.kube.list({ ...MAP, kind: 'Pod' }, selection)).items;
      await poll(listPods, (pods) => pods.length > 0);
      // The test plays the controller that protects a claim.
      const protect = (finalizers) =>
        stack.kube.patch(claim, { metadata: { finalizers } }, { kind: 'merge' });
      const ofDrill = await protect(['example.com/in-use']);
      const real = await stack.execute(name, { runMode: 'Emergency' });
      await poll(listPods, (pods) => pods.length === 0);
      await stack.until(real, ({ status }) => JSON.stringify(status).includes('still Terminating'));
      await protect(null);
      expect((await stack.ended(real)).status.phase).toBe('Succeeded');
      expect((await protect(null)).metadata.uid).not.toBe(ofDrill.metadata.uid);
    },
  );

  it('a real run replaces what a drill created and then replaced [O4.10]', async ({ expect }) => {
    const { name } = await holdDrill([
      writeMap('recreated', 'Apply'),
      { ...writeMap('recreated', 'Replace'), name: 'again' },
      {
        ...call('after-recreated', '', { rollback: call('undo-recreated', 'held') }),
        when: 'runMode == "Drill"',
      },
    ]);
    const { uid } = (await stack.kube.get(fenced('recreated'))).metadata;
    expect((await run(name, { runMode: 'Emergency' })).status.phase).toBe('Succeeded');
    expect((await stack.kube.get(fenced('recreated'))).metadata.uid).not.toBe(uid);
    recorder.release('/undo-recreated');
  });

  it('a clean-up does not scale down what a real run has written [O4.10]', async ({ expect }) => {
    const ofDrill = [
      toAction('app', deployment('web'), mounting('web')),
      scale('web'),
      call('scaled', '', { rollback: call('undo-scaled', 'held') }),
    ];
    const { name, drill } = await holdDrill([
      ...ofDrill.map((action) => ({ ...action, when: 'runMode == "Drill"' })),
      {
        ...toAction('up', deployment('web'), { replicas: 1 }, { operation: 'Patch' }),
        drill: 'Skip',
        rollback: call('down'),
      },
    ]);
    await run(name, { runMode: 'Emergency' });
    await poll(() => queries('undo-scaled').length > 0);
    recorder.release('/undo-scaled');
    await stack.ended(drill);
    expect(await stack.kube.get(deployment('web'))).toMatchObject({ spec: { replicas: 1 } });
  });

  it('a clean-up brings back what the drill created and deleted, for the undo between them [O4.10]', async ({
    expect,
  }) => {
    const between = call('used', '', { rollback: call('undo-used', 'held') });
    const name = await plan(
      [create('brief'), between, { ...writeMap('brief', 'Delete'), name: 'drop' }],
      fence(),
    );
    const drill = await stack.execute(name, { runMode: 'Drill' });
    await poll(() => queries('undo-used').length > 0);
    expect(await stack.kube.get(fenced('brief'))).toBeDefined();
    recorder.release('/undo-used');
    await stack.ended(drill);
    expect(await stack.kube.get(fenced('brief'))).toBeUndefined();
  });

  it('a nested drill keeps its parameters, counts in the coverage and cleans up last [O4.5]', async ({
    expect,
  }) => {
    const globalParams = toParams({ a: 'prod', b: 'prod', c: 'prod' });
    const inner = await plan(
      [
        call('ranked', '{{ .params.a }}-{{ .params.b }}-{{ .params.c }}'),
        create('kept'),
        call('left', '', { drill: 'Skip' }),
      ],
      { globalParams, ...fence({ a: 'own', b: 'own', c: 'own' }) },
    );
    const params = globalParams.map(({ name }) => ({ name, value: `{{ .params.${name} }}` }));
    const outer = await plan(
      [
        { name: 'inner', type: 'Plan', plan: { name: inner, params } },
        { name: 'uses', type: 'Wait', timeout: '20s', wait: { for: fenced('kept'), ready: true } },
      ],
      { globalParams, ...fence({ b: 'parent' }) },
    );
    const ended = await run(outer, { runMode: 'Drill', params: toParams({ c: 'user' }) });
    expect(ended.status).toMatchObject({ phase: 'Succeeded', drillCoverage: { ran: 3, skipped: 1 } });
    expect([
      queries('ranked'),
      condition(ended, 'CleanedUp').reason,
      await stack.kube.get(fenced('kept')),
    ]).toEqual([['?own-parent-user'], 'RequestsNotUndone', undefined]);
  });
});

describe.concurrent('objectives and reports', () => {
  it.for([
    ['All', 'Missed'],
    ['Last', 'Met'],
    [undefined, 'Unknown'],
  ])('an RPO with select %s is %s [O6.1]', async ([select, state], { expect }) => {
    const set = unique('lag');
    await putMap(`${set}-a`, { at: '2020-01-01T00:00:00Z' }, { set });
    await putMap(`${set}-b`, { at: new Date().toISOString() }, { set });
    const lastSyncFrom = {
      manifestRef: { ...MAP, labelSelector: `set=${set}`, jsonPath: '{.data.at}', select },
    };
    expect(
      (await run(await plan([call('rpo')], { objectives: { rpo: '1h', lastSyncFrom } }))).status.objectives
        .rpo.state,
    ).toBe(state);
  });

  it('the clock runs while a proposal waits [O6.3]', async ({ expect }) => {
    const proposal = await stack.execute(await plan([call('late')], { objectives: { rto: '3s' } }), {
      approval: ask.approval,
    });
    await poll(
      async () => (await eventMessages(stack, proposal.metadata.name, 'ObjectiveMissed')).length > 0,
    );
    expect((await stack.get(proposal)).status).toMatchObject({
      waitingFor: 'Proposal',
      objectives: { rto: { state: 'Missed' } },
    });
  });

  it('a report has no password of a URL [O7.2]', async ({ expect }) => {
    const name = await plan([call('dsn', 'status=400&to={{ .params.dsn }}')], {
      report: {},
      globalParams: toParams({ dsn: 'postgres://app:canary-1@db/shop' }),
    });
    const text = JSON.stringify(await readReport(stack, await run(name)));
    expect([text.includes('@db/shop'), text.includes('canary')]).toEqual([true, false]);
  });
});

it('a skip asks an interrupted approval again, and the old answer does not count [O2.4] [O2.10]', async () => {
  const actions = [ask, call('warm', 'held&status=400'), call('promote', '', { dependsOn: ['ask', 'warm'] })];
  const execution = await untilWaiting(
    stack,
    await stack.execute(await plan(actions, { onFailure: 'Pause' })),
    'Approval',
  );
  recorder.release('/warm');
  await untilWaiting(stack, execution, 'Failure');
  expect(
    await cli('skip', execution.metadata.name, '--action', 'warm', '--reason', 'cold', '--yes', '--wait'),
  ).toMatchObject({ code: 0 });
  await untilWaiting(stack, execution, 'Approval');
  await expect(answer('ana', execution, 'approve', '0/0/0 round=0')).rejects.toThrow(
    'asked again in round 1',
  );
  expect(queries('promote')).toEqual([]);
  await answer('ana', execution, 'approve', '0/0/0 round=1');
  expect((await stack.ended(execution)).status.phase).toBe('Succeeded');
});

it('audits a rejection that comes after the deciding approval [O2.10]', async () => {
  const execution = await untilWaiting(stack, await stack.execute(await plan([ask])), 'Approval');
  await stop('worker');
  await answer('ana', execution, 'approve');
  await answer('ben', execution, 'reject', 'too late');
  await restartDeadComponents();
  expect((await stack.ended(execution)).status).toMatchObject({
    phase: 'Succeeded',
    interventions: [{ verb: 'reject', user: 'ben', reason: 'too late', result: 'Refused' }],
  });
});

it('a revert does not pass the steps after a backup, and undoes them when asked to [S5.62]', async () => {
  const name = await plan([
    call('early', 'held', { rollback: call('undo-early') }),
    call('later', '', { rollback: call('undo-later') }),
  ]);
  const execution = await stack.execute(name);
  await poll(() => bench.executionsOf(name).some((now) => actionAt(now, 0, 0, 0)?.phase === 'Running'));
  const backup = await takeBackup(bench, name);
  recorder.release('/early');
  await stack.ended(execution);
  await replaceWithBackup(bench, name, backup);
  await stack.ended(execution);
  const undo = async (...flags: string[]) => {
    const { err } = await cli('revert', execution.metadata.name, '--yes', '--watch', ...flags);
    return [
      err.includes('may have run'),
      (await stack.get(execution)).status.revertedBy !== undefined,
      queries('undo-later').length,
      queries('undo-early').length,
    ];
  };
  expect(await undo()).toEqual([true, false, 0, 0]);
  expect(await undo('--undo-unknown')).toEqual([false, true, 1, 1]);
  expect(condition(await stack.get(execution), 'FullyReverted').status).toBe('True');
});

it('two approvals that arrive while no worker runs do not hang the run [S3.57]', async () => {
  const runs = await Promise.all(
    [1, 2, 3].map(async () => untilWaiting(stack, await stack.execute(await plan([ask])), 'Approval')),
  );
  await stop('worker');
  for (const user of ['ana', 'ben']) for (const execution of runs) await answer(user, execution, 'approve');
  await restartDeadComponents();
  for (const execution of runs) expect((await stack.ended(execution)).status.phase).toBe('Succeeded');
});
