import { createSecretRedactor } from '../../../../api/core/redact.js';
import type { Redactor } from '../../../../api/core/redact.js';
import {
  isHostOf,
  renderBody,
  renderHeaderValue,
  renderString,
} from '../../../../api/plan/template/render.js';
import { checkJsonBody } from '../../../../api/plan/template/render-body.js';
import { parseTemplate } from '../../../../api/plan/template/render-scope.js';
import type { HTTPAction } from '../../../../api/plan/types.js';
import { refuseAction } from '../../attempt/failure.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { refusesMistakes } from '../../attempt/mistakes.js';
import { checkHeaderName } from '../../../core/header-names.js';
import { readSecretKey } from '../../../core/secrets.js';
import type { SecretKey } from '../../../core/secrets.js';
import { describeUnsafePoll, POLLED_METHODS } from '../../../../api/plan/actions/http.js';
import { readActionSecrets, secretReaderOf } from '../../secrets/action-secrets.js';
import type { CredentialContext } from './credential-context.js';
import { createAuthorizer } from './http-auth.js';
import type { HttpRequest } from './http-send.js';
import { renderRoute } from './http-service.js';
import { readTlsOptions } from './http-tls.js';
import type { TokenCache } from './oauth2.js';
import { checkSentResponses } from '../../secrets/response-hosts.js';

type Failed = Extract<AttemptResult, { kind: 'failed' }>;

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'];
/**
 * Builds the request of an HTTP action: renders its templates and reads its credentials from Secrets with the action's
 * identity. Adds `Idempotency-Key` unless the action sets its own (S3.7).
 *
 * @throws RenderError for bad placeholders; KubeError if a Secret cannot be read
 */
export async function buildHttpRequest(
  http: HTTPAction,
  attempt: Attempt,
  tokens: TokenCache,
): Promise<{ request: HttpRequest; redact: Redactor } | Failed> {
  const { scope } = attempt;
  const method = renderString(http.method || 'GET', scope)
    .trim()
    .toUpperCase();
  if (!METHODS.includes(method)) {
    return refuseAction(
      'InvalidMethod',
      `http.method is ${JSON.stringify(method)}; must be one of ${METHODS.join(', ')}`,
    );
  }
  if (http.until !== undefined && http.pollUnsafe !== true && !POLLED_METHODS.includes(method))
    return refuseAction('InvalidMethod', `http.until ${describeUnsafePoll(method)}`);
  const { url, openTunnel } = renderRoute(http, attempt, tokens.egress);
  // A fragment is never sent.
  url.hash = '';
  const secrets = createSecretRedactor();
  const withSecrets = await readActionSecrets([http.headers, http.body], url.hostname, attempt, secrets);
  if ('kind' in withSecrets) return withSecrets;
  const misdirected = await checkSentResponses(http, url.hostname, attempt);
  if (misdirected !== undefined) return misdirected;

  const headers = new Map<string, string>();
  for (const [name, value] of Object.entries(http.headers ?? {})) {
    const refused = checkName(name);
    if (refused !== undefined) return refused;
    headers.set(name.toLowerCase(), renderHeaderValue(value, withSecrets, name));
  }

  const own = await readSecretHeaders(http.headersFrom ?? [], url, attempt, secrets);
  if ('kind' in own) return own;
  for (const [name, value] of own.headers) headers.set(name, value);
  const otherHost = checkHostHeader(headers, url);
  if (otherHost !== undefined) return otherHost;
  const ownHeaders = new Set(headers.keys());
  if (!headers.has('user-agent')) headers.set('user-agent', 'drover');
  if (!headers.has('idempotency-key')) headers.set('idempotency-key', attempt.key);

  const body =
    http.body === undefined || http.body === ''
      ? undefined
      : renderBody(http.body, withSecrets, headers.get('content-type'), http.escape);
  // Rendering has checked a body with placeholders.
  if (body !== undefined && body === http.body && refusesMistakes(attempt)) {
    const notJson = checkJsonBody(parseTemplate(body, withSecrets), headers.get('content-type'));
    if (notJson !== undefined) return refuseAction('InvalidBody', `the body ${notJson}`);
  }
  const plain = {
    method,
    url,
    openTunnel,
    headers,
    ownHeaders,
    body,
    insecure: http.insecureSkipVerify === true,
  };
  const request = await withCredentials(plain, http, { url, attempt, secrets }, tokens);
  return 'kind' in request ? request : { request, redact: secrets.redact };
}

async function withCredentials(
  plain: HttpRequest,
  http: HTTPAction,
  context: CredentialContext,
  tokens: TokenCache,
): Promise<HttpRequest | Failed> {
  const tls = http.tls && (await readTlsOptions(http.tls, context));
  if (tls !== undefined && 'kind' in tls) return tls;
  const request = { ...plain, tls };
  const auth = http.auth && (await createAuthorizer(http.auth, request, context, tokens));
  return auth !== undefined && 'kind' in auth ? auth : { ...request, auth };
}

/**
 * Reads the Secret-backed headers for a request to `url`, keyed by lowercase name. Adds their values to `secrets` for
 * redaction.
 */
export async function readSecretHeaders(
  sources: NonNullable<HTTPAction['headersFrom']>,
  url: URL,
  attempt: Attempt,
  secrets: Pick<ReturnType<typeof createSecretRedactor>, 'add'>,
): Promise<{ headers: Map<string, string> } | Failed> {
  const headers = new Map<string, string>();
  for (const source of sources) {
    const refused = checkName(source.name);
    if (refused !== undefined) return refused;
    const value = await readSecret(source.secretKeyRef, source.name, url, attempt);
    if (typeof value !== 'string') return value;
    secrets.add(value);
    headers.set(source.name.toLowerCase(), (source.prefix ?? '') + value);
  }
  return { headers };
}

function checkName(name: string): Failed | undefined {
  switch (checkHeaderName(name)) {
    case 'NoName':
      return refuseAction(
        'InvalidHeader',
        `header name ${JSON.stringify(name)} is not allowed; use letters, digits and "-"`,
      );
    case 'Framing':
      return refuseAction(
        'InvalidHeader',
        `header ${name} is set automatically by the HTTP client; remove it from http.headers`,
      );
    case undefined:
      return undefined;
  }
}

/** The HTTP client sets `Host` itself. A header that names a different host would bypass all host checks. */
function checkHostHeader(headers: Map<string, string>, url: URL): Failed | undefined {
  const host = headers.get('host');
  if (host === undefined) return undefined;
  headers.delete('host');
  return isHostOf(host, url.href)
    ? undefined
    : refuseAction(
        'InvalidHeader',
        `header Host differs from ${url.host}, the host of http.url; remove the header, and put the intended host in http.url`,
      );
}

async function readSecret(
  ref: SecretKey,
  header: string,
  url: URL,
  attempt: Attempt,
): Promise<string | Failed> {
  const { namespace } = attempt.task.run.plan;
  const read = await readSecretKey(ref, `referenced by header ${header}`, {
    ...secretReaderOf(attempt),
    host: url.hostname,
  });
  if ('kind' in read) return read;
  if (!/^[\t\x20-\x7e\x80-\xff]*$/.test(read.text)) {
    return refuseAction(
      'InvalidHeader',
      `key "${ref.key}" of Secret ${namespace}/${ref.name} contains characters that are invalid in header ${header} (line breaks or characters outside Latin-1)`,
    );
  }
  return read.text;
}
