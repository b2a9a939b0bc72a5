import type { RunPin } from '../../../api/terraform/run-pin.js';
import { pinnedName } from '../../../api/terraform/run-task.js';
import type { PinSummary } from '../../../workflows/terraform/contract/bridge.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';
import { durationMsOrDefault } from '../kinds/workspace.js';
import { describeKeptVariableUses } from '../../../api/terraform/kept-variable-texts.js';
import { MAX_KEPT_VARIABLES } from '../../../api/terraform/schema/kept-variables.js';

/** Summarizes a pin for the run's workflow. Uses only pinned data, so the result is always the same. Pure. */
export function summarizePin(pin: RunPin): PinSummary {
  const { specs, tasks = [], notifications = [] } = pin;
  const approval = specs?.workspace.approval;
  const uses = (specs?.kept ?? []).slice(0, MAX_KEPT_VARIABLES);
  return {
    type: pin.type,
    isDestroy: pin.isDestroy,
    isReconcile: pin.isReconcile,
    requester: pin.about?.requester ?? '',
    engine: pin.engine,
    executionMode: pin.executionMode,
    ...(pin.agentPool !== undefined && { agentPool: pin.agentPool }),
    autoApply: canAutoApply(pin),
    approval: { quorum: approval?.quorum ?? 1, timeoutMs: durationMsOrDefault(approval?.timeout, '24h') },
    planTimeoutMs: pin.planTimeoutMs,
    applyTimeoutMs: pin.applyTimeoutMs,
    lockTimeoutMs: durationMsOrDefault(specs?.workspace.lockTimeout, '10m'),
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
    ...(uses.length > 0 && {
      kept: { uses, message: `the run ${describeKeptVariableUses(uses).join(', and ')}` },
    }),
  };
}

/** Whether the run's plan may be applied without approval (T6.6). */
export const canAutoApply = ({ specs, type, isReconcile }: RunPin): boolean =>
  type === 'plan_and_apply' &&
  specs?.workspace.autoApply === true &&
  specs.run.autoApply !== false &&
  !isReconcile;
