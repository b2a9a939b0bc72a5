import { pollFor } from '../support/poll.js';
import { DEFAULT_RETRY } from '../../api/plan/actions/default-retry.js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { AbortReason } from '../../activities/core/abort.js';
import type { Attempt, AttemptResult, Memo } from '../../activities/plan/attempt/handler.js';
import { jobHandler } from '../../activities/plan/actions/job/job.js';
import type { Job } from '../../activities/plan/actions/job/job-state.js';
import { fakePodAnnotations } from '../../local/fake-node/stages.js';
import { openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment, ActionDriver } from '../support/attempts.js';
import { servers } from '../support/servers.js';

let testEnv: ActionTestEnvironment;
beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
});
afterAll(() => testEnv.close());

interface JobOptions {
  annotations?: Record<string, string>;
  spec?: Record<string, unknown>;
  ttl?: number;
  timeoutMs?: number;
  template?: Record<string, unknown>;
}

const podTemplate = (annotations: Record<string, string> = {}): Record<string, unknown> => ({
  metadata: { annotations },
  spec: {
    restartPolicy: 'Never',
    containers: [{ name: 'main', image: 'example/none', args: ['{{ .params.n }}'] }],
  },
});

const jobAction = (shape: JobOptions = {}): ActionDriver =>
  createActionDriver(
    testEnv,
    jobHandler,
    {
      type: 'Job',
      job: {
        namespace: '{{ .params.ns }}',
        template: shape.template ?? {
          metadata: { labels: { team: 'dr' } },
          spec: { backoffLimit: 0, template: podTemplate(shape.annotations), ...shape.spec },
        },
        ...(shape.ttl !== undefined && { ttlSecondsAfterFinished: shape.ttl }),
      },
    },
    { timeoutMs: shape.timeoutMs ?? 30_000, params: { ns: testEnv.namespace, n: 3 } },
  );

const jobOf = (result: AttemptResult): { name: string; uid: string } => {
  const ref = 'outputs' in result ? result.outputs?.jobRef : undefined;
  if (ref?.uid === undefined) throw new Error(`no jobRef with a uid in ${JSON.stringify(result)}`);
  return { name: ref.name, uid: ref.uid };
};
const ref = (result: AttemptResult): { name: string; namespace: string; uid: string } => ({
  ...jobOf(result),
  namespace: testEnv.namespace,
});
const get = (name: string): Promise<Job | undefined> =>
  testEnv.kube.get<Job>({ apiVersion: 'batch/v1', kind: 'Job', namespace: testEnv.namespace, name });
const pods = async (uid: string): Promise<unknown[]> =>
  (
    await testEnv.kube.list(
      { apiVersion: 'v1', kind: 'Pod' },
      { namespace: testEnv.namespace, labelSelector: `batch.kubernetes.io/controller-uid=${uid}` },
    )
  ).items;

/** Creates an attempt that the test can abort, and exposes its memo. */
function controlled(
  action: ActionDriver,
  changes: Partial<Attempt> = {},
): {
  attempt: Attempt;
  abort: (reason: AbortReason) => void;
  memo: () => Memo | undefined;
} {
  const controller = new AbortController();
  let memo: Memo | undefined;
  const attempt = action.attempt({
    signal: controller.signal,
    remember: (next) => {
      memo = next;
    },
    ...changes,
  });
  return { attempt, abort: (reason) => controller.abort(reason), memo: () => memo };
}

const HANG = { [fakePodAnnotations.hang]: '1' };

describe('a Job', () => {
  it('runs to Complete, rendered and marked, and is deleted by undo with its pods [S3.26]', async () => {
    const action = jobAction();
    const result = await action.run();
    expect(result).toMatchObject({ kind: 'succeeded' });
    const { name, uid } = jobOf(result);
    expect(name.length).toBeLessThanOrEqual(63);
    const job = await get(name);
    expect(job?.metadata).toMatchObject({
      uid,
      labels: { team: 'dr', 'dr.bkbcs.tencent.com/execution': testEnv.run.uid },
      annotations: { 'dr.bkbcs.tencent.com/key': action.attempt().key },
    });
    expect(JSON.stringify(job)).toContain('"args":["3"]');
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get(name)).toBeUndefined();
    // Terminated pods are not waited for. Kubernetes deletes them shortly afterward.
    await pollFor('the Job', async () => ((await pods(uid)).length === 0 ? true : undefined));
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
  });

  it('that fails is not retried, and reports why [S3.5] [S3.28]', async () => {
    const result = await jobAction({
      annotations: { [fakePodAnnotations.exitCode]: '3', [fakePodAnnotations.message]: 'no quorum' },
    }).run();
    expect(result).toMatchObject({ kind: 'failed', reason: 'JobFailed', effect: 'Done' });
    expect(jobOf(result).uid).not.toBe('');
    const { message } = result as { message: string };
    expect(message).toContain('BackoffLimitExceeded');
    expect(message).toMatch(/container main exited 3 \(Error\); .*last output: no quorum$/);
  });

  it('that fails is rerun in a new round if the retry policy requests it [S3.5]', async () => {
    const action = jobAction({ annotations: { [fakePodAnnotations.exitCode]: '1' } });
    const { attempt } = controlled(action);
    const task = { ...attempt.task, retry: { ...DEFAULT_RETRY, limit: 2, rerunJob: true } };
    expect(await jobHandler.run({ ...attempt, task })).toMatchObject({ kind: 'retry', round: 'Settled' });
  });

  it('is adopted by the next attempt after a lost one, not run twice [S3.25]', async () => {
    const action = jobAction({ annotations: { [fakePodAnnotations.duration]: '1500ms' } });
    const first = controlled(action);
    const lost = jobHandler.run(first.attempt);
    await pollFor('the Job', () => first.memo());
    const second = await jobHandler.run(action.attempt({ remembered: first.memo() }));
    const third = await jobHandler.run(action.attempt());
    expect(second).toMatchObject({ kind: 'succeeded' });
    expect(jobOf(third)).toEqual(jobOf(second));
    expect(await lost).toMatchObject({ kind: 'succeeded' });
  });

  it('is never adopted if it belongs to another action [S3.9]', async () => {
    const action = jobAction();
    const { name } = jobOf(await action.run());
    await testEnv.kube.patch(
      { apiVersion: 'batch/v1', kind: 'Job', namespace: testEnv.namespace, name },
      { metadata: { annotations: { 'dr.bkbcs.tencent.com/key': 'another' } } },
      { kind: 'merge' },
    );
    expect(await jobHandler.run(action.attempt())).toMatchObject({
      kind: 'failed',
      reason: 'NotOurs',
      effect: 'None',
      message: expect.stringContaining(name) as string,
    });
  });

  it('that is deleted externally is reported, and not recreated by a later attempt', async () => {
    const action = jobAction({ annotations: HANG });
    const { attempt, memo } = controlled(action);
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    const key = { apiVersion: 'batch/v1', kind: 'Job' };
    const [job] = (
      await testEnv.kube.list<Job>(key, {
        namespace: testEnv.namespace,
        labelSelector: `dr.bkbcs.tencent.com/action=0.0.${attempt.task.at.action}`,
      })
    ).items;
    await testEnv.kube.delete(
      { ...key, namespace: testEnv.namespace, name: job?.metadata.name ?? '' },
      { propagationPolicy: 'Background' },
    );
    expect(await running).toMatchObject({ kind: 'failed', reason: 'JobDisappeared', effect: 'Unknown' });
    expect(await jobHandler.run(action.attempt({ remembered: memo() }))).toMatchObject({
      kind: 'failed',
      reason: 'JobDisappeared',
    });
  });

  it('gets its TTL only once its result is known [S3.28]', async () => {
    const action = jobAction({ ttl: 0 });
    const { attempt, memo } = controlled(action);
    const result = await jobHandler.run(attempt);
    expect(result).toMatchObject({ kind: 'succeeded' });
    expect(memo()).toMatchObject({ completed: true });
    const { name, uid } = jobOf(result);
    const ttl = ((await get(name))?.spec as { ttlSecondsAfterFinished: number } | undefined)
      ?.ttlSecondsAfterFinished;
    expect(ttl).toBeGreaterThanOrEqual(60);
    expect(ttl).toBeLessThan(120);
    await testEnv.kube.delete(
      { apiVersion: 'batch/v1', kind: 'Job', namespace: testEnv.namespace, name },
      { propagationPolicy: 'Background' },
    );
    const late = await jobHandler.run(action.attempt({ remembered: memo() }));
    expect(late).toMatchObject({ kind: 'succeeded', outputs: { jobRef: { uid } } });
  });
});

describe('a Job that does not finish', () => {
  it('is deleted on timeout, and the action fails permanently once its pods are gone [S3.26]', async () => {
    const action = jobAction({ annotations: HANG, timeoutMs: 60_000 });
    const { attempt, abort, memo } = controlled(action);
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    await pollFor('the Job', async () =>
      (await pods(String(memo()?.jobUid))).length > 0 ? true : undefined,
    );
    abort('timeout');
    const result = await running;
    expect(result).toMatchObject({ kind: 'failed', reason: 'Timeout', effect: 'Unknown' });
    const { name, uid } = jobOf(result);
    expect(await get(name)).toBeUndefined();
    expect(await pods(uid)).toEqual([]);
    expect((result as { message: string }).message).toContain('its pods are gone');
  });

  it('is deleted on cancel [S3.26]', async () => {
    const { attempt, abort, memo } = controlled(jobAction({ annotations: HANG }));
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    abort('cancelled');
    const result = await running;
    expect(result).toMatchObject({ kind: 'interrupted', effect: 'Unknown', unsettled: false });
    expect(await get(jobOf(result).name)).toBeUndefined();
  });

  it('is left running when the worker shuts down', async () => {
    const action = jobAction({ annotations: HANG });
    const { attempt, abort, memo } = controlled(action);
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    abort('shutdown');
    const result = await running;
    expect(result).toMatchObject({ kind: 'interrupted' });
    expect(await get(jobOf(result).name)).toBeDefined();

    // Settle finds the Job by its key alone and stops it.
    const settled = await action.settle();
    expect(settled).toMatchObject({ kind: 'failed', reason: 'Interrupted', effect: 'Unknown' });
    expect(jobOf(settled)).toEqual(jobOf(result));
    expect(await get(jobOf(result).name)).toBeUndefined();
    expect(await action.settle()).toMatchObject({ kind: 'failed', effect: 'Unknown' });
  });

  it('is undone by its key when nothing was recorded [S3.11]', async () => {
    const action = jobAction({ annotations: HANG });
    const { attempt, abort, memo } = controlled(action);
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    abort('shutdown');
    const { name } = jobOf(await running);
    expect(await action.undo()).toMatchObject({ kind: 'succeeded' });
    expect(await get(name)).toBeUndefined();
    expect(await action.undo()).toMatchObject({ kind: 'skipped', reason: 'NothingToUndo' });
  });

  it('is undone after an external deletion once its remaining pods are gone', async () => {
    const action = jobAction({ annotations: { ...HANG, [fakePodAnnotations.stop]: '2s' } });
    const { attempt, abort, memo } = controlled(action);
    const running = jobHandler.run(attempt);
    await pollFor('the Job', () => memo());
    abort('shutdown');
    const { name, uid } = jobOf(await running);
    await pollFor('the Job', async () => ((await pods(uid)).length > 0 ? true : undefined));
    await testEnv.kube.delete(
      { apiVersion: 'batch/v1', kind: 'Job', namespace: testEnv.namespace, name },
      { propagationPolicy: 'Background' },
    );
    expect(await pods(uid)).toHaveLength(1);
    const forward = { name: attempt.task.name, phase: 'Failed' };
    const task = { ...attempt.task, direction: 'undo' as const, forward };
    // A timeout ends neither the undo nor the settle that continues it.
    const late = (): Partial<Attempt> => {
      const controller = new AbortController();
      setTimeout(() => controller.abort('timeout'), 400);
      return { task, signal: controller.signal };
    };
    expect(await jobHandler.undo(action.attempt(late()))).toMatchObject({
      kind: 'interrupted',
      unsettled: true,
      isFinal: true,
      message: expect.stringContaining('waiting for its pods to terminate') as string,
    });
    expect(await jobHandler.settle(action.attempt(late()))).toMatchObject({
      kind: 'retry',
      reason: 'PodsRemain',
    });
    expect(await jobHandler.undo(action.attempt({ task }))).toMatchObject({ kind: 'succeeded' });
    expect(await pods(uid)).toEqual([]);
  });

  it('is deleted when a lost undo is settled', async () => {
    const action = jobAction();
    const result = await action.run();
    const { attempt } = controlled(action);
    const forward = { name: attempt.task.name, phase: 'Succeeded', outputs: { jobRef: ref(result) } };
    const task = { ...attempt.task, direction: 'undo' as const, forward };
    expect(await jobHandler.settle({ ...attempt, task })).toMatchObject({ kind: 'succeeded' });
    expect(await get(jobOf(result).name)).toBeUndefined();
  });

  it('is settled as succeeded if it has completed', async () => {
    const action = jobAction();
    const { name } = jobOf(await action.run());
    expect(await action.settle()).toMatchObject({ kind: 'succeeded', outputs: { jobRef: { name } } });
  });
});

describe('a template', () => {
  it.each([
    ['a whole Job', { apiVersion: 'batch/v1', kind: 'Job', spec: { template: podTemplate() } }],
    ['a bare JobSpec', { template: podTemplate() }],
  ])('may be %s', async (_what, template) => {
    expect(await jobAction({ template }).run()).toMatchObject({ kind: 'succeeded' });
  });

  it.each([
    [{ spec: { suspend: true, template: podTemplate() } }, 'InvalidJob', 'suspend'],
    [{ spec: { containers: [] } }, 'InvalidJob', 'pod template'],
    [{ kind: 'Pod', spec: {} }, 'InvalidJob', 'Pod'],
    [{ metadata: { namespace: 'elsewhere' }, spec: { template: podTemplate() } }, 'InvalidJob', 'elsewhere'],
    [{ spec: { template: { spec: { restartPolicy: 'Never', containers: [] } } } }, 'Invalid', 'containers'],
  ])('%j is rejected [S3.29]', async (template, reason, word) => {
    const result = await jobAction({ template }).run();
    expect(result).toMatchObject({ kind: 'failed', reason, effect: 'None' });
    expect((result as { message: string }).message).toContain(word);
  });

  it('is rejected with an RBAC hint when the identity lacks permission', async () => {
    const user = `system:serviceaccount:${testEnv.namespace}:nobody`;
    const action = jobAction();
    const attempt = action.attempt({ kube: testEnv.kube.as({ user }) });
    const result = await jobHandler.run({ ...attempt, identity: user });
    expect(result).toMatchObject({ kind: 'failed', reason: 'Forbidden', effect: 'None' });
    expect((result as { message: string }).message).toContain(`grant ${user}`);
  });
});

it('a Job that cannot create pods reports the Event, while it waits and when it times out [S3.28]', async () => {
  const { spec } = podTemplate() as { spec: object };
  const driver = jobAction({ spec: { template: { spec: { ...spec, serviceAccountName: 'absent' } } } });
  const timeout = new AbortController();
  const reports: string[] = [];
  const result = await jobHandler.run(
    driver.attempt({
      signal: timeout.signal,
      reportProgress(message) {
        reports.push(message);
        timeout.abort('timeout');
      },
    }),
  );
  const cause = /it cannot create pods \(FailedCreate: .*serviceaccount "absent" not found/;
  expect(reports[0]).toMatch(cause);
  expect(result).toMatchObject({ reason: 'Timeout', message: expect.stringMatching(cause) });
});

it('a Job that exceeds its activeDeadlineSeconds reports the pod that Kubernetes deleted [S3.28]', async () => {
  const result = await jobAction({ annotations: HANG, spec: { activeDeadlineSeconds: 3 } }).run();
  expect(result).toMatchObject({
    reason: 'JobFailed',
    message: expect.stringMatching(/DeadlineExceeded .*; pod \S+/),
  });
});
