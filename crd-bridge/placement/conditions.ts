import type { Condition } from '../../api/core/schema.js';
import type { RamenCondition } from '../../api/placement/types.js';
import { setCondition, type ConditionUpdate } from '../core/conditions.js';

/** Conditions by type; one that is undefined is left as it is. */
export type Stated = Record<string, Omit<ConditionUpdate, 'type'> | undefined>;

/** A list of conditions with some of them set. */
export const withConditions = (
  conditions: readonly RamenCondition[] | undefined,
  stated: Stated,
  now: string,
): RamenCondition[] =>
  Object.entries(stated).reduce(
    (list, [type, condition]) =>
      condition === undefined ? list : setCondition(list, { type, ...condition }, now),
    [...(conditions ?? [])] as Condition[],
  );

const WORD = /^[A-Za-z]\w{0,199}$/;
const MAX_CONDITIONS = 30;
const MAX_MESSAGE = 1000;

/** A time as the API server takes it; undefined for anything else. */
export function timeOf(value: unknown): string | undefined {
  const ms = typeof value === 'string' && /^\d{4}-/.test(value) ? Date.parse(value) : Number.NaN;
  return Number.isNaN(ms) ? undefined : new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
}

/** Conditions of a managed cluster in a form that the hub's schema takes: one odd value must not block the whole status. */
export function wellFormed(conditions: readonly RamenCondition[], since: string): RamenCondition[] {
  const isWord = (value: unknown): boolean => typeof value === 'string' && WORD.test(value);
  const byType = new Map(conditions.filter(({ type }) => isWord(type)).map((one) => [one.type, one]));
  return [...byType.values()]
    .slice(0, MAX_CONDITIONS)
    .map(({ type, status, reason, message, lastTransitionTime, observedGeneration = -1 }) => ({
      type,
      status: status === 'True' || status === 'False' ? status : 'Unknown',
      reason: isWord(reason) ? reason : 'Unknown',
      message: typeof message === 'string' ? message.slice(0, MAX_MESSAGE) : '',
      lastTransitionTime: timeOf(lastTransitionTime) ?? since,
      ...(Number.isSafeInteger(observedGeneration) && observedGeneration >= 0 && { observedGeneration }),
    }));
}
