import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { FinishUpdate, RunEnd } from '../../../workflows/plan/contract/updates.js';
import { withWhatUndoLeaves } from '../effects/undo-result.js';
import { findExecutionByUid } from '../executions.js';
import { recordEndOnPlan, holdsPlanLock } from '../lock/plan-state.js';
import type { ExecutionEnd, ExecutionIdentity } from '../lock/plan-state.js';
import { planRunLogFields } from '../log-fields.js';
import { measureAtFinish } from '../objectives/projection.js';
import type { CachedExecution } from '../types.js';
import { releaseFinishedExecution } from './finalizer.js';
import { NotRecordedError } from './mirror-deps.js';
import type { MirrorDeps } from './mirror-deps.js';
import { projectRun } from './project-run.js';
import { applyFinish } from './projection.js';
import { applyRevertToTarget } from './revert-end.js';
import { listUnconfirmedLocations } from './stop-unconfirmed.js';
import { drillRecordOf, isFencedDrill } from '../drill/result.js';
import { assertNoNewRequests, withUnansweredRequests } from '../steering/records.js';
import type { FinishReader } from '../read-back/at-finish.js';
import { reverseAtFinish } from '../reversal/reverse.js';

/**
 * Records the end of a run: first on the plan, then on the runs that it reverts or reverses, then on the execution itself, so that a
 * terminal phase implies that everything else is done. After a crash between two steps, the run is still waiting for
 * this activity. Temporal retries it, and each step is idempotent.
 *
 * @returns the end that was recorded, if read-back has changed it
 */
export async function finishRun(
  deps: MirrorDeps,
  reported: FinishUpdate,
  readBack?: FinishReader,
): Promise<RunEnd | undefined> {
  const sent = await withWhatUndoLeaves(deps, reported);
  const { caches, mutex, writer } = deps;
  const { run } = sent;
  const found = await findExecutionByUid(deps, run);
  if (isUnrecorded(found)) {
    throw new NotRecordedError(`the start of run ${run.namespace}/${run.name} is not recorded yet`);
  }
  // The end was already recorded, on the target too. The execution may still hold the plan lock if it was ended while
  // its run was starting.
  const hasEnded = isTerminalExecution(found?.status?.phase);
  // The run still holds its plan, so no other run of the plan changes the targets meanwhile.
  const update = { ...sent, readBack: undefined, ...(!hasEnded && found && (await readBack?.(found, sent))) };
  const ref = { namespace: run.plan.namespace, name: run.plan.name, uid: run.plan.uid };
  const identity = identityOfRun(run);
  await mutex.run(`DRPlan ${ref.namespace}/${ref.name}`, () =>
    // A finished execution is never reconciled again, so the plan must be updated first.
    writer.status(
      caches.plans,
      ref,
      ({ status }) =>
        hasEnded && !holdsPlanLock(status, identity)
          ? undefined
          : recordEndOnPlan(status, identity, toExecutionEnd(found, update)),
      { confirm: true },
    ),
  );
  if (!hasEnded) await recordRevertOnTarget(deps, update);
  if (!hasEnded && found !== undefined && update.phase === 'Succeeded')
    await reverseAtFinish(deps, found, update.completionTime);
  const answered = await withUnansweredRequests(deps, found, update);
  const result = await projectRun(deps, run, (status, metadata) => {
    assertNoNewRequests(found, metadata);
    return applyFinish(status, answered);
  });
  if (result.kind !== 'gone') await releaseFinalizers(deps, update, result.object);
  if (result.kind === 'written') announceEnd(deps, result.object, update);
  const { phase, reason, message } = update;
  return phase === sent.phase ? undefined : { phase, reason, message };
}

function announceEnd(deps: MirrorDeps, execution: CachedExecution, update: FinishUpdate): void {
  const { run } = update;
  deps.log.info({ ...planRunLogFields(run), phase: update.phase, reason: update.reason }, 'run ended');
  deps.events.record(execution, {
    type: update.phase === 'Failed' ? FAILURE_EVENT : 'Normal',
    reason: `${run.operation === 'Revert' ? 'Revert' : 'Execution'}${update.phase}`,
    action: 'Finish',
    message: update.message === '' ? update.reason : update.message,
  });
  if (update.readBack?.status !== 'False') return;
  const { reason, message } = update.readBack;
  deps.events.record(execution, { type: FAILURE_EVENT, reason, action: 'Check', message });
}

/** The end as the plan records it. For a fenced drill, it includes what the execution's status will show. */
export function toExecutionEnd(execution: CachedExecution | undefined, update: FinishUpdate): ExecutionEnd {
  const status = execution?.status;
  const end = { ...update, ...measureAtFinish(execution, update) };
  return status !== undefined && isFencedDrill(status)
    ? { ...end, ...drillRecordOf(applyFinish(status, update)) }
    : end;
}

/** Records in the status of a revert's target what has been undone. */
async function recordRevertOnTarget({ caches, writer }: MirrorDeps, update: FinishUpdate): Promise<void> {
  const { run } = update;
  if (run.operation !== 'Revert' || run.target === undefined) return;
  const target = { namespace: run.namespace, name: run.target.name, uid: run.target.uid };
  const known = caches.executions.get(run.namespace, run.name)?.status ?? {};
  const stages = (applyFinish(known, update) ?? known).stageStatuses ?? [];
  await writer.status(
    caches.executions,
    target,
    ({ status }) =>
      status &&
      applyRevertToTarget(status, update, {
        apiVersion: API_VERSION,
        kind: 'DRPlanExecution',
        unconfirmed: listUnconfirmedLocations(stages),
        stages,
      }),
  );
}

/**
 * Removes the finalizers of a finished execution and, for a revert, of its target. If this is interrupted, the
 * finalizer sweep completes it.
 */
async function releaseFinalizers(
  deps: MirrorDeps,
  { run }: FinishUpdate,
  execution: CachedExecution,
): Promise<void> {
  await releaseFinishedExecution(deps, execution);
  const { target, namespace } = run;
  if (run.operation !== 'Revert' || target === undefined) return;
  const found = deps.caches.executions.get(namespace, target.name);
  if (found !== undefined && found.metadata.uid === target.uid)
    await releaseFinishedExecution(deps, found, { after: run.uid });
}

/**
 * Whether the execution exists and is unfinished, but its run is not recorded yet. No end may be recorded in that case,
 * least of all on the plan.
 */
const isUnrecorded = (found: CachedExecution | undefined): boolean =>
  found !== undefined &&
  found.metadata.deletionTimestamp === undefined &&
  found.status?.temporal === undefined &&
  !isTerminalExecution(found.status?.phase);

const identityOfRun = (run: RunIdentity): ExecutionIdentity => ({
  name: run.name,
  namespace: run.namespace,
  uid: run.uid,
  operation: run.operation,
  ...(run.operation === 'Execute' && run.mode !== undefined && { mode: run.mode }),
  ...(run.target !== undefined && { target: run.target }),
});
