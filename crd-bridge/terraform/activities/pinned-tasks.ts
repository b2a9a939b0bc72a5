/** Selects the run tasks and notification targets that apply to a workspace (T1.4). Pure. */
import type { Refusal } from '../../../api/core/refusal.js';
import type { PinnedRunTask, PinnedTarget } from '../../../api/terraform/run-pin.js';
import { DEFAULT_EVENTS } from '../../../api/terraform/schema/common.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { RunTask } from '../../../api/terraform/schema/run-task.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';

/** The objects of a kind in the workspace's namespace, and in the global namespace if that is a different one. */
export interface AvailableObjects<T> {
  own: readonly T[];
  platform: readonly T[];
}

const TASK_DEFAULTS = { timeoutSeconds: 600, maxRunSeconds: 3600 } as const;
const TARGET_DEFAULTS = { retryCount: 3, retryIntervalSeconds: 30, timeoutSeconds: 30 } as const;

/**
 * Selects the tasks of a run. A workspace entry overrides a global task of the same name, even if the entry is
 * disabled. A mandatory platform task cannot be overridden.
 *
 * @returns a refusal if a mandatory entry names a task that does not exist
 */
export function selectRunTasks(
  spec: Pick<WorkspaceSpec, 'runTasks'>,
  { own, platform }: AvailableObjects<RunTask>,
): PinnedRunTask[] | Refusal {
  const entries = spec.runTasks ?? [];
  const named: PinnedRunTask[] = [];
  for (const { name, stages, enforcementLevel = 'advisory', enabled = true } of entries) {
    const task = findByName(own, platform, name);
    if (task !== undefined) {
      const isOn = enabled && task.spec.enabled !== false;
      named.push(pinTask(task, { stages, enforcementLevel, enabled: isOn }));
    } else if (enforcementLevel === 'mandatory' && enabled) {
      return {
        reason: 'RunTaskNotFound',
        message: `spec.runTasks: mandatory RunTask "${name}" not found in the workspace's namespace; create it or remove the entry`,
      };
    }
  }
  const names = new Set(entries.map(({ name }) => name));
  const global = [
    ...own.filter(({ metadata, spec: task }) => task.isGlobal === true && !names.has(metadata.name)),
    ...platform.filter(
      ({ metadata, spec: task }) =>
        task.isGlobal === true && (!names.has(metadata.name) || task.globalEnforcementLevel === 'mandatory'),
    ),
  ].map((task) =>
    pinTask(task, {
      stages: task.spec.globalStages ?? ['post_plan'],
      enforcementLevel: task.spec.globalEnforcementLevel ?? 'advisory',
      enabled: task.spec.enabled !== false,
    }),
  );
  // A mandatory platform task keeps the platform's settings, regardless of any workspace entry.
  const keys = new Set(global.map(keyOf));
  return [...named.filter((task) => !keys.has(keyOf(task))), ...global];
}

const keyOf = ({ namespace, name }: { namespace: string; name: string }): string => `${namespace}/${name}`;

/** Resolves an entry's name in the workspace's namespace first, then among the platform's global objects. */
const findByName = <T extends { metadata: { name: string }; spec: { isGlobal?: boolean | undefined } }>(
  own: readonly T[],
  platform: readonly T[],
  name: string,
): T | undefined =>
  own.find(({ metadata }) => metadata.name === name) ??
  platform.find(({ metadata, spec }) => metadata.name === name && spec.isGlobal === true);

function pinTask(
  { metadata, spec }: RunTask,
  as: Pick<PinnedRunTask, 'stages' | 'enforcementLevel' | 'enabled'>,
): PinnedRunTask {
  const { endpointUrl, overridable = false, hmacKeySecretRef, serviceAccountName } = spec;
  return {
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    endpointUrl,
    ...as,
    overridable,
    timeoutSeconds: spec.timeoutSeconds ?? TASK_DEFAULTS.timeoutSeconds,
    maxRunSeconds: spec.maxRunSeconds ?? TASK_DEFAULTS.maxRunSeconds,
    ...(spec.payloadFormat !== undefined && { payloadFormat: spec.payloadFormat }),
    ...(hmacKeySecretRef !== undefined && { hmacKeySecretRef }),
    ...(serviceAccountName !== undefined && { serviceAccountName }),
  };
}

/**
 * Selects a run's targets by the same rule. An entry whose target does not exist is skipped, because nothing waits for
 * it.
 */
export function selectNotificationTargets(
  spec: Pick<WorkspaceSpec, 'notifications'>,
  { own, platform }: AvailableObjects<NotificationTarget>,
): PinnedTarget[] {
  const entries = spec.notifications ?? [];
  const named = entries.flatMap(({ name, events, enabled = true }) => {
    const target = findByName(own, platform, name);
    return target === undefined ? [] : [pinTarget(target, events, enabled)];
  });
  const names = new Set(entries.map(({ name }) => name));
  const global = [...own, ...platform]
    .filter(({ metadata, spec: each }) => each.isGlobal === true && !names.has(metadata.name))
    .map((target) => pinTarget(target, target.spec.globalEvents, true));
  return [...named, ...global];
}

function pinTarget(
  { metadata, spec }: NotificationTarget,
  events: readonly string[] | undefined,
  isEnabled: boolean,
): PinnedTarget {
  const { notificationType, endpointUrl, endpointUrlFrom, secretRef, serviceAccountName, customHeaders } =
    spec;
  return {
    name: metadata.name,
    namespace: metadata.namespace ?? '',
    notificationType,
    ...(endpointUrl !== undefined && { endpointUrl }),
    ...(endpointUrlFrom !== undefined && { endpointUrlFrom }),
    ...(spec.email !== undefined && { email: spec.email }),
    ...(secretRef !== undefined && { secretRef }),
    ...(serviceAccountName !== undefined && { serviceAccountName }),
    ...(customHeaders !== undefined && { customHeaders }),
    events: [...(events ?? DEFAULT_EVENTS)],
    enabled: isEnabled && spec.enabled !== false,
    retryCount: spec.retryCount ?? TARGET_DEFAULTS.retryCount,
    retryIntervalSeconds: spec.retryIntervalSeconds ?? TARGET_DEFAULTS.retryIntervalSeconds,
    timeoutSeconds: spec.timeoutSeconds ?? TARGET_DEFAULTS.timeoutSeconds,
  };
}
