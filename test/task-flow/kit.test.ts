/** Tests the kit on a real API server and Temporal, using the example operator and its generated roles. */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MockActivityEnvironment } from '@temporalio/testing';
import { Worker } from '@temporalio/worker';
import { ConfigMap, Pod, refOf } from 'drover/operator';
import type { Step } from 'drover/operator';
import { describe, test } from 'vitest';
import { createAttempt, liveReader } from '../../activities/task-flow/contexts.js';
import { ANNOTATIONS } from '../../api/core/group.js';
import cache, { Cache } from '../../examples/cache-operator/operator.js';
import { createWorkflows } from '../../client/runs/workflows.js';
import { createGuard } from '../../components/task-flow/kit/guard.js';
import { compressingConverter } from '../../runtime/compression.js';
import { recordHistory } from '../compat/record/output.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { Space } from '../../scripts/task-flow/space.js';
import { cacheOperator, workflowIdOf } from '../../scripts/task-flow/stand.js';
import { initialState } from '../../workflows/task-flow/state.js';
import { grant } from '../support/accounts.js';
import { drover, PATIENT, SHORT_WAITS, useStand } from './support/stand.js';

const stand = useStand(
  cache,
  cacheOperator({ ...SHORT_WAITS, DROVER_SILENCE: '3s', DROVER_UNSEALED_STEERING: 'Stop' }),
);
const spec = { replicas: 2, image: 'cache:1' };

async function running(): Promise<Space> {
  const space = await Space.open(stand);
  await space.create(Cache, 'c', { spec });
  await space.ready(Cache, 'c');
  return space;
}

/** Creates an upgrade that has failed at its first member, because the API server rejects the image. */
async function stuck(): Promise<Space> {
  const space = await running();
  await space.patch(Cache, 'c', { spec: { image: ' ' } });
  await space.says(Cache, 'c', 'AwaitingRescue');
  return space;
}

const pods = async (space: Space) =>
  (await space.list(Pod)).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
const handleOf = async (space: Space) =>
  stand.temporal.workflow.getHandle(workflowIdOf(await space.get(Cache, 'c')));

describe.concurrent('the cache operator', PATIENT, () => {
  test('[F1.5] [F2.3] [F2.4] [F5.3] [F6.3] creates, grows, shrinks, restarts and deletes a cache, and reports every status (ob-operator 117)', async ({
    expect,
  }) => {
    const space = await running();
    for (const replicas of [3, 2]) {
      await space.patch(Cache, 'c', { spec: { replicas } });
      expect((await space.ready(Cache, 'c')).status).toMatchObject({ ready: replicas });
      expect((await space.get(ConfigMap, 'c'))?.data?.members).toBe(
        (await pods(space)).map(({ metadata }) => metadata.name).join(),
      );
    }
    const before = (await pods(space)).map(refOf);
    await space.patch(Cache, 'c', { spec: { restartedAt: 'now' } });
    expect((await space.ready(Cache, 'c')).status).not.toHaveProperty('operationContext');
    expect((await pods(space)).map(refOf)).toEqual(
      before.map(({ name, uid }) => ({ name, uid: expect.not.stringContaining(uid) })),
    );
    const handle = await handleOf(space);
    await space.remove(Cache, 'c');
    await space.gone(Cache, 'c');
    expect(space.trace(Cache, 'c').join()).toBe(
      'new,running,growing,running,shrinking,running,restarting,running,deleting,gone',
    );
    expect(await handle.result()).toEqual({ kind: 'retired' });
  });

  test('[F4.3] [F5.1] [F5.2] [F6.6] a failed upgrade shows the command to run, and a retry finishes it (ob-operator 146)', async ({
    expect,
  }) => {
    const space = await stuck();
    expect((await space.get(Cache, 'c'))?.status?.operationContext).toMatchObject({
      name: 'upgrade',
      idx: 1,
      taskStatus: 'failed',
      taskId: expect.stringMatching(/^[-0-9a-f]{36}$/),
      items: [{ taskStatus: 'failed' }, { taskStatus: 'pending' }],
    });
    expect((await drover(space, 'flow', 'describe', 'cache/c')).text).toMatch(
      /Plan: +leaving c-[^]*AwaitingRescue[^]*drover flow retry cache\/c/,
    );
    await space.patch(Cache, 'c', { spec: { image: 'cache:2' } });
    expect(await drover(space, 'flow', 'retry', 'cache/c')).toMatchObject({ code: 0 });
    await space.ready(Cache, 'c');
    expect((await pods(space)).map((pod) => pod.spec.containers[0]?.image)).toEqual(['cache:2', 'cache:2']);
    expect(await space.event('Rescued')).toMatch(/^retry by .+ at task "replace members"/);
    expect(await drover(space, 'flow', 'watch', 'cache/c')).toMatchObject({ code: 0 });
    expect(await drover(space, 'flow', 'retry', 'cache/c')).toMatchObject({
      code: 3,
      text: expect.stringContaining('NothingToRetry'),
    });
  });

  test('[F6.7] [F6.8] rejects a rescue that is invalid, is too old, or comes from a user without permission', async ({
    expect,
  }) => {
    const space = await running();
    const answers = await Promise.all([
      space.rescue('skip', Cache, 'c'),
      space.rescue('retry', Cache, 'nothing'),
      space.rescue('retry', Pod, 'c'),
      space.rescue('repair', Cache, 'c'),
      space.rescue('reset', Cache, 'c', { targetStatus: 'deleting' }),
      space.rescue('delete', Cache, 'c', { namespace: 'default' }),
      space.rescue('delete', Cache, 'c', {
        metadata: { annotations: { 'cache.example.com/requested-at': '2020-01-01T00:00:00Z' } },
      }),
      space.rescue('delete', Cache, 'c', { metadata: { labels: { 'argocd.argoproj.io/instance': 'app' } } }),
      space.rescue('delete', Cache, 'c', { metadata: { labels: { 'velero.io/restore-name': 'r' } } }),
    ]);
    expect(answers.map((answer) => answer.split(':')[0]).join()).toBe(
      'NothingToSkip,TargetNotFound,UnknownKind,UnknownType,UnknownStatus,OtherNamespace,RequestTooOld,RequestTooOld,RestoredCopy',
    );
    const { namespace } = space;
    await grant(
      stand.kube,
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
      stand.kube
        .as({ user: 'eve' })
        .create(rescue)
        .then(
          () => false,
          (error: Error) => error.message.includes('requires permission to delete'),
        ),
    );
    expect(space.trace(Cache, 'c')).toEqual(['new', 'running']);
  });

  test('[F6.1] [F6.2] a pause blocks changes and deletion, protection rejects deletion, and abandoning overrides both (ob-operator 181, 381)', async ({
    expect,
  }) => {
    const space = await running();
    await space.mark(Cache, 'c', 'pause-reconciling', 'true');
    await space.patch(Cache, 'c', { spec: { replicas: 3 } });
    expect(await space.rescue('ignore-deletion', Cache, 'c')).toBe('Successful');
    // The admission webhook fails open, so a deletion is allowed if a busy machine responds too late.
    await eventually('the rejection', () =>
      stand.kube.delete(space.key(Cache, 'c'), { dryRun: true }).then(
        () => false,
        (error: Error) => error.message.includes('protected'),
      ),
    );
    await space.until(Cache, 'c', ({ metadata }) => metadata.finalizers?.length === 2);
    await space.mark(Cache, 'c', 'ignore-deletion', null);
    await space.remove(Cache, 'c');
    await space.until(
      Cache,
      'c',
      ({ status }) => status?.conditions?.some(({ type }) => type === 'DeletionBlocked') === true,
    );
    expect(await pods(space)).toHaveLength(2);
    expect(await drover(space, 'flow', 'abandon', 'cache/c', '--yes')).toMatchObject({ code: 0 });
    await space.gone(Cache, 'c');
    expect(space.trace(Cache, 'c')).toEqual(['new', 'running', 'gone']);
  });

  test('[F3.2] [F4.2] [F6.5] does not adopt an object that it does not own, and starting over creates no extra members', async ({
    expect,
  }) => {
    const space = await Space.open(stand);
    await space.create(ConfigMap, 'c', { data: { members: 'theirs' } });
    await space.create(Cache, 'c', { spec });
    await space.until(
      Cache,
      'c',
      ({ status }) => (status?.operationContext?.failureRule?.retryCount ?? 0) >= 2,
    );
    expect(await space.event('TaskFailed')).toContain('NotOurs');
    await (await handleOf(space)).cancel();
    expect(await space.says(Cache, 'c', 'AwaitingRescue')).toContain('cancelled');
    await space.remove(ConfigMap, 'c');
    await space.rescue('retry', Cache, 'c');
    await space.ready(Cache, 'c');
    expect(await pods(space)).toHaveLength(2);
    expect(space.trace(Cache, 'c')).toEqual(['new', 'running']);
  });

  test('[F5.4] [F2.7] restores an edited status and a removed annotation, and starts a copy as new', async ({
    expect,
  }) => {
    const space = await running();
    const { metadata } = await space.ready(Cache, 'c');
    // A write that was already in flight reverts an edit without an Event.
    for (const edited of ['deleting', 'growing', 'nonsense']) {
      await space.patch(Cache, 'c', { status: { status: edited } });
      await space.until(Cache, 'c', ({ status }) => status?.status === 'running');
    }
    expect(await space.event('StatusEdited')).toContain('rescue');
    await space.patch(Cache, 'c', { metadata: { annotations: { [ANNOTATIONS.workflow]: null } } });
    await space.until(Cache, 'c', (object) => workflowIdOf(object) === workflowIdOf({ metadata }));
    await space.create(Cache, 'copy', { spec, metadata: { annotations: metadata.annotations } });
    await space.ready(Cache, 'copy');
    expect(await space.event('RestoredCopy')).toContain('starts as new');
  });

  test('[F1.6] [F2.6] [F9.3] forged signals and workflows change nothing, and a terminated workflow is resumed where it stopped', async ({
    expect,
  }) => {
    const space = await stuck();
    const before = (await pods(space)).map(refOf);
    const handle = await handleOf(space);
    for (const hint of [{ verb: 'skip' }, { name: 'none', uid: 'none' }, 7])
      await handle.signal('rescue', hint);
    await handle.signal('retire', {});
    // Rescue signals are handled in order.
    expect(await space.rescue('cancel', Cache, 'c')).toBe('Successful');
    const { taskQueue, memo } = await handle.describe();
    const state = {
      ...initialState('forged'),
      isOpen: true,
      wasAsked: true,
      status: 'deleting',
      unwritten: ['deleting'],
    };
    const args = [{ entity: { ...memo, kind: 'Cache' }, carried: { state } }];
    const forged = await stand.temporal.workflow.start('flowEntity', {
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
    await space.until(
      Cache,
      'c',
      (object) => workflowIdOf(object).endsWith('/2') && object.status?.operationContext?.flowRun === 1,
    );
    expect(await space.says(Cache, 'c', 'AwaitingRescue')).toContain('replace members');
    expect((await pods(space)).map(refOf)).toEqual(before);
    expect(space.trace(Cache, 'c')).toEqual(['new', 'running', 'upgrading']);
  });

  test("[F9.1] [F9.2] [F9.4] an object's workflow continues as new, and its histories replay", async ({
    expect,
  }) => {
    const space = await running();
    const handle = await handleOf(space);
    const first = stand.temporal.workflow.getHandle(
      handle.workflowId,
      (await handle.describe()).raw.workflowExecutionInfo?.firstRunId ?? '',
    );
    for (let round = 0, isOld = true; isOld; round += 1) {
      isOld = (await first.describe()).status.name === 'RUNNING';
      await space.patch(Cache, 'c', { spec: { replicas: 3 - (round % 2) } });
      await space.ready(Cache, 'c');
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
    const space = await running();
    const { kube, temporal: client } = stand;
    const object = await space.ready(Cache, 'c');
    const { workflowId, runId } = await (await handleOf(space)).describe();
    const guard = createGuard({
      kube,
      operator: cache,
      temporal: { client },
      workflows: createWorkflows(client),
    });
    const admit = (workflowExecution: { workflowId: string; runId: string }) =>
      new MockActivityEnvironment({ workflowExecution }).run(() =>
        guard.admit(Cache, { ...refOf(object), namespace: space.namespace }),
      );
    expect(await admit({ workflowId, runId })).toMatchObject({ kind: 'own' });
    expect(await admit({ workflowId, runId: randomUUID() })).toEqual({ kind: 'foreign' });
    expect(await admit({ workflowId: workflowId.replace(/1$/, '2'), runId })).toEqual({ kind: 'foreign' });
    await expect(new MockActivityEnvironment().run(guard.fence)).rejects.toThrow('still current');

    const step = { ...liveReader(kube, space.namespace, new AbortController().signal), object } as Step;
    const attempt = createAttempt({ kube, ownerLabel: 'owner' }, step, {
      kind: Cache,
      place: { task: '', key: '', round: 0 },
      beforeEffect: () => Promise.resolve(),
    });
    await attempt.remove(ConfigMap, { name: 'c', uid: randomUUID() });
    expect(await space.get(ConfigMap, 'c')).toBeDefined();
  });

  test('[F6.4] the CLI supports every verb', { tags: ['nightly'] }, async ({ expect }) => {
    const space = await stuck();
    expect((await drover(space, 'flow', 'get')).text).toMatch(/cache\/c +upgrading +upgrade/);
    for (const verb of [
      'cancel',
      'protect',
      'protect --off',
      'pause',
      'skip',
      'reset --to running',
      'resume',
    ])
      expect(await drover(space, 'flow', ...verb.split(' '), 'cache/c'), verb).toMatchObject({ code: 0 });
    expect(await space.event('Rescued')).toContain(' by ');
  });

  test(
    '[F2.7] a restored object starts as new only once, and its workflow annotation cannot be edited',
    { tags: ['nightly'] },
    async ({ expect }) => {
      const space = await Space.open(stand);
      await space.create(Cache, 'c', { spec, metadata: { labels: { 'velero.io/restore-name': 'r' } } });
      await space.ready(Cache, 'c');
      const naming = (value: string | null) =>
        space.patch(Cache, 'c', { metadata: { annotations: { [ANNOTATIONS.workflow]: value } } });
      await expect(naming('edited')).rejects.toThrow('only the operator may set');
      await (await handleOf(space)).terminate();
      await naming(null);
      await space.patch(Cache, 'c', { spec: { replicas: 3 } });
      await space.ready(Cache, 'c');
      expect(space.trace(Cache, 'c')).toEqual(['new', 'running', 'growing', 'running']);
    },
  );

  test('drover generate operator writes CRDs with their descriptions, roles and a diagram', async ({
    expect,
  }) => {
    const to = join(stand.dataDir, 'generated');
    expect(
      await drover(
        await Space.open(stand),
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
  { ...PATIENT, tags: ['nightly'] },
  async ({ expect }) => {
    await stand.kube.patch(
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
    const space = await running();
    await space.patch(Cache, 'c', { spec: { replicas: 4 } });
    expect(await space.event('StatusRefused')).toContain('ready');
    await space.ready(Cache, 'c');
    expect(await pods(space)).toHaveLength(4);
  },
);
