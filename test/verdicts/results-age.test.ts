/** Steps that run again or late, and Emergency runs, checked against their targets. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { GROUP } from '../../api/core/group.js';
import { listOwedSteps } from '../../api/plan/runs/owed-steps.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { grant } from '../support/accounts.js';
import { drover } from '../support/drover.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionAt, condition, openStack, unique, type Stack } from '../support/stack.js';
import { annotate, steer, untilWaiting } from '../support/steering.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('age'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const ONCE = { retryPolicy: { limit: 0 } };
const TOLERANT = { emergency: { timeout: '2s', retryLimit: 0, tolerateFailure: true } };
const EMERGENCY = { runMode: 'Emergency' } as const;
const MAP = { apiVersion: 'v1', kind: 'ConfigMap' };
const cli = (...args: string[]) => drover(...args, '--yes', '-n', stack.namespace);
const mapKey = (name) => ({ ...MAP, namespace: stack.namespace, name });
const putMap = (name) =>
  stack.create({ ...MAP, metadata: { name, namespace: stack.namespace }, data: { value: 'before' } });
const setMap = (name, value) => stack.kube.patch(mapKey(name), { data: { value } }, { kind: 'merge' });
const valueOf = async (name) => (await stack.kube.get<{ data: { value: string } }>(mapKey(name)))?.data.value;
const write = (name, operation = 'Apply', more = {}) => ({
  name,
  type: 'KubernetesResource',
  ...ONCE,
  resource: { operation, manifest: JSON.stringify({ ...MAP, metadata: { name }, data: { value: 'after' } }) },
  ...more,
});
/** Passes if the ConfigMap of this name exists. */
const check = (name, more = {}) => ({
  name,
  type: 'Wait',
  timeout: '2s',
  ...ONCE,
  wait: { for: { ...MAP, name }, condition: 'has(object.data)' },
  ...more,
});
const post = (name, query = '') => ({
  name,
  type: 'HTTP',
  ...ONCE,
  http: { method: 'POST', url: `${recorder.url}/${name}?${query}` },
  rollback: { http: { method: 'POST', url: `${recorder.url}/undo-${name}` } },
});
const nest = (name) => ({ name: 'nested', type: 'Plan', plan: { name } });
const plan = async (actions: Action[], spec = {}) =>
  (await stack.simplePlan(unique('plan'), actions, { plan: spec })).metadata.name;
const run = async (name: string, spec = {}) => stack.ended(await stack.execute(name, spec));
const next = ({ metadata, spec }: DRPlanExecution, more = {}) =>
  run(spec.planRef, {
    continueExecutionRef: metadata.name,
    runMode: spec.runMode,
    reason: 'checked',
    ...more,
  });
const revert = async (target: DRPlanExecution) =>
  condition(await stack.ended(await stack.revert(target)), 'FullyReverted').status;

/** A service whose token expires when it rejects the first switch. */
async function startTokenService() {
  const state = { token: 0, hasRejected: false, loginKeys: [], accepted: [] };
  const server = createServer(({ url, headers }, response) => {
    response.setHeader('content-type', 'application/json');
    if (url === '/login') {
      state.loginKeys.push(headers['idempotency-key']);
      return response.end(JSON.stringify({ token: `secret-token-${(state.token += 1)}` }));
    }
    if (headers['x-token'] !== `secret-token-${state.token}`) response.statusCode = 401;
    else if (state.hasRejected) state.accepted.push(url);
    else [response.statusCode, state.hasRejected, state.token] = [409, true, state.token + 1];
    return response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const call = (path) => ({
    method: 'POST',
    url: `${url}/${path}`,
    headers: { 'X-Token': '{{ .outputs.login.secrets.token }}' },
  });
  const actions = [
    {
      name: 'login',
      type: 'HTTP',
      http: { method: 'POST', url: `${url}/login` },
      secretOutputs: { token: 'response.json.token' },
    },
    { name: 'switch', type: 'HTTP', ...ONCE, http: call('switch'), rollback: { http: call('back') } },
  ];
  return { state, actions, close: () => server.close().closeAllConnections() };
}

describe.concurrent('an action that has succeeded', () => {
  it('runs again with a retry, so that an expired token is renewed [O2.11]', async ({
    expect,
    onTestFinished,
  }) => {
    const { state, actions, close } = await startTokenService();
    onTestFinished(close);
    const started = await stack.execute(await plan(actions, { onFailure: 'Pause' }));
    const { name } = (await untilWaiting(stack, started, 'Failure')).metadata;
    const plain = await cli('retry', name, '--wait');
    expect(plain.err).toMatch(/kept +login \(\w+ ago\)/);
    await stack.until(started, (now) => actionAt(now, 0, 0, 1).message?.includes('401') === true);
    await untilWaiting(stack, started, 'Failure');
    const repeated = await cli('retry', name, '--repeat', 'login', '--reason', 'expired', '--wait');
    expect(repeated.err).toContain('and so do these: login');
    const { status } = await stack.ended(started);
    expect([status.phase, state.accepted, new Set(state.loginKeys).size]).toEqual([
      'Succeeded',
      ['/switch'],
      2,
    ]);
    expect(status.interventions.at(-1).repeat).toEqual(['login']);
  });

  it('runs again in a continuation, which shows ages and a pause [S9.7] [S9.8]', async ({
    expect,
    onTestFinished,
  }) => {
    const { state, actions, close } = await startTokenService();
    onTestFinished(close);
    await putMap('a-lag');
    const started = await stack.execute(await plan([check('a-lag'), ...actions], { onFailure: 'Pause' }));
    await untilWaiting(stack, started, 'Failure');
    await steer(stack, started, 'pause', 'the replica is lagging');
    await annotate(stack.kube, started, 'cancel', 'true');
    const { name } = (await stack.ended(started)).metadata;
    const { err } = await cli(
      'continue',
      name,
      '--repeat',
      'login',
      '--repeat',
      'switch',
      '--reason',
      'expired',
      '--watch',
    );
    expect(err).toMatch(/checked +\S+a-lag \(\w+ ago\)/);
    expect(err).toMatch(/paused by .* ago: the replica is lagging/);
    expect([state.accepted, new Set(state.loginKeys).size]).toEqual([['/switch'], 2]);
  });

  it('keeps its first prior state and its place in the undo, and needs override if it writes [O2.11]', async ({
    expect,
  }) => {
    await Promise.all([putMap('b-old'), putMap('b-lag')]);
    const inner = await plan([write('b-inner')]);
    const actions = [
      check('b-lag'),
      post('b-fence'),
      write('b-old'),
      write('b-new'),
      write('b-made', 'Create'),
      nest(inner),
      post('b-promote'),
      check('b-gate'),
    ];
    const started = await stack.execute(await plan(actions, { onFailure: 'Pause' }));
    await untilWaiting(stack, started, 'Failure');
    const rule = { apiGroups: [GROUP], resources: ['*'], verbs: ['get', 'patch', 'steer'] };
    await grant(stack.kube, { namespace: stack.namespace, name: 'sam' }, [rule], {
      kind: 'User',
      name: 'sam',
    });
    const sam = stack.kube.as({ user: 'sam' });
    const request = {
      at: '0/0',
      reason: 'drifted',
      repeat: ['b-fence', 'b-old', 'b-new', 'b-made', 'nested'],
    };
    await expect(steer(stack, started, 'retry', request, sam)).rejects.toThrow('override');
    await expect(steer(stack, started, 'retry', { ...request, repeat: ['b-gate'] })).rejects.toThrow(
      'is Failed',
    );
    expect((await steer(stack, started, 'retry', { at: '0/0', repeat: ['b-lag'] }, sam)).result).toBe(
      'Applied',
    );
    await stack.until(
      started,
      (now) => actionAt(now, 0, 0, 7).round === 1 && now.status.waitingFor === 'Failure',
    );
    await Promise.all([setMap('b-old', 'drifted'), putMap('b-gate')]);
    await steer(stack, started, 'retry', request);
    const ended = await stack.ended(started);
    expect([ended.status.phase, await valueOf('b-old'), recorder.effects('/b-fence')]).toEqual([
      'Succeeded',
      'after',
      2,
    ]);
    expect(await revert(ended)).toBe('True');
    expect(await Promise.all(['b-old', 'b-new', 'b-made', 'b-inner'].map(valueOf))).toEqual([
      'before',
      undefined,
      undefined,
      undefined,
    ]);
    expect(recorder.requests.map(({ path }) => path).filter((path) => path.startsWith('/undo-b-'))).toEqual([
      '/undo-b-promote',
      '/undo-b-fence',
    ]);
  });

  it('keeps its first prior state in a continuation [S9.8]', async ({ expect }) => {
    await putMap('c-old');
    const first = await run(await plan([write('c-old'), write('c-new'), check('c-gate')]));
    await Promise.all([setMap('c-old', 'drifted'), putMap('c-gate')]);
    const second = await next(first, { repeatActions: ['c-old', 'c-new'] });
    expect([second.status.phase, await valueOf('c-old')]).toEqual(['Succeeded', 'after']);
    expect([await revert(second), await valueOf('c-old'), await valueOf('c-new')]).toEqual([
      'True',
      'before',
      undefined,
    ]);
  });
});

describe.concurrent('a tolerated step of a successful run [S9.9]', () => {
  const failOver = async (id: string) =>
    run(
      await plan([write(`${id}-old`, 'Replace', TOLERANT), write(`${id}-traffic`)], {
        onFailure: 'Rollback',
        objectives: { rto: '10m' },
      }),
      EMERGENCY,
    );

  it('is done when its target returns, with the original RTO', async ({ expect }) => {
    const first = await failOver('d');
    await expect(next(first)).rejects.toThrow('--repeat ACTION');
    await expect(next(first, { repeatActions: ['d-traffic'] })).rejects.toThrow(
      'only for the steps that it has tolerated',
    );
    const early = await next(first, { repeatActions: [listOwedSteps(first)[0].path] });
    expect([early.status.phase, listOwedSteps(early).length, await valueOf('d-traffic')]).toEqual([
      'Failed',
      1,
      'after',
    ]);
    await putMap('d-old');
    const late = await next(early, { repeatActions: ['d-old'] });
    expect([late.status.phase, listOwedSteps(late), await valueOf('d-old')]).toEqual([
      'Succeeded',
      [],
      'after',
    ]);
    expect(late.status.objectives).toEqual(first.status.objectives);
    expect([await revert(late), await valueOf('d-old'), await valueOf('d-traffic')]).toEqual([
      'True',
      'before',
      undefined,
    ]);
  });

  it('leaves the plan Ready after the revert of a catch-up that failed', async ({ expect }) => {
    const failed = await next(await failOver('e'), { repeatActions: ['e-old'] });
    expect((await stack.getPlan(failed.spec.planRef)).status.phase).toBe('Executed');
    expect([await revert(failed), await valueOf('e-traffic')]).toEqual(['True', undefined]);
    expect((await stack.getPlan(failed.spec.planRef)).status.phase).toBe('Ready');
  });

  it('is refused after its workflow has run with exchanged values', async ({ expect }) => {
    const name = unique('switch');
    const fence = {
      name: 'fence',
      type: 'HTTP',
      emergency: { timeout: '2s', retryLimit: 0, tolerateFailure: true },
      http: { method: 'POST', url: `${recorder.url}/fence-{{ .params.from }}?status=500` },
    };
    await stack.workflow(name, {
      parameters: [{ name: 'from' }, { name: 'to' }],
      actions: [
        fence,
        {
          name: 'promote',
          type: 'HTTP',
          http: { method: 'POST', url: `${recorder.url}/promote-{{ .params.to }}` },
        },
      ],
    });
    const move = async (from: string, to: string) => {
      const globalParams = Object.entries({ from, to }).map(([key, value]) => ({ name: key, value }));
      await stack.plan(`${name}-${to}`, {
        globalParams,
        stages: [{ name, workflows: [{ workflowRef: { name } }] }],
      });
      return stack.ended(await stack.execute(`${name}-${to}`, EMERGENCY));
    };
    const first = await move('a', 'b');
    await new Promise((resolve) => setTimeout(resolve, 1000));
    await move('b', 'a');
    const refusal = await next(first, { repeatActions: ['fence'] }).then(
      ({ status }) => status.message,
      String,
    );
    expect(refusal).toContain('in the other direction');
  });

  it('is refused after a revert', async ({ expect }) => {
    const first = await failOver('f');
    await revert(first);
    await expect(next(first, { repeatActions: ['f-old'] })).rejects.toThrow(/undone|Revert/);
  });

  it('is refused after another plan has written its target, and can then be skipped', async ({ expect }) => {
    const first = await failOver('g');
    await putMap('g-old');
    const failback = await run(await plan([write('g-old')]));
    await expect(next(first, { repeatActions: ['g-old'] })).rejects.toThrow(failback.metadata.name);
    const skipped = await next(first, { skipActions: ['g-old'] });
    expect([skipped.status.phase, listOwedSteps(skipped)]).toEqual(['Succeeded', []]);
  });
});

describe.concurrent('an Emergency run', () => {
  const failLate = async (id: string, first: Action) => {
    const name = await plan([first, write(`${id}-live`), post(`${id}-ticket`, 'status=400')], {
      onFailure: 'Rollback',
    });
    const { status } = await run(name, EMERGENCY);
    return [status.phase, status.message.includes('did not answer'), await valueOf(`${id}-live`)];
  };

  it('does not roll back to a site that did not answer [O2.12]', async ({ expect }) => {
    expect(await failLate('h', check('h-dead', TOLERANT))).toEqual(['Failed', true, 'after']);
  });

  it('does not roll back if a nested plan has tolerated the silence [O2.12]', async ({ expect }) => {
    const inner = await plan([{ ...post('i-drain', 'held'), ...TOLERANT }, write('i-inner')]);
    expect(await failLate('i', nest(inner))).toEqual(['Failed', true, 'after']);
  });

  it('rolls back if the target of the tolerated step has answered [O2.12]', async ({ expect }) => {
    expect(await failLate('j', write('j-missing', 'Replace', TOLERANT))).toEqual([
      'Failed',
      false,
      undefined,
    ]);
  });

  it('repeats the nested plans of a failed attempt, but not those of another run [O2.13]', async ({
    expect,
  }) => {
    const inner = await plan([post('k-warm')]);
    const name = await plan([nest(inner), check('k-dead', TOLERANT), write('k-traffic')]);
    expect((await run(name)).status.phase).toBe('Failed');
    expect(actionAt(await run(name), 0, 0, 0).reason).toBe('PlanExecuted');
    const { status } = await run(name, EMERGENCY);
    expect([status.phase, recorder.effects('/k-warm'), await valueOf('k-traffic')]).toEqual([
      'Succeeded',
      2,
      'after',
    ]);
    expect(actionAt(await run(await plan([nest(inner)]), EMERGENCY), 0, 0, 0).reason).toBe('PlanExecuted');
  });
});
