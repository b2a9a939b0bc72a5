/** Reads what went wrong from a failed connection, or from the API server's response. */
import type { Dispatcher } from 'undici';
import { redactEchoedValues } from './echo.js';
import { KubeError, type StatusDetails } from './error.js';

/** The reason for a 404 that refers to a path and not to an object. */
export const UNKNOWN_PATH = 'UnknownPath';

/** Returns the innermost message of a network error, which undici wraps. */
export function innermostMessage(error: unknown): string {
  if (error instanceof AggregateError && error.errors.length > 0) return innermostMessage(error.errors[0]);
  if (error instanceof Error)
    return error.cause instanceof Error ? innermostMessage(error.cause) : error.message;
  return String(error);
}

export function parseStatusError(
  text: string,
  response: Pick<Dispatcher.ResponseData, 'statusCode' | 'headers'>,
  raw: { method: string; path: string },
): KubeError {
  let status: { message?: string; reason?: string; details?: StatusDetails } = {};
  try {
    status = JSON.parse(text) as typeof status;
  } catch {
    status = { message: text.slice(0, 500).trimEnd() };
  }
  const seconds = Number(response.headers['retry-after']);
  const message = status.message || `${raw.method} ${raw.path} returned ${response.statusCode}`;
  return new KubeError(redactEchoedValues(message), {
    code: response.statusCode,
    reason: status.reason || (response.statusCode === 404 ? UNKNOWN_PATH : `HTTP${response.statusCode}`),
    ...(Number.isFinite(seconds) && { retryAfterMs: seconds * 1000 }),
    ...(status.details !== undefined && { details: redactDetails(status.details) }),
  });
}

const redactDetails = ({ causes, ...details }: StatusDetails): StatusDetails => ({
  ...details,
  ...(causes !== undefined && {
    causes: causes.map(({ message, ...cause }) => ({
      ...cause,
      ...(message !== undefined && { message: redactEchoedValues(message) }),
    })),
  }),
});
