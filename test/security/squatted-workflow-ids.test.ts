/**
 * Anyone with access to Temporal can start workflows under unused IDs, including those of stages that have not started,
 * of settlements, and of a run that they terminated. Drover must not treat these workflows as part of the run.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { clusterId } from '../../api/core/cluster-id.js';
import type { Action, DRPlanExecution } from '../../api/plan/types.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { taskQueues } from '../../workflows/core/contract.js';
import type { RunInput, StageRunInput } from '../../workflows/plan/contract.js';
import { startReplica } from '../bridge/replica.js';
import type { Replica } from '../bridge/replica.js';
import { openAttacker } from '../support/attacker.js';
import type { Attacker } from '../support/attacker.js';
import type { Forgery } from '../support/forger.js';
import { actionAt, openStack, poll, unique } from '../support/stack.js';
import type { Stack } from '../support/stack.js';

let stack: Stack;
let attacker: Attacker;
let bridge: string;
let replica: Replica;

beforeAll(async () => {
  stack = await openStack('taken');
  bridge = taskQueues(clusterId(await readClusterUid(stack.kube))).bridge;
  // This replica detects quickly that a run has ended.
  replica = await startReplica();
  attacker = await openAttacker(stack.temporal, { installs: false });
  const ask = {
    name: 'ask',
    type: 'Approval',
    approval: { message: 'go?', approvers: { users: ['boss'] } },
  } satisfies Action;
  await stack.workflow('asks', { actions: [ask] });
  const stages = ['one', 'two'].map((name, index) => ({
    name,
    workflows: [{ workflowRef: { name: 'asks' } }],
    ...(index > 0 && { dependsOn: ['one'] }),
  }));
  for (const name of ['spoken', 'ended', 'replaced']) await stack.plan(name, { stages });
});
afterAll(async () => {
  await replica?.stop();
  await attacker?.close();
  await stack.close();
});

async function startRun(
  plan: string,
): Promise<{ execution: DRPlanExecution; runId: string; input: RunInput }> {
  const execution = await stack.until(
    await stack.execute(plan),
    (now) => actionAt(now, 0, 0, 0)?.message?.includes('(0/1)') === true,
  );
  const runId = execution.status?.temporal?.workflowId ?? '';
  return { execution, runId, input: await attacker.inputOf<RunInput>(runId) };
}
const bridgeActivity = (name: string, input: unknown): Forgery => ({
  kind: 'activity',
  queue: bridge,
  name,
  input,
});
const forgedStage = {
  name: 'two',
  phase: 'Succeeded',
  workflowExecutions: [
    {
      workflowRef: { name: 'asks' },
      phase: 'Succeeded',
      actionStatuses: [{ name: 'ask', phase: 'Succeeded', message: 'forged' }],
    },
  ],
} as const;
const isForged = (execution: DRPlanExecution): boolean => JSON.stringify(execution.status).includes('orged');

describe("[SEC15] a workflow under one of a run's unused IDs", () => {
  it('cannot update the status, finish the run or release the plan', async () => {
    const { execution, runId, input } = await startRun('spoken');
    const { run } = input;
    const object = { namespace: run.namespace, name: run.name, uid: run.uid };
    const envelope = (speaker: string, update: object) => ({
      kind: 'DRPlanExecution',
      object,
      epoch: 1,
      speaker,
      sequence: 1e9,
      update: { run, ...update },
    });
    const end = {
      phase: 'Failed',
      reason: 'Forged',
      message: 'forged',
      startTime: '2026-01-01T00:00:00Z',
      completionTime: '2026-01-01T00:00:00Z',
      stages: [],
    };
    const moved = { stages: [{ index: 1, status: forgedStage }], message: 'forged' };
    for (const id of ['s1', 'r1', 's0/settle', 'r0/settle']) {
      const stage = id.slice(1, 2);
      const results = await attacker.forgeFrom(
        `${runId}/${id}`,
        bridgeActivity('mirror', envelope(`s${stage}`, moved)),
        bridgeActivity('mirror', { run, from: Number(stage), sequence: 1e9, ...moved }),
        bridgeActivity('finish', envelope(`s${stage}`, end)),
        bridgeActivity('finish', { run, from: Number(stage), sequence: 1e9, ...end }),
      );
      for (const [index, forged] of results.entries())
        expect.soft(forged, `${id} ${index}`).toMatchObject({ failure: 'NotSealed' });
    }
    const now = await stack.get(execution);
    expect(isForged(now)).toBe(false);
    expect(now.status?.phase).toBe('Running');
    expect((await stack.getPlan('spoken')).status?.currentExecution?.uid).toBe(run.uid);
    await stack.temporal.workflow.getHandle(runId).signal('cancel');
    expect((await stack.ended(execution)).status?.phase).toBe('Cancelled');
  });

  it('cannot run a sealed action before its approval [S6.20]', async () => {
    const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'moved' } });
    await stack.workflow('moves', {
      actions: [{ name: 'move', type: 'KubernetesResource', resource: { operation: 'Apply', manifest } }],
    });
    await stack.plan('gated', {
      stages: ['asks', 'moves'].map((name) => ({ name, workflows: [{ workflowRef: { name } }] })),
    });
    const { execution, runId, input } = await startRun('gated');
    const { run, stages } = input;
    const { name, type, timeoutMs, retry, body, bodySeal } = stages[1].workflows[0].actions[0];
    const task = {
      ...{ run, name, type, timeoutMs, retry, body, seals: { body: bodySeal } },
      ...{
        at: { stage: 1, workflow: 0, action: 0 },
        direction: 'forward',
        round: 0,
        outputs: {},
        phases: {},
      },
    };
    const queue = taskQueues(run.cluster).worker;
    const act: Forgery = { kind: 'activity', queue, name: 'kubernetesResource', input: task };
    const refused = {
      phase: 'Failed',
      reason: 'NotSealed',
      message: expect.stringContaining('has not started'),
    };
    for (const id of ['s1', 'r1', 's1/settle'])
      expect.soft(await attacker.forgeFrom(`${runId}/${id}`, act), id).toMatchObject([{ result: refused }]);

    // In place of the run, a client can also start Drover's own stage, with any input.
    const first = await attacker.inputOf<StageRunInput>(`${runId}/s0`);
    await stack.temporal.workflow.getHandle(runId).terminate();
    const stage = { ...first, stage: stages[1] };
    const child: Forgery = { kind: 'child', queue, type: 'drStage', workflowId: `${runId}/s1`, input: stage };
    expect
      .soft(await attacker.forgeFrom(runId, act, child))
      .toMatchObject([
        { result: refused },
        { result: { status: { workflowExecutions: [{ actionStatuses: [refused] }] } } },
      ]);
    await stack.ended(execution);
    const moved = { apiVersion: 'v1', kind: 'ConfigMap', namespace: stack.namespace, name: 'moved' };
    expect(await stack.kube.get(moved)).toBeUndefined();
  });

  it('is not mistaken for a stage of a terminated run', async () => {
    const { execution, runId } = await startRun('ended');
    await stack.temporal.workflow.getHandle(runId).terminate('an attacker');
    await attacker.completeAs(`${runId}/s1`, { status: forgedStage });
    const ended = await stack.ended(execution);
    expect(ended.status).toMatchObject({
      phase: 'Failed',
      conditions: expect.arrayContaining([expect.objectContaining({ reason: 'RunTerminated' })]),
    });
    expect(isForged(ended)).toBe(false);
  });

  it('is not followed in place of a terminated run', async () => {
    const { execution, runId, input } = await startRun('replaced');
    await stack.temporal.workflow.getHandle(runId).terminate('an attacker');
    const end = {
      run: input.run,
      sequence: 1e9,
      phase: 'Succeeded',
      reason: 'Forged',
      message: 'forged',
      startTime: '2026-01-01T00:00:00Z',
      completionTime: '2026-01-01T00:00:00Z',
      stages: [],
    };
    const results = await attacker.forgeFrom(
      runId,
      bridgeActivity('finish', end),
      bridgeActivity('mirror', { run: input.run, from: 'run', sequence: 1e9, stages: [], message: 'forged' }),
    );
    for (const forged of results) expect.soft(forged).toMatchObject({ failure: 'NotSealed' });
    await attacker.completeAs(runId, { phase: 'Succeeded', reason: 'Forged', message: 'forged' });
    const ended = await stack.ended(execution);
    expect(ended.status?.phase).toBe('Failed');
    expect(isForged(ended)).toBe(false);
    await poll(
      () => stack.getPlan('replaced'),
      (plan) => plan.status?.currentExecution === undefined,
    );
  });

  it('with an undecodable memo does not hide other workflows from the orphan search', async () => {
    const workflowId = `dr/${replica.cluster}/${stack.namespace}/stranger/00000000`;
    await stack.temporal.workflowService.startWorkflowExecution({
      namespace: stack.temporal.options.namespace,
      requestId: unique('start'),
      workflowId,
      workflowType: { name: 'drPlanExecution' },
      taskQueue: { name: unique('nobody') },
      memo: {
        fields: { uid: { metadata: { encoding: Buffer.from('json/plain') }, data: Buffer.from('{') } },
      },
    });
    const ids = async (): Promise<string[]> => {
      const found: string[] = [];
      for await (const open of replica.runs.listOpen({
        workflowType: 'drPlanExecution',
        idPrefix: `dr/${replica.cluster}/`,
      }))
        found.push(open.workflowId);
      return found;
    };
    expect(await poll(ids, (found) => found.includes(workflowId))).toContain(workflowId);
    await stack.temporal.workflow.getHandle(workflowId).terminate();
  });
});
