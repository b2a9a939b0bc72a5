import type { Refusal } from '../../../api/core/refusal.js';
import type { PinnedTarget } from '../../../api/terraform/run-pin.js';
import type { NotificationTarget } from '../../../api/terraform/schema/notification-target.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { selectNotificationTargets } from '../activities/pinned-tasks.js';

/** Resolves a workspace's inventory target as the entries of `spec.notifications` are resolved (T31.5). Pure. */
export function resolveInventoryTarget(
  { metadata: { namespace }, spec }: Pick<Workspace, 'metadata' | 'spec'>,
  {
    targets,
    globalNamespace,
  }: { targets: readonly NotificationTarget[]; globalNamespace: string | undefined },
): PinnedTarget | Refusal {
  const name = spec.inventory?.target;
  if (name === undefined) return { reason: 'NoTarget', message: 'spec.inventory.target is not set' };
  const namedIn = (of: string | undefined): NotificationTarget[] =>
    targets.filter(({ metadata }) => metadata.name === name && metadata.namespace === of);
  const [target] = selectNotificationTargets(
    { notifications: [{ name }] },
    { own: namedIn(namespace), platform: namedIn(globalNamespace) },
  );
  const refuse = (reason: string, problem: string): Refusal => ({
    reason,
    message: `spec.inventory.target: NotificationTarget "${name}" ${problem}`,
  });
  if (target === undefined)
    return refuse(
      'TargetNotFound',
      `not found in namespace ${namespace ?? ''}; create it or correct the name`,
    );
  if (target.notificationType !== 'webhook')
    return refuse(
      'InvalidTarget',
      `has notificationType ${target.notificationType}; only webhook is allowed`,
    );
  if (target.secretRef === undefined)
    return refuse('InvalidTarget', 'has no secretRef; add one, because inventories are always signed');
  return target.enabled ? target : refuse('TargetDisabled', 'is disabled; enable it to resume deliveries');
}
