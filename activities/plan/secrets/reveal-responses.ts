/** Replaces the references in a task with the response bodies and outputs that they stand for (S8.4). */
import type { SecretRedactor } from '../../../api/core/redact.js';
import { parseHiddenValue, readsHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { BODY_PATH } from '../../../api/plan/snapshot/response-reads.js';
import type { ActionBody, OutputViews } from '../../../api/plan/snapshot/run.js';
import { RenderError } from '../../../api/plan/template/render.js';
import { collectStrings } from '../../../api/plan/validate/sample.js';
import type { ActionTask } from '../../../workflows/plan/contract/tasks.js';
import type { ResponseOrigin, ResponseSource, SecretOutputStore } from './secret-outputs.js';

const READ_MS = 20_000;
/** Shorter values, such as `ready` or `db-1`, are also ordinary words of a message. */
const MIN_REDACTED_LENGTH = 8;

/** A response that a task reads, directly or through a parameter that an earlier stage supplies. */
export type RevealedResponse = ResponseOrigin & { action: string; parameter: string | undefined };

/**
 * The result must not leave the worker.
 *
 * @param collector receives the values, which the task's messages must not quote
 * @throws RenderError, KubeError
 */
export async function revealResponses(
  task: ActionTask,
  body: Pick<ActionBody, 'passed'>,
  store: SecretOutputStore,
  collector: Pick<SecretRedactor, 'add'>,
): Promise<{ task: ActionTask; revealed: RevealedResponse[] }> {
  const revealed: RevealedResponse[] = [];
  if (!readsHiddenValue(task)) return { task, revealed };
  async function reveal<T>(value: T, source: ResponseSource, path: string, parameter?: string): Promise<T> {
    const id = parseHiddenValue(value);
    const found = id && (await store.loadResponse(source, id, AbortSignal.timeout(READ_MS)));
    if (!found) return value;
    if ('why' in found)
      throw new RenderError('SecretOutputMissing', `${path} of action "${source.action}": ${found.why}`);
    for (const text of collectStrings(found.parts[path]))
      if (text.length >= MIN_REDACTED_LENGTH) collector.add(text);
    revealed.push({ ...found.origin, action: source.action, parameter });
    return found.parts[path] as T;
  }
  const outputs: OutputViews = structuredClone(task.outputs);
  for (const [action, { httpResponse, values }] of Object.entries(outputs)) {
    if (httpResponse?.body) httpResponse.body = await reveal(httpResponse.body, { action }, BODY_PATH);
    if (!values) continue;
    for (const name of Object.keys(values))
      values[name] = await reveal(values[name], { action }, `values.${name}`);
  }
  const passed = structuredClone(task.passed);
  for (const [name, entry] of Object.entries(passed ?? {})) {
    const from = body.passed?.[name]?.from;
    if (from !== undefined)
      entry.value = await reveal(entry.value, { ...from, from }, `values.${from.name}`, name);
  }
  return { task: { ...task, outputs, passed }, revealed };
}
