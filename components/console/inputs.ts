/** Validates the inputs of an operation. The dialog and the server apply the same rules. */
import { isObject } from '../../api/core/json.js';
import type { ViewInput, ViewInputs } from '../../api/core/view/model.js';

/** Returns the first input whose value is missing or not allowed, and what it must be. */
export function findInvalidInput(
  inputs: readonly ViewInput[],
  values: ViewInputs,
): { name: string; expected: string } | undefined {
  const unknown = Object.keys(values).find((key) => !inputs.some(({ name }) => name === key));
  if (unknown !== undefined) return { name: unknown, expected: 'absent' };
  for (const input of inputs) {
    const value = values[input.name];
    if (value === undefined && !input.isRequired) continue;
    const expected = describeMismatch(input, value);
    if (expected !== undefined) return { name: input.name, expected };
  }
  return undefined;
}

function describeMismatch(input: ViewInput, value: unknown): string | undefined {
  switch (input.type) {
    case 'text':
      return typeof value === 'string' && value.trim() !== '' ? undefined : 'text that is not empty';
    case 'confirmation':
      return value === input.expected ? undefined : JSON.stringify(input.expected);
    case 'params':
      return isObject(value) && Object.entries(value).every(([key, each]) => key && typeof each === 'string')
        ? undefined
        : 'pairs of a name and a value';
    case 'choice': {
      const allowed = input.choices.map((choice) => choice.value);
      return allowed.some((each) => each === value) ? undefined : `one of ${allowed.join(', ')}`;
    }
    case 'acknowledgements': {
      const allowed: unknown[] = input.choices.map((choice) => choice.value);
      const given: unknown[] = Array.isArray(value) ? value : [];
      const isComplete = !input.isRequired || allowed.every((each) => given.includes(each));
      return Array.isArray(value) && isComplete && given.every((each) => allowed.includes(each))
        ? undefined
        : `a list of ${allowed.join(', ')}`;
    }
  }
}
