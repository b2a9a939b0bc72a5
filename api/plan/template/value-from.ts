/** Parameter values that are read from a cluster object (`valueFrom`, as in bcs-drplan-controller). */
import { readJsonPath } from '../../core/expressions/json-path.js';
import { findPlaceholders } from './placeholders.js';
import type { Problem } from '../../core/problem.js';
import type { Parameter } from '../schema/common.js';
import { error, warning } from '../../core/schemas/fields.js';

/** The object and field that a value is read from. */
export type ManifestRef = NonNullable<NonNullable<Parameter['valueFrom']>['manifestRef']>;

/** Whether an entry's value is known only when a run starts. */
export const hasValueFrom = (entry: Parameter): boolean =>
  entry.valueFrom !== undefined && entry.valueFrom !== null;

/**
 * Validates an entry's `valueFrom`. Secrets are rejected, because parameters are stored in snapshots, statuses and
 * histories. Reports the errors `InvalidField`, `SecretRefused` and `InvalidPlaceholder` and the warning
 * `IgnoredField`.
 *
 * @param path the field path of the entry
 */
export function checkValueFrom(entry: Parameter, path: string, isInStage = false): Problem[] {
  const where = `${path}.valueFrom`;
  const problems: Problem[] = [];
  const reject = (at: string, reason: string, message: string): void =>
    void problems.push(error(at, reason, message));
  const { value, default: fallback, name, valueFrom } = entry;
  if (value !== undefined && value !== null) {
    reject(where, 'InvalidField', `parameter "${name}" has both value and valueFrom; keep one`);
  }
  if (valueFrom?.stageOutput !== undefined) {
    if (valueFrom.manifestRef !== undefined)
      reject(where, 'InvalidField', 'has both manifestRef and stageOutput; keep one');
    const message = `reads stage "${valueFrom.stageOutput.stage}", but this value is fixed before any stage runs; use stageOutput in spec.stages[].workflows[].params of a plan`;
    if (!isInStage) reject(`${where}.stageOutput`, 'UnsupportedField', message);
    return problems;
  }
  if (fallback !== undefined && fallback !== null) {
    const message = `parameter "${name}" takes its value from an object and fails if the object has none; remove the default`;
    problems.push(warning(`${path}.default`, 'IgnoredField', message));
  }
  const ref = valueFrom?.manifestRef;
  const inside = `${where}.manifestRef`;
  if (ref === undefined) {
    reject(inside, 'InvalidField', 'is missing; specify the object and the field to read');
    return problems;
  }
  if (ref.kind.toLowerCase() === 'secret') {
    const message =
      "is Secret, which is not allowed because anyone who can view a run can read its parameters; use the action's headersFrom or secretKeyRef, or mount the Secret into the Job";
    reject(`${inside}.kind`, 'SecretRefused', message);
  }
  if (isGiven(ref.name) && isGiven(ref.labelSelector)) {
    reject(`${inside}.labelSelector`, 'InvalidField', 'cannot be combined with name; keep one of them');
  }
  const jsonPath = readJsonPath(ref.jsonPath);
  if (!jsonPath.ok) reject(`${inside}.jsonPath`, 'InvalidField', jsonPath.problem);
  for (const field of ['namespace', 'name', 'labelSelector'] as const) {
    const { placeholders, problems: placeholderProblems } = findPlaceholders(ref[field] ?? '');
    problems.push(...placeholderProblems.map((problem) => ({ ...problem, path: `${inside}.${field}` })));
    if (placeholders.some(({ reference }) => reference.kind === 'output')) {
      const message = 'reads outputs, which do not exist yet: the value is looked up before any action runs';
      reject(`${inside}.${field}`, 'InvalidPlaceholder', message);
    }
  }
  return problems;
}

const isGiven = (text: string | undefined): boolean => text !== undefined && text !== '';
