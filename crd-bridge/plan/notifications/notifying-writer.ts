/**
 * Starts a notification before the status write that shows its event (O8.6). A crash between the two leaves a started
 * workflow and the old status. The write is then repeated, and Temporal rejects the same workflow ID (O11.3).
 */
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { Cacheable, Informer } from '../../../kube/informer.js';
import type { NotificationInput } from '../../../workflows/plan/contract/notification.js';
import type { StatusWriter } from '../../core/status/writer.js';
import { dispatchNotifications } from './dispatch.js';
import type { DispatchDeps } from './dispatch.js';
import { buildNotificationInputs } from './inputs.js';
import type { InputDeps } from './inputs.js';
import { listPlanOccurrences, listRunOccurrences } from './occurrences.js';

export type NotifyingDeps = DispatchDeps & InputDeps & { plans: Pick<Informer<DRPlan>, 'get'> };

/** Wraps a status writer. The writes of a plan without notifications, and of its executions, pass unchanged. */
export function withNotifications(writer: StatusWriter, deps: NotifyingDeps): StatusWriter {
  return {
    metadata: (informer, ref, project, options) => writer.metadata(informer, ref, project, options),
    async status(informer, ref, project, options = {}) {
      const started = new Set<string>();
      let { live = false } = options;
      for (;;) {
        let due: NotificationInput[] = [];
        const projectUnlessDue: typeof project = (object) => {
          const next = project(object);
          const inputs = next === undefined ? [] : listInputs(deps, informer.kind, object, next);
          due = inputs.filter(({ workflowId }) => !started.has(workflowId));
          return due.length === 0 ? next : undefined;
        };
        const result = await writer.status(informer, ref, projectUnlessDue, { ...options, live });
        if (due.length === 0 || result.kind === 'gone') return result;
        // Unlike a write, a message cannot be rejected as a conflict, so it is never based on a cached object.
        if (live) {
          await dispatchNotifications(deps, due);
          for (const { workflowId } of due) started.add(workflowId);
        }
        live = true;
      }
    },
  };
}

function listInputs(
  deps: NotifyingDeps,
  kind: string,
  object: Cacheable,
  status: object,
): NotificationInput[] {
  if (kind === 'DRPlan') {
    const plan = object as DRPlan;
    if (plan.spec.notifications === undefined) return [];
    return buildNotificationInputs(deps, { plan }, listPlanOccurrences(plan, status));
  }
  if (kind !== 'DRPlanExecution') return [];
  const execution = object as DRPlanExecution;
  const plan = deps.plans.get(execution.metadata.namespace, execution.spec.planRef);
  if (plan?.spec.notifications === undefined) return [];
  const occurrences = listRunOccurrences(execution, status);
  return buildNotificationInputs(deps, { plan, execution: { ...execution, status } }, occurrences);
}
