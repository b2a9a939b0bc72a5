/** Tests the kit on a real API server and Temporal, using the example operator and its generated roles. */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MockActivityEnvironment } from '@temporalio/testing';
import { Worker } from '@temporalio/worker';
import { checkEdits, ConfigMap, defineOperator, Pod, refOf } from 'drover/operator';
import type { Step } from 'drover/operator';
import { describe, test } from 'vitest';
import { createAttemptContext, createLiveReader } from '../../activities/task-flow/contexts.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import cache, { Cache } from '../../examples/cache-operator/operator.js';
import { createWorkflows } from '../../temporal/workflows.js';
import { createActivityGuard } from '../../components/task-flow/kit/guard.js';
import { compressingConverter } from '../../runtime/compression.js';
import { recordHistory } from '../compat/record/output.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { cacheOperator, workflowIdOf } from '../../scripts/task-flow/test-environment.js';
import { initialFlowState } from '../../workflows/task-flow/state.js';
import { grant } from '../support/accounts.js';
import {
  runDroverInNamespace,
  LONG_TIMEOUT,
  SHORT_WAITS,
  useOperatorTestEnvironment,
} from './support/environment.js';

const environment = useOperatorTestEnvironment(
  cache,
  cacheOperator({ ...SHORT_WAITS, DROVER_SILENCE: '3s', DROVER_UNSEALED_STEERING: 'Stop' }),
);
const spec = { replicas: 2, image: 'cache:1' };

async function createRunningCache(): Promise<OperatorTestNamespace> {
  const testNamespace = await OperatorTestNamespace.open(environment);
  await testNamespace.create(Cache, 'c', { spec });
  await testNamespace.ready(Cache, 'c');
  return testNamespace;
}

/** Creates an upgrade that has failed at its first member, because the API server rejects the image. */
async function createStuckCache(): Promise<OperatorTestNamespace> {
  const testNamespace = await createRunningCache();
  await testNamespace.patch(Cache, 'c', { spec: { image: ' ' } });
  await testNamespace.waitForReason(Cache, 'c', 'AwaitingRescue');
  return testNamespace;
}

const pods = async (testNamespace: OperatorTestNamespace) =>
  (await testNamespace.list(Pod)).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
const handleOf = async (testNamespace: OperatorTestNamespace) =>
  environment.temporal.workflow.getHandle(workflowIdOf(await testNamespace.get(Cache, 'c')));

describe.concurrent('the cache operator', LONG_TIMEOUT, () => {
  test('[F1.12] every edit is applied, and the check fails without the flow that applies one', async ({
    expect,
  }) => {
    const { namespace } = await createRunningCache();
    const options = { kind: Cache, namespace, name: 'c', kubeconfig: environment.kubeconfig };
    expect(Object.values(await checkEdits(cache, options))).toEqual(['applied', 'applied', 'applied']);
    const definitions = cache.definitions.map((one) => ({
      ...one,
      flows: one.flows.filter(({ name }) => name !== 'restart'),
    }));
    await expect(checkEdits(defineOperator({ ...cache, definitions }), options)).rejects.toThrow(
      'spec.restartedAt: an edit is not applied, refused or reported',
    );
  });

  test('[F1.5] [F2.3] [F2.4] [F5.3] [F6.3] creates, grows, shrinks, restarts and deletes a cache, and reports every status (ob-operator 117)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    for (const replicas of [3, 2]) {
      await testNamespace.patch(Cache, 'c', { spec: { replicas } });
      expect((await testNamespace.ready(Cache, 'c')).status).toMatchObject({ ready: replicas });
      expect((await testNamespace.get(ConfigMap, 'c'))?.data?.members).toBe(
        (await pods(testNamespace)).map(({ metadata }) => metadata.name).join(),
      );
    }
    const before = (await pods(testNamespace)).map(refOf);
    await testNamespace.patch(Cache, 'c', { spec: { restartedAt: 'now' } });
    expect((await testNamespace.ready(Cache, 'c')).status).not.toHaveProperty('operationContext');
    expect((await pods(testNamespace)).map(refOf)).toEqual(
      before.map(({ name, uid }) => ({ name, uid: expect.not.stringContaining(uid) })),
    );
    const handle = await handleOf(testNamespace);
    await testNamespace.remove(Cache, 'c');
    await testNamespace.gone(Cache, 'c');
    expect(testNamespace.trace(Cache, 'c').join()).toBe(
      'new,running,growing,running,shrinking,running,restarting,running,deleting,gone',
    );
    expect(await handle.result()).toEqual({ kind: 'retired' });
  });

  test('[F4.3] [F5.1] [F5.2] [F6.6] a failed upgrade shows the command to run, and a retry finishes it (ob-operator 146)', async ({
    expect,
  }) => {
    const testNamespace = await createStuckCache();
    expect((await testNamespace.get(Cache, 'c'))?.status?.operationContext).toMatchObject({
      name: 'upgrade',
      idx: 1,
      taskStatus: 'failed',
      taskId: expect.stringMatching(/^[-0-9a-f]{36}$/),
      items: [{ taskStatus: 'failed' }, { taskStatus: 'pending' }],
    });
    expect((await runDroverInNamespace(testNamespace, 'flow', 'describe', 'cache/c')).text).toMatch(
      /AwaitingRescue[^]*Plan: +leaving c-[^]*drover flow retry cache\/c/,
    );
    await testNamespace.patch(Cache, 'c', { spec: { image: 'cache:2' } });
    expect(await runDroverInNamespace(testNamespace, 'flow', 'retry', 'cache/c')).toMatchObject({ code: 0 });
    await testNamespace.ready(Cache, 'c');
    expect((await pods(testNamespace)).map((pod) => pod.spec.containers[0]?.image)).toEqual([
      'cache:2',
      'cache:2',
    ]);
    expect(await testNamespace.event('Rescued')).toMatch(/^retry by .+ at task "replace members"/);
    expect(await runDroverInNamespace(testNamespace, 'flow', 'watch', 'cache/c')).toMatchObject({ code: 0 });
    expect(await runDroverInNamespace(testNamespace, 'flow', 'retry', 'cache/c')).toMatchObject({
      code: 3,
      text: expect.stringContaining('NothingToRetry'),
    });
  });

  test('[F6.7] [F6.8] rejects a rescue that is invalid, is too old, or comes from a user without permission', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    const results = await Promise.all([
      testNamespace.rescue('skip', Cache, 'c'),
      testNamespace.rescue('retry', Cache, 'nothing'),
      testNamespace.rescue('retry', Pod, 'c'),
      testNamespace.rescue('repair', Cache, 'c'),
      testNamespace.rescue('reset', Cache, 'c', { targetStatus: 'deleting' }),
      testNamespace.rescue('delete', Cache, 'c', { namespace: 'default' }),
      testNamespace.rescue('delete', Cache, 'c', {
        metadata: { annotations: { 'cache.example.com/requested-at': '2020-01-01T00:00:00Z' } },
      }),
      testNamespace.rescue('delete', Cache, 'c', {
        metadata: { labels: { 'argocd.argoproj.io/instance': 'app' } },
      }),
      testNamespace.rescue('delete', Cache, 'c', { metadata: { labels: { 'velero.io/restore-name': 'r' } } }),
    ]);
    expect(results.map((answer) => answer.split(':')[0]).join()).toBe(
      'NothingToSkip,TargetNotFound,UnknownKind,UnknownType,UnknownStatus,OtherNamespace,RequestTooOld,RequestTooOld,RestoredCopy',
    );
    const { namespace } = testNamespace;
    await grant(
      environment.kube,
      { namespace, name: 'eve' },
      [{ apiGroups: [Cache.group], resources: ['cacherescues'], verbs: ['create'] }],
      { kind: 'User', name: 'eve' },
    );
    const rescue = {
      apiVersion: Cache.apiVersion,
      kind: 'CacheRescue',
      metadata: { name: 'eve', namespace },
      spec: { type: 'delete', targetKind: 'Cache', targetResName: 'c' },
    };
    await eventually('the rejection', () =>
      environment.kube
        .as({ user: 'eve' })
        .create(rescue)
        .then(
          () => false,
          (error: Error) => error.message.includes('requires permission to delete'),
        ),
    );
    expect(testNamespace.trace(Cache, 'c')).toEqual(['new', 'running']);
  });

  test('[F6.1] [F6.2] a pause blocks changes and deletion, protection rejects deletion, and abandoning overrides both (ob-operator 181, 381)', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    await testNamespace.annotate(Cache, 'c', 'pause-reconciling', 'true');
    await testNamespace.patch(Cache, 'c', { spec: { replicas: 3 } });
    expect(await testNamespace.rescue('ignore-deletion', Cache, 'c')).toBe('Successful');
    // The admission webhook fails open, so a deletion is allowed if a busy machine responds too late.
    await eventually('the rejection', () =>
      environment.kube.delete(testNamespace.key(Cache, 'c'), { dryRun: true }).then(
        () => false,
        (error: Error) => error.message.includes('protected'),
      ),
    );
    await testNamespace.until(Cache, 'c', ({ metadata }) => metadata.finalizers?.length === 2);
    await testNamespace.annotate(Cache, 'c', 'ignore-deletion', 'false');
    await testNamespace.remove(Cache, 'c');
    await testNamespace.until(
      Cache,
      'c',
      ({ status }) => status?.conditions?.some(({ type }) => type === 'DeletionBlocked') === true,
    );
    expect(await pods(testNamespace)).toHaveLength(2);
    expect(await runDroverInNamespace(testNamespace, 'flow', 'abandon', 'cache/c', '--yes')).toMatchObject({
      code: 0,
    });
    await testNamespace.gone(Cache, 'c');
    expect(testNamespace.trace(Cache, 'c')).toEqual(['new', 'running', 'gone']);
  });

  test('[F3.2] [F4.2] [F6.5] does not adopt an object that it does not own, and starting over creates no extra members', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment);
    await testNamespace.create(ConfigMap, 'c', { data: { members: 'theirs' } });
    await testNamespace.create(Cache, 'c', { spec });
    await testNamespace.until(
      Cache,
      'c',
      ({ status }) => (status?.operationContext?.failureRule?.retryCount ?? 0) >= 2,
    );
    expect(await testNamespace.event('TaskFailed')).toContain('NotOurs');
    await (await handleOf(testNamespace)).cancel();
    expect(await testNamespace.waitForReason(Cache, 'c', 'AwaitingRescue')).toContain('cancelled');
    await testNamespace.remove(ConfigMap, 'c');
    await testNamespace.rescue('retry', Cache, 'c');
    await testNamespace.ready(Cache, 'c');
    expect(await pods(testNamespace)).toHaveLength(2);
    expect(testNamespace.trace(Cache, 'c')).toEqual(['new', 'running']);
  });

  test('[F5.4] [F2.7] restores an edited status and a removed annotation, and starts a copy as new', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    const { metadata } = await testNamespace.ready(Cache, 'c');
    // A write that was already in flight reverts an edit without an Event.
    for (const edited of ['deleting', 'growing', 'nonsense']) {
      await testNamespace.patch(Cache, 'c', { status: { status: edited } });
      await testNamespace.until(Cache, 'c', ({ status }) => status?.status === 'running');
    }
    expect(await testNamespace.event('StatusEdited')).toContain('rescue');
    await testNamespace.patch(Cache, 'c', { metadata: { annotations: { [ANNOTATIONS.workflow]: null } } });
    await testNamespace.until(Cache, 'c', (object) => workflowIdOf(object) === workflowIdOf({ metadata }));
    await testNamespace.create(Cache, 'copy', { spec, metadata: { annotations: metadata.annotations } });
    await testNamespace.ready(Cache, 'copy');
    expect(await testNamespace.event('RestoredCopy')).toContain('starts as new');
  });

  test('[F1.6] [F2.6] [F9.3] forged signals and workflows change nothing, and a terminated workflow is resumed where it stopped', async ({
    expect,
  }) => {
    const testNamespace = await createStuckCache();
    const before = (await pods(testNamespace)).map(refOf);
    const handle = await handleOf(testNamespace);
    for (const hint of [{ verb: 'skip' }, { name: 'none', uid: 'none' }, 7])
      await handle.signal('rescue', hint);
    await handle.signal('retire', {});
    // Rescue signals are handled in order.
    expect(await testNamespace.rescue('cancel', Cache, 'c')).toBe('Successful');
    const { taskQueue, memo } = await handle.describe();
    const state = {
      ...initialFlowState('forged'),
      isOpen: true,
      wasAsked: true,
      status: 'deleting',
      unwritten: ['deleting'],
    };
    const args = [{ entity: { ...memo, kind: 'Cache' }, carried: { state } }];
    const forged = await environment.temporal.workflow.start('flowEntity', {
      workflowId: handle.workflowId,
      workflowIdConflictPolicy: 'TERMINATE_EXISTING',
      taskQueue,
      args,
    });
    await eventually(
      'its activity results',
      async () =>
        ((await forged.fetchHistory()).events ?? []).filter(
          (event) => event.activityTaskCompletedEventAttributes,
        ).length >= 3,
    );
    await testNamespace.until(
      Cache,
      'c',
      (object) => workflowIdOf(object).endsWith('/2') && object.status?.operationContext?.flowRun === 1,
    );
    expect(await testNamespace.waitForReason(Cache, 'c', 'AwaitingRescue')).toContain('replace members');
    expect((await pods(testNamespace)).map(refOf)).toEqual(before);
    expect(testNamespace.trace(Cache, 'c')).toEqual(['new', 'running', 'upgrading']);
  });

  test("[F9.1] [F9.2] [F9.4] an object's workflow continues as new, and its histories replay", async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    const handle = await handleOf(testNamespace);
    const first = environment.temporal.workflow.getHandle(
      handle.workflowId,
      (await handle.describe()).raw.workflowExecutionInfo?.firstRunId ?? '',
    );
    for (let round = 0, isOld = true; isOld; round += 1) {
      isOld = (await first.describe()).status.name === 'RUNNING';
      await testNamespace.patch(Cache, 'c', { spec: { replicas: 3 - (round % 2) } });
      await testNamespace.ready(Cache, 'c');
    }
    const histories = await Promise.all([first.fetchHistory(), handle.fetchHistory()]);
    expect(handle.workflowId).toMatch(/^fl\/\w{8}\/caches\.cache\.example\.com\/t-\w+\/c\/\w{8}\/1$/);
    expect(JSON.stringify(histories[0])).toContain('Cache: create members');
    for (const [index, history] of histories.entries()) await recordHistory(`task-flow-${index}`, history);
    const all = histories.map((history, index) => ({ workflowId: String(index), history }));
    for await (const { error } of Worker.runReplayHistories(
      { workflowBundle: { codePath: 'dist/flow-bundle.js' }, dataConverter: compressingConverter() },
      all,
    ))
      expect(error).toBeUndefined();
  });

  test('[F1.6] [F3.2] only the recorded run is admitted, and a removal never deletes a newer object with the same name', async ({
    expect,
  }) => {
    const testNamespace = await createRunningCache();
    const { kube, temporal: client } = environment;
    const object = await testNamespace.ready(Cache, 'c');
    const { workflowId, runId } = await (await handleOf(testNamespace)).describe();
    const guard = createActivityGuard({
      kube,
      operator: cache,
      temporal: { client },
      workflows: createWorkflows(client),
    });
    const admit = (workflowExecution: { workflowId: string; runId: string }) =>
      new MockActivityEnvironment({ workflowExecution }).run(() =>
        guard.admit(Cache, { ...refOf(object), namespace: testNamespace.namespace }),
      );
    expect(await admit({ workflowId, runId })).toMatchObject({ kind: 'own' });
    expect(await admit({ workflowId, runId: randomUUID() })).toEqual({ kind: 'foreign' });
    expect(await admit({ workflowId: workflowId.replace(/1$/, '2'), runId })).toEqual({ kind: 'foreign' });
    await expect(new MockActivityEnvironment().run(guard.fence)).rejects.toThrow('still current');

    const step = {
      ...createLiveReader(kube, testNamespace.namespace, new AbortController().signal),
      object,
    } as Step;
    const attempt = createAttemptContext({ kube, ownerLabel: 'owner' }, step, {
      kind: Cache,
      place: { task: '', key: '', round: 0 },
      beforeEffect: () => Promise.resolve(),
    });
    await attempt.remove(ConfigMap, { name: 'c', uid: randomUUID() });
    expect(await testNamespace.get(ConfigMap, 'c')).toBeDefined();
  });

  test('[F6.4] the CLI supports every verb', async ({ expect }) => {
    const testNamespace = await createStuckCache();
    expect((await runDroverInNamespace(testNamespace, 'flow', 'get')).text).toMatch(
      /cache\/c +upgrading +upgrade/,
    );
    for (const verb of [
      'cancel',
      'protect',
      'protect --off',
      'pause',
      'skip',
      'reset --to running',
      'resume',
    ])
      expect(
        await runDroverInNamespace(testNamespace, 'flow', ...verb.split(' '), 'cache/c'),
        verb,
      ).toMatchObject({ code: 0 });
    expect(await testNamespace.event('Rescued')).toContain(' by ');
  });

  test('[F2.7] a restored object starts as new only once, and its workflow annotation cannot be edited', async ({
    expect,
  }) => {
    const testNamespace = await OperatorTestNamespace.open(environment);
    await testNamespace.create(Cache, 'c', {
      spec,
      metadata: { labels: { 'velero.io/restore-name': 'r' } },
    });
    await testNamespace.ready(Cache, 'c');
    const setWorkflowAnnotation = (value: string | null) =>
      testNamespace.patch(Cache, 'c', { metadata: { annotations: { [ANNOTATIONS.workflow]: value } } });
    await expect(setWorkflowAnnotation('edited')).rejects.toThrow('only the operator may set');
    await (await handleOf(testNamespace)).terminate();
    await setWorkflowAnnotation(null);
    await testNamespace.patch(Cache, 'c', { spec: { replicas: 3 } });
    await testNamespace.ready(Cache, 'c');
    expect(testNamespace.trace(Cache, 'c')).toEqual(['new', 'running', 'growing', 'running']);
  });

  test('drover generate operator writes CRDs with their descriptions, roles and a diagram', async ({
    expect,
  }) => {
    const to = join(environment.dataDir, 'generated');
    expect(
      await runDroverInNamespace(
        await OperatorTestNamespace.open(environment),
        'generate',
        'operator',
        'dist/examples/cache-operator/operator.js',
        '--to',
        to,
      ),
    ).toMatchObject({ code: 0 });
    expect(await readFile(join(to, 'crds.yaml'), 'utf8')).toContain('Number of members.');
    expect(await readFile(join(to, 'rbac.yaml'), 'utf8')).toContain('caches/status');
    expect(await readFile(join(to, 'reference.md'), 'utf8')).toContain('```mermaid');
  });
});

test(
  '[F5.2] a status that the CRD rejects is reported, and does not stop the flow',
  LONG_TIMEOUT,
  async ({ expect }) => {
    await environment.kube.patch(
      {
        apiVersion: 'apiextensions.k8s.io/v1',
        kind: 'CustomResourceDefinition',
        name: 'caches.cache.example.com',
      },
      [
        {
          op: 'add',
          path: '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/ready/maximum',
          value: 3,
        },
      ],
      { kind: 'json' },
    );
    const testNamespace = await createRunningCache();
    await testNamespace.patch(Cache, 'c', { spec: { replicas: 4 } });
    expect(await testNamespace.event('StatusRefused')).toContain('ready');
    await testNamespace.ready(Cache, 'c');
    expect(await pods(testNamespace)).toHaveLength(4);
  },
);
