/** Turns the outputs of earlier stages into the parameters of an action (S12.2, S12.3). */
import { formatFieldValue } from '../../core/schemas/fields.js';
import { isHiddenValue } from '../snapshot/hidden-values.js';
import type { ActionBody, PassedParameter, PassedValues } from '../snapshot/run.js';
import { ALLOWED_VALUES, coerceParameter } from '../template/parameter-types.js';
import { collectActionReferences } from '../template/references.js';
import type { Scalar } from '../types.js';

interface ResolvedParams {
  params: ActionBody['params'];
  untyped: string[] | undefined;
  /** `isAbsent`: the source is known to have no value, which a condition may test. */
  problems: { message: string; isAbsent: boolean }[];
}

/** @param body with the changes of retries, which take precedence */
export function resolvePassedParams(body: ActionBody, values: PassedValues = {}): ResolvedParams {
  const resolved: ResolvedParams = { params: body.params, untyped: body.untyped, problems: [] };
  for (const [name, rule] of Object.entries(body.passed ?? {})) {
    if (rule.type === undefined) resolved.untyped = [...(resolved.untyped ?? []), name];
    // Only the bridge meets a reference, and it renders no field that reads one.
    if (Object.hasOwn(body.params, name) || isHiddenValue(values[name]?.value)) continue;
    const found = convertPassedValue(rule, Object.hasOwn(values, name) ? values[name] : undefined);
    if (found.kind === 'value') resolved.params = { ...resolved.params, [name]: found.value };
    else if (found.kind === 'unusable' || needsPassedValue(body, name))
      resolved.problems.push({
        message: `parameter "${name}" takes ${describeStageOutput(rule.from)}, which ${found.why}`,
        isAbsent: found.kind === 'absent',
      });
  }
  return resolved;
}

const describeStageOutput = ({ stage, action, name }: PassedParameter['from']): string =>
  `output "${name}" of action "${action}" in stage "${stage}"`;

/** The rollback counts too, so that an action does not start if it could not be undone. */
export const needsPassedValue = ({ action, passed }: ActionBody, name: string): boolean =>
  passed?.[name]?.default === undefined &&
  (passed?.[name]?.required === true ||
    collectActionReferences(action, '').some(({ requiredParams }) => requiredParams.has(name)));

export function convertPassedValue(
  { type = 'string', default: fallback, required }: PassedParameter,
  output: PassedValues[string] | undefined,
): { kind: 'value'; value: Scalar } | { kind: 'absent' | 'unusable'; why: string } {
  if (output === undefined)
    return {
      kind: 'unusable',
      why: 'is unknown, because the result of that action was lost; continue the run, or set the parameter in a revert',
    };
  const given = output.value === '' ? (fallback ?? '') : (output.value ?? fallback);
  if (given === undefined)
    return {
      kind: 'absent',
      why: 'has no value, because it is null or that action did not succeed; add a default beside valueFrom, or a condition',
    };
  if (given === '' && required === true)
    return { kind: 'unusable', why: 'is empty; the parameter is required' };
  const value = typeof given === 'object' ? undefined : coerceParameter(given as Scalar, type);
  return value === undefined
    ? { kind: 'unusable', why: `is ${formatFieldValue(given)}; it must be ${ALLOWED_VALUES[type]}` }
    : { kind: 'value', value };
}
