/**
 * Trims executions for the cache: an active execution is kept in full, and a finished one is reduced to a few fields.
 */
import { summarizeWrites } from '../../../api/plan/effects/recorded.js';
import { isSkipAllRevert } from '../../../api/plan/effects/skip-all.js';
import { findOriginalExecutionUid } from '../../../api/plan/runs/links.js';
import { summarizeOwedSteps } from '../../../api/plan/runs/owed-steps.js';
import { listEffectPositions, hasEffects, listUnobservedPositions } from '../../../api/plan/undo/effects.js';
import { ANNOTATIONS, FINALIZERS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { DRPlanExecution, DRPlanExecutionStatus } from '../../../api/plan/types.js';
import type { ManagedFields } from '../../../kube/object.js';
import { findCondition } from '../../core/status/conditions.js';
import { findGitOpsTrackingKey } from '../../../api/core/foreign-marks.js';
import { isBehindJournal } from '../journal/condition.js';
import { isReportPending } from '../report/condition.js';
import { STOP_UNCONFIRMED } from './stop-unconfirmed.js';
import type { CachedExecution, RetentionReason } from '../types.js';
import { hasDrillLeftovers, isFencedDrill } from '../drill/result.js';
import { hasUndoBegun } from '../../../api/plan/continuation.js';
import { findOpenRevertCheck } from '../../../api/plan/read-back/names.js';
import { WORK_NOT_UNDONE } from '../../../api/plan/undo/job-work.js';
import { wasHeldBack } from './revert-end.js';
import { isPassive, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';
const KEPT_ANNOTATIONS: ReadonlySet<string> = new Set([
  ANNOTATIONS.nestedIn,
  ANNOTATIONS.forceDelete,
  ANNOTATIONS.heldFor,
  ANNOTATIONS.keptFor,
  ANNOTATIONS.used,
]);
/** One array shared by thousands of cached executions. */
const OWN_FINALIZER = [FINALIZERS.execution];

const hasChangedAnything = ({ stageStatuses, undone }: DRPlanExecutionStatus): boolean =>
  listEffectPositions(stageStatuses, undone, (action) => !isPassive(action) && mayHaveEffect(action)).length >
  0;

/** Whether a run is still open, or has an effect other than those of Waits, Approvals and messages. */
export const mayHaveActed = ({ stub }: CachedExecution): boolean =>
  stub === undefined || (stub.hasEffects && stub.hasOnlyWaited !== true);

/**
 * Keeps an active execution in full and reduces a finished one to a stub, so that finished executions use little
 * memory. A field that is missing from a stub may exist on the object, so a stub is never the basis for a write.
 */
export function trimExecution(execution: CachedExecution): CachedExecution {
  const { managedFields: _, ...metadata } = execution.metadata;
  const { apiVersion, kind, spec, status } = execution;
  if (status === undefined || !isTerminalExecution(status.phase)) return { ...execution, metadata };
  const kept = findRetentionReason(execution, status);
  const needsOrigin = isFencedDrill(status) || metadata.annotations?.[ANNOTATIONS.keptFor] !== undefined;
  const origin = needsOrigin ? findOriginalExecutionUid(execution) : undefined;
  // What a fenced drill leaves behind is no part of the plan's state.
  const isInEffect = !isFencedDrill(status) && hasEffects(status);
  const writes = isInEffect || spec?.mode === 'Delete' ? summarizeWrites(execution) : undefined;
  const owes = summarizeOwedSteps(execution);
  return {
    ...(apiVersion !== undefined && { apiVersion }),
    ...(kind !== undefined && { kind }),
    metadata: stubMetadata(metadata),
    spec: stubSpec(spec),
    status: stubStatus(status),
    stub: {
      hasEffects: isInEffect,
      ...(writes !== undefined && { writes }),
      ...(owes !== undefined && { owes }),
      ...((status.undone?.length ?? 0) > 0 && { isTouched: true as const }),
      ...(spec?.operationType === 'Revert' &&
        wasHeldBack(status.stageStatuses) && { wasHeldBack: true as const }),
      ...(isInEffect && !hasChangedAnything(status) && { hasOnlyWaited: true as const }),
      ...(hasUndoBegun(execution) && { hasUndoBegun: true as const }),
      ...(kept !== undefined && { kept }),
      ...(status.continuedBy === undefined &&
        listUnobservedPositions(status).length > 0 && { hasUnobserved: true as const }),
      ...(origin !== undefined && { origin }),
      ...(findOpenRevertCheck(execution) !== undefined && { hasOpenRevertCheck: true as const }),
      ...(findCondition(status.conditions, 'RolledBack')?.reason === WORK_NOT_UNDONE && {
        hasLeftWork: true as const,
      }),
      ...(isBehindJournal(status) && { isBehindJournal: true as const }),
    },
  };
}

function stubMetadata(metadata: DRPlanExecution['metadata']): DRPlanExecution['metadata'] {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = metadata;
  const { deletionTimestamp, finalizers, ownerReferences } = metadata;
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([name]) =>
    KEPT_ANNOTATIONS.has(name),
  );
  const isOwnAlone = finalizers?.length === 1 && finalizers[0] === FINALIZERS.execution;
  return {
    name,
    ...(namespace !== undefined && { namespace }),
    ...(uid !== undefined && { uid }),
    ...(resourceVersion !== undefined && { resourceVersion }),
    ...(creationTimestamp !== undefined && { creationTimestamp }),
    ...(deletionTimestamp !== undefined && { deletionTimestamp }),
    ...(finalizers !== undefined && { finalizers: isOwnAlone ? OWN_FINALIZER : finalizers }),
    ...(ownerReferences !== undefined && { ownerReferences }),
    ...(annotations.length > 0 && { annotations: Object.fromEntries(annotations) }),
  };
}

function stubSpec(spec: DRPlanExecution['spec']): DRPlanExecution['spec'] {
  const { planRef, operationType, revertExecutionRef, continueExecutionRef, mode, ttlSecondsAfterFinished } =
    spec;
  return {
    planRef,
    operationType,
    ...(revertExecutionRef !== undefined && { revertExecutionRef }),
    ...(continueExecutionRef !== undefined && { continueExecutionRef }),
    ...(mode !== undefined && { mode }),
    ...(isSkipAllRevert(spec) && { skipActions: spec.skipActions }),
    ...(spec.preempt === true && { preempt: true }),
    ...(spec.runMode === 'Preview' && { runMode: spec.runMode }),
    ...(ttlSecondsAfterFinished !== undefined && { ttlSecondsAfterFinished }),
  };
}

function stubStatus({
  phase,
  startTime,
  completionTime,
  revertedBy,
  reversedBy,
  continues,
  continuedBy,
  drillCoverage,
  journal,
}: DRPlanExecutionStatus): DRPlanExecutionStatus {
  return {
    ...(phase !== undefined && { phase }),
    ...(startTime !== undefined && { startTime }),
    ...(completionTime !== undefined && { completionTime }),
    ...(revertedBy !== undefined && { revertedBy }),
    ...(reversedBy !== undefined && { reversedBy }),
    ...(continues !== undefined && { continues }),
    ...(continuedBy !== undefined && { continuedBy }),
    ...(drillCoverage !== undefined && { drillCoverage }),
    ...(journal !== undefined && { journal }),
  };
}

function findRetentionReason(
  { metadata }: CachedExecution,
  status: DRPlanExecutionStatus,
): RetentionReason | undefined {
  if (isReportPending(status)) return 'ReportPending';
  if (findCondition(status.conditions, 'Finished')?.status !== 'True') return 'Foreign';
  if (hasDrillLeftovers(status)) return 'DrillLeftovers';
  if (findCondition(status.conditions, STOP_UNCONFIRMED)?.status === 'True') return 'StopUnconfirmed';
  const managers = (metadata.managedFields ?? []) as ManagedFields[];
  const isApplied =
    metadata.annotations?.[LAST_APPLIED] !== undefined ||
    managers.some(({ operation, subresource }) => operation === 'Apply' && (subresource ?? '') === '');
  return isApplied || findGitOpsTrackingKey(metadata) !== undefined ? 'Declared' : undefined;
}
