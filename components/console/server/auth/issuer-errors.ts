/** Turns the errors of openid-client into text for the log. They also hold responses and claims, which must stay out of it. */
import { WWWAuthenticateChallengeError } from 'openid-client';
import { errorMessage } from '../../../../api/core/errors.js';
import { isObject } from '../../../../api/core/json.js';

export interface IssuerProblem {
  /** The OAuth error code, if the issuer sent one. */
  code: string | undefined;
  message: string;
}

const MAX_MESSAGE_LENGTH = 1000;

/** @param secrets what the request contained, because some issuers repeat it in `error_description` */
export async function readIssuerProblem(
  error: unknown,
  secrets: readonly (string | undefined)[] = [],
): Promise<IssuerProblem> {
  const { error: code, error_description: description } = await readErrorFields(error);
  const { cause } = error as { cause?: unknown };
  const status = isObject(cause) && typeof cause.status === 'number' ? `HTTP ${cause.status}` : undefined;
  const parts = [errorMessage(error), code, description, cause instanceof Error ? cause.message : status];
  let message = parts.filter((part) => typeof part === 'string' && part !== '').join(': ');
  for (const secret of secrets) if (secret) message = message.replaceAll(secret, '[redacted]');
  return { code: typeof code === 'string' ? code : undefined, message: message.slice(0, MAX_MESSAGE_LENGTH) };
}

/** The library does not read the body of a response that has a WWW-Authenticate header. */
async function readErrorFields(error: unknown): Promise<Record<string, unknown>> {
  if (!(error instanceof WWWAuthenticateChallengeError)) return error as Record<string, unknown>;
  const body: unknown = await error.response.json().catch(() => undefined);
  return { ...error.cause[0]?.parameters, ...(isObject(body) && body) };
}
