/** Validation shared by the Clusternet action types. */
import { isObject } from '../../core/json.js';
import type { Problem } from '../../core/problem.js';
import { renderDocuments } from '../template/render.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { isTemplated, tryRenderSample } from './sample.js';

/** Only later Clusternet releases support the two field types. */
const OVERRIDE_TYPES = ['JSONPatch', 'MergePatch', 'Helm', 'FieldJSONPatch', 'FieldMergePatch'];
const SELECTOR_OPERATORS = ['In', 'NotIn', 'Exists', 'DoesNotExist'];

/** Rejects flat fields next to a nested `spec`, because it would be ambiguous which one applies. */
export function checkFlatOrNested(block: object, flat: readonly string[], path: string): Problem[] {
  const fields = block as Record<string, unknown>;
  const used = flat.filter((field) => fields[field] !== undefined);
  if (fields.spec === undefined || used.length === 0) return [];
  const message = `cannot be combined with ${used.join(', ')}; move all fields into spec, or remove spec`;
  return [error(`${path}.spec`, 'AmbiguousBody', message)];
}

/** Validates the body of a Localization or Globalization. */
export function checkOverrideBody(
  body: Record<string, unknown>,
  written: string | undefined,
  path: string,
): Problem[] {
  const operation = written || 'Create';
  const problems: Problem[] = [];
  if (operation === 'Create' && !isObject(body.feed)) {
    const message = `is ${formatFieldValue(body.feed)}; operation Create needs the resource to override`;
    problems.push(error(`${path}.feed`, 'InvalidField', message));
  }
  if (body.overridePolicy === 'ApplyLater') {
    problems.push(
      warning(
        `${path}.overridePolicy`,
        'ApplyLater',
        'is ApplyLater: running workloads are not changed until their source is redeployed; use ApplyNow for a failover',
      ),
    );
  }
  if (operation === 'Delete') return problems;
  return [...problems, ...checkOverrides(body.overrides, `${path}.overrides`)];
}

function checkOverrides(overrides: unknown, path: string): Problem[] {
  if (overrides === undefined) return [];
  if (!Array.isArray(overrides))
    return [error(path, 'InvalidField', `is ${formatFieldValue(overrides)}; must be a list`)];
  return (overrides as unknown[]).flatMap((override, index) => {
    const where = `${path}[${index}]`;
    if (!isObject(override))
      return [error(where, 'InvalidField', `is ${formatFieldValue(override)}; must be an object`)];
    return checkOverride(override, where);
  });
}

function checkOverride(override: Record<string, unknown>, path: string): Problem[] {
  const { type, value } = override;
  const problems: Problem[] = [];
  const isTemplatedType = typeof type === 'string' && isTemplated(type);
  if (typeof type !== 'string' || (!isTemplatedType && !OVERRIDE_TYPES.includes(type))) {
    problems.push(
      error(
        `${path}.type`,
        'InvalidField',
        `is ${formatFieldValue(type)}; must be one of ${OVERRIDE_TYPES.join(', ')}`,
      ),
    );
  }
  if (override.overrideChart !== undefined && type !== 'Helm' && !isTemplatedType) {
    problems.push(warning(`${path}.overrideChart`, 'IgnoredField', 'applies only to type Helm'));
  }
  if (typeof value !== 'string') {
    problems.push(
      error(
        `${path}.value`,
        'InvalidField',
        `is ${formatFieldValue(value)}; must be a string of YAML or JSON`,
      ),
    );
    return problems;
  }
  const sample = tryRenderSample(`${path}.value`, [value], (scope) => renderDocuments(value, scope));
  if ('problems' in sample) return [...problems, ...sample.problems];
  const [content, ...more] = sample.value;
  const wantsList = type === 'JSONPatch' || type === 'FieldJSONPatch';
  const fits = wantsList ? Array.isArray(content) : isObject(content);
  if (typeof type === 'string' && OVERRIDE_TYPES.includes(type)) {
    if (!fits || more.length > 0) {
      const wanted = wantsList ? 'a list of operations' : 'a map';
      problems.push(
        error(
          `${path}.value`,
          'InvalidOverride',
          `contains ${formatFieldValue(content)}; ${type} needs ${wanted}, so Clusternet would deploy nothing to the cluster`,
        ),
      );
    }
  }
  return problems;
}

/** Validates a cluster label selector. */
export function checkAffinity(affinity: unknown, path: string): Problem[] {
  if (!isObject(affinity)) {
    return [
      error(path, 'InvalidField', `is ${formatFieldValue(affinity)}; must be a cluster label selector`),
    ];
  }
  const { matchLabels, matchExpressions } = affinity;
  const isEmpty = (value: unknown): boolean =>
    value === undefined || value === null || Object.keys(value).length === 0;
  if (isEmpty(matchLabels) && isEmpty(matchExpressions)) {
    return [
      warning(path, 'SelectsAllClusters', 'is {}, which selects every cluster; add labels to narrow it'),
    ];
  }
  return checkSelector(matchLabels, matchExpressions, path);
}

function checkSelector(matchLabels: unknown, matchExpressions: unknown, path: string): Problem[] {
  const problems: Problem[] = [];
  if (!isAbsent(matchLabels) && !(isObject(matchLabels) && Object.values(matchLabels).every(isString))) {
    problems.push(
      error(
        `${path}.matchLabels`,
        'InvalidField',
        `is ${formatFieldValue(matchLabels)}; must be a map of strings`,
      ),
    );
  }
  if (isAbsent(matchExpressions)) return problems;
  if (!Array.isArray(matchExpressions)) {
    problems.push(
      error(
        `${path}.matchExpressions`,
        'InvalidField',
        `is ${formatFieldValue(matchExpressions)}; must be a list`,
      ),
    );
    return problems;
  }
  for (const [index, expression] of (matchExpressions as unknown[]).entries()) {
    const where = `${path}.matchExpressions[${index}]`;
    const { key, operator, values } = isObject(expression) ? expression : {};
    if (!isString(key))
      problems.push(
        error(`${where}.key`, 'InvalidField', `is ${formatFieldValue(key)}; must be a label key`),
      );
    if (!isString(operator) || !(isTemplated(operator) || SELECTOR_OPERATORS.includes(operator))) {
      const message = `is ${formatFieldValue(operator)}; must be one of ${SELECTOR_OPERATORS.join(', ')}`;
      problems.push(error(`${where}.operator`, 'InvalidField', message));
    }
    if ((operator === 'In' || operator === 'NotIn') && !(Array.isArray(values) && values.length > 0)) {
      problems.push(
        error(
          `${where}.values`,
          'InvalidField',
          `is ${formatFieldValue(values)}; ${operator} needs at least one value`,
        ),
      );
    }
  }
  return problems;
}

const isString = (value: unknown): value is string => typeof value === 'string';
const isAbsent = (value: unknown): boolean => value === undefined || value === null;
