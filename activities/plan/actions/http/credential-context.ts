/** Reads the Secrets that `http.tls` and `http.auth` refer to. */
import type { createSecretRedactor } from '../../../../api/core/redact.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { PermanentFailure } from '../../../core/attempt-failure.js';
import { openSecret } from '../../../core/secrets.js';
import type { OpenedSecret } from '../../../core/secrets.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt } from '../../attempt/handler.js';
import { secretReaderOf } from '../../secrets/action-secrets.js';

export interface CredentialContext {
  /** The URL of the action's request. */
  url: URL;
  attempt: Attempt;
  /** Collects the values that must not be reported. */
  secrets: ReturnType<typeof createSecretRedactor>;
}

/**
 * Opens a Secret with the action's identity. It must allow the request's host (S8.12).
 *
 * @param field the field that refers to it
 * @param otherHosts further hosts that it must allow
 */
export function openCredentialSecret(
  { name }: { name: string },
  field: string,
  { url, attempt }: CredentialContext,
  otherHosts: readonly string[] = [],
): Promise<OpenedSecret | PermanentFailure> {
  const reader = secretReaderOf(attempt);
  return openSecret(renderString(name, attempt.scope), `referenced by ${field}`, reader, [
    url.hostname,
    ...otherHosts,
  ]);
}

/** Returns the values of keys that a Secret must have. */
export function requireKeys<Key extends string>(
  secret: OpenedSecret,
  keys: readonly Key[],
): { values: Record<Key, string> } | PermanentFailure {
  const missing = keys.find((key) => secret.find(key) === undefined);
  if (missing !== undefined) return secret.missing(missing);
  return { values: Object.fromEntries(keys.map((key) => [key, secret.find(key)])) as Record<Key, string> };
}

export const invalidCredentials = (message: string): PermanentFailure =>
  refuseAction('InvalidCredentials', message);
