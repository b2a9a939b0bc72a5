/** The content of a notification about a run event. IDs are Kubernetes UIDs. */
import type { RunPin, StoredPlan } from '../../../api/terraform/run-pin.js';
import type { OperationRecord } from '../../../api/terraform/operation.js';
import { evaluateApplyRecord } from '../../../api/terraform/verdict.js';
import { sanitizeRunDescription } from '../run-text.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';

export interface EventFacts {
  event: RunEvent;
  /** The phase of the run that the event implies. */
  status: string;
  /** Additional detail, such as the problem that needs attention. */
  about?: string;
  pin: RunPin;
  plan?: StoredPlan;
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
  { event, about }: { event: RunEvent; about?: string },
  pin: RunPin,
  { plan, apply }: { plan: StoredPlan | undefined; apply: OperationRecord | undefined },
): EventFacts {
  return {
    event,
    status: statusOf(event, pin, apply),
    pin,
    ...(about !== undefined && { about }),
    ...(plan !== undefined && { plan }),
  };
}

function statusOf(event: RunEvent, { type }: RunPin, apply: OperationRecord | undefined): string {
  if (event === 'task_planned' && type === 'plan_and_apply') return 'planned_and_finished';
  if (event === 'task_failed' && apply && evaluateApplyRecord(apply)?.phase === 'apply_unknown')
    return 'apply_unknown';
  return STATUS[event];
}

export function buildWebhookBody({ event, status, about, pin, plan }: EventFacts, now: Date): string {
  return JSON.stringify({
    event,
    timestamp: now.toISOString(),
    ...(about !== undefined && { message: about }),
    task: {
      id: pin.run,
      name: pin.runName,
      type: pin.type,
      status,
      description: sanitizeRunDescription(pin),
      created_by: pin.about?.requester ?? null,
      created_at: pin.about?.createdAt ?? null,
      app_url: null,
      ...(plan !== undefined && {
        plan_changes: { add: plan.plan.add, change: plan.plan.change, destroy: plan.plan.destroy },
      }),
    },
    workspace: {
      id: pin.workspace,
      name: pin.workspaceName,
      namespace: pin.namespace,
      terraform_version: pin.engine.version,
      app_url: null,
    },
  });
}
