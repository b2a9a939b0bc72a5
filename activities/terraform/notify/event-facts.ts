/** The content of a notification about a run event. IDs are Kubernetes UIDs. */
import type { RunPin } from '../../../api/terraform/run-pin.js';
import type { OperationRecord } from '../../../api/terraform/operation/operation.js';
import { evaluateApplyRecord, evaluatePlanResult } from '../../../api/terraform/operation/verdict.js';
import { sanitizeRunDescription } from '../run-text.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';
import { cutText, printable } from '../../../api/core/text.js';
import type { RunFacts } from '../run-facts.js';

export interface EventFacts extends RunFacts {
  event: RunEvent;
  /** The phase of the run that the event implies. */
  status: string;
  /** Additional detail, such as the problem that needs attention. */
  about?: string;
  /** For `task_failed`. Only a failure of a plan or an apply has a message. */
  failure?: { reason: string; message?: string };
}

/** The phase that a run is in when each event is emitted. */
const STATUS: Record<RunEvent, string> = {
  task_created: 'pending',
  task_planning: 'running',
  task_planned: 'success',
  approval_required: 'apply_pending',
  approval_timeout: 'cancelled',
  task_applying: 'running',
  task_completed: 'applied',
  task_failed: 'failed',
  task_cancelled: 'cancelled',
  drift_detected: 'success',
  attention_required: 'running',
};

export function buildEventFacts(
  { event, about, reason }: { event: RunEvent; about?: string; reason?: string },
  run: RunFacts,
  apply: OperationRecord | undefined,
): EventFacts {
  const failure = event === 'task_failed' ? findFailure(reason, run.planRecord, apply) : undefined;
  return {
    ...run,
    event,
    status: statusOf(event, run.pin, apply),
    ...(about !== undefined && { about }),
    ...(failure !== undefined && { failure }),
  };
}

/** @param reason as the run's workflow reports it. The message is never taken from there (T11.1). */
function findFailure(
  reason: string | undefined,
  plan: OperationRecord | undefined,
  apply: OperationRecord | undefined,
): EventFacts['failure'] {
  const verdict =
    (apply && evaluateApplyRecord(apply)) ??
    (plan?.state === 'ended' ? evaluatePlanResult(plan.result) : undefined);
  if (verdict === undefined || !('reason' in verdict) || verdict.reason !== (reason ?? verdict.reason))
    return reason === undefined ? undefined : { reason };
  return { reason: verdict.reason, message: cutText(printable(verdict.message), MAX_MESSAGE, '…') };
}

const MAX_MESSAGE = 1000;

function statusOf(event: RunEvent, { type }: RunPin, apply: OperationRecord | undefined): string {
  if (event === 'task_planned' && type === 'plan_and_apply') return 'planned_and_finished';
  if (event === 'task_failed' && apply && evaluateApplyRecord(apply)?.phase === 'apply_unknown')
    return 'apply_unknown';
  return STATUS[event];
}

export function buildWebhookBody(facts: EventFacts, now: Date): string {
  const { event, status, about, failure, pin, plan, vcs, engineVersion, links } = facts;
  return JSON.stringify({
    event,
    timestamp: now.toISOString(),
    ...(about !== undefined && { message: about }),
    task: {
      id: pin.run,
      name: pin.runName,
      type: pin.type,
      status,
      ...(failure !== undefined && { reason: failure.reason, error_message: failure.message ?? null }),
      description: sanitizeRunDescription(pin),
      ...(vcs !== undefined && {
        vcs: {
          commit: vcs.commit,
          branch: vcs.branch ?? null,
          commit_message: vcs.message ?? null,
          commit_url: vcs.commitUrl ?? null,
          pull_request: vcs.pullRequest?.number ?? null,
        },
      }),
      created_by: pin.about?.requester ?? null,
      created_at: pin.about?.createdAt ?? null,
      app_url: links?.run ?? null,
      ...(plan !== undefined && {
        plan_changes: { add: plan.plan.add, change: plan.plan.change, destroy: plan.plan.destroy },
      }),
    },
    workspace: {
      id: pin.workspace,
      name: pin.workspaceName,
      namespace: pin.namespace,
      terraform_version: engineVersion,
      app_url: links?.workspace ?? null,
    },
  });
}
