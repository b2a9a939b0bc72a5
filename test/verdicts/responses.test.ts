/** The body of a response reaches later steps, and neither status nor Temporal. */
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import type { DRPlanExecution } from '../../api/plan/types.js';
import { historyTexts } from '../support/histories.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { kill, repairStack, restartDeadComponents } from '../support/stack-processes.js';
import { actionAt, openStack, poll, unique, type Stack } from '../support/stack.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('responses'), startRecorder()]);
});
afterEach(repairStack);
afterAll(() => Promise.all([recorder.close(), stack.close()]));

/** The recorder expands the query, so the definitions in a history do not have this text. */
const PLANTED = 'qzqzqzqzqzqz';
const PLANTING = 'length=6&of=qz';

const request = (path: string, body?: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: recorder.url + path, body },
});
const post = (name: string, path: string, body?: string, more = {}) => ({
  name,
  ...request(path, body),
  accept: ['NoRollback'],
  ...more,
});
const bodyOf = (name: string) => `{{ .outputs.${name}.httpResponse.body }}`;
const received = (path: string) => recorder.of(path).map(({ body }) => body);
const createPlan = async (actions: object[], more = {}) =>
  (await stack.simplePlan(unique('plan'), actions, more)).metadata.name;

async function expectNoLeak(...runs: DRPlanExecution[]) {
  const events = { apiVersion: 'events.k8s.io/v1', kind: 'Event' };
  const texts = [
    JSON.stringify([runs, await stack.kube.list(events, { namespace: stack.namespace })]),
    ...(await Promise.all(
      runs.map(({ status }) => historyTexts(stack.temporal, status.temporal.workflowId)),
    )),
  ];
  expect(texts.map((text) => text.includes(PLANTED))).not.toContain(true);
}

it('stores nothing of a response that no step reads, unless the plan asks [S8.4]', async () => {
  const open = { method: 'GET', url: `${recorder.url}/open?body=site-b`, sensitive: false };
  const ended = await stack.ended(
    await stack.execute(
      await createPlan([
        post('login', `/login?${PLANTING}`, undefined, { outputs: { token: 'response.body' } }),
        post('plain', `/plain?${PLANTING}`),
        { name: 'open', type: 'HTTP', http: open, outputs: { site: 'response.body' } },
      ]),
    ),
  );
  expect([0, 1, 2].map((index) => actionAt(ended, 0, 0, index).outputs)).toEqual([
    { httpResponse: { statusCode: 200 } },
    { httpResponse: { statusCode: 200 } },
    { httpResponse: { statusCode: 200, body: 'site-b' }, values: { site: 'site-b' } },
  ]);
  await expectNoLeak(ended);
});

it('passes a body on across a crash and a continuation, and to a revert [S8.4] [S3.61]', async () => {
  const isPlanted = 'outputs.login.httpResponse.body.startsWith("qzqz")';
  const inner = await createPlan([post('inner', '/inner')]);
  const plan = await createPlan([
    post('login', `/session?${PLANTING}`, undefined, { outputs: { parts: '{"a": [response.body]}' } }),
    post('held', '/held?held', bodyOf('login')),
    { ...post('fails', '/fails?fail=1'), retryPolicy: { limit: 0 } },
    {
      name: 'use',
      ...request(`/use/${bodyOf('login')}`, '{{ .outputs.login.values.parts.a.0 }}'),
      when: isPlanted,
      rollback: request('/undo', bodyOf('login')),
    },
    { name: 'nested', type: 'Plan', plan: { name: inner }, when: isPlanted },
    { name: 'never', type: 'Plan', plan: { name: inner }, when: `!${isPlanted}` },
  ]);
  const started = await stack.execute(plan);
  await poll(() => received('/held').length > 0);
  await kill('bridge', 'worker');
  await restartDeadComponents();
  await poll(() => received('/held').length > 1, Boolean, { timeoutMs: 90_000 });
  recorder.release('/held');
  const first = await stack.ended(started);
  expect(received('/held')).toEqual([PLANTED, PLANTED]);

  const second = await stack.ended(
    await stack.execute(plan, {
      continueExecutionRef: first.metadata.name,
      repeatActions: ['fails'],
      reason: 'checked',
    }),
  );
  expect(second.status.phase, second.status.message).toBe('Succeeded');
  expect([received(`/use/${PLANTED}`), received('/inner').length]).toEqual([[PLANTED], 1]);
  expect(actionAt(second, 0, 0, 5)).toMatchObject({ phase: 'Skipped', reason: 'WhenFalse' });

  const revert = await stack.ended(await stack.revert(second));
  expect([received('/undo'), received('/session').length]).toEqual([[PLANTED], 1]);
  await expectNoLeak(first, second, revert);
}, 180_000);

it('passes outputs to a later stage, a failure to a rollback, and a body to a nested plan [S8.4] [S12.2]', async () => {
  const [name, inner] = [unique('stages'), unique('inner')];
  await stack.simplePlan(inner, [post('inner', '/site', '{{ .params.site }}')], {
    workflow: { parameters: [{ name: 'site' }] },
  });
  await stack.workflow(`${name}-0`, {
    actions: [
      post('login', `/token?${PLANTING}`, undefined, {
        outputs: { token: 'response.body', size: 'size(response.body)' },
      }),
      post('lookup', '/lookup?body=site-b'),
      {
        name: 'nested',
        type: 'Plan',
        plan: { name: inner, params: [{ name: 'site', value: bodyOf('lookup') }] },
      },
    ],
  });
  await stack.workflow(`${name}-1`, {
    parameters: [{ name: 'token' }, { name: 'size', type: 'number' }],
    actions: [
      post('use', '/later', '{{ .params.token }}', { when: 'params.size == 12' }),
      {
        name: 'fails',
        ...request('/refused?status=500&body=ticket-7'),
        retryPolicy: { limit: 0 },
        rollback: request('/cancel', bodyOf('fails')),
      },
    ],
  });
  const params = ['token', 'size'].map((output) => ({
    name: output,
    valueFrom: { stageOutput: { stage: 'a', action: 'login', name: output } },
  }));
  await stack.plan(name, {
    onFailure: 'Rollback',
    stages: [
      { name: 'a', workflows: [{ workflowRef: { name: `${name}-0` } }] },
      { name: 'b', workflows: [{ workflowRef: { name: `${name}-1` }, params }] },
    ],
  });
  const ended = await stack.ended(await stack.execute(name));
  expect(['/site', '/later', '/cancel'].map(received), ended.status.message).toEqual([
    ['site-b'],
    [PLANTED],
    ['ticket-7'],
  ]);
  await expectNoLeak(ended);
});
