/** Commands and the values between actions on a real stack. The kubelet is a stand-in. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { openStack, unique, type Stack } from '../support/stack.js';
import { startStandInPod } from '../support/stand-in-pod.js';

let stack: Stack;
let recorder: Recorder;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('commands'), startRecorder()]);
});
afterAll(() => Promise.all([recorder.close(), stack.close()]));

const post = (path: string, body?: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url: recorder.url + path, body },
});

/** Each list of actions is a stage. */
async function createPlan(...stages: object[][]) {
  const name = unique('plan');
  for (const [stage, actions] of stages.entries())
    await stack.workflow(`${name}-${stage}`, {
      actions: actions.map((action, index) => ({ name: `a${index}`, ...action })),
    });
  await stack.plan(name, {
    onFailure: 'Rollback',
    stages: stages.map((_, stage) => ({
      name: `s${stage}`,
      workflows: [{ workflowRef: { name: `${name}-${stage}` } }],
    })),
  });
  return name;
}

/** An Exec whose request gets no answer before its timeout. */
async function hangingCommand(path: string) {
  const name = unique('pod');
  onTestFinished(
    (await startStandInPod(stack.kube, { namespace: stack.namespace, name }, recorder.url)).close,
  );
  return { type: 'Exec', timeout: '15s', exec: { pod: { name }, command: ['post', `${path}?held`] } };
}

it('lifts no fence, in a run or its parent, while a command may still be running [S11.5]', async () => {
  const fence = { ...post('/fence'), rollback: post('/unfence') };
  const inner = await createPlan([fence, await hangingCommand('/promote')]);
  const { status } = await stack.ended(
    await stack.execute(await createPlan([fence, { type: 'Plan', plan: { name: inner } }])),
  );
  expect(status.phase).toBe('Failed');
  expect(['/fence', '/promote', '/unfence'].map((path) => recorder.of(path).length)).toEqual([2, 1, 0]);
});

it('lifts no fence after the stage of a nested plan with a running command is terminated [S11.5]', async () => {
  const inner = await createPlan([await hangingCommand('/switch')]);
  const fence = { ...post('/close'), rollback: post('/open') };
  const run = await stack.execute(await createPlan([fence], [{ type: 'Plan', plan: { name: inner } }]));
  await poll(() => recorder.of('/switch').length > 0);
  const { workflowId } = (await stack.get(run)).status.temporal;
  await stack.temporal.workflow.getHandle(`${workflowId}/s1`).terminate('test');
  expect((await stack.ended(run)).status.message).toContain('a command may still be running');
  expect(recorder.of('/open')).toEqual([]);
});

it('follows a relative location, and reverts with a saved list and a secret output [S11.11] [S11.13] [S11.14]', async () => {
  const body = encodeURIComponent('{"pool": [{"id": 2}], "token": "t-123456", "at": "/ops/7?v=1"}');
  const plan = await createPlan([
    {
      ...post(`/start?body=${body}`),
      outputs: { pool: 'response.json.pool', at: 'response.json.at' },
      secretOutputs: { token: 'response.json.token' },
    },
    {
      ...post('{{ .outputs.a0.values.at }}'),
      rollback: post('/back', '[{{ .outputs.a0.values.pool }},{{ .outputs.a0.secrets.token }}]'),
    },
  ]);
  await stack.ended(await stack.revert(await stack.ended(await stack.execute(plan))));
  expect(recorder.of('/ops/7')).toMatchObject([{ query: '?v=1' }]);
  expect(recorder.of('/back')).toMatchObject([{ body: '[[{"id":2}],"t-123456"]' }]);
});
