import type { PatchOperation } from '../../../../api/core/documents/json-diff.js';

type Container = Record<string, unknown>;

/** Applies a JSON Patch to a copy. Unchanged parts keep their identity, so React can skip them. */
export function applyPatch<T>(document: T, operations: readonly PatchOperation[]): T {
  const copies = new Set<unknown>();
  const copyOnce = (value: unknown): Container => {
    const copy = copies.has(value)
      ? value
      : Array.isArray(value)
        ? [...(value as unknown[])]
        : { ...(value as object) };
    copies.add(copy);
    return copy as Container;
  };
  const root = copyOnce(document);
  for (const operation of operations) {
    const keys = operation.path
      .split('/')
      .slice(1)
      .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'));
    const last = keys.pop()!;
    const parent = keys.reduce((container, key) => (container[key] = copyOnce(container[key])), root);
    if (operation.op === 'remove') delete parent[last];
    else if (last === '-' && Array.isArray(parent)) parent.push(operation.value);
    else parent[last] = operation.value;
  }
  return root as T;
}
