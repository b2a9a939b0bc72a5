import type { RunPin } from '../../../api/terraform/run-pin.js';
import { pinnedName } from '../../../api/terraform/run-task.js';
import type { PinSummary } from '../../../workflows/terraform/contract-bridge.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';
import { msOf } from '../kinds/workspace.js';

/** What a run has to know of its pin: nothing but what is pinned, so that it is the same each time. Pure. */
export function summaryOf(pin: RunPin): PinSummary {
  const { specs, tasks = [], notifications = [] } = pin;
  const approval = specs?.workspace.approval;
  return {
    type: pin.type,
    isDestroy: pin.isDestroy,
    isReconcile: pin.isReconcile,
    requester: pin.about?.requester ?? '',
    engine: pin.engine,
    executionMode: pin.executionMode,
    ...(pin.agentPool !== undefined && { agentPool: pin.agentPool }),
    autoApply: appliesAlone(pin),
    approval: { quorum: approval?.quorum ?? 1, timeoutMs: msOf(approval?.timeout, '24h') },
    planTimeoutMs: pin.planTimeoutMs,
    applyTimeoutMs: pin.applyTimeoutMs,
    lockTimeoutMs: msOf(specs?.workspace.lockTimeout, '10m'),
    tasks: tasks
      .filter(({ enabled }) => enabled)
      .map((task) => ({
        name: pinnedName(pin, task),
        stages: task.stages,
        enforcementLevel: task.enforcementLevel,
        overridable: task.overridable,
        timeoutMs: task.timeoutSeconds * 1000,
        maxRunMs: task.maxRunSeconds * 1000,
      })),
    notifications: notifications
      .filter(({ enabled }) => enabled)
      .map((target) => ({ name: pinnedName(pin, target), events: target.events as RunEvent[] })),
    triggers: (specs?.triggers ?? []).map(({ name, target }) => ({ name, target })),
  };
}

/** Whether a plan of the run may be applied without a person (T6.6). */
export const appliesAlone = ({ specs, type, isReconcile }: RunPin): boolean =>
  type === 'plan_and_apply' &&
  specs?.workspace.autoApply === true &&
  specs.run.autoApply !== false &&
  !isReconcile;
