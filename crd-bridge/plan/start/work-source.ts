/** Reads what an execution runs: the current plan, or what the execution that it reverts or continues has recorded. */
import type { Refusal } from '../../../api/core/refusal.js';
import { API_VERSION } from '../../../api/core/group.js';
import { checkContinuable } from '../../../api/plan/continuation.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../api/plan/types.js';
import type { SnapshotRef } from '../../../workflows/plan/contract.js';
import { checkPredecessor, checkUnseenRollback } from '../continuation/predecessor.js';
import { checkLaterWriters } from '../continuation/later-writers.js';
import { checkUnseenOuterUndo, type OuterRunReader } from '../continuation/outer-undo.js';
import { readAttemptsToRevert } from '../effects/attempts.js';
import { readLiveExecution } from '../executions.js';
import { rejectStart, StartRejectedError, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import { checkTargetIsNewest, checkTargetNotTerminating, checkRevertTarget } from './revert-target.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { markGivenParams } from '../../../api/plan/hosts/given-hosts.js';
import { nestingOf } from '../../../api/plan/runs/links.js';

/** A snapshot and the execution to undo or to continue, if any. */
export interface WorkSource {
  snapshot: Snapshot;
  target?: DRPlanExecution;
  /** The target's earlier attempts that are reverted after it, newest first. */
  attempts?: DRPlanExecution[];
  predecessor?: DRPlanExecution;
}

/**
 * Finds the snapshot to run.
 *
 * @param recorded the snapshot of a run that an interrupted attempt already started. If given, it is used.
 * @throws StartRejectedError
 */
export async function findWorkSource(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'snapshots'>,
  execution: DRPlanExecution,
  plan: DRPlan,
  recorded: SnapshotRef | undefined,
  lookup = (namespace: string, name: string): DRWorkflow | undefined =>
    deps.caches.workflows.get(namespace, name),
): Promise<WorkSource> {
  if (execution.spec.operationType === 'Revert') return findRevertWork(deps, execution, plan, recorded);
  if (execution.spec.continueExecutionRef !== undefined)
    return findContinuedWork(deps, execution, plan, recorded);
  if (recorded !== undefined) return { snapshot: await readSnapshot(deps, recorded) };
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution,
    lookup,
  });
  if (missing.length > 0) return refuseMissing(plan.metadata.name, missing);
  return { snapshot: markGivenParams(snapshot, execution.spec.params, nestingOf(execution)?.fixedParams) };
}

/**
 * Compares the workflows in a snapshot with those on the API server. The workflow watch can lag behind the execution
 * watch, and a user who has just fixed a workflow must not see the old version run. Newer workflows are added to the
 * cache for the next attempt.
 *
 * @throws StartRejectedError if a workflow has been deleted
 */
export async function areWorkflowsOutdated(
  { kube, caches }: Pick<DrDeps, 'kube' | 'caches'>,
  snapshot: Snapshot,
): Promise<boolean> {
  const checks = Object.entries(snapshot.workflows).map(async ([key, { uid, generation }]) => {
    const [namespace = '', name = ''] = key.split('/');
    const live = await kube.get<DRWorkflow>({ apiVersion: API_VERSION, kind: 'DRWorkflow', namespace, name });
    if (live === undefined) return key;
    caches.workflows.learn(live);
    return live.metadata.uid !== uid || live.metadata.generation !== generation;
  });
  const found = await Promise.all(checks);
  const missing = found.filter((result) => typeof result === 'string');
  if (missing.length > 0) return refuseMissing(snapshot.plan.name, missing);
  return found.includes(true);
}

const refuseMissing = (plan: string, missing: readonly string[]): never =>
  rejectStart(
    'WorkflowNotFound',
    `plan "${plan}" uses DRWorkflows that do not exist: ${missing.join(', ')}; create them or correct the references`,
  );

async function findRevertWork(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'snapshots'>,
  execution: DRPlanExecution,
  plan: DRPlan,
  recorded: SnapshotRef | undefined,
): Promise<WorkSource> {
  const target = await findTarget(deps, execution);
  const attempts = await readAttemptsToRevert(deps, execution, target);
  throwIfRejected(checkRevertTarget(execution, target, deps.caches.graph, attempts.length > 0));
  if (target?.status?.snapshotRef === undefined) throw new Error('unreachable: the target was checked');
  if (recorded === undefined) throwIfRejected(checkTargetNotTerminating(target));
  throwIfRejected(checkTargetIsNewest(execution, target, deps.caches.graph, plan.status?.executionHistory));
  const snapshot = await readSnapshot(
    deps,
    recorded ?? { ...target.status.snapshotRef, namespace: execution.metadata.namespace ?? 'default' },
  );
  const { params = [] } = execution.spec;
  // A revert's own parameters override those that the target ran with.
  const own = new Set(params.map((parameter) => parameter.name));
  return {
    snapshot:
      params.length === 0 || recorded !== undefined
        ? snapshot
        : markGivenParams(
            { ...snapshot, params: [...snapshot.params.filter(({ name }) => !own.has(name)), ...params] },
            params,
          ),
    target,
    attempts,
  };
}

export async function findContinuedWork(
  deps: Pick<DrDeps, 'kube' | 'caches' | 'snapshots'>,
  execution: DRPlanExecution,
  plan: DRPlan,
  recorded?: SnapshotRef,
): Promise<{ snapshot: Snapshot; predecessor: DRPlanExecution }> {
  const predecessor = await readPredecessor(deps, execution);
  if (recorded !== undefined) return { snapshot: await readSnapshot(deps, recorded), predecessor };
  const succession = { execution, predecessor, plan };
  // Another replica may have just started this very execution.
  const successor = predecessor.status?.continuedBy;
  if (successor === undefined || successor.uid !== execution.metadata.uid)
    throwIfRejected(checkPredecessor(deps.caches.graph, succession));
  const { namespace = 'default' } = execution.metadata;
  const readSnapshotOf = ({ status }: DRPlanExecution): Promise<Snapshot> =>
    readSnapshot(deps, { name: '', digest: '', ...status?.snapshotRef, namespace });
  const snapshot = await readSnapshotOf(predecessor);
  const outerRuns: OuterRunReader = {
    find: (name) => readLiveExecution(deps.kube, namespace, name),
    rollsBack: (outer) =>
      readSnapshotOf(outer).then(
        ({ plan: { spec } }) => spec.onFailure === 'Rollback',
        () => true,
      ),
  };
  throwIfRejected(
    checkUnseenRollback(succession, snapshot) ??
      (await checkUnseenOuterUndo(outerRuns, execution, predecessor)) ??
      (await checkLaterWriters(deps, succession, snapshot)),
  );
  return { snapshot: { ...snapshot, runMode: execution.spec.runMode ?? 'Planned' }, predecessor };
}

export async function readSnapshot(
  deps: Pick<DrDeps, 'snapshots'>,
  ref: Pick<SnapshotRef, 'name' | 'namespace' | 'digest'>,
): Promise<Snapshot> {
  return deps.snapshots.read(ref).catch((error: unknown) => {
    if (error instanceof Error && error.name !== 'KubeError') {
      return rejectStart(
        'SnapshotUnreadable',
        `${error.message}; without it the execution cannot be undone automatically`,
      );
    }
    throw error;
  });
}

export async function findTarget(
  deps: Pick<DrDeps, 'kube'>,
  execution: DRPlanExecution,
): Promise<CachedExecution | undefined> {
  const { namespace } = execution.metadata;
  const name = execution.spec.revertExecutionRef;
  if (name === undefined || name === '') return undefined;
  return readLiveExecution(deps.kube, namespace, name);
}

/** @throws StartRejectedError */
async function readPredecessor(
  { kube }: Pick<DrDeps, 'kube'>,
  { metadata: { namespace }, spec }: DRPlanExecution,
): Promise<CachedExecution> {
  const name = spec.continueExecutionRef ?? '';
  const found = await readLiveExecution(kube, namespace, name);
  if (found === undefined)
    return rejectStart(
      'TargetNotFound',
      `there is no DRPlanExecution "${name}" in namespace "${namespace}"; set spec.continueExecutionRef to one that exists`,
    );
  return found.spec.planRef === spec.planRef
    ? found
    : rejectStart(
        'TargetOfAnotherPlan',
        `execution "${name}" ran plan "${found.spec.planRef}", not "${spec.planRef}"; set spec.planRef to its plan`,
      );
}

/** Why the account of a continuation is unknown, so that it cannot be authorized. */
export const explainMissingSnapshot = (
  deps: Pick<DrDeps, 'kube'>,
  execution: DRPlanExecution,
): Promise<Refusal> =>
  readPredecessor(deps, execution).then(
    (found) =>
      checkContinuable(found, execution.spec) ?? {
        reason: 'SnapshotUnreadable',
        message: `the snapshot of execution "${found.metadata.name}" is lost or names no usable service account; run the plan again`,
      },
    (error: unknown) => {
      if (error instanceof StartRejectedError) return error.refusal;
      throw error;
    },
  );
