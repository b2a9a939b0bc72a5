import { MockActivityEnvironment } from '@temporalio/testing';
import { describe, expect, it } from 'vitest';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { sealedBody, sealedRun, verifyRunSeal } from '../../../workflows/plan/seals/sealed.js';
import { createRandomKeySealer } from '../../core/testing/random-key-sealer.js';
import { createTaskVerifier } from './task-verifier.js';
import type { TaskVerifier } from './task-verifier.js';

const sealer = createRandomKeySealer();
const AT = { stage: 0, workflow: 0, action: 0 };

function taskOf(sealedBy = sealer): ActionTask {
  const body = { action: { name: 'a', type: 'HTTP' as const }, params: {} };
  const run = {
    cluster: 'c',
    namespace: 'ns',
    name: 'e',
    uid: 'u',
    plan: { name: 'p', namespace: 'ns', uid: 'p' },
    operation: 'Execute' as const,
    runMode: 'Planned',
    snapshot: { name: 's', namespace: 'ns', digest: 'd', parts: 1 },
    workflowId: 'run',
    rollsBack: true as const,
  };
  return {
    run: { ...run, seal: sealedBy.seal('run', sealedRun(run)) },
    at: AT,
    direction: 'forward',
    round: 0,
    name: 'a',
    type: 'HTTP',
    timeoutMs: 1,
    retry: { limit: 0, intervalMs: 1, backoffMultiplier: 1, maxIntervalMs: 1 },
    body,
    seals: { body: sealedBy.seal('body', sealedBody({ uid: 'u', at: AT, direction: 'forward', body })) },
    outputs: {},
    phases: {},
  };
}

const unsealed = ({ run: { seal: _, ...run }, seals: __, ...task }: ActionTask): ActionTask => ({
  ...task,
  run,
});

/** Verifies a task from within an activity of the given workflow. */
const verifyFrom = (workflowId: string, verifier: TaskVerifier, task: ActionTask): Promise<ActionTask> =>
  new MockActivityEnvironment({ workflowExecution: { workflowId, runId: 'r' } }).run(
    (given: ActionTask) => verifier.task(given),
    task,
  );

const kubeWith = (data?: unknown) => ({ get: () => Promise.resolve(data && { data }) }) as never;
const kube = kubeWith();
const verifier = createTaskVerifier({ sealer, kube });

describe('seal verification in the worker', () => {
  it('accepts a sealed task only from its run or its own stage [S6.20]', async () => {
    for (const id of ['run', 'run/s0', 'run/s0/settle', 'run/r0/settle'])
      expect(await verifyFrom(id, verifier, taskOf())).toEqual(taskOf());
    await expect(verifyFrom('run/s1', verifier, taskOf())).rejects.toMatchObject({ name: 'SealRejected' });
  });

  it('uses mode Rollback for a task from a rollback stage', async () => {
    expect((await verifyFrom('run/r0', verifier, taskOf())).run.mode).toBe('Rollback');
  });

  it('waits if the seal key is unknown', async () => {
    const task = taskOf(createRandomKeySealer(new Date('2020-01-01')));
    await expect(verifyFrom('run', verifier, task)).rejects.toMatchObject({
      name: 'SealNotYetVerified',
      reason: 'SealKeyUnknown',
    });
  });

  it('accepts an unsealed run only while the installation allows it', async () => {
    const old = unsealed(taskOf());
    await expect(verifyFrom('run', verifier, old)).rejects.toMatchObject({
      name: 'SealNotYetVerified',
      reason: 'NotSealed',
      message: expect.stringContaining('DROVER_ACCEPT_UNSEALED_UNTIL') as string,
    });
    const until = (ms: number): TaskVerifier =>
      createTaskVerifier({ sealer, kube, acceptUnsealedUntil: new Date(Date.now() + ms) });
    await expect(verifyFrom('run', until(-1), old)).rejects.toMatchObject({ reason: 'NotSealed' });
    expect(await verifyFrom('anything', until(60_000), old)).toEqual(old);
    // A task that has a seal is still verified.
    const forged = {
      ...taskOf(),
      name: 'b',
      body: { action: { name: 'b', type: 'HTTP' as const }, params: {} },
    };
    await expect(verifyFrom('run', until(60_000), forged)).rejects.toMatchObject({ name: 'SealRejected' });
  });

  it('accepts an adopted run, but not the action bodies that it sends', async () => {
    const old = unsealed(taskOf());
    const adopted = { run: old.run, workflowId: 'run', mayUndo: false };
    const record = { ...adopted, seal: sealer.seal('adoption', adopted) };
    const after = createTaskVerifier({ sealer, kube: kubeWith(record) });
    expect(await verifyFrom('run/s0', after, old)).toEqual({ ...old, body: undefined });

    const rejected = { name: 'SealRejected' };
    await expect(verifyFrom('run-2/s0', after, old)).rejects.toMatchObject(rejected);
    await expect(verifyFrom('run/s0', after, { ...old, direction: 'undo' })).rejects.toMatchObject(rejected);
    const asAdmin = { ...old, run: { ...old.run, serviceAccountName: 'admin' } };
    await expect(verifyFrom('run/s0', after, asAdmin)).rejects.toMatchObject(rejected);
    const edited = createTaskVerifier({ sealer, kube: kubeWith({ ...record, run: asAdmin.run }) });
    await expect(verifyFrom('run/s0', edited, asAdmin)).rejects.toMatchObject({ reason: 'NotSealed' });
  });

  it('seals the objects that an action created, and its target cluster', () => {
    const outcome = { phase: 'Succeeded', round: 0, retryCount: 0 } as const;
    expect(verifier.outcome(taskOf(), outcome)).toEqual(outcome);
    const created = [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'c', uid: 'c' }];
    const sealed = verifier.outcome(taskOf(), { ...outcome, outputs: { created } });
    expect(sealed).toHaveProperty('seal');
    const target = verifier.cluster(taskOf(), { cluster: 'ns/east', clusterId: 'e' });
    expect(target.seal).toBeDefined();
  });
});

it.each([
  [undefined, 'run', 'vouched'],
  [2, 'run-2', 'vouched'],
  [3, 'run-3', 'vouched'],
  [4, 'run-4', 'vouched'],
  [5, 'run-5', 'vouched'],
  [5, 'run-4', 'refused'],
  [undefined, 'run-5', 'refused'],
  [99, 'run-99', 'refused'],
])('finds a run of revision %s with a seal for %s %s [S8.21]', async (revision, purpose, kind) => {
  const { seal: _, ...identity } = { ...taskOf().run, revision };
  const seal = sealer.seal(purpose, sealedRun(identity));
  expect(await verifyRunSeal({ ...identity, seal }, { caller: 'run' }, sealer.verify)).toMatchObject({
    kind,
  });
});
