/** Derives the run controller's view of a DRPlanExecution. */
import type { ApprovalAnswer } from '../../../api/plan/actions/approval-answers.js';
import { parseCancelAnnotation, CANCEL_VALUES } from '../../../api/core/cancel.js';
import { ANNOTATIONS, FINALIZERS, LABELS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import { findOpenSuccessor, listOpenReverts } from '../../../api/plan/runs/relations.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { sealedAnswer } from '../../../workflows/plan/seals/sealed.js';
import type { RunState, RunView } from '../../core/kind.js';
import { holdsPlanLock } from '../lock/plan-state.js';
import { isUndecidedProposal } from '../proposals/status.js';
import { executionIdentityOf } from '../start/identity.js';
import { findApprovalAnswers } from '../status/answers.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { listRequestDeliveries } from '../steering/deliveries.js';
import { listForcedCancel, readCancelRequest } from '../steering/cancel.js';

export type ExecutionViewDeps = Pick<
  DrDeps,
  'caches' | 'cluster' | 'events' | 'isAdmitted' | 'runs' | 'sealer' | 'settings' | 'snapshots' | 'writer'
>;

/** Recognized values of the cancel annotation. */
const RECOGNIZED_CANCEL_VALUES: ReadonlySet<string> = new Set([...Object.values(CANCEL_VALUES), 'false', '']);

/** Returns the Temporal workflow ID of an execution's run. */
export const executionWorkflowId = (cluster: string, execution: DRPlanExecution): string =>
  runWorkflowId({ cluster, ...executionIdentityOf(execution) });

/** Returns the lifecycle state of an execution. */
export const executionRunState = ({ metadata, status }: CachedExecution): RunState => ({
  ended: isTerminalExecution(status?.phase),
  deleting: metadata.deletionTimestamp !== undefined,
  inherited: metadata.finalizers?.includes(FINALIZERS.legacyExecution) ?? false,
});

/**
 * Builds everything the run controller needs to know about an execution. Records Warning Events for ignored
 * annotations.
 */
export function buildExecutionView(deps: ExecutionViewDeps, execution: CachedExecution): RunView {
  const { metadata, status } = execution;
  const annotations = metadata.annotations ?? {};
  const cancelKind = parseCancelAnnotation(annotations);
  const cancel = readCancelRequest(deps, execution);
  warnAboutUnknownCancelValue(deps, execution);
  // The workflow ID contains the UID, so it identifies a run of this exact object even if the stamp was removed.
  const ours = status?.temporal?.workflowId === executionWorkflowId(deps.cluster, execution);
  const plan = deps.caches.plans.get(metadata.namespace, execution.spec.planRef);
  return {
    ...executionRunState(execution),
    ...(ours && status?.temporal !== undefined && { run: status.temporal }),
    ...(cancel !== undefined && { cancel }),
    ...(cancelKind === 'terminate' && {
      terminate: { reason: `requested by ${cancel?.requestedBy ?? 'an unknown user'} on the execution` },
    }),
    ...(cancelKind === 'temporalLost' && { isTemporalLost: true as const }),
    isContinuation:
      // Reconciling an undecided proposal starts nothing, so it needs no slot in the start limiter.
      isUndecidedProposal(execution) ||
      execution.spec.preempt === true ||
      holdsPlanLock(plan?.status, executionIdentityOf(execution)) ||
      annotations[ANNOTATIONS.nestedIn] !== undefined,
    hasReported:
      status?.sequence !== undefined ||
      (status?.stageStatuses?.some(({ sequence }) => sequence !== undefined) ?? false),
    deliveries: [
      ...collectApprovalAnswers(deps, execution).map((answer) => ({
        id: answer.id,
        about: { answer: answer.at, user: answer.user },
        send: (runId: string) => deps.runs.answer(runId, answer),
      })),
      ...listForcedCancel(deps, execution, cancel),
      ...listRequestDeliveries(deps, execution),
    ],
    cancelKnown: status?.cancelRequest !== undefined,
    held: metadata.finalizers?.includes(FINALIZERS.execution) ?? false,
    ...findDeletionBlocker(deps, execution),
    forceRelease: annotations[ANNOTATIONS.forceDelete] === 'true',
  };
}

/**
 * Returns the sealed answers to approvals. Records a Warning Event if an answer is ignored because its author is not
 * verified.
 */
function collectApprovalAnswers(deps: ExecutionViewDeps, execution: CachedExecution): ApprovalAnswer[] {
  const trust = deps.settings.answers;
  const isAdmitted = deps.isAdmitted(execution.metadata.namespace ?? '');
  const found = findApprovalAnswers(execution, { ...trust, verified: trust.verified && isAdmitted });
  if (found.unverified && !isTerminalExecution(execution.status?.phase)) {
    deps.events.record(execution, {
      type: FAILURE_EVENT,
      reason: 'ApprovalNotVerified',
      action: 'Approve',
      message: `an answer to an approval is ignored because its author cannot be verified: ${
        trust.verified
          ? `namespace "${execution.metadata.namespace ?? ''}" is labeled ${LABELS.admission}=disabled; remove that label and answer again`
          : 'run the bridge with its admission webhook and answer again'
      }, or run the bridge with --unverified-approvals`,
    });
  }
  const { uid = '' } = execution.metadata;
  return found.answers.map((answer) => ({
    ...answer,
    seal: deps.sealer.seal('answer', sealedAnswer(uid, answer)),
  }));
}

/** Warns about an unrecognized value, because a user who writes `yes` assumes that the run is being cancelled. */
function warnAboutUnknownCancelValue(
  { events }: Pick<ExecutionViewDeps, 'events'>,
  { metadata, status, ...execution }: CachedExecution,
): void {
  const value = metadata.annotations?.[ANNOTATIONS.cancel];
  if (value === undefined || RECOGNIZED_CANCEL_VALUES.has(value) || isTerminalExecution(status?.phase))
    return;
  events.record(
    { ...execution, metadata },
    {
      type: FAILURE_EVENT,
      reason: 'CancelIgnored',
      action: 'Cancel',
      message: `annotation ${ANNOTATIONS.cancel} has the unrecognized value ${JSON.stringify(value.slice(0, 40))}, so nothing was cancelled; set it to "true" to cancel`,
      key: value.slice(0, 40),
    },
  );
}

/**
 * Blocks deletion during a revert: the revert restores from objects that its target owns, which would be
 * garbage-collected with the target.
 */
function findDeletionBlocker(
  { caches }: Pick<ExecutionViewDeps, 'caches'>,
  execution: CachedExecution,
): Pick<RunView, 'needed'> {
  const { metadata, status } = execution;
  if (metadata.deletionTimestamp === undefined || !isTerminalExecution(status?.phase)) return {};
  const successor = findOpenSuccessor(caches.graph, execution)?.metadata.name;
  if (successor !== undefined)
    return {
      needed: {
        reason: 'ExecutionInUse',
        message: `execution "${successor}" continues it and needs its saved data; deletion continues when that execution has finished`,
      },
    };
  const [revert] = listOpenReverts(caches.graph, execution);
  if (revert === undefined) return {};
  const { name } = revert.metadata;
  return {
    needed: {
      reason: 'BeingReverted',
      message: `execution "${name}" is reverting it and needs its saved data; deletion continues when the revert has finished`,
    },
  };
}
