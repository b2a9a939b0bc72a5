/** Compares two states without exposing their values, which may be secrets. */
import { isObject, parseJson, textOf } from '../../../../api/core/json.js';

/** A change to one resource or output. */
export interface StateChange {
  kind: 'added' | 'removed' | 'changed';
  /** A resource address, or `output.NAME`. */
  address: string;
  /** The names of the attributes that differ. */
  attributes?: string[];
}

/** @returns undefined if either input is not a valid state */
export function diffStates(before: string, after: string): StateChange[] | undefined {
  const [oldParts, newParts] = [indexByAddress(before), indexByAddress(after)];
  if (oldParts === undefined || newParts === undefined) return undefined;
  const addresses = [...new Set([...oldParts.keys(), ...newParts.keys()])].sort();
  return addresses.flatMap((address): StateChange[] => {
    const [oldAttributes, newAttributes] = [oldParts.get(address), newParts.get(address)];
    if (oldAttributes === undefined) return [{ kind: 'added', address }];
    if (newAttributes === undefined) return [{ kind: 'removed', address }];
    const attributes = [...new Set([...Object.keys(oldAttributes), ...Object.keys(newAttributes)])]
      .filter((name) => JSON.stringify(oldAttributes[name]) !== JSON.stringify(newAttributes[name]))
      .sort();
    return attributes.length === 0 ? [] : [{ kind: 'changed', address, attributes }];
  });
}

/** Returns the attributes of each instance and output by address. Empty text counts as an empty state. */
function indexByAddress(text: string): Map<string, Record<string, unknown>> | undefined {
  const parts = new Map<string, Record<string, unknown>>();
  if (text.trim() === '') return parts;
  const state = parseJson(text);
  if (!isObject(state) || state.version !== 4) return undefined;
  for (const resource of listOf(state.resources)) {
    for (const instance of listOf(resource.instances)) {
      const { attributes, status, deposed } = instance;
      parts.set(addressOf(resource, instance), {
        ...(isObject(attributes) ? attributes : {}),
        ...(status !== undefined && { '(status)': status }),
        ...(deposed !== undefined && { '(deposed)': deposed }),
      });
    }
  }
  for (const [name, output] of Object.entries(isObject(state.outputs) ? state.outputs : {}))
    parts.set(`output.${name}`, isObject(output) ? { value: output.value } : {});
  return parts;
}

function addressOf(resource: Record<string, unknown>, instance: Record<string, unknown>): string {
  const { module, mode, type, name } = resource;
  const { index_key: index, deposed } = instance;
  const key = index === undefined ? '' : `[${JSON.stringify(index)}]`;
  return [
    ...(typeof module === 'string' ? [module] : []),
    ...(mode === 'data' ? ['data'] : []),
    textOf(type),
    `${textOf(name)}${key}${deposed === undefined ? '' : ` (deposed ${textOf(deposed)})`}`,
  ].join('.');
}

const listOf = (value: unknown): Record<string, unknown>[] =>
  (Array.isArray(value) ? (value as unknown[]) : []).filter(isObject);
