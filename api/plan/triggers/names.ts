/** The names that belong to DRTriggers. This file loads no schema. */
import { GROUP, VERSION } from '../../core/group.js';
import type { KindName } from '../../core/kind-descriptor.js';

export const TRIGGER_KIND_NAME = {
  group: GROUP,
  version: VERSION,
  kind: 'DRTrigger',
  plural: 'drtriggers',
  word: 'trigger',
  words: 'triggers',
  scope: 'Namespaced',
  shortName: 'drtr',
} as const satisfies KindName;

/** On executions: the trigger that created it (O8.1). */
export const TRIGGER_LABEL = `${GROUP}/trigger-name`;

/** The RBAC verb on a trigger that the sender of an alarm needs (O8.3). */
export const FIRE_VERB = 'fire';

/** The audience of the sender's token, so that the token is useless at the API server. */
export const ALARM_AUDIENCE = 'drover-alarms';

/** The condition that says whether the plan would accept the trigger's executions now (O8.5). */
export const PLAN_RUNNABLE = 'PlanRunnable';
