import { isDeepStrictEqual } from 'node:util';
import { parseDuration } from '../../core/duration.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { MIN_READINESS_INTERVAL_MS } from '../readiness/interval.js';
import { mergeParameters, warnAboutLiteralPlaceholders } from '../template/parameters.js';
import type { DRPlanSpec } from '../types.js';
import type { Protects } from '../schema/coverage.js';
import { WORKLOAD_TYPES } from '../workloads.js';
import { checkTargetAuth } from './cloud-auth.js';
import { checkName, checkReferable, isLabel } from './names.js';
import { checkSelector } from './selector.js';

/** Validates `spec.readiness` (O5.1). */
export function checkReadiness({ readiness, drill }: DRPlanSpec): Problem[] {
  if (readiness === undefined) return [];
  const { interval, maxDrillAge, protects, params = [] } = readiness;
  const path = 'spec.readiness.params';
  const merged = mergeParameters(
    { workflow: [], execution: params },
    { at: 'start', paths: { execution: path } },
  );
  const problems = [
    ...checkReferable(params, path, 'parameter'),
    ...merged.problems,
    ...warnAboutLiteralPlaceholders(params, path),
    ...(protects === undefined ? [] : checkProtects(protects, 'spec.readiness.protects')),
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
    problems.push(warning('spec.readiness.maxDrillAge', 'SuspectField.maxDrillAge', message));
  }
  return problems;
}

function checkProtects(protects: Protects, path: string): Problem[] {
  const { namespace, selector, from, to, exclude = [] } = protects;
  const kinds = WORKLOAD_TYPES.map(({ kind }) => kind);
  const problems = [
    ...checkSelector(selector, `${path}.selector`),
    ...(['from', 'to'] as const).flatMap((side) => [
      ...checkName(
        protects[side]?.kubeconfigSecretRef.name,
        `${path}.${side}.kubeconfigSecretRef.name`,
        'subdomain',
      ),
      ...checkTargetAuth(protects[side]?.auth, `${path}.${side}.auth`),
    ]),
  ];
  if (!isLabel(namespace))
    problems.push(
      error(
        `${path}.namespace`,
        'InvalidName',
        `is ${formatFieldValue(namespace)}; must be the name of a namespace`,
      ),
    );
  if (isDeepStrictEqual(from, to))
    problems.push(
      error(
        path,
        'InvalidField',
        "names one cluster twice; set from and to, and omit one only for Drover's own cluster",
      ),
    );
  for (const [index, entry] of exclude.entries()) {
    if (kinds.some((kind) => entry.startsWith(`${kind}/`))) continue;
    const message = `is ${formatFieldValue(entry)}; must be KIND/NAME, where KIND is ${kinds.join(', ')}`;
    problems.push(error(`${path}.exclude[${index}]`, 'InvalidField', message));
  }
  return problems;
}
