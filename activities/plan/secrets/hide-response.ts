/** Keeps a response's body and the outputs computed from it out of status and Temporal (S8.4). */
import { changesNothing } from '../../../api/plan/actions/action-defaults.js';
import { withBodyExcerpt } from '../../../api/plan/snapshot/body-excerpt.js';
import { toHiddenValue } from '../../../api/plan/snapshot/hidden-values.js';
import { BODY_PATH } from '../../../api/plan/snapshot/response-reads.js';
import type { ActionOutputs } from '../../../api/plan/types.js';
import { isWorkOfEarlierRelease } from '../../../workflows/plan/contract.js';
import type { Attempt, AttemptResult } from '../attempt/handler.js';
import { redactFailureText } from './failure-text.js';
import { findResponseOrigin } from './response-hosts.js';

export const hidesResponse = ({ action, task }: Pick<Attempt, 'action' | 'task'>): boolean =>
  action.type === 'HTTP' && action.http?.sensitive !== false && !isWorkOfEarlierRelease(task.run);

export const isSuccessStatus = (status: number): boolean => status >= 200 && status <= 299;

/** Removes the body of a success, and redacts that of a failure. */
export function withoutResponseBody(
  result: AttemptResult,
  { redactHidden = (text) => text }: Pick<Attempt, 'redactHidden'>,
): AttemptResult {
  const response = result.outputs?.httpResponse;
  if (response?.body === undefined) return result;
  const { statusCode } = response;
  const isSuccess =
    result.kind === 'succeeded' ||
    isSuccessStatus(statusCode) ||
    (result.kind === 'failed' && result.reason === 'OutputFailed');
  const { httpResponse } = isSuccess
    ? { httpResponse: { statusCode } }
    : withBodyExcerpt({
        httpResponse: { ...response, body: redactFailureText(redactHidden(response.body)) },
      });
  return { ...result, outputs: { ...result.outputs, httpResponse } };
}

/** Stores what later steps read, and leaves references to it in the result. */
export async function hideResponse(result: AttemptResult, attempt: Attempt): Promise<AttemptResult> {
  const { outputs } = result;
  if (outputs?.httpResponse === undefined || !hidesResponse(attempt)) return result;
  const { hidden = [], public: shown = [] } = attempt.responseReads ?? {};
  const parts = listParts(outputs);
  const pick = (paths: readonly string[]): Part[] => parts.filter(([path]) => paths.includes(path));
  const { values: _, ...bare } = withoutResponseBody(result, attempt).outputs ?? {};
  const rebuild = (more: Part[]): ActionOutputs => withParts(bare, [...pick(shown), ...more], outputs);
  const stored = pick(hidden);
  if (stored.length === 0) return { ...result, outputs: rebuild([]) };

  const origin = findResponseOrigin(attempt);
  const saved = await attempt.stores?.secretOutputs.saveResponse(Object.fromEntries(stored), origin, attempt);
  if (saved !== undefined && 'id' in saved) {
    const references = stored.map(([path]): Part => [path, toHiddenValue(saved.id)]);
    return { ...result, outputs: { ...rebuild(references), secretOutputsIn: saved.name } };
  }
  const message = `${result.message ?? 'no result'}; what later steps read of the response cannot be stored in a Secret: ${saved?.why}`;
  // The mark makes a step that reads the body fail, even if its placeholder has a default.
  const httpResponse = { statusCode: outputs.httpResponse.statusCode, truncated: true };
  const lost = { message, outputs: { ...rebuild([]), httpResponse } };
  const effect = changesNothing(attempt.action) ? 'None' : 'Done';
  return result.kind === 'succeeded'
    ? { kind: 'failed', reason: 'OutputFailed', effect, ...lost }
    : { ...result, ...lost };
}

type Part = [path: string, value: unknown];

const VALUES = 'values.';

const listParts = ({ httpResponse, values = {} }: ActionOutputs): Part[] => [
  ...(httpResponse?.body === undefined ? [] : [[BODY_PATH, httpResponse.body] satisfies Part]),
  ...Object.entries(values).map(([name, value]): Part => [VALUES + name, value]),
];

function withParts(bare: ActionOutputs, parts: Part[], { httpResponse }: ActionOutputs): ActionOutputs {
  const outputs = { ...bare };
  for (const [path, value] of parts) {
    if (path !== BODY_PATH) outputs.values = { ...outputs.values, [path.slice(VALUES.length)]: value };
    else if (httpResponse !== undefined) outputs.httpResponse = { ...httpResponse, body: value as string };
  }
  return outputs;
}
