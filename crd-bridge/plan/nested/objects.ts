/**
 * Creates, finds and cancels the executions of nested plans. Their names are deterministic, so all replicas derive the
 * same ones.
 */
import { parseCancelAnnotation, CANCEL_VALUES } from '../../../api/core/cancel.js';
import { originalNameOf } from '../../../api/plan/runs/copy-name.js';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/core/group.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { labelValue, positionLabel, runWorkflowId } from '../../../api/plan/naming.js';
import type { Nesting } from '../../../api/plan/order/nesting.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { byNewestStart } from '../../../api/plan/runs/links.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { isAlreadyExists, isRetryable, KubeError } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import type { TraceContext } from '../../../api/core/trace-context.js';
import type { CancelRequest } from '../../../workflows/core/contract.js';
import { listChainUids, type ChainMember, type RunIdentity } from '../../../workflows/plan/contract.js';
import type { NestedTask } from '../../../workflows/plan/contract/bridge.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import { readLiveExecution } from '../executions.js';
import { addAdmissionStamp } from '../start/admission-stamp.js';
import { findPlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { listUnobservedNestedRuns } from '../start/revert-target.js';
import type { CachedExecution, DrDeps } from '../types.js';
import type { CallerVerifier } from '../start/caller-verifier.js';
import type { ActionRuns } from '../../terraform/action-runs.js';
import { authorizeNestedExecution } from './permission.js';
import type { NestedPermission, NestedPermissionDeps } from './permission.js';
import { listSuperseded } from '../preemption/family.js';
import { checkPreempted } from '../start/checks.js';
import { adaptToDrill, type NestedSpec } from './drill.js';
import { listHealthChecks } from '../../../api/plan/objectives/health-checks.js';
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import { listActionStatuses } from '../../../api/plan/status-actions.js';
import { mayBeFence } from '../../../api/plan/undo/undo-settings.js';
import { findSkippedCheck, hasSkips } from '../../../api/plan/objectives/recovery.js';
import { listAttemptsBeneath } from '../effects/attempts.js';
import { readSnapshot } from '../effects/load.js';

export type NestedDeps = Pick<
  DrDeps,
  'writer' | 'runs' | 'log' | 'cluster' | 'sealer' | 'tracing' | 'journal' | 'snapshots'
> &
  NestedPermissionDeps & { verifier: CallerVerifier; actionRuns: ActionRuns };

/** A request to create a nested execution. */
export interface NestedRequest extends NestedSpec {
  name: string;
  /** From `idempotencyKey`. An execution with this name belongs to the action only if it carries this key. */
  key: string;
}

/** The action that creates an execution. The revert of an earlier attempt belongs to no action, and is not nested. */
type Creator = Pick<ActionTask, 'run' | 'name'> & Partial<Pick<ActionTask, 'at'>>;

export type StopOptions = Record<keyof Pick<NestedTask, 'stop' | 'force' | 'abandon'>, boolean>;

export const readStopOptions = ({ stop, force, abandon }: NestedTask): StopOptions => ({
  stop: stop === true,
  force: stop === true && force === true,
  abandon: abandon === true,
});

/**
 * Access to nested executions. Reads bypass the cache, which may not yet contain an execution that was just created.
 */
export interface NestedObjects {
  /** @param options.orCopy also finds the copy of a deleted execution (S5.68) */
  find(
    run: Pick<RunIdentity, 'namespace'>,
    name: string,
    options?: { orCopy: true },
  ): Promise<CachedExecution | undefined>;
  /** Creates the execution, owned by the parent execution, or returns the reason why it cannot be created. */
  create(task: Creator, request: NestedRequest): Promise<CachedExecution | Refusal>;
  readRunSnapshot(run: RunIdentity): ReturnType<DrDeps['snapshots']['read']>;
  adaptToDrill(request: Parameters<typeof adaptToDrill>[1]): Promise<NestedSpec>;
  /** Requests cancellation. Idempotent. With `force`, a rollback in progress is aborted too. */
  cancel(run: RunIdentity, execution: CachedExecution, options: StopOptions): Promise<void>;
  /** Whether the run of a deleted execution is still open. With `stop`, also signals the run to cancel. */
  isOpen(run: RunIdentity, execution: { name: string; uid: string }, options: StopOptions): Promise<boolean>;
  /** Whether a run that the parent has preempted, or replaces as an Emergency, made the plan Executed. */
  wasExecutedBySuperseded(parent: DRPlanExecution, plan: string): boolean;
  listUnobserved(parent: DRPlanExecution): string[];
  /** Whether the revert of a nested execution has earlier attempts to undo. */
  hasAttempts(nested: DRPlanExecution): Promise<boolean>;
  /** Names a health check that a user skipped in a successful execution. */
  findSkippedCheck(execution: DRPlanExecution): Promise<string | undefined>;
  /** Whether the undo of an execution may lift a fence, at any depth (S16.8). */
  hasFence(execution: DRPlanExecution): Promise<boolean>;
  /** Whether the run's nested plans may go on writing to Drover's own cluster after a takeover (S10.10). */
  mayWriteHere(run: RunIdentity): Promise<boolean>;
  /** The names of the other reverts of this revert's target, newest first. */
  listEarlierReverts(run: RunIdentity): string[];
  /** Returns the UID that the plan's history records for an execution with this name. */
  findUidInHistory(run: RunIdentity, plan: string, name: string): Promise<string | undefined>;
}

/** Whether the execution was created by this run, or by one that it continues, with this idempotency key. */
export const isNestedExecutionOf = ({ metadata }: CachedExecution, run: ChainMember, key: string): boolean =>
  metadata.annotations?.[ANNOTATIONS.key] === key &&
  metadata.ownerReferences?.some(({ uid }) => listChainUids(run).includes(uid)) === true;

/** Implements {@link NestedObjects} with the API server and Temporal. */
export function createNestedObjects(deps: NestedDeps): NestedObjects {
  const { kube, caches, runs } = deps;
  const workflowIdOf = ({ namespace }: RunIdentity, { name, uid = '' }: { name: string; uid?: string }) =>
    runWorkflowId({ cluster: deps.cluster, namespace, name, uid });
  const find: NestedObjects['find'] = async ({ namespace }, name, options) => {
    const found = await readLiveExecution(kube, namespace, name);
    if (found !== undefined || options === undefined) return found;
    const [copy] = caches.graph.copiesOf(namespace, name);
    return copy && readLiveExecution(kube, namespace, copy.metadata.name);
  };

  return {
    find,
    readRunSnapshot: (run) => deps.snapshots.read(run.snapshot),
    adaptToDrill: (request) => adaptToDrill(deps, request),
    async create(task, request) {
      const { run } = task;
      const parent = await find(run, run.name);
      const refusal = checkParentExecution(run, parent);
      if (refusal !== undefined || parent === undefined) return refusal ?? executionGone(run);
      const permission = await authorizeNestedExecution(deps, run, parent, request.spec);
      if ('reason' in permission) return permission;
      try {
        const created = await kube.create<CachedExecution>(
          addAdmissionStamp(
            deps.sealer,
            buildNestedExecution(task, request, permission, deps.tracing.current()),
          ),
        );
        caches.executions.learn(created);
        deps.events.record(parent, {
          type: 'Normal',
          reason: 'NestedExecutionCreated',
          action: 'Execute',
          message: `${task.at === undefined ? 'the revert' : `action "${task.name}"`} created execution "${request.name}": ${request.spec.operationType} of plan "${request.spec.planRef}"`,
          key: request.key,
        });
        return created;
      } catch (error) {
        if (isAlreadyExists(error)) {
          const found = await find(run, request.name);
          // The execution was deleted again in the meantime. The next poll will detect that.
          if (found === undefined) throw error;
          return isNestedExecutionOf(found, run, request.key) ? found : executionNameTaken(request.name);
        }
        if (!(error instanceof KubeError) || isRetryable(error)) throw error;
        return {
          reason: error.reason === '' ? 'Refused' : error.reason,
          message: `execution "${request.name}" could not be created: ${error.message}`,
        };
      }
    },
    async cancel(run, execution, options) {
      // The signal comes first, because the annotation's ordinary cancel can start a rollback.
      if (options.force)
        await runs.signalCancel(workflowIdOf(run, execution.metadata), buildCancelRequest(run, options));
      await deps.writer.metadata(caches.executions, refOf(execution), ({ metadata, status }) => {
        const { annotations } = metadata;
        if (parseCancelAnnotation(annotations) !== undefined || isTerminalExecution(status?.phase))
          return undefined;
        return {
          annotations: {
            ...annotations,
            [ANNOTATIONS.cancel]: CANCEL_VALUES.cancel,
            [ANNOTATIONS.cancelRequestedBy]: `DRPlanExecution ${run.namespace}/${run.name}`,
          },
        };
      });
    },
    async isOpen(run, execution, options) {
      const workflowId = workflowIdOf(run, execution);
      if ((await runs.describe(workflowId))?.state !== 'Running') return false;
      if (options.stop)
        await runs.signalCancel(workflowId, { ...buildCancelRequest(run, options), via: 'Delete' });
      return true;
    },
    async findSkippedCheck(execution) {
      const { phase, stageStatuses = [] } = execution.status ?? {};
      if (phase !== 'Succeeded' || !hasSkips(stageStatuses)) return undefined;
      const snapshot = await readSnapshot(deps, execution);
      return findSkippedCheck(stageStatuses, snapshot && listHealthChecks(snapshot));
    },
    async hasFence(execution) {
      const statuses = listActionStatuses(execution.status?.stageStatuses);
      if (statuses.some(({ outputs }) => outputs?.planExecutionRef?.hasFence === true)) return true;
      const snapshot = await readSnapshot(deps, execution);
      return (
        snapshot !== undefined &&
        [...listPlannedSteps(snapshot)].some(({ body }) => !changesNothing(body.action) && mayBeFence(body))
      );
    },
    async mayWriteHere(run) {
      const parent = await find(run, run.name);
      if (run.operation === 'Revert' || parent?.spec.inThisCluster === true) return true;
      return (parent && (await readSnapshot(deps, parent)))?.plan.spec.writesFollowTakeover === true;
    },
    wasExecutedBySuperseded: (parent, plan) =>
      listSuperseded(caches, parent, plan).includes(
        caches.plans.get(parent.metadata.namespace, plan)?.status?.executedBy?.uid ?? '',
      ),
    listUnobserved: (parent) => listUnobservedNestedRuns(parent, caches.graph),
    hasAttempts: async (nested) => (await listAttemptsBeneath(deps, nested, true)).length > 0,
    listEarlierReverts: ({ namespace, uid, target }) =>
      [...new Set([target?.name ?? '', originalNameOf(target?.name ?? '')])]
        .flatMap((name) => caches.graph.followersOf(namespace, name))
        .filter(({ spec }) => spec.operationType === 'Revert')
        .filter(({ metadata, status }) => metadata.uid !== uid && status?.startTime !== undefined)
        .sort(byNewestStart)
        .map(({ metadata }) => metadata.name),

    async findUidInHistory(run, planName, name) {
      const plan = await findPlan(deps, run.namespace, planName);
      const { executionHistory = [], drillHistory = [] } = plan?.status ?? {};
      return [...executionHistory, ...drillHistory].find((candidate) => candidate.name === name)?.uid;
    },
  };
}

const buildCancelRequest = (
  { namespace, name }: RunIdentity,
  { force, abandon }: StopOptions,
): CancelRequest => ({
  reason: `parent execution "${name}" was stopped`,
  requestedBy: `DRPlanExecution ${namespace}/${name}`,
  via: 'Signal',
  ...(force && { force }),
  ...(abandon && { preempt: true }),
});

export const executionGone = ({ name }: RunIdentity): Refusal => ({
  reason: 'ExecutionGone',
  message: `execution "${name}" no longer exists`,
});

/** Rejects creating anything for a run whose execution has ended, was preempted or is being deleted. */
export function checkParentExecution(
  run: RunIdentity,
  parent: DRPlanExecution | undefined,
): Refusal | undefined {
  if (parent === undefined || parent.metadata.uid !== run.uid) return executionGone(run);
  if (parent.metadata.deletionTimestamp !== undefined) {
    return { reason: 'ExecutionGone', message: `execution "${run.name}" is being deleted` };
  }
  if (isTerminalExecution(parent.status?.phase)) {
    return {
      reason: 'ExecutionEnded',
      message: `execution "${run.name}" is already ${parent.status?.phase ?? ''}`,
    };
  }
  return checkPreempted(parent);
}

/** The rejection for an execution that has the expected name but was not created by this action. */
export const executionNameTaken = (name: string): Refusal => ({
  reason: 'NameTaken',
  message: `execution "${name}" already exists and was not created by this action; delete or rename it, then try again`,
});

/** Identifies the action that a nested execution belongs to. */
export function buildNesting({ run, at }: Pick<ActionTask, 'run' | 'at'>): Nesting {
  const isChecked =
    run.checkedPlans?.includes(positionOf(at)) === true ||
    run.chain !== undefined ||
    run.operation === 'Revert';
  return {
    ...(isChecked && { isChecked }),
    ...(run.pinsPlans && { pinnedIn: { name: run.snapshot.name, digest: run.snapshot.digest } }),
    parent: { name: run.name, uid: run.uid },
    at: positionOf(at),
    plans: [...(run.nesting?.plans ?? []), run.plan.name],
  };
}

function buildNestedExecution(
  { run, at }: Creator,
  { name, key, spec, nesting }: NestedRequest,
  { stamps }: NestedPermission,
  traceContext: TraceContext | undefined,
): KubeObject {
  return {
    apiVersion: API_VERSION,
    kind: 'DRPlanExecution',
    metadata: {
      name,
      namespace: run.namespace,
      labels: {
        [LABELS.plan]: labelValue(spec.planRef),
        [LABELS.execution]: labelValue(run.uid),
        ...(at && { [LABELS.action]: positionLabel(at) }),
      },
      annotations: {
        [ANNOTATIONS.key]: key,
        ...(at && { [ANNOTATIONS.nestedIn]: JSON.stringify({ ...buildNesting({ run, at }), ...nesting }) }),
        ...stamps,
        ...(traceContext !== undefined && { [ANNOTATIONS.traceparent]: traceContext.traceparent }),
        // Nested executions inherit the parent's requester.
        ...(run.requestedBy !== undefined && { [ANNOTATIONS.requestedBy]: run.requestedBy }),
      },
      ownerReferences: [
        {
          apiVersion: API_VERSION,
          kind: 'DRPlanExecution',
          name: run.name,
          uid: run.uid,
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec,
  };
}
