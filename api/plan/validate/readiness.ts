import { parseDuration } from '../../core/duration.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { MIN_READINESS_INTERVAL_MS } from '../readiness/interval.js';
import { mergeParameters, warnAboutLiteralPlaceholders } from '../template/parameters.js';
import type { DRPlanSpec } from '../types.js';
import { checkReferable } from './names.js';

/** Validates `spec.readiness` (O5.1). */
export function checkReadiness({ readiness, drill }: DRPlanSpec): Problem[] {
  if (readiness === undefined) return [];
  const { interval, maxDrillAge, params = [] } = readiness;
  const path = 'spec.readiness.params';
  const merged = mergeParameters(
    { workflow: [], execution: params },
    { at: 'start', paths: { execution: path } },
  );
  const problems = [
    ...checkReferable(params, path, 'parameter'),
    ...merged.problems,
    ...warnAboutLiteralPlaceholders(params, path),
  ];
  if (interval !== undefined && (parseDuration(interval) ?? 0) < MIN_READINESS_INTERVAL_MS) {
    const message = `is ${formatFieldValue(interval)}; must be at least 5m`;
    problems.push(error('spec.readiness.interval', 'InvalidField', message));
  }
  if (maxDrillAge !== undefined && parseDuration(maxDrillAge) === 0) {
    const message = `is ${formatFieldValue(maxDrillAge)}; must be a duration above zero, such as 720h`;
    problems.push(error('spec.readiness.maxDrillAge', 'InvalidField', message));
  }
  if (maxDrillAge !== undefined && drill === undefined) {
    const message = 'counts only fenced drills, which need spec.drill; add it, or remove this field';
    problems.push(warning('spec.readiness.maxDrillAge', 'SuspectField', message));
  }
  return problems;
}
