import { parseDuration } from '../../../api/core/duration.js';
import { isObject } from '../../../api/core/json.js';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { RenderError, renderString } from '../../../api/plan/template/render.js';
import type { RenderScope } from '../../../api/plan/template/render.js';
import type { Action } from '../../../api/plan/types.js';
import type { ActionTask, StepDecision } from '../../../workflows/plan/contract/tasks.js';
import { checkActionWhen, readAction } from './prepare.js';
import type { AttemptDeps } from './prepare.js';
import { SnapshotError } from './snapshots.js';
import { SealRejected, SealNotYetVerified, retryVerificationLater } from './task-verifier.js';
import { hideSecretText, hideSecretValues } from '../../../api/plan/view/secret-text.js';

/**
 * Prepares a step that workflow code executes itself: evaluates `when` and renders the step's placeholders. For a
 * nested run, it only evaluates `when`.
 *
 * @throws KubeError if the snapshot is temporarily unreadable; ApplicationFailure while the task cannot be verified yet
 */
export async function decideStep(
  given: ActionTask,
  deps: Pick<AttemptDeps, 'snapshots' | 'verifier' | 'records'>,
): Promise<StepDecision> {
  const hidden = createSecretRedactor();
  try {
    const { task, action, scope } = await readAction(await deps.verifier.task(given), deps, hidden);
    const unmet = action.when === undefined ? undefined : checkActionWhen(action.when, task, scope);
    if (unmet !== undefined)
      return { kind: unmet.kind, reason: unmet.reason, message: hidden.redact(unmet.message) };
    if (action.type === 'Plan' || action.type === 'Terraform') return { kind: 'nested' };
    if (action.type === 'Approval') return decideApproval(action, scope, task.run.runMode === 'Drill');
    const wait = decideWait(action, scope);
    return wait.kind === 'failed' ? { ...wait, message: hidden.redact(wait.message) } : wait;
  } catch (error) {
    if (error instanceof RenderError) {
      return { kind: 'failed', reason: error.reason, message: hidden.redact(error.message) };
    }
    if (error instanceof SnapshotError) {
      return { kind: 'failed', reason: 'SnapshotLost', message: error.message };
    }
    if (error instanceof SealRejected) return { kind: 'failed', reason: 'NotSealed', message: error.message };
    if (error instanceof SealNotYetVerified) throw retryVerificationLater(error);
    throw error;
  }
}

/** An approver who obeys the message in a drill would move real data or traffic. */
const DRILL_NOTICE = 'This is a drill, so change nothing that serves users. ';

function decideApproval({ name, approval }: Action, scope: RenderScope, isDrill: boolean): StepDecision {
  if (approval === undefined) {
    return { kind: 'failed', reason: 'InvalidAction', message: `action "${name}" has no "approval" block` };
  }
  const timeoutMs = parseDuration(approval.timeout ?? '');
  return {
    kind: approval.inputs === undefined ? 'approval' : 'approvalWithInputs',
    inputs: approval.inputs,
    message: hideSecretText(
      (isDrill ? DRILL_NOTICE : '') + renderString(approval.message, withoutSecretValues(scope)),
    ),
    approvers: approval.approvers,
    quorum: approval.quorum ?? 1,
    excludeRequester: approval.excludeRequester ?? true,
    ...(timeoutMs !== undefined && { timeoutMs }),
    defaultOutcome: approval.defaultOutcome ?? 'Reject',
  };
}

const withoutSecretValues = (scope: RenderScope): RenderScope => ({
  ...scope,
  params: hideSecretValues(scope.params),
  outputs: Object.fromEntries(
    Object.entries(scope.outputs).map(([action, view]) => [
      action,
      'values' in view && isObject(view.values) ? { ...view, values: hideSecretValues(view.values) } : view,
    ]),
  ),
});

function decideWait({ name, wait }: Action, scope: RenderScope): StepDecision {
  const text = renderString(wait?.duration ?? '', scope);
  const ms = parseDuration(text);
  if (ms !== undefined) return { kind: 'timer', ms };
  return {
    kind: 'failed',
    reason: 'InvalidAction',
    message: `action "${name}": wait.duration is ${JSON.stringify(text.slice(0, 100))}; must be a duration such as 30s, 5m or 1h30m`,
  };
}
