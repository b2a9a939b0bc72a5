/** Validates the inputs of an operation. The dialog and the server apply the same rules. */
import { isObject } from '../../api/core/json.js';
import type { ViewField, ViewInput, ViewInputs, ViewStep } from '../../api/core/view/model.js';
import { ALLOWED_VALUES, coerceParameter } from '../../api/plan/template/parameter-types.js';

export interface InvalidInput {
  name: string;
  /** For a `params` input, the name of the field. */
  field?: string | undefined;
  /** What the value must be. */
  expected: string;
}

/** Identifies an input, or a field of one. */
export const toFieldKey = ({ name, field }: Pick<InvalidInput, 'name' | 'field'>): string =>
  field === undefined ? name : `${name}.${field}`;

/** Lists the inputs whose values are missing or not allowed. */
export function listInvalidInputs(
  inputs: readonly ViewInput[],
  values: ViewInputs,
  steps: readonly ViewStep[] = [],
): InvalidInput[] {
  const unknown = Object.keys(values).filter((key) => !inputs.some(({ name }) => name === key));
  return [
    ...unknown.map((name) => ({ name, expected: 'absent' })),
    ...inputs.flatMap((input) => {
      const { name } = input;
      const value = values[name];
      const expected =
        value === undefined && !input.isRequired ? undefined : describeMismatch(input, value, steps);
      if (expected !== undefined) return { name, expected };
      const pairs = new Map(Object.entries(isObject(value) ? value : {}));
      return (input.type === 'params' ? (input.fields ?? []) : []).flatMap((field) => {
        const wanted = describeFieldMismatch(field, pairs.get(field.name));
        return wanted === undefined ? [] : { name, field: field.name, expected: wanted };
      });
    }),
  ];
}

/** Only its approvers can pass an approval. */
export const isStepChoice = (input: ViewInput, { level, type, phase }: ViewStep): boolean =>
  input.type === 'step' && level === 'action' && type !== 'Approval' && phase === input.phase;

/** These inputs record that the user agrees, and why. A check or a preview does not need them. */
export const isConsent = (input: ViewInput): boolean =>
  input.name === 'reason' ||
  input.type === 'confirmation' ||
  (input.type === 'acknowledgements' && input.isRequired && !isPerChoice(input));

/** Each choice is a consent of its own, which changes what is written. */
export const isPerChoice = (input: ViewInput): boolean =>
  input.type === 'acknowledgements' && input.isPerChoice === true;

const NOT_EMPTY = 'text that is not empty';

function describeFieldMismatch(field: ViewField, value: string | undefined): string | undefined {
  const { type, isRequired, choices } = field;
  const allowed =
    choices === undefined
      ? type === 'string'
        ? NOT_EMPTY
        : ALLOWED_VALUES[type]
      : `one of ${choices.join(', ')}`;
  if (value === undefined)
    return isRequired && (field.default ?? field.source) === undefined ? allowed : undefined;
  const isAllowed = choices?.includes(value) ?? coerceParameter(value, type) !== undefined;
  return isAllowed && !(isRequired && value === '') ? undefined : allowed;
}

function describeMismatch(input: ViewInput, value: unknown, steps: readonly ViewStep[]): string | undefined {
  switch (input.type) {
    case 'text':
      return typeof value === 'string' && value.trim() !== '' ? undefined : NOT_EMPTY;
    case 'confirmation':
      return value === input.expected ? undefined : JSON.stringify(input.expected);
    case 'params':
      return isObject(value) && Object.entries(value).every(([key, each]) => key && typeof each === 'string')
        ? undefined
        : 'pairs of a name and a value';
    case 'step':
      return steps.some((step) => step.id === value && isStepChoice(input, step))
        ? undefined
        : `an action that is ${input.phase}`;
    case 'choice': {
      const allowed = input.choices.map((choice) => choice.value);
      return allowed.some((each) => each === value) ? undefined : `one of ${allowed.join(', ')}`;
    }
    case 'acknowledgements': {
      const allowed: unknown[] = input.choices.map((choice) => choice.value);
      const given: unknown[] = Array.isArray(value) ? value : [];
      const isComplete =
        !input.isRequired ||
        (isPerChoice(input) ? given.length > 0 : allowed.every((each) => given.includes(each)));
      return Array.isArray(value) && isComplete && given.every((each) => allowed.includes(each))
        ? undefined
        : `a list of ${allowed.join(', ')}`;
    }
  }
}
