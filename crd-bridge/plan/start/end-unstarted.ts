import { ANNOTATIONS } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import { runWorkflowId } from '../../../api/plan/naming.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { SignalResult } from '../../../temporal/calls.js';
import { readLiveExecution } from '../executions.js';
import type { PlanLock } from '../lock/plan-lock.js';
import { releaseFinishedExecution } from '../status/finalizer.js';
import { refusedStatus } from '../status/projection.js';
import type { DrDeps } from '../types.js';
import { ABANDONED_REASON } from './checks.js';
import { refOf } from '../../core/object-ref.js';
import { executionIdentityOf } from './identity.js';
import { executionLogFields } from '../log-fields.js';

/** Reasons for executions that this bridge does not own. Their metadata is evidence and is left unchanged. */
const FOREIGN_REASONS: ReadonlySet<string> = new Set(['RestoredCopy', ABANDONED_REASON]);

/**
 * Ends an execution that never started. Does nothing if another replica has started or ended it in the meantime. The
 * decision is based on the live object, not on the argument.
 */
export async function endUnstartedExecution(
  deps: DrDeps,
  plans: PlanLock,
  execution: DRPlanExecution,
  { phase, refusal }: { phase: 'Failed' | 'Cancelled'; refusal: Refusal },
): Promise<void> {
  const { caches } = deps;
  const at = new Date().toISOString();
  const identity = executionIdentityOf(execution);
  const workflowId = runWorkflowId({ cluster: deps.cluster, ...identity });
  const isDecided = ({ status }: DRPlanExecution): boolean =>
    isTerminalExecution(status?.phase) || status?.temporal?.workflowId === workflowId;
  const live = await readLiveExecution(deps.kube, identity.namespace, identity.name);
  if (live === undefined || live.metadata.uid !== identity.uid) return;
  caches.executions.learn(live);
  // Another replica was faster, so the rejection is out of date.
  if (isDecided(live)) return;
  const cancelRun = (): Promise<SignalResult> =>
    deps.runs.signalCancel(workflowId, { reason: refusal.message });
  // An earlier attempt may have started the run. It must not continue once the execution has ended.
  const { annotations } = live.metadata;
  const isStamped =
    annotations?.[ANNOTATIONS.stamp] === identity.uid || annotations?.[ANNOTATIONS.admission] !== undefined;
  const sent = isStamped && !FOREIGN_REASONS.has(refusal.reason) ? await cancelRun() : 'notRunning';
  // The run did start; it will write its own terminal status.
  if (sent === 'accepted' && phase === 'Cancelled') return;
  // Release the plan first, because a finished execution must not hold the lock.
  if (refusal.reason === ABANDONED_REASON)
    await plans.abandon(execution, identity, { phase, completionTime: at });
  else await plans.giveBack(execution, identity);
  const result = await deps.writer.status(caches.executions, refOf(execution), (current) =>
    isDecided(current)
      ? undefined
      : refusedStatus(current.status, { ...refusal, phase, generation: current.metadata.generation }, at),
  );
  // The start was recorded in the meantime. The lock has been released, so the run must not continue.
  if (result.kind === 'unchanged' && !isTerminalExecution(result.object.status?.phase)) await cancelRun();
  if (result.kind !== 'written') return;
  await releaseFinishedExecution(deps, result.object, { isForeign: FOREIGN_REASONS.has(refusal.reason) });
  deps.log.info({ ...executionLogFields(execution), phase, ...refusal }, 'execution ended without a run');
  deps.events.record(execution, {
    type: phase === 'Failed' ? FAILURE_EVENT : 'Normal',
    reason: `${identity.operation === 'Revert' ? 'Revert' : 'Execution'}${phase}`,
    action: 'Start',
    message: `${refusal.reason}: ${refusal.message}`,
  });
}
