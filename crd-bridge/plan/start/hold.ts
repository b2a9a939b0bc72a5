/** Handles executions that are waiting to start: claims them and reports the reason in their status. */
import { ANNOTATIONS, FINALIZERS, LABELS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { labelValue } from '../../../api/plan/naming.js';
import type { StartDecision } from '../../core/kind.js';
import { waitingStatus } from '../status/projection.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { checkAbandoned, checkRestored } from './checks.js';
import { refOf } from '../../core/object-ref.js';

type HoldDeps = Pick<DrDeps, 'caches' | 'writer'>;

/** The reason why an execution is waiting. */
export interface StartWaitReason {
  reason: string;
  message: string;
}

/**
 * Reports in status why an execution cannot start yet. Executions of another controller are left unchanged.
 *
 * @returns whether the execution exists and belongs to this bridge
 */
export async function holdExecution(
  deps: HoldDeps,
  execution: CachedExecution,
  { reason, message }: StartWaitReason,
): Promise<boolean> {
  const { caches, writer } = deps;
  if ((checkAbandoned(execution) ?? checkRestored(execution)) !== undefined) return false;
  // A phase without Drover's stamp would make the execution appear to belong to another controller.
  if ((await claimExecution(deps, execution)) === undefined) return false;
  await writer.status(caches.executions, refOf(execution), ({ status, metadata }) =>
    status?.temporal !== undefined || isTerminalExecution(status?.phase)
      ? undefined
      : waitingStatus(status, { reason, message, generation: metadata.generation }, new Date().toISOString()),
  );
  return true;
}

/** Reports why the execution is waiting, and requeues it after `ms`. */
export async function holdExecutionAndRequeue(
  deps: HoldDeps,
  ms: number,
  execution: CachedExecution,
  wait: StartWaitReason,
): Promise<StartDecision> {
  return (await holdExecution(deps, execution, wait)) ? { kind: 'wait', ms } : { kind: 'refused' };
}

/**
 * Claims an execution for this bridge by adding the finalizer, the label and a stamp. The admission webhook has already
 * written these on executions that it admitted, except for the UID, which is not known at that point. Without admission
 * they are written here.
 */
export async function claimExecution(
  { caches, writer }: HoldDeps,
  execution: CachedExecution,
): Promise<CachedExecution | undefined> {
  const result = await writer.metadata(caches.executions, refOf(execution), ({ metadata }) => {
    if (metadata.deletionTimestamp !== undefined) return undefined;
    const finalizers = (metadata.finalizers ?? []).filter((name) => name !== FINALIZERS.legacyExecution);
    const isAdmitted = metadata.annotations?.[ANNOTATIONS.admission] !== undefined;
    return {
      labels: { ...metadata.labels, [LABELS.plan]: labelValue(execution.spec.planRef) },
      annotations: {
        ...metadata.annotations,
        ...(!isAdmitted && { [ANNOTATIONS.stamp]: metadata.uid ?? '' }),
      },
      finalizers: finalizers.includes(FINALIZERS.execution)
        ? finalizers
        : [...finalizers, FINALIZERS.execution],
    };
  });
  if (result.kind === 'gone' || result.object.metadata.deletionTimestamp !== undefined) return undefined;
  return result.object;
}
