import type { Condition } from '../../../api/core/schema.js';
import { truncateWithEllipsis } from '../../../api/core/text.js';

/** A condition to set; {@link setCondition} fills in its time. */
export interface ConditionUpdate {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
  observedGeneration?: number;
}

const MAX_MESSAGE = 32_000;

/**
 * Sets one condition in a list. Following the Kubernetes API conventions, `lastTransitionTime` changes only when the
 * status changes.
 */
export function setCondition(
  conditions: readonly Condition[] | undefined,
  update: ConditionUpdate,
  now: string,
): Condition[] {
  const list = conditions ?? [];
  const known = list.find((condition) => condition.type === update.type);
  const message = truncateWithEllipsis(update.message, MAX_MESSAGE);
  const next: Condition = {
    type: update.type,
    status: update.status,
    ...(update.observedGeneration !== undefined && { observedGeneration: update.observedGeneration }),
    lastTransitionTime: known?.status === update.status ? known.lastTransitionTime : now,
    reason: update.reason,
    message,
  };
  return known === undefined
    ? [...list, next]
    : list.map((condition) => (condition === known ? next : condition));
}

export function findCondition(
  conditions: readonly Condition[] | undefined,
  type: string,
): Condition | undefined {
  return conditions?.find((condition) => condition.type === type);
}
