import { z } from 'zod';
import { blockOf, rollbackOf } from '../actions/action-defaults.js';
import { ACTIONS, findDescriptor } from '../actions/table.js';
import type { ActionDescriptor } from '../actions/descriptor.js';
import { findPlaceholders } from '../template/placeholders.js';
import type { Problem } from '../../core/problem.js';
import { actionOutputsSchema } from '../schema/stage-status.js';
import type { Action } from '../types.js';
import { error } from '../../core/schemas/fields.js';
import { collectStrings } from './sample.js';

/** The outputs that only some action types have. Several types can declare the same one. */
const TYPE_SPECIFIC: ReadonlySet<string> = new Set(
  Object.values<ActionDescriptor>(ACTIONS).flatMap(({ outputs = {} }) => Object.keys(outputs)),
);

/**
 * Reports `UndefinedOutput` for placeholders of outputs that an action can never have: misspelled ones and those of
 * another type. Skips placeholders with a default, and those that refer to a nonexistent action, which the reference
 * check reports.
 */
export function checkOutputFields(actions: readonly Action[], path: string): Problem[] {
  const types = new Map(actions.map((action) => [action.name, action.type]));
  const places = actions.flatMap((action, index) => {
    const rollback = rollbackOf(action);
    return [
      { step: action, where: `${path}[${index}]` },
      ...(rollback === undefined ? [] : [{ step: rollback, where: `${path}[${index}].rollback` }]),
    ];
  });
  return places.flatMap(({ step, where }) => {
    const field = findDescriptor(step.type)?.field;
    if (field === undefined) return [];
    const found = collectStrings(blockOf(step)).flatMap((text) => findPlaceholders(text).placeholders);
    return found.flatMap(({ reference, fallback, text }): Problem[] => {
      if (reference.kind !== 'output' || fallback !== undefined) return [];
      const type = types.get(reference.action);
      const fault = type === undefined ? undefined : findOutputPathProblem(reference.path, type);
      return fault === undefined ? [] : [error(`${where}.${field}`, 'UndefinedOutput', `${text}: ${fault}`)];
    });
  });
}

function findOutputPathProblem(path: readonly string[], type: string): string | undefined {
  const [first = '', ...rest] = path;
  if (first === 'phase') return rest.length === 0 ? undefined : 'phase is a string and has no fields';
  // A declared output can have any shape. Its name is checked against the declarations.
  if (first === 'secrets' || (first === 'values' && rest.length > 0)) return undefined;
  if (first === 'values') return 'output "values" is a map; select a declared output, as in values.NAME';
  const own = findDescriptor(type)?.outputs ?? {};
  const isAvailable = (name: string): boolean =>
    name !== 'keptValues' &&
    name !== 'secretOutputsIn' &&
    (!TYPE_SPECIFIC.has(name) || Object.hasOwn(own, name));
  const known = Object.keys(actionOutputsSchema.shape).filter(isAvailable);
  if (!Object.hasOwn(actionOutputsSchema.shape, first) || !isAvailable(first)) {
    const hint = known.includes('values') ? `; a declared output is values.${first}` : '';
    return `an action of type ${type} has no output "${first}"; it has ${['phase', ...known].join(', ')}${hint}`;
  }
  return checkPathInSchema(
    actionOutputsSchema.shape[first as keyof typeof actionOutputsSchema.shape],
    rest,
    first,
  );
}

/** Checks a path under an output against the output's schema, and returns the problem, if any. */
function checkPathInSchema(schema: unknown, path: readonly string[], at: string): string | undefined {
  const bare = schema instanceof z.ZodOptional ? (schema.unwrap() as unknown) : schema;
  const [key, ...rest] = path;
  if (bare instanceof z.ZodObject) {
    const fields = Object.keys(bare.shape);
    if (key === undefined) return `output "${at}" is not a single value; use one of ${fields.join(', ')}`;
    if (!fields.includes(key)) return `output "${at}" has no field "${key}"; it has ${fields.join(', ')}`;
    return checkPathInSchema(bare.shape[key], rest, `${at}.${key}`);
  }
  if (bare instanceof z.ZodArray) {
    if (key === undefined || !/^[0-9]+$/.test(key)) {
      return `output "${at}" is a list; select an entry by index, as in ${at}.0.name`;
    }
    return checkPathInSchema(bare.element, rest, `${at}.${key}`);
  }
  if (bare instanceof z.ZodRecord) {
    if (key === undefined) return `output "${at}" is a map; select a key, as in ${at}.NAME`;
    return checkPathInSchema(bare.valueType, rest, `${at}.${key}`);
  }
  return key === undefined ? undefined : `output "${at}" is a single value and has no field "${key}"`;
}
