/**
 * Creates and follows the execution that reverts the next earlier attempt (S5.63). It is an ordinary Revert, which goes on
 * to the attempt before its own.
 *
 * | crash after | leaves | repaired by |
 * |---|---|---|
 * | recording the target as reverted | attempts in effect, and a plan that is still locked | the retry of the activity |
 * | offering the lock | the same | the retry, or the end of the revert, which frees a lock that was not taken |
 * | creating the execution | nothing | the retry finds it by its name |
 */
import { parseCancelAnnotation } from '../../../api/core/cancel.js';
import { API_VERSION } from '../../../api/core/group.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import { describeAttempts } from '../../../api/plan/effects/attempts.js';
import { nestedExecutionName } from '../../../api/plan/naming.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import type { RevertReport } from '../../../api/plan/undo/report.js';
import { passChoicesOn } from '../../../api/plan/undo/revert-choices.js';
import type { RunIdentity } from '../../../workflows/plan/contract.js';
import type { AttemptState, AttemptTask, BridgeActivities } from '../../../workflows/plan/contract/bridge.js';
import { refOf } from '../../core/object-ref.js';
import { readExecutions } from '../effects/attempts.js';
import { offerPlanLock } from '../lock/plan-state.js';
import { executionIdentityOf } from '../start/identity.js';
import { NotRecordedError } from '../status/mirror-deps.js';
import { applyRevertToTarget } from '../status/revert-end.js';
import type { DrDeps } from '../types.js';
import { createNestedObjects, executionNameTaken, isNestedExecutionOf } from './objects.js';
import type { NestedDeps, NestedObjects } from './objects.js';

type Deps = NestedDeps & Pick<DrDeps, 'mutex'>;

/** The name and the idempotency key of the execution that a revert creates for the next attempt. */
export function identifyAttemptRevert({ uid, target }: RunIdentity): { name: string; key: string } {
  const key = `${uid}/attempt/0`;
  const executionName = target?.attempts?.[0] ?? '';
  return { key, name: nestedExecutionName({ executionName, actionName: 'revert', key }) };
}

export function createAttemptActivity(deps: Deps): Pick<BridgeActivities, 'revertAttempt'> {
  const objects = createNestedObjects(deps);
  return {
    async revertAttempt(request) {
      const { run, stop = false, force = false } = request;
      await deps.verifier.run(run);
      const { name, key } = identifyAttemptRevert(run);
      const found = await objects.find(run, name);
      if (found === undefined) return startAttemptRevert(deps, objects, request);
      if (!isNestedExecutionOf(found, run, key))
        return notReverted(run, 'Failed', executionNameTaken(name).message);
      if (stop && !isTerminalExecution(found.status?.phase))
        await objects.cancel(run, found, { stop, force, abandon: false });
      return toAttemptState(found);
    },
  };
}

const notReverted = ({ target }: RunIdentity, phase: AttemptState['phase'], why: string): AttemptState => ({
  phase,
  message: `${describeAttempts(target?.attempts ?? [])}: ${why}`,
});

function toAttemptState({
  metadata,
  spec,
  status: { phase, reason, message, unaccepted } = {},
}: DRPlanExecution): AttemptState {
  const subject = `the revert "${metadata.name}" of its earlier attempt "${spec.revertExecutionRef}"`;
  // A reverted attempt is no part of a later revert of the newer run.
  const advice =
    unaccepted === undefined
      ? ''
      : `; to delete what that has kept, revert ${spec.revertExecutionRef} ${unaccepted.map((entry) => `--accept ${entry}`).join(' ')}`;
  if (phase === 'Succeeded') return { phase, message: `${message}, by "${metadata.name}"${advice}` };
  return phase === 'Failed' || phase === 'Cancelled'
    ? { phase, message: `${subject} ended ${phase}: ${reason}: ${message}`, unaccepted }
    : { phase: 'Running', message: `waiting for ${subject}` };
}

async function startAttemptRevert(
  deps: Deps,
  objects: NestedObjects,
  { run, own, stop }: AttemptTask,
): Promise<AttemptState> {
  const { name, key } = identifyAttemptRevert(run);
  if (own === undefined) return notReverted(run, 'Cancelled', `execution "${name}" was deleted`);
  const [revert, target] = await Promise.all([
    objects.find(run, run.name),
    objects.find(run, run.target?.name ?? ''),
  ]);
  // After an outage of the bridge, the run may not have received its cancel yet.
  if (stop === true || revert?.metadata.uid !== run.uid || parseCancelAnnotation(revert.metadata.annotations))
    return notReverted(run, 'Cancelled', 'the revert was cancelled');
  // A start that is not recorded yet is recognized by its lock.
  if (revert.status?.temporal === undefined && !isTerminalExecution(revert.status?.phase))
    throw new NotRecordedError(`the start of run ${run.namespace}/${run.name} is not recorded yet`);
  const names = run.target?.attempts ?? [];
  const attempts = await readExecutions(deps, run.namespace, names);
  if (target === undefined || attempts[0]?.metadata.name !== names[0])
    return notReverted(
      run,
      'Failed',
      `execution "${target === undefined ? run.target?.name : names[0]}" was deleted`,
    );
  await recordOwnUndo(deps, { run, revert, target }, own);
  const { planRef, runMode, params, force, undoUnknown, accept, reason } = revert.spec;
  const spec: DRPlanExecutionSpec = {
    planRef,
    operationType: 'Revert',
    revertExecutionRef: names[0],
    // An unfenced drill may have repeated a real run.
    runMode: runMode === 'Drill' ? attempts[0]?.spec.runMode : runMode,
    params,
    force,
    undoUnknown,
    accept,
    reason,
    ...passChoicesOn(revert.spec, target, attempts),
  };
  const created = await objects.create({ run, name }, { name, key, spec });
  return 'reason' in created ? notReverted(run, 'Failed', created.message) : toAttemptState(created);
}

/** The attempt's revert starts only if the target counts as reverted, and it needs the plan's lock. */
async function recordOwnUndo(
  { caches, kube, mutex, writer }: Deps,
  { run, revert, target }: { run: RunIdentity; revert: DRPlanExecution; target: DRPlanExecution },
  own: RevertReport,
): Promise<void> {
  const completionTime = new Date(kube.now()).toISOString();
  const message = describeAttempts(run.target?.attempts ?? []);
  const end = { ...own, run, phase: 'Succeeded', completionTime, message, stillInEffect: message } as const;
  await writer.status(
    caches.executions,
    refOf(target),
    ({ status }) =>
      status && applyRevertToTarget(status, end, { apiVersion: API_VERSION, kind: 'DRPlanExecution' }),
  );
  const identity = { ...executionIdentityOf(revert), target: run.target };
  await mutex.run(`DRPlan ${run.plan.namespace}/${run.plan.name}`, () =>
    writer.status(caches.plans, run.plan, ({ status }) => offerPlanLock(status, identity, completionTime), {
      confirm: true,
    }),
  );
}
