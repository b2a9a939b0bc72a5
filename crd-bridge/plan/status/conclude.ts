import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';
import type { DRPlanExecutionStatus } from '../../../api/plan/types.js';
import { buildRevertReport } from '../../../api/plan/undo/report.js';
import type { FinishUpdate } from '../../../workflows/plan/contract/updates.js';
import { recordEndOnPlan } from '../lock/plan-state.js';
import { findPlan } from '../start/find-plan.js';
import { refOf } from '../../core/object-ref.js';
import { executionIdentityOf } from '../start/identity.js';
import type { CachedExecution, DrDeps } from '../types.js';
import { releaseFinishedExecution } from './finalizer.js';
import { applyFinish } from './projection.js';
import { applyRevertToTarget } from './revert-end.js';
import { smallestStatus } from './size-guard.js';
import { listUnconfirmedLocations } from './stop-unconfirmed.js';
import { recordProgressEvents } from './failure-events.js';
import { executionLogFields } from '../log-fields.js';
import { assertNoNewRequests, withUnansweredRequests } from '../steering/records.js';
import { toExecutionEnd } from './finish-run.js';
import { shareAbandonedActions } from '../preemption/abandoned.js';
import { withVerifiedCancel, type CancelTrust } from '../steering/cancel.js';
import { withLateAnswers } from './late-answers.js';

export type ConcludeDeps = Pick<
  DrDeps,
  'caches' | 'events' | 'kube' | 'log' | 'mutex' | 'sealer' | 'writer'
> &
  CancelTrust;

/** Ends an execution on behalf of a run that can no longer do so. As always, the plan is updated first. */
export async function concludeExecution(
  deps: ConcludeDeps,
  execution: CachedExecution,
  end: FinishUpdate,
): Promise<void> {
  const { caches, writer } = deps;
  const identity = executionIdentityOf(execution);
  const plan = await findPlan(deps, identity.namespace, execution.spec.planRef);
  if (plan !== undefined) {
    await deps.mutex.run(`DRPlan ${identity.namespace}/${plan.metadata.name}`, () =>
      writer.status(
        caches.plans,
        refOf(plan),
        ({ status }) => recordEndOnPlan(status, identity, toExecutionEnd(execution, end)),
        {
          confirm: true,
        },
      ),
    );
  }
  const update =
    identity.operation === 'Revert' ? { ...end, ...(await recordRevertOnTarget(deps, execution, end)) } : end;
  const answered = await withUnansweredRequests(deps, execution, update);
  let before: DRPlanExecutionStatus | undefined;
  const result = await writer.status(
    caches.executions,
    refOf(execution),
    ({ status, metadata }) => {
      before = status;
      if (status === undefined || isTerminalExecution(status.phase)) return undefined;
      assertNoNewRequests(execution, metadata);
      const next = applyFinish(status, answered);
      return next && withVerifiedCancel(deps, { metadata, status }, withLateAnswers(deps, metadata, next));
    },
    // Only the live object, not the cache, shows whether the run has written its final status after all.
    { live: true, smaller: smallestStatus },
  );
  if (result.kind === 'gone') return;
  await shareAbandonedActions(deps, result.object);
  await releaseFinishedExecution(deps, result.object);
  if (result.kind !== 'written') return;
  const { phase, reason, message } = end;
  deps.log.warn(
    { ...executionLogFields(execution), phase, reason, message },
    'run ended without a final update',
  );
  recordProgressEvents(deps.events, execution, { before, after: result.object.status });
  deps.events.record(execution, {
    type: end.phase === 'Failed' ? FAILURE_EVENT : 'Normal',
    reason: `${identity.operation === 'Revert' ? 'Revert' : 'Execution'}${end.phase}`,
    action: 'Finish',
    message: `${end.reason}: ${end.message}`,
  });
}

/** Writes the result of a revert to its target's status, so that the next revert skips what has already been undone. */
async function recordRevertOnTarget(
  deps: ConcludeDeps,
  revert: CachedExecution,
  end: FinishUpdate,
): Promise<Pick<FinishUpdate, 'undone' | 'unreverted'>> {
  const { caches, writer } = deps;
  const { namespace, name } = refOf(revert);
  const { apiVersion, kind } = caches.executions;
  const get = (of: string) =>
    deps.kube.get<CachedExecution>({
      apiVersion,
      kind,
      name: of,
      ...(namespace !== undefined && { namespace }),
    });
  const [live, target] = await Promise.all([get(name), get(revert.spec.revertExecutionRef ?? '')]);
  if (live?.status === undefined || live.metadata.uid !== revert.metadata.uid) return {};
  const ended = applyFinish(live.status, end);
  // The revert has written its final status after all, and it updates its target before that.
  if (ended === undefined) return {};
  const report = buildRevertReport(ended.stageStatuses ?? []);
  const isOlder =
    Date.parse(target?.metadata.creationTimestamp ?? '') <= Date.parse(live.metadata.creationTimestamp ?? '');
  if (target === undefined || !isOlder || !isTerminalExecution(target.status?.phase)) return report;
  await writer.status(
    caches.executions,
    refOf(target),
    ({ status }) =>
      status &&
      applyRevertToTarget(
        status,
        { ...end, ...report },
        {
          apiVersion: API_VERSION,
          kind,
          unconfirmed: listUnconfirmedLocations(ended.stageStatuses ?? []),
          stages: ended.stageStatuses,
        },
      ),
  );
  return report;
}
