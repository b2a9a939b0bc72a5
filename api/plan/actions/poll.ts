/** The `interval` of the action types that have `until`. */
import { parseDuration } from '../../core/duration.js';
import type { Problem } from '../../core/problem.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { StepFields } from '../schema/actions/step-fields.js';

const DEFAULT_INTERVAL = '2s';
const MIN_INTERVAL_MS = 200;

interface Polling {
  until?: string | undefined;
  interval?: string | undefined;
}

export const pollIntervalOf = ({ interval = DEFAULT_INTERVAL }: Polling): number =>
  parseDuration(interval) ?? pollIntervalOf({});

export const needsUntil = (path: string): Problem =>
  error(path, 'InvalidField', 'applies only with until; add it, or remove this');

export function checkPollInterval(
  { until, interval }: Polling,
  { timeout = '' }: StepFields,
  path: string,
): Problem[] {
  const where = `${path}.interval`;
  if (until === undefined) return interval === undefined ? [] : [needsUntil(where)];
  const ms = parseDuration(interval ?? DEFAULT_INTERVAL) ?? 0;
  if (ms < MIN_INTERVAL_MS)
    return [
      error(
        where,
        'InvalidField',
        `is ${formatFieldValue(interval)}; must be a duration of at least ${MIN_INTERVAL_MS}ms`,
      ),
    ];
  return ms < (parseDuration(timeout) || Infinity)
    ? []
    : [
        warning(
          where,
          'SuspectField.timing',
          `is not shorter than the action's timeout of ${timeout}, so only one request is sent`,
        ),
      ];
}
