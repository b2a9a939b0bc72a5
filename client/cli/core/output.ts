import type { OutputFormat } from './output-format.js';
import type { Terminal } from './terminal.js';

/** Writes a complete value to standard output in a machine-readable format. */
export async function printValue(terminal: Terminal, value: unknown, format: OutputFormat): Promise<void> {
  if (format === 'json') {
    terminal.out(JSON.stringify(value, null, 2));
    return;
  }
  const { stringify } = await import('yaml');
  terminal.out(stringify(value, { lineWidth: 0 }).trimEnd());
}

/** Writes one value of a series, in a form that `jq` and YAML parsers read as a stream of documents. */
export async function printStreamedValue(
  terminal: Terminal,
  value: unknown,
  format: OutputFormat,
): Promise<void> {
  if (format === 'yaml') terminal.out('---');
  await printValue(terminal, value, format);
}

/** Wraps objects of any kinds in a List, as kubectl does. */
export const asList = (items: readonly unknown[]): unknown => ({ apiVersion: 'v1', kind: 'List', items });

export function withoutManagedFields<T extends { metadata: { managedFields?: unknown } }>(object: T): T {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}
