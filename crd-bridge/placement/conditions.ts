import type { Condition } from '../../api/core/schema.js';
import type { RamenCondition } from '../../api/placement/types.js';
import { setCondition, type ConditionUpdate } from '../core/status/conditions.js';

/** Condition updates by type. An undefined entry leaves that condition unchanged. */
export type RamenConditionUpdates = Record<string, Omit<ConditionUpdate, 'type'> | undefined>;

export const mergeRamenConditions = (
  conditions: readonly RamenCondition[] | undefined,
  updates: RamenConditionUpdates,
  now: string,
): RamenCondition[] =>
  Object.entries(updates).reduce(
    (list, [type, condition]) =>
      condition === undefined ? list : setCondition(list, { type, ...condition }, now),
    [...(conditions ?? [])] as Condition[],
  );

const IDENTIFIER = /^[A-Za-z]\w{0,199}$/;
const MAX_CONDITIONS = 30;
const MAX_MESSAGE = 1000;

/** Normalizes a timestamp to a format that the API server accepts. Returns undefined if it is invalid. */
export function sanitizeTimestamp(value: unknown): string | undefined {
  const ms = typeof value === 'string' && /^\d{4}-/.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
}

/**
 * Makes a managed cluster's conditions conform to the hub's schema, so that one bad value cannot block the whole status
 * update.
 */
export function sanitizeRamenConditions(
  conditions: readonly RamenCondition[],
  since: string,
): RamenCondition[] {
  const isIdentifier = (value: unknown): boolean => typeof value === 'string' && IDENTIFIER.test(value);
  const byType = new Map(conditions.filter(({ type }) => isIdentifier(type)).map((one) => [one.type, one]));
  return [...byType.values()]
    .slice(0, MAX_CONDITIONS)
    .map(({ type, status, reason, message, lastTransitionTime, observedGeneration = -1 }) => ({
      type,
      status: status === 'True' || status === 'False' ? status : 'Unknown',
      reason: isIdentifier(reason) ? reason : 'Unknown',
      message: typeof message === 'string' ? message.slice(0, MAX_MESSAGE) : '',
      lastTransitionTime: sanitizeTimestamp(lastTransitionTime) ?? since,
      ...(Number.isSafeInteger(observedGeneration) && observedGeneration >= 0 && { observedGeneration }),
    }));
}
