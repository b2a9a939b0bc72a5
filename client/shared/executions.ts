/** Execution requests that the CLI and `drover/client` share. */
import { setTimeout as sleep } from 'node:timers/promises';
import { buildCancelAnnotations, type CancelKind } from '../../api/core/cancel.js';
import { ANNOTATIONS, API_VERSION, FIELD_MANAGER } from '../../api/core/group.js';
import { isTerminalExecution } from '../../api/core/phase.js';
import { pendingApprovals, type PendingApproval } from '../../api/plan/actions/approval-answers.js';
import { buildContinuationSpec } from '../../api/plan/continuation.js';
import { SKIP_ALL } from '../../api/plan/effects/skip-all.js';
import type { DRPlan, DRPlanExecution, DRPlanExecutionSpec } from '../../api/plan/types.js';
import type { CallOptions, KubeClient } from '../../kube/client.js';
import { isAlreadyExists, KubeError } from '../../kube/error.js';
import { mayDeleteKept, mayHaveUnobserved } from '../../api/plan/undo/effects.js';
import { mergeRisks } from '../../api/plan/consent.js';

export const EXECUTION_TYPE = { apiVersion: API_VERSION, kind: 'DRPlanExecution' } as const;

export interface ExecutionKey {
  namespace: string;
  name: string;
}

const ATTEMPTS = 3;
const PAUSE_MS = 500;

/**
 * Creates an execution. If the response is lost, the request is repeated with the same name, so there is never a second run.
 *
 * @throws KubeError, with reason AlreadyExists if another execution has the name
 */
export async function submitExecution(
  kube: KubeClient,
  {
    namespace,
    name,
    spec,
    annotations,
  }: ExecutionKey & { spec: DRPlanExecutionSpec; annotations?: Record<string, string> },
  call: CallOptions & { dryRun?: boolean } = {},
): Promise<DRPlanExecution> {
  const object = {
    ...EXECUTION_TYPE,
    metadata: { name, namespace, ...(annotations && { annotations }) },
    spec,
  };
  for (let attempt = 1; ; attempt++) {
    try {
      return await kube.create<DRPlanExecution>(object, {
        ...call,
        fieldManager: FIELD_MANAGER,
        // A field that the CRD drops would change what the run does.
        fieldValidation: 'Strict',
      });
    } catch (error) {
      if (isAlreadyExists(error) && attempt > 1) {
        // An earlier attempt created it, but its response was lost.
        const present = await kube.get<DRPlanExecution>({ ...EXECUTION_TYPE, namespace, name }, call);
        if (present !== undefined) return present;
      }
      const isLost = error instanceof KubeError && error.code === 0;
      if (!isLost || attempt === ATTEMPTS) throw error;
      await sleep(PAUSE_MS, undefined, { signal: call.signal });
    }
  }
}

/** Sets the annotations that cancel a run. */
export const requestCancel = (
  kube: KubeClient,
  key: ExecutionKey,
  { kind, reason }: { kind: CancelKind; reason?: string | undefined },
  call: CallOptions = {},
): Promise<DRPlanExecution> => annotateExecution(kube, key, buildCancelAnnotations(kind, reason), call);

/** Returns the pending approvals, optionally filtered by stage and by action name or position. */
export const selectApprovals = (
  { status }: DRPlanExecution,
  { stage, action }: { stage?: string; action?: string },
): PendingApproval[] =>
  pendingApprovals(status?.stageStatuses ?? []).filter(
    (one) =>
      (stage === undefined || one.stage === stage) &&
      (action === undefined || one.action.name === action || one.at === action),
  );

/**
 * Approves or rejects the approval at a position.
 *
 * @returns whether the admission webhook verified the user, which it signals by removing the annotation
 */
export async function sendApprovalAnswer(
  kube: KubeClient,
  key: ExecutionKey,
  { answer, at, comment }: { answer: 'approve' | 'reject'; at: string; comment: string },
  call: CallOptions = {},
): Promise<{ verified: boolean }> {
  const written = await annotateExecution(
    kube,
    key,
    { [ANNOTATIONS[answer]]: `${at} ${comment}`.trim() },
    call,
  );
  return { verified: written.metadata.annotations?.[ANNOTATIONS[answer]] === undefined };
}

/** Why an execution cannot be reverted. */
export type RevertObstacle = { message: string } & (
  | { kind: 'isRevert' }
  | { kind: 'notEnded' }
  | { kind: 'reverted'; by: string }
);

/** The bridge decides for itself, so a plan that cannot be read does not stop the revert. */
export const readPlanStatus = (
  kube: KubeClient,
  { metadata: { namespace }, spec }: DRPlanExecution,
  call: CallOptions = {},
): Promise<DRPlan['status']> =>
  kube.get<DRPlan>({ apiVersion: API_VERSION, kind: 'DRPlan', namespace, name: spec.planRef }, call).then(
    (plan) => plan?.status,
    () => undefined,
  );

/**
 * Returns the reason why an execution cannot be reverted.
 *
 * @param attempts the earlier attempts that the revert would take
 */
export function findRevertObstacle(
  { metadata, spec, status }: DRPlanExecution,
  { undoUnknown = false, accept }: RevertRequest = {},
  attempts: readonly string[] = [],
): RevertObstacle | undefined {
  const subject = `execution "${metadata.name}"`;
  if (spec.operationType === 'Revert')
    return { kind: 'isRevert', message: `${subject} is itself a revert and cannot be undone` };
  if (!isTerminalExecution(status?.phase))
    return { kind: 'notEnded', message: `${subject} has not finished (${status?.phase ?? 'Pending'})` };
  const by = status?.revertedBy?.name;
  const hasMore =
    attempts.length > 0 || (undoUnknown && mayHaveUnobserved(status)) || mayDeleteKept(accept, status);
  if (by === undefined || hasMore) return undefined;
  return { kind: 'reverted', by, message: `${subject} was already reverted by "${by}"` };
}

/** How a revert differs from the default. */
export interface RevertRequest {
  force?: boolean | undefined;
  allAttempts?: boolean | undefined;
  undoUnknown?: boolean | undefined;
  skip?: readonly string[] | undefined;
  skipAll?: boolean | undefined;
  overwrite?: readonly string[] | undefined;
  accept?: readonly string[] | undefined;
  reason?: string | undefined;
}

/** The spec of the execution that reverts `target`. */
export const buildRevertSpec = (
  target: DRPlanExecution,
  {
    force = false,
    allAttempts,
    undoUnknown = false,
    skip = [],
    skipAll = false,
    overwrite = [],
    accept = [],
    reason,
  }: RevertRequest = {},
): DRPlanExecutionSpec => ({
  planRef: target.spec.planRef,
  operationType: 'Revert',
  revertExecutionRef: target.metadata.name,
  ...(force && { force }),
  ...(allAttempts === false && { allAttempts }),
  ...(undoUnknown && { undoUnknown }),
  ...((skipAll || skip.length > 0) && { skipActions: skipAll ? [SKIP_ALL, ...skip] : [...skip] }),
  ...(overwrite.length > 0 && { overwriteActions: [...overwrite] }),
  ...(accept.length > 0 && { accept: [...accept] }),
  ...(reason !== undefined && { reason }),
});

/** How a continuation differs from the default. */
export interface ContinueRequest {
  runMode?: 'Planned' | 'Emergency' | undefined;
  repeat?: readonly string[] | undefined;
  skip?: readonly string[] | undefined;
  preempt?: boolean | undefined;
  force?: boolean | undefined;
  inThisCluster?: boolean | undefined;
  /** In addition to the entries of the predecessor. */
  accept?: readonly string[] | undefined;
  reason?: string | undefined;
}

export const buildContinueSpec = (
  predecessor: DRPlanExecution,
  { runMode, repeat, skip, preempt, force, inThisCluster, accept = [], reason }: ContinueRequest,
  params: DRPlanExecutionSpec['params'] = [],
): DRPlanExecutionSpec => ({
  ...buildContinuationSpec(predecessor),
  runMode: runMode ?? predecessor.spec.runMode,
  repeatActions: repeat && [...repeat],
  skipActions: skip && [...skip],
  params: params.length === 0 ? undefined : params,
  preempt,
  force,
  inThisCluster,
  ...(accept.length > 0 && { accept: mergeRisks(predecessor.spec.accept, accept) }),
  reason,
});

/** Sets annotations of an execution. `null` removes one. */
export const annotateExecution = (
  kube: KubeClient,
  { namespace, name }: ExecutionKey,
  annotations: Record<string, string | null>,
  call: CallOptions = {},
): Promise<DRPlanExecution> =>
  kube.patch<DRPlanExecution>(
    { ...EXECUTION_TYPE, namespace, name },
    { metadata: { annotations } },
    { ...call, kind: 'merge', fieldManager: FIELD_MANAGER },
  );
