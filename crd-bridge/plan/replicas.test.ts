/** Tests how replicas with differently stale caches handle the same execution. */
import { describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../api/core/group.js';
import type { DRPlanExecution } from '../../api/plan/types.js';
import type { RunDescription, RunMemo } from '../../temporal/runs.js';
import type { FinishUpdate } from '../../workflows/plan/contract/updates.js';
import { createInMemoryReplica } from './testing/replicas.js';
import { createPlanTestWorld, seedPlanAndExecution, buildTestWorkflow } from './testing/world.js';
import type { PlanTestWorld } from './testing/world.js';

describe('a start', () => {
  it('locks the plan, starts the run and records it [S5.2]', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    await createInMemoryReplica(world).reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Running', temporal: { runId: 'r1' } });
    expect(world.plan().status?.currentExecution?.uid).toBe('execution-uid');
  });
});

describe('the start deadline', () => {
  it.each([
    ['ahead of', 300_000],
    ['behind', -300_000],
  ])(
    'uses the clock of the API server when it is five minutes %s the clock of the bridge [S5.9]',
    async (_, aheadMs) => {
      const startWithAge = async (secondsAgo: number, requestedAgo = secondsAgo) => {
        const world = createPlanTestWorld({ aheadMs });
        const ago = (seconds: number): string => new Date(world.kube.now() - seconds * 1000).toISOString();
        seedPlanAndExecution(world, { creationTimestamp: ago(secondsAgo) });
        const execution = world.execution();
        execution.spec = { ...execution.spec, startDeadlineSeconds: 60, requestedAt: ago(requestedAgo) };
        world.put(execution);
        await createInMemoryReplica(world).reconcile();
        return { status: world.execution().status, plan: world.plan().status, ago };
      };
      const { status, plan, ago } = await startWithAge(30);
      expect(status).toMatchObject({ phase: 'Running' });
      // These timestamps order the runs, whichever replica wrote them.
      for (const started of [status?.startTime, plan?.executionHistory?.[0]?.startTime]) {
        expect(Math.abs(Date.parse(started ?? '') - Date.parse(ago(0)))).toBeLessThan(5_000);
      }
      expect((await startWithAge(90, 30)).status).toMatchObject({ reason: 'StartDeadlineExceeded' });
      expect((await startWithAge(30, 90)).status).toMatchObject({ reason: 'RequestTooOld' });
      expect((await startWithAge(30, -360)).status).toMatchObject({ reason: 'RequestedAhead' });
    },
  );
});

describe('a start before the webhooks are ready', () => {
  it('waits and reports why, then rejects an execution that bypassed admission [S5.8]', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const replica = createInMemoryReplica(world);
    Object.assign(replica.deps.settings.answers, { verified: true });
    replica.deps.admissionMissing = () => 'the webhooks are not registered';
    await replica.reconcile();
    const { conditions = [] } = world.execution().status ?? {};
    expect(conditions.find(({ type }) => type === 'Progressing')).toMatchObject({
      status: 'False',
      reason: 'AdmissionNotReady',
      message: expect.stringContaining('the webhooks are not registered'),
    });
    expect(world.runsById.size).toBe(0);
    replica.deps.admissionMissing = () => undefined;
    replica.sync();
    await replica.reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Failed', reason: 'NotAdmitted' });
    expect(world.runsById.size).toBe(0);
  });
});

describe('a start that was interrupted after it locked the plan', () => {
  const interrupted = async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    world.once('start', '', () => {
      throw new Error('killed');
    });
    const first = createInMemoryReplica(world, { clusterId: 'this' });
    await expect(first.reconcile()).rejects.toThrow('killed');
    expect(world.plan().status?.currentExecution?.uid).toBe('execution-uid');
    return world;
  };

  it('is not repeated in a different Temporal, which cannot know about the first attempt [SEC12] [S5.15]', async () => {
    const world = await interrupted();
    const other = createInMemoryReplica(world, { clusterId: 'another', namespaceId: 'elsewhere' });
    await other.reconcile();
    expect(world.runsById.size).toBe(0);
    const { status } = world.execution();
    expect(status?.conditions?.find(({ type }) => type === 'Progressing')).toMatchObject({
      status: 'False',
      reason: 'TemporalMismatch',
      message: expect.stringContaining('of cluster this'),
    });
    const deleted = world.execution();
    deleted.metadata.deletionTimestamp = new Date().toISOString();
    world.put(deleted);
    other.sync();
    await other.reconcile();
    other.clock.now += 15_000;
    await other.reconcile();
    expect(world.plan().status?.currentExecution?.uid).toBe('execution-uid');
  });

  it('resumes in the Temporal where it began', async () => {
    const world = await interrupted();
    await createInMemoryReplica(world, { clusterId: 'this' }).reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Running' });
  });
});

describe('a rejection by a replica with stale caches', () => {
  const staleReplica = (phase: string) => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const replica = createInMemoryReplica(world);
    const ended = world.execution();
    ended.metadata.annotations = { [ANNOTATIONS.stamp]: 'execution-uid' };
    ended.status = { phase, temporal: { workflowId: replica.kind.workflowId(ended), runId: 'r1' } };
    world.put(ended);
    // The plan has since been deleted, which gives this replica a reason to reject the execution.
    world.remove('DRPlan', 'p');
    replica.deps.caches.plans.learn({
      metadata: { name: 'p', namespace: 'ns', uid: 'plan-uid', deletionTimestamp: 'now' },
      spec: { stages: [] },
    });
    return { world, replica };
  };

  it('leaves an ended execution unchanged', async () => {
    const { world, replica } = staleReplica('Succeeded');
    await replica.reconcile();
    expect(world.execution().status?.phase).toBe('Succeeded');
  });

  it('neither ends nor cancels a running execution [SEC12]', async () => {
    const { world, replica } = staleReplica('Running');
    const workflowId = replica.kind.workflowId(world.execution());
    world.runsById.set(workflowId, {
      workflowId,
      runId: 'r1',
      firstRunId: 'r1',
      state: 'Running',
      startTime: new Date(),
    });
    await replica.reconcile();
    expect(world.execution().status?.phase).toBe('Running');
    expect(world.signals).toEqual([]);
  });

  it('does not adopt a foreign workflow that has its workflow id, and unlocks the plan', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const replica = createInMemoryReplica(world);
    const workflowId = replica.kind.workflowId(world.execution());
    world.runsById.set(workflowId, {
      workflowId,
      runId: 'x',
      firstRunId: 'x',
      state: 'Completed',
      startTime: new Date(),
    });
    await replica.reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Failed', reason: 'WorkflowIdTaken' });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('cancels a run that is recorded while its execution is being rejected', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const replica = createInMemoryReplica(world);
    world.put({ ...world.plan(), status: { ...world.plan().status, phase: 'Invalid' } });
    replica.sync();
    const workflowId = replica.kind.workflowId(world.execution());
    world.once('patch', 'DRPlanExecution', () => {
      const run = { workflowId, runId: 'r1', firstRunId: 'r1', startTime: new Date() };
      world.runsById.set(workflowId, { ...run, state: 'Running' });
      world.put({ ...world.execution(), status: { phase: 'Running', temporal: run } });
    });
    await replica.reconcile();
    expect(world.execution().status?.phase).toBe('Running');
    expect(world.signals).toMatchObject([{ workflowId }]);
  });
});

describe('cancelling an execution that this installation did not start', () => {
  const cancel = { [ANNOTATIONS.cancel]: 'true' };

  it('ends it as abandoned, because the effects of the other controller are unknown [S5.14]', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world, { annotations: cancel });
    world.put({ ...world.execution(), status: { phase: 'Running' } });
    await createInMemoryReplica(world).reconcile();
    expect(world.execution().status).toMatchObject({
      phase: 'Failed',
      reason: 'AbandonedByPreviousController',
    });
  });

  it('ends it as a restored copy if it came from a backup', async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world, { annotations: { ...cancel, [ANNOTATIONS.stamp]: 'another' } });
    await createInMemoryReplica(world).reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Failed', reason: 'RestoredCopy' });
  });
});

describe('the end of a run, handled by a replica that has not seen the plan lock', () => {
  const started = async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const other = createInMemoryReplica(world);
    const starter = createInMemoryReplica(world);
    await starter.reconcile();
    // This replica's execution cache is current, but its plan cache is stale.
    other.deps.caches.executions.learn(world.execution());
    const workflowId = starter.kind.workflowId(world.execution());
    const run: RunDescription = {
      workflowId,
      runId: 'r1',
      firstRunId: 'r1',
      state: 'Terminated',
      startTime: new Date(),
    };
    return { world, starter, other, run };
  };
  const finish: FinishUpdate = {
    run: {
      cluster: 'c0ffee00',
      namespace: 'ns',
      name: 'e',
      uid: 'execution-uid',
      plan: { name: 'p', namespace: 'ns', uid: 'plan-uid' },
      operation: 'Execute',
      runMode: 'Planned',
      snapshot: { name: 'snapshot', namespace: 'ns', digest: 'd', parts: 1 },
    },
    sequence: 9,
    phase: 'Succeeded',
    reason: 'Succeeded',
    message: '',
    startTime: '2026-01-01T00:00:00Z',
    completionTime: '2026-01-01T00:00:05Z',
    stages: [],
  };

  it('unlocks the plan and closes the history row before the execution ends', async () => {
    const { world, other } = await started();
    await other.mirror.finish(finish);
    expect(world.execution().status?.phase).toBe('Succeeded');
    expect(world.plan().status).toMatchObject({
      phase: 'Executed',
      executionHistory: [{ phase: 'Succeeded' }],
    });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('unlocks the plan for an execution that is deleted before its start was recorded', async () => {
    const { world, starter } = await started();
    const { temporal: _, phase: __, ...status } = world.execution().status ?? {};
    const execution = world.execution();
    world.put({
      ...execution,
      metadata: { ...execution.metadata, deletionTimestamp: '2026-01-01T00:00:03Z' },
      status,
    });
    starter.sync();
    await starter.mirror.mirror({ run: finish.run, from: 'run', sequence: 1, stages: [] });
    await starter.mirror.finish({ ...finish, phase: 'Cancelled' });
    expect(world.plan().status).toMatchObject({ executionHistory: [{ phase: 'Cancelled' }] });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('unlocks the plan for a terminated run', async () => {
    const { world, other, run } = await started();
    await other.kind.closed(other.cached(), run);
    expect(world.execution().status).toMatchObject({ phase: 'Failed', reason: 'RunTerminated' });
    expect(world.plan().status).toMatchObject({ executionHistory: [{ phase: 'Failed' }] });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('unlocks the plan before a deleted execution is released, even if the plan is not in the cache', async () => {
    const { world } = await started();
    const blank = createInMemoryReplica(world, {}, { empty: true });
    blank.deps.caches.executions.learn(world.execution());
    await blank.kind.beforeRelease(blank.cached(), 'lost');
    expect(world.plan().status).toMatchObject({ executionHistory: [{ phase: 'Cancelled' }] });
    expect(world.plan().status?.currentExecution).toBeUndefined();

    const late = await started();
    await late.other.kind.beforeRelease(late.other.cached(), 'lost');
    expect(late.world.plan().status?.currentExecution).toBeUndefined();
  });

  it('unlocks the plan before ending an execution whose start crashed', async () => {
    const { world, other } = await started();
    world.runsById.clear();
    const { temporal: _, phase: __, ...status } = world.execution().status ?? {};
    world.put({ ...world.execution(), status });
    await other.kind.cancelBeforeStart(other.cached(), {});
    expect(world.execution().status?.phase).toBe('Cancelled');
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('is recorded by the sweep, with the result of the execution, if only the lock remains', async () => {
    const { world, starter } = await started();
    const ended = world.execution();
    world.put({
      ...ended,
      status: { ...ended.status, phase: 'Succeeded', completionTime: '2026-01-01T00:00:05Z' },
    });
    starter.sync();
    await starter.reconcilePlan();
    expect(world.plan().status).toMatchObject({
      phase: 'Executed',
      lastExecutionRef: 'e',
      executionHistory: [{ phase: 'Succeeded', completionTime: '2026-01-01T00:00:05Z' }],
    });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });

  it('leaves no history row open when the execution is gone', async () => {
    const { world, run } = await started();
    world.remove('DRPlanExecution', 'e');
    world.runsById.set(run.workflowId, run);
    const blank = createInMemoryReplica(world, {}, { empty: true });
    blank.deps.caches.plans.learn(world.plan());
    await blank.reconcilePlan();
    expect(world.plan().status).toMatchObject({ executionHistory: [{ phase: 'Cancelled' }] });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });
});

describe('a start by one replica', () => {
  const twoReplicas = () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    const [starter, other] = [createInMemoryReplica(world), createInMemoryReplica(world)];
    const workflowId = starter.kind.workflowId(world.execution());
    const change = (metadata: Partial<DRPlanExecution['metadata']>): void => {
      const execution = world.execution();
      world.put({ ...execution, metadata: { ...execution.metadata, ...metadata } });
      other.sync();
    };
    const cancel = (): void => {
      const { annotations } = world.execution().metadata;
      change({ annotations: { ...annotations, [ANNOTATIONS.cancel]: 'true' } });
    };
    return { world, starter, other, workflowId, change, cancel };
  };

  it('is awaited, then cancelled, by a second replica that sees a cancellation between lock and start', async () => {
    const { world, starter, other, cancel } = twoReplicas();
    world.once('start', 'dr/', async () => {
      cancel();
      await other.reconcile();
      expect(world.execution().status?.phase).toBeUndefined();
      expect(world.plan().status?.currentExecution?.uid).toBe('execution-uid');
    });
    await starter.reconcile();
    expect(world.execution().status?.phase).toBe('Running');
    other.sync();
    await other.reconcile();
    expect(world.signals).toMatchObject([{ request: { via: 'Annotation' } }]);
  });

  it('is awaited, then cancelled, by a second replica that sees a deletion between lock and start', async () => {
    const { world, starter, other, change } = twoReplicas();
    world.once('start', 'dr/', async () => {
      change({ deletionTimestamp: new Date().toISOString() });
      await other.reconcile();
      expect(world.execution().metadata.finalizers).toHaveLength(1);
      expect(world.plan().status?.currentExecution?.uid).toBe('execution-uid');
    });
    await starter.reconcile();
    expect(world.signals).toMatchObject([{ request: { via: 'Delete' } }]);
  });

  it('cancels its run if the execution is gone, ended or terminating by the time the run is recorded', async () => {
    const ends: [string, (setup: ReturnType<typeof twoReplicas>) => void][] = [
      ['gone', ({ world }) => world.remove('DRPlanExecution', 'e')],
      ['ended', ({ world }) => world.put({ ...world.execution(), status: { phase: 'Cancelled' } })],
      ['deleted', ({ change }) => change({ deletionTimestamp: new Date().toISOString() })],
    ];
    for (const [name, end] of ends) {
      const setup = twoReplicas();
      setup.world.once('start', 'dr/', () => end(setup));
      await setup.starter.reconcile();
      expect(setup.world.signals, name).toMatchObject([{ workflowId: setup.workflowId }]);
    }
  });

  it('is skipped, and the plan unlocked, if a cancellation arrives while the plan is being locked', async () => {
    const { world, starter, cancel } = twoReplicas();
    world.once('patch', 'DRPlan ', () => {
      cancel();
      starter.sync();
    });
    await starter.reconcile();
    expect(world.runsById.size).toBe(0);
    await starter.reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Cancelled', reason: 'Cancelled' });
    expect(world.plan().status?.currentExecution).toBeUndefined();
    expect(world.plan().status?.executionHistory).toEqual([]);
  });

  it('is not reported as cancelled before start if the run appears at the last moment', async () => {
    const { world, starter, other, workflowId, cancel } = twoReplicas();
    let memo: RunMemo | undefined;
    starter.deps.runs.start = (request) => {
      ({ memo } = request);
      return Promise.reject(new Error('no answer'));
    };
    await expect(starter.reconcile()).rejects.toThrow('no answer');
    cancel();
    await other.reconcile();
    other.clock.now += 15_000;
    // The start request that got no response takes effect after all.
    world.once('get', 'DRPlanExecution', () => {
      const run = {
        workflowId,
        runId: 'r1',
        firstRunId: 'r1',
        state: 'Running' as const,
        startTime: new Date(),
        ...(memo !== undefined && { memo }),
      };
      world.runsById.set(workflowId, run);
    });
    await other.reconcile();
    expect(world.signals).toMatchObject([{ workflowId }]);
    expect(world.execution().status?.phase).toBeUndefined();
    await other.reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Running', temporal: { runId: 'r1' } });
  });
});

describe('a start by a replica that has not seen the latest DRWorkflow', () => {
  const setup = () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    return { world, replica: createInMemoryReplica(world) };
  };

  it('runs the version on the API server', async () => {
    const { world, replica } = setup();
    world.put(buildTestWorkflow('http://127.0.0.1:1/corrected', 2));
    expect(await replica.reconcile()).toBe(0);
    await replica.reconcile();
    const { status } = world.execution();
    expect(status?.phase).toBe('Running');
    const kept = await replica.deps.snapshots.read({
      name: status?.snapshotRef?.name ?? '',
      namespace: 'ns',
      digest: status?.snapshotRef?.digest ?? '',
    });
    expect(kept.workflows['ns/w']).toMatchObject({
      generation: 2,
      spec: { actions: [{ http: { url: 'http://127.0.0.1:1/corrected' } }] },
    });
  });

  it('runs nothing if a workflow was deleted', async () => {
    const { world, replica } = setup();
    world.remove('DRWorkflow', 'w');
    await replica.reconcile();
    expect(world.execution().status).toMatchObject({ phase: 'Failed', reason: 'WorkflowNotFound' });
    expect(world.plan().status?.currentExecution).toBeUndefined();
  });
});

describe('a plan whose lock holder was deleted', () => {
  const deleted = async () => {
    const world = createPlanTestWorld();
    seedPlanAndExecution(world);
    await createInMemoryReplica(world, { clusterId: 'this' }).reconcile();
    world.remove('DRPlanExecution', 'e');
    // The Temporal that is now connected has no such run.
    world.runsById.clear();
    return world;
  };
  const sweep = async (world: PlanTestWorld, temporal: { clusterId?: string; namespaceId?: string }) => {
    const replica = createInMemoryReplica(world, temporal, { empty: true });
    replica.deps.caches.plans.learn(world.plan());
    await replica.reconcilePlan();
    return world.plan().status?.currentExecution;
  };

  it('stays locked while the bridge is connected to a different Temporal than the run used', async () => {
    const world = await deleted();
    expect(await sweep(world, { clusterId: 'this', namespaceId: 'elsewhere' })).toBeDefined();
    expect(await sweep(world, { clusterId: 'this' })).toBeUndefined();
  });

  it('is unlocked after its Temporal namespace failed over to another cluster', async () => {
    expect(await sweep(await deleted(), { clusterId: 'another' })).toBeUndefined();
  });

  it('is unlocked if only the Temporal namespace is known', async () => {
    expect(await sweep(await deleted(), {})).toBeUndefined();
  });
});
