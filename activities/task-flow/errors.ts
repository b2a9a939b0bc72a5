/** Classifies errors: which ones count as task failures (F3.5). */
import { errorMessage } from '../../api/core/errors.js';
import { truncateWithEllipsis } from '../../api/core/text.js';
import { failed, TaskError } from '../../api/task-flow/outcomes.js';
import { KubeError } from '../../kube/error.js';
import type { FlowReply } from '../../workflows/task-flow/contract.js';

const MAX_MESSAGE = 600;
const MAX_VALUE_BYTES = 16 * 1024;
const TRANSIENT_CODES: ReadonlySet<number> = new Set([401, 408, 409, 425, 429]);

/** Truncates a message so that it fits in the workflow history and the status. */
export const truncateFlowMessage = (message: string): string => truncateWithEllipsis(message, MAX_MESSAGE);

/** Converts an exception into a reply to the workflow. */
export function errorToFlowReply(error: unknown): FlowReply {
  const message = truncateFlowMessage(errorMessage(error));
  if (error instanceof TaskError) return { kind: error.kind, reason: error.reason, message };
  if (!(error instanceof KubeError)) return { kind: 'failed', reason: 'Error', message };
  if (error.code === 0) return { kind: 'stalled', reason: 'ApiServerUnavailable', message };
  if (error.code >= 500 || TRANSIENT_CODES.has(error.code))
    return { kind: 'transient', reason: 'Retrying', message };
  return { kind: 'failed', reason: error.reason, message };
}

/**
 * Checks the size of a value that is recorded in the workflow history.
 * @throws a `TooLarge` failure
 */
export function requireBoundedSize<T>(what: string, value: T): T {
  const bytes = Buffer.byteLength(JSON.stringify(value) ?? '');
  if (bytes > MAX_VALUE_BYTES)
    throw failed('TooLarge', `${what} is ${bytes} bytes as JSON; at most ${MAX_VALUE_BYTES} are allowed`);
  return value;
}
