/** Determines the items over which a workflow reference is repeated (S8.17). */
import { STRING_OR_NUMBER } from '../../core/expressions/cel-json.js';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import type { Scalar, WorkflowReference } from '../types.js';
import { mergeParameters } from './parameters.js';
import type { ItemParameter, ParameterLevels } from './parameters.js';

type ForEach = NonNullable<WorkflowReference['forEach']>;

const MAX_ITEM_LENGTH = 253;

/** The items of a `forEach`, or why they are not known. */
export type ForEachItems =
  | { kind: 'known'; items: Scalar[] }
  /** `itemsFrom` is looked up when the run starts. */
  | { kind: 'pending' }
  /** `itemsFrom` has no value. */
  | { kind: 'missing'; problem: Problem }
  | { kind: 'invalid'; problem: Problem };

/** @param path the field path of `forEach` */
export function resolveForEachItems(forEach: ForEach, levels: ParameterLevels, path: string): ForEachItems {
  const { param, items, itemsFrom } = forEach;
  const invalid = (at: string, message: string): ForEachItems => ({
    kind: 'invalid',
    problem: error(at, 'InvalidItems', message),
  });
  if ((items === undefined) === (itemsFrom === undefined))
    return invalid(
      path,
      `has ${items === undefined ? 'neither' : 'both'} of items and itemsFrom; set exactly one`,
    );
  if (param === 'mode' || param === itemsFrom)
    return invalid(`${path}.param`, `is "${param}", which cannot receive the item; use another parameter`);
  if (itemsFrom === undefined) {
    const why = findItemsProblem(items ?? []);
    return why === undefined ? { kind: 'known', items: items ?? [] } : invalid(`${path}.items`, why);
  }
  const where = `${path}.itemsFrom`;
  const { values, pending } = mergeParameters(levels, { at: 'plan' });
  if (pending.has(itemsFrom)) return { kind: 'pending' };
  const value = values[itemsFrom];
  if (value === undefined) {
    const message = `names parameter "${itemsFrom}", which has no value; set it in the plan, the stage or spec.params of the execution`;
    return { kind: 'missing', problem: error(where, 'MissingParameter', message) };
  }
  const parsed = parseItems(String(value));
  const why = typeof parsed === 'string' ? parsed : findItemsProblem(parsed);
  return why === undefined
    ? { kind: 'known', items: parsed as Scalar[] }
    : invalid(where, `parameter "${itemsFrom}" is ${formatFieldValue(value)}, which ${why}`);
}

/**
 * The parameter levels of each copy of a reference, as far as they are known before a run. Items that are not known
 * yet count as one copy whose item has no value.
 */
export function listCopyLevels({ forEach }: WorkflowReference, levels: ParameterLevels): ParameterLevels[] {
  if (forEach === undefined) return [levels];
  const found = resolveForEachItems(forEach, levels, '');
  const name = forEach.param;
  const items: ItemParameter[] = found.kind === 'known' ? found.items.map((value) => ({ name, value })) : [];
  return (items.length > 0 ? items : [{ name }]).map((item) => ({ ...levels, item }));
}

/** @returns the items, or why the text is not a list */
function parseItems(value: string): unknown[] | string {
  const text = value.trim();
  if (text === '') return [];
  if (!/^[[{]/.test(text)) {
    const items = text.split(',').map((item) => item.trim());
    return items.some((item) => /\s/.test(item))
      ? 'has an item with a space; separate items with commas, or use a JSON array'
      : items;
  }
  try {
    const parsed = JSON.parse(text.replace(STRING_OR_NUMBER, quoteInexactNumber)) as unknown;
    if (Array.isArray(parsed)) return parsed as unknown[];
  } catch {
    // Reported below.
  }
  return 'is not a JSON array; use one such as ["a", "b"], or a list such as a,b';
}

/** A version such as 1.10, or a long ID, keeps its digits. */
const quoteInexactNumber = (token: string): string =>
  token.startsWith('"') || String(Number(token)) === token ? token : `"${token}"`;

function findItemsProblem(items: readonly unknown[]): string | undefined {
  const seen = new Set<string>();
  for (const item of items) {
    if (typeof item !== 'string' && typeof item !== 'number' && typeof item !== 'boolean')
      return `has ${formatFieldValue(item)} as an item; an item must be a string, a number or a boolean`;
    const text = String(item);
    if (text === '') return `has an empty item; an item must have 1 to ${MAX_ITEM_LENGTH} characters`;
    if (text.length > MAX_ITEM_LENGTH)
      return `has an item of ${text.length} characters; an item must have 1 to ${MAX_ITEM_LENGTH}`;
    if (seen.has(text)) return `has the item ${formatFieldValue(item)} twice; items must be unique`;
    seen.add(text);
  }
  return undefined;
}
