/** Bridge replicas that share one set of fake servers. The test controls what each replica's caches have seen. */
import { API_VERSION } from '../../../api/core/group.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import { createSealer, newSealKey, parseSealKeys } from '../../../api/core/seal.js';
import type { DRPlan, DRWorkflow } from '../../../api/plan/types.js';
import { createInformer } from '../../../kube/informer.js';
import { NO_TRACING } from '../../../runtime/tracing/tracing.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { FinishUpdate, MirrorUpdate } from '../../../workflows/plan/contract/updates.js';
import { runSealPurpose, sealedRun } from '../../../workflows/plan/seals/sealed.js';
import type { RunKind } from '../../core/kind.js';
import { createMirrorEndpoint } from '../../core/status/mirror-endpoint.js';
import { createKeyedMutex } from '../../core/queue/mutex.js';
import { createRunReconciler } from '../../core/run/reconciler.js';
import { createStartLimiter } from '../../core/run/start-limiter.js';
import { createStatusWriter } from '../../core/status/writer.js';
import { withRunGraph } from '../executions.js';
import { createExecutionKind } from '../kinds/dr-plan-execution.js';
import { createPlanKind } from '../kinds/dr-plan.js';
import { createWorkflowKind } from '../kinds/dr-workflow.js';
import { createExecutionStarts } from '../start/starts.js';
import { createSnapshotStore } from '../start/snapshot-store.js';
import { createCallerVerifier } from '../start/caller-verifier.js';
import { createPlanMirror } from '../status/mirror.js';
import { createPlanMirrorHandler } from '../status/mirror-handler.js';
import { trimExecution } from '../status/stub.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { NAMESPACE } from './world.js';
import type { PlanTestWorld } from './world.js';

/** One replica. Its caches hold its own writes and whatever `sync` has loaded. By default they start up to date. */
export interface InMemoryReplica {
  deps: DrDeps;
  clock: { now: number };
  kind: RunKind<CachedExecution>;
  mirror: LegacyMirror;
  /** Loads the current objects from the API server into the caches. */
  sync(): void;
  /** Reconciles the cached copy of the execution. */
  reconcile(): Promise<number | undefined>;
  reconcilePlan(): Promise<number | undefined>;
  cached(): CachedExecution;
}

/** Creates a replica. With `empty`, its caches start without the existing objects. */
export function createInMemoryReplica(
  world: PlanTestWorld,
  temporal: Partial<DrDeps['temporal']> = {},
  options: { empty?: boolean } = {},
): InMemoryReplica {
  const deps = createDeps(world, temporal);
  const { caches } = deps;
  const noWorker = (): Promise<never> => Promise.reject(new Error('this replica has no worker'));
  const workflows = { start: noWorker, result: noWorker };
  const plans = createPlanKind(deps, createWorkflowKind(deps));
  const kind = createExecutionKind(
    deps,
    createExecutionStarts(Object.assign(deps, { workflows, checkPlan: plans.check })),
  );
  const clock = { now: Date.now() };
  const controller = createRunReconciler({
    kind,
    runs: deps.runs,
    temporal: deps.temporal,
    times: { silenceMs: 60_000, firstDescribeMs: 30_000, deleteWaitMs: 120_000 },
    log: deps.log,
    onStart: noop,
    limiter: createStartLimiter({ maxSlots: 1000, holdMs: 60_000, enqueue: noop }),
    now: () => clock.now,
  });
  const cached = (): CachedExecution => {
    const execution = caches.executions.get(NAMESPACE, 'e');
    if (execution === undefined) throw new Error('the execution is not in the cache');
    return execution;
  };
  const sync = (): void => {
    for (const [cache, kindName, name] of [
      [caches.workflows, 'DRWorkflow', 'w'],
      [caches.plans, 'DRPlan', 'p'],
      [caches.executions, 'DRPlanExecution', 'e'],
    ] as const) {
      const object = world.read<never>(kindName, name);
      if (object !== undefined) cache.learn(object);
    }
  };
  if (options.empty !== true) sync();
  return {
    deps,
    clock,
    kind,
    mirror: createLegacyMirror(deps),
    sync,
    reconcile: () => controller.reconcile(cached()),
    reconcilePlan: () => {
      const plan = caches.plans.get(NAMESPACE, 'p');
      if (plan === undefined) throw new Error('the plan is not in the cache');
      return plans.reconcile(plan);
    },
    cached,
  };
}

/** Shared by all replicas. */
const SEAL_KEY = newSealKey(new Date());
const noop = (): void => undefined;

function createDeps(world: PlanTestWorld, temporal: Partial<DrDeps['temporal']>): DrDeps {
  const { kube } = world;
  const where = { namespace: 'default', namespaceId: 'here', searchAttributes: false, ...temporal };
  const informer = { kube, apiVersion: API_VERSION };
  const keys = parseSealKeys({ [SEAL_KEY.id]: SEAL_KEY.value });
  return {
    pace: () => ({ beginMs: 0, intervalMs: 0 }),
    kube,
    log: { debug: noop, info: noop, warn: noop, error: noop },
    tracing: NO_TRACING,
    events: { record: noop, flush: () => Promise.resolve() },
    writer: createStatusWriter(kube, noop, { warn: noop }),
    mutex: createKeyedMutex(),
    // Each replica can be connected to a different Temporal.
    runs: { ...world.runs, readIdentity: () => Promise.resolve(where) },
    sealer: createSealer({ current: () => keys, reload: () => Promise.resolve(keys) }),
    snapshots: createSnapshotStore(kube, noop),
    caches: {
      workflows: createInformer<DRWorkflow>({ ...informer, kind: 'DRWorkflow' }),
      plans: createInformer<DRPlan>({ ...informer, kind: 'DRPlan' }),
      applications: createInformer({ ...informer, kind: 'DRApplication' }),
      ...withRunGraph(
        createInformer<CachedExecution>({
          ...informer,
          kind: 'DRPlanExecution',
          trim: trimExecution,
        }),
      ),
    },
    cluster: 'c0ffee00',
    isAdmitted: () => true,
    admissionMissing: () => undefined,
    temporal: where,
    settings: {
      controllerIdentity: true,
      mirror: { debounceMs: 0, intervalMs: 500 },
      largeMirrorIntervalMs: 2000,
      bounds: { undoStepMs: 1000, settleMs: 1000, pauseReminderMs: 1000 },
      gitOps: 'RequestedAt',
      planWaitMs: 30_000,
      taskWaitMs: 30_000,
      authorization: 'Off',
      answers: { verified: false, allowUnverified: false },
    },
    policies: () => [],
  };
}

/** Sends updates without an envelope, like the tasks that an earlier release has left scheduled. */
export interface LegacyMirror {
  mirror(update: MirrorUpdate): Promise<unknown>;
  finish(update: FinishUpdate): Promise<void>;
}

/** Creates the mirror activities, called as the run's own workflow with an identity that the bridge has sealed. */
export function createLegacyMirror(deps: DrDeps): LegacyMirror {
  const caller = { workflowId: '', runId: 'r1' };
  const verifier = createCallerVerifier({ ...deps, caller: () => caller, show: () => Promise.resolve() });
  const mirrorController = createPlanMirrorHandler({ mirror: createPlanMirror(deps), verifier });
  const { mirror, finish } = createMirrorEndpoint({
    handlers: [{ ...mirrorController, noteUpdate: () => undefined }],
    onUpdate: () => undefined,
  });
  const sealed = <T extends { run: RunIdentity }>(update: T): T => {
    const workflowId = runWorkflowId(update.run);
    caller.workflowId = workflowId;
    const run = { ...update.run, workflowId };
    return { ...update, run: { ...run, seal: deps.sealer.seal(runSealPurpose(run), sealedRun(run)) } };
  };
  return {
    mirror: (update) => mirror(sealed(update)),
    finish: async (update) => void (await finish(sealed(update))),
  };
}
