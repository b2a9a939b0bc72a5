/**
 * A targeted plan skips an output that depends on no target, such as one that only repeats a variable. Later steps and
 * other workspaces would then read its old value. A saved plan contains the state that it started from and applies on
 * top of that, so the new values go into the runner's copy of the state while it plans (T14.10).
 */
import { createReadStream } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { createJsonPathReader } from '../../../api/terraform/json/paths.js';
import { readJsonValues } from '../../../api/terraform/json/values.js';
import { statePaths } from '../../../shared/terraform/operation/local-backend.js';
import type { OperationContext, ReadyEngine } from './context.js';

/** @returns undefined if the operation's plan does not have the value and the type of each output */
export async function withPlannedOutputs<T>(
  { paths, order }: OperationContext,
  { folder }: ReadyEngine,
  names: readonly string[],
  plan: () => Promise<T>,
): Promise<T | undefined> {
  const { file } = statePaths(folder, order.operation.options);
  const outputs = await readEntries(file, ['outputs']);
  // Both formats have the fields value, type and sensitive.
  const planned = await readEntries(paths.planJson, ['planned_values', 'outputs']);
  for (const name of names) {
    const json = planned.get(name) ?? '{}';
    const entry = JSON.parse(json) as object;
    if (!('value' in entry && 'type' in entry)) return undefined;
    outputs.set(name, json);
  }
  const state = await readFile(file);
  let span: { start: number; end: number } | undefined;
  createJsonPathReader({ outputs: ['outputs'] }, (found) => (span = found)).push(state);
  if (span === undefined) return undefined;
  const text = `{${[...outputs].map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(',')}}`;
  await writeFile(file, [state.subarray(0, span.start), text, state.subarray(span.end)]);
  try {
    return await plan();
  } finally {
    await writeFile(file, state);
  }
}

/** Keeps each value as text, so that large numbers stay intact. */
async function readEntries(file: string, path: readonly string[]): Promise<Map<string, string>> {
  const entries = new Map<string, string>();
  await readJsonValues(createReadStream(file), { entry: [...path, '{}'] }, ({ at, json }) => {
    entries.set(String(at[0]), json);
  });
  return entries;
}
