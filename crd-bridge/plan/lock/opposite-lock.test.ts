/** Two replicas start opposite runs. No watch runs, so each knows only its own execution and what it reads. */
import { describe, expect, it, vi } from 'vitest';
import { API_VERSION } from '../../../api/core/group.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { createInMemoryReplica } from '../testing/replicas.js';
import { buildTestWorkflow, createPlanTestWorld, NAMESPACE } from '../testing/world.js';
import { releaseOppositeLocks } from './opposite-release.js';

vi.mock('../../../api/plan/outage.js', async (original) => ({
  ...(await original<object>()),
  STOP_GRACE_MS: 0,
}));

const CREATED = '2026-01-01T00:00:00Z';

/** @param naming the plans that name the other one */
function setUp(naming: string, modes: string[]) {
  const world = createPlanTestWorld();
  world.put(buildTestWorkflow('http://127.0.0.1:1/one'));
  const patch = world.kube.patch.bind(world.kube);
  let beforeWrite = (): unknown => undefined;
  world.kube.patch = async (...request: Parameters<typeof patch>) => {
    await beforeWrite();
    return patch(...request);
  };
  const [a, b] = ['a', 'b'].map((name, index) => {
    const metadata = { name, namespace: NAMESPACE, generation: 1, creationTimestamp: CREATED };
    const plan = world.put({
      apiVersion: API_VERSION,
      kind: 'DRPlan',
      metadata: { ...metadata, uid: `plan-${name}` },
      spec: {
        stages: [{ name: 's', workflows: [{ workflowRef: { name: 'w' } }] }],
        reversedBy: naming.includes(name) ? ['ba'[index]] : undefined,
      },
      status: { phase: 'Ready', observedGeneration: 1 },
    });
    world.put({
      apiVersion: API_VERSION,
      kind: 'DRPlanExecution',
      metadata: { ...metadata, uid: `run-${name}` },
      spec: { planRef: name, operationType: 'Execute', runMode: modes[index], startDeadlineSeconds: 1e9 },
    });
    const read = () => world.read<DRPlanExecution>('DRPlanExecution', name);
    const restart = () => {
      const replica = createInMemoryReplica(world);
      replica.deps.caches.plans.learn(plan);
      return replica;
    };
    let replica = restart();
    return {
      read,
      plan: () => world.read<DRPlan>('DRPlan', name),
      deps: () => replica.deps,
      restart: () => void (replica = restart()),
      async reconcile() {
        const execution = read();
        if (execution.status?.temporal !== undefined || execution.status?.phase === 'Failed') return;
        replica.deps.caches.executions.learn(execution);
        const decision = await replica.kind.prepareStart(execution);
        if (decision.kind !== 'start') return;
        await decision.prepared.start();
        await decision.prepared.record({ workflowId: replica.kind.workflowId(execution), runId: 'r1' });
      },
    };
  });
  return {
    world,
    a,
    b,
    /** Runs `work` before the write with this number. */
    interrupt(at: number, work: () => unknown) {
      let count = 0;
      beforeWrite = () => (++count === at ? work() : undefined);
    },
    /** @returns the plans whose runs have started and have not been stopped */
    settle: async () => {
      for (let round = 0; round < 4; round += 1) for (const side of [a, b]) await side.reconcile();
      const stopped = new Set(world.signals.map(({ workflowId }) => workflowId));
      return [a, b]
        .map((side) => side.read())
        .filter(({ status }) => status.temporal !== undefined && !stopped.has(status.temporal.workflowId))
        .map(({ spec }) => spec.planRef);
    },
  };
}

const MODES = ['Planned', 'Emergency'];
const CASES = ['ab', 'a', 'b'].flatMap((naming) =>
  MODES.flatMap((ofA) => MODES.map((ofB): [string, string[]] => [naming, [ofA, ofB]])),
);
/** A start has fewer writes. */
const WRITES = [1, 2, 3, 4, 5, 6];

describe.each(CASES)('with reversedBy on %s and the modes %j', (naming, modes) => {
  it.each(['goes on', 'crashes'])(
    'one run remains if the other arrives before any write of a start that then %s [S5.67]',
    async (fate) => {
      for (const order of [['a', 'b'] as const, ['b', 'a'] as const])
        for (const at of WRITES) {
          const pair = setUp(naming, modes);
          const [first, second] = order.map((name) => pair[name]);
          pair.interrupt(at, async () => {
            await second.reconcile();
            if (fate === 'crashes') throw new Error('killed');
          });
          await first.reconcile().catch((error: unknown) => {
            expect(String(error)).toContain('killed');
            first.restart();
          });
          pair.interrupt(0, () => undefined);
          const remaining = await pair.settle();
          const context = `${order[0]} first, write ${at}`;
          expect(remaining, context).toHaveLength(1);
          if (modes[0] !== modes[1]) expect(remaining, context).toEqual(['ab'[modes.indexOf('Emergency')]]);
          else
            expect(
              [first, second].map((side) => side.read().status.reason),
              context,
            ).toContain('PlanBusy');
        }
    },
  );
});

it('lets an Emergency run stop one that had started before it was requested [S5.67]', async () => {
  const { world, a, b, settle } = setUp('a', ['Emergency', 'Emergency']);
  await a.reconcile();
  const { metadata, ...rest } = b.read();
  world.put({
    ...rest,
    metadata: { ...metadata, creationTimestamp: new Date(Date.now() + 1000).toISOString() },
  });
  expect(await settle()).toEqual(['b']);
  expect(a.read().status.preemptedBy.name).toBe('b');
});

it.each(['ended', 'deleted'])(
  'ignores and removes the entry of an execution that was %s [S5.67]',
  async (end) => {
    const { world, a, b } = setUp('a', ['Planned', 'Planned']);
    await a.reconcile();
    expect(await releaseOppositeLocks(b.deps(), b.plan())).toHaveLength(1);
    if (end === 'ended') world.put({ ...a.read(), status: { phase: 'Failed' } });
    else world.remove('DRPlanExecution', 'a');
    world.runsById.clear();
    b.restart();
    await b.reconcile();
    expect(b.read().status.phase).toBe('Running');
    await releaseOppositeLocks(b.deps(), b.plan());
    expect(b.plan().status.oppositeRuns).toBeUndefined();
  },
);

it('refuses a revert whose replica has not seen a later run of the plan [S5.2] [S5.45]', async () => {
  const { world, a } = setUp('', ['Planned', 'Planned']);
  const base = a.read();
  const ended = (name: string, startTime: string) => {
    const actionStatuses = [{ name: 'a', type: 'HTTP', phase: 'Succeeded' }];
    const stageStatuses = [
      { name: 's', workflowExecutions: [{ workflowRef: { name: 'w' }, actionStatuses }] },
    ];
    const status = { phase: 'Failed', startTime, stageStatuses, snapshotRef };
    world.put({ ...base, metadata: { ...base.metadata, name, uid: name }, status });
    return { name, uid: name, operationType: 'Execute', phase: 'Failed', startTime };
  };
  await a.reconcile();
  const { snapshotRef } = a.read().status;
  const executionHistory = [ended('later', '2026-01-03T00:00:00Z'), ended('target', '2026-01-02T00:00:00Z')];
  world.put({ ...a.plan(), status: { phase: 'Ready', observedGeneration: 1, executionHistory } });
  world.put({
    ...base,
    spec: { ...base.spec, operationType: 'Revert', revertExecutionRef: 'target', runMode: undefined },
  });
  a.restart();
  await a.reconcile();
  await a.reconcile();
  expect(a.read().status).toMatchObject({ phase: 'Failed', reason: 'NotNewest' });
});
