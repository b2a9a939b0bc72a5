/** The preconditions that a start waits for: the right Temporal, admission, and a reconciled plan. */
import { ANNOTATIONS } from '../../../api/core/group.js';
import type { DRPlan } from '../../../api/plan/types.js';
import type { StartDecision } from '../../core/kind.js';
import { isInOtherTemporal } from '../../core/temporal-identity.js';
import { findHistoryEntry } from '../lock/history.js';
import { waitingStatus } from '../status/projection.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { executionStamps } from './admission-stamp.js';
import { holdExecutionAndRequeue } from './hold.js';
import { refOf } from '../../core/object-ref.js';
import { formatTemporalIdentity } from './identity.js';
import { rejectStart, StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { lockViewOf } from '../lock/drill-lock.js';
import { decidePreemption } from '../preemption/decide.js';

/** Interval between checks of whether the bridge is connected to the right Temporal again. */
const TEMPORAL_POLL_MS = 15_000;
/** Interval between checks of whether admission is ready. */
const ADMISSION_POLL_MS = 1_000;
const HOLDER_POLL_MS = 250;

/**
 * Waits if the lock was acquired while the bridge was connected to another Temporal. The run may have started there, so
 * not finding it here does not justify a second start.
 */
export async function awaitTemporal(
  deps: Pick<DrDeps, 'caches' | 'runs' | 'writer'>,
  execution: CachedExecution,
  plan: DRPlan,
): Promise<StartDecision | undefined> {
  const { uid = '' } = execution.metadata;
  const locked = findHistoryEntry(lockViewOf(plan.status, uid)?.executionHistory, uid)?.temporal;
  const connected = await deps.runs.readIdentity();
  if (!isInOtherTemporal(locked, connected)) return undefined;
  const message = `the run may have been started in ${formatTemporalIdentity(locked)}, but the bridge is connected to ${formatTemporalIdentity(connected)}; connect the bridge to the recorded Temporal, or delete this execution and create a new one`;
  await deps.writer.status(deps.caches.executions, refOf(execution), ({ status, metadata }) =>
    waitingStatus(
      status,
      { reason: 'TemporalMismatch', message, generation: metadata.generation },
      new Date().toISOString(),
    ),
  );
  return { kind: 'wait', ms: TEMPORAL_POLL_MS };
}

/**
 * If admission webhooks are enabled, no execution starts until they are ready, and one that they did not admit never
 * starts.
 */
export async function awaitAdmission(
  deps: DrDeps,
  execution: CachedExecution,
): Promise<StartDecision | undefined> {
  const { namespace = '', annotations } = execution.metadata;
  const isAdmissionRequired = deps.settings.answers.verified && deps.isAdmitted(namespace);
  const missing = isAdmissionRequired ? deps.admissionMissing() : undefined;
  if (missing !== undefined) {
    return holdExecutionAndRequeue(deps, ADMISSION_POLL_MS, execution, {
      reason: 'AdmissionNotReady',
      message: `no execution starts until admission is ready: ${missing}`,
    });
  }
  if (!isAdmissionRequired && annotations?.[ANNOTATIONS.admission] === undefined) return undefined;
  const found = await executionStamps(deps.sealer).verify(execution);
  switch (found.kind) {
    case 'admitted':
      return undefined;
    case 'unknownKey':
      return holdExecutionAndRequeue(deps, ADMISSION_POLL_MS, execution, {
        reason: 'NotSealed',
        message: `its admission stamp was sealed with key "${found.keyId}", which is not in the keyring; check Secret drover-seal`,
      });
    case 'copy':
      throw new StartRejectedError(found.refusal);
    case 'refused':
      if (isAdmissionRequired) throw new StartRejectedError(found.refusal);
      return undefined;
  }
}

/** A run can be preempted only once its own start is recorded. */
export async function awaitHolderStart(
  deps: DrDeps,
  execution: CachedExecution,
  plan: DRPlan,
): Promise<StartDecision | undefined> {
  if (decidePreemption(deps, execution, plan).kind !== 'holderIsStarting') return undefined;
  return awaitOtherStart(
    deps,
    execution,
    `execution "${plan.status?.currentExecution?.name ?? ''}" is still starting, and is preempted as soon as it runs`,
  );
}

export const awaitOtherStart = (
  deps: DrDeps,
  execution: CachedExecution,
  message: string,
): Promise<StartDecision> =>
  holdExecutionAndRequeue(deps, HOLDER_POLL_MS, execution, { reason: 'PlanBusy', message });

/** Both runs mark their effects alike, so the old one would stop the Jobs of the new one (S9.2). */
export const awaitPredecessorEnd = (
  deps: DrDeps,
  execution: CachedExecution,
  { metadata }: CachedExecution,
): Promise<StartDecision> =>
  holdExecutionAndRequeue(deps, HOLDER_POLL_MS, execution, {
    reason: 'PlanBusy',
    message: `execution "${metadata.name}" is stopping, and is continued as soon as it has ended; its status shows what it waits for`,
  });

/** Waits until a plan has been reconciled. */
export interface PlanWait {
  /** @returns undefined once the plan's current generation has been reconciled */
  check(execution: CachedExecution, plan: DRPlan): Promise<StartDecision | undefined>;
  /** Stops tracking an execution. */
  forget(uid: string): void;
}

/** Creates a {@link PlanWait} that tracks when each execution started waiting. */
export function createPlanWait(deps: DrDeps): PlanWait {
  const waitingSince = new Map<string, number>();
  const { planWaitMs } = deps.settings;
  return {
    async check(execution, plan) {
      const { phase, observedGeneration } = plan.status ?? {};
      const isObserved =
        phase !== undefined && phase !== '' && observedGeneration === plan.metadata.generation;
      if (isObserved) return undefined;
      const uid = execution.metadata.uid ?? '';
      const since = waitingSince.get(uid) ?? Date.now();
      waitingSince.set(uid, since);
      const remainingMs = since + planWaitMs - Date.now();
      const message = `waiting for plan "${plan.metadata.name}" (generation ${plan.metadata.generation}) to be validated`;
      if (remainingMs <= 0) {
        return rejectStart(
          'PlanNotObserved',
          `gave up ${message} after ${planWaitMs / 1000}s; see the plan's status and the bridge's log`,
        );
      }
      // Most waits are very short and not worth two status writes.
      const visibleAfterMs = 1000;
      if (remainingMs > planWaitMs - visibleAfterMs) return { kind: 'wait', ms: visibleAfterMs };
      return holdExecutionAndRequeue(deps, remainingMs, execution, { reason: 'PlanNotObserved', message });
    },
    forget: (uid) => {
      waitingSince.delete(uid);
    },
  };
}
