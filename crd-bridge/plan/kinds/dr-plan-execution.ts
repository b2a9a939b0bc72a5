import { ANNOTATIONS, API_VERSION, FINALIZERS } from '../../../api/core/group.js';
import { withoutFinalizers } from '../../core/status/writer.js';
import { readLiveExecution } from '../executions.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import { WORKFLOW_TYPES } from '../../../workflows/plan/contract.js';
import type { RunKind } from '../../core/kind.js';
import { executionLogFields } from '../log-fields.js';
import { closeHistoryEntry } from '../lock/close-history.js';
import type { ExecutionStarts } from '../start/starts.js';
import { checkAbandoned, checkRestored } from '../start/checks.js';
import { refOf } from '../../core/object-ref.js';
import { executionIdentityOf, formatTemporalIdentity } from '../start/identity.js';
import { concludeClosedRun, concludeLostRun } from '../status/ended-externally.js';
import { reconcileOpenRun } from '../status/follow-run.js';
import { setProgressing } from '../status/progressing.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { executionRunState, buildExecutionView, executionWorkflowId } from './execution-view.js';
import { listLockHolders } from '../lock/drill-lock.js';

/** Creates the handlers that the run controller uses for DRPlanExecutions. */
export function createExecutionKind(deps: DrDeps, starts: ExecutionStarts): RunKind<CachedExecution> {
  const workflowId = (execution: DRPlanExecution): string => executionWorkflowId(deps.cluster, execution);
  return {
    words: { one: 'execution', several: 'executions' },
    workflowType: WORKFLOW_TYPES.execution,
    idPrefix: `dr/${deps.cluster}/`,
    workflowId,
    logFields: executionLogFields,
    state: executionRunState,
    view: (execution) => buildExecutionView(deps, execution),
    prepareStart: (execution) => starts.prepare(execution),
    isStarting: (execution) => hasAcquiredLock(deps, execution),
    cancelBeforeStart: (execution) => cancelBeforeStart(starts, execution),
    alive: (execution, run) => reconcileOpenRun(deps, execution, run),
    closed: (execution, run) => concludeClosedRun(deps, execution, run),
    lost: (execution) =>
      concludeLostRun(deps, execution, execution.status?.temporal?.workflowId ?? workflowId(execution)),
    async mismatch(execution, connected) {
      const recorded = execution.status?.temporal;
      await setProgressing(deps, execution, {
        status: 'False',
        reason: 'TemporalMismatch',
        message: `run "${recorded?.workflowId ?? ''}" is in ${formatTemporalIdentity(recorded)}, but the bridge is connected to ${formatTemporalIdentity(connected)}; connect the bridge to the recorded Temporal or, if it is permanently lost, end the execution: drover cancel ${execution.metadata.name} --temporal-lost`,
      });
    },
    async held(execution, reason, message) {
      if (execution.status?.temporal === undefined) await starts.hold(execution, reason, message);
      else await setProgressing(deps, execution, { status: 'False', reason, message });
    },
    async blocked(execution, reason, message) {
      const fullMessage = `${message}; to delete the execution anyway, set annotation ${ANNOTATIONS.forceDelete}: "true"`;
      await setProgressing(deps, execution, { status: 'False', reason, message: fullMessage });
      if (!isTerminalExecution(execution.status?.phase)) return;
      deps.events.record(execution, {
        type: FAILURE_EVENT,
        reason: 'DeletionHeld',
        action: 'Delete',
        message: `${reason}: ${fullMessage}`,
        key: fullMessage,
      });
    },
    async beforeRelease(execution, cause) {
      await closeHistoryEntry(deps, execution, cause);
      const { namespace, name, uid } = execution.metadata;
      const live = await readLiveExecution(deps.kube, namespace, name);
      if (live !== undefined && live.metadata.uid === uid) await deps.keepRun?.(live);
    },
    disown: (execution) => removeFinalizers(deps, execution, [FINALIZERS.legacyExecution]),
    release: (execution) =>
      removeFinalizers(deps, execution, [FINALIZERS.execution, FINALIZERS.legacyExecution]),
  };
}

/** Whether the execution holds the plan lock. Acquiring the lock is the first step of a start. */
async function hasAcquiredLock({ kube }: Pick<DrDeps, 'kube'>, execution: CachedExecution): Promise<boolean> {
  const { uid, namespace } = executionIdentityOf(execution);
  const plan = await kube.get<DRPlan>({
    apiVersion: API_VERSION,
    kind: 'DRPlan',
    namespace,
    name: execution.spec.planRef,
  });
  return listLockHolders(plan?.status).some((holder) => holder.uid === uid);
}

async function cancelBeforeStart(starts: ExecutionStarts, execution: CachedExecution): Promise<void> {
  // The progress of another controller is unknown, so the bridge cannot report that nothing was done.
  const foreign = checkAbandoned(execution) ?? checkRestored(execution);
  if (foreign !== undefined) {
    await starts.refuse(execution, 'Failed', foreign);
    return;
  }
  await starts.refuse(execution, 'Cancelled', {
    reason: 'Cancelled',
    message: 'cancelled before it started; no actions were run',
  });
}

async function removeFinalizers(
  { writer, caches }: Pick<DrDeps, 'writer' | 'caches'>,
  execution: CachedExecution,
  names: readonly string[],
): Promise<void> {
  await writer.metadata(caches.executions, refOf(execution), withoutFinalizers(...names));
}
