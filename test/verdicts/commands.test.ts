/** Commands and the values between actions on a real stack. The kubelet is a stand-in. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createDrillNamespace } from '../support/steering.js';
import { poll } from '../support/poll.js';
import { startRecorder, type Recorder } from '../support/recorder.js';
import { actionAt, condition, openStack, unique, type Stack } from '../support/stack.js';
import { startStandInPod } from '../support/stand-in-pod.js';

let stack: Stack;
let recorder: Recorder;
let pods: string;
beforeAll(async () => {
  [stack, recorder] = await Promise.all([openStack('commands'), startRecorder()]);
  pods = await createDrillNamespace(stack.kube);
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
    drill: { default: 'Run', fence: { hosts: ['127.0.0.1'], namespaces: [pods] } },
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
  onTestFinished((await startStandInPod(stack.kube, { namespace: pods, name }, recorder.url)).close);
  return {
    type: 'Exec',
    timeout: '15s',
    exec: { pod: { namespace: pods, name }, command: ['post', `${path}?held`] },
  };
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
  expect(condition(await stack.ended(run), 'RolledBack').message).toContain('0/0/0, stage "s1" (terminated');
  expect(recorder.of('/open')).toEqual([]);
});

it('lifts no fence while the finished promotion of a terminated stage stays [S5.42]', async () => {
  const undoable = (path: string) => ({ ...post(path), rollback: post(`${path}-undo`) });
  const plan = await createPlan(
    [undoable('/lock')],
    [undoable('/lead'), { type: 'Wait', wait: { duration: '4m' } }],
  );
  const run = await stack.until(
    await stack.execute(plan),
    (now) => actionAt(now, 1, 0, 0)?.phase === 'Succeeded',
  );
  await stack.temporal.workflow.getHandle(`${run.status.temporal.workflowId}/s1`).terminate('test');
  expect(condition(await stack.ended(run), 'RolledBack').status).toBe('False');
  expect(recorder.of('/lock-undo')).toEqual([]);
  await stack.ended(await stack.revert(run));
  expect(recorder.requests.slice(-2).map(({ path }) => path)).toEqual(['/lead-undo', '/lock-undo']);
});

it.for([1, 2])(
  'does not start the lost command of a rollback again, %i plans above it [S11.5]',
  async (depth) => {
    const failing = post('/fails?status=400');
    const nest = (name: string) => ({ type: 'Plan', plan: { name } });
    const promote = { ...post('/up'), rollback: await hangingCommand(`/down-${depth}`) };
    const inner = await createPlan([depth === 1 ? promote : nest(await createPlan([promote])), failing]);
    const fence = { ...post('/stop'), rollback: post('/start-again') };
    const { status } = await stack.ended(await stack.execute(await createPlan([fence, nest(inner)])));
    expect(status.message).toContain('a command may still be running');
    expect([`/down-${depth}`, '/start-again'].map((path) => recorder.of(path).length)).toEqual([1, 0]);
  },
);

it('leaves the clean-up of a drill to a revert while a command may still be running [S11.5]', async () => {
  const plan = await createPlan([{ ...(await hangingCommand('/try')), rollback: post('/clean') }]);
  const drill = await stack.ended(await stack.execute(plan, { runMode: 'Drill' }));
  expect(drill.status.reason).toBe('DrillCleanupFailed');
  expect(drill.status.message).toContain('not cleaned up, because a command may still be running');
  expect(recorder.of('/clean')).toEqual([]);
  expect((await stack.ended(await stack.revert(drill))).status.phase).toBe('Succeeded');
  expect(recorder.of('/clean')).toHaveLength(1);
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
