/** The CLI's HTTP client for `drover-server`, used for states, locks, plans and logs. */
import { createHash } from 'node:crypto';
import { Agent, fetch } from 'undici';
import { isObject, parseJson } from '../../../../api/core/json.js';
import { CliError } from '../../core/cli-error.js';
import type { ServerAccess } from './access.js';
import { isConfidentialUrl } from '../../../../runtime/loopback.js';

/** A response with any status code. */
export interface TfServerResponse {
  status: number;
  bytes: Buffer;
  /** The parsed JSON body. Empty if the body is not a JSON object. */
  body: Record<string, unknown>;
}

/** Sends requests with one user's credentials. */
export interface TfServerClient {
  /** @throws CliError if the server is unreachable, fails, or rejects the token or its permissions */
  request(
    method: string,
    path: string,
    body?: { json: unknown } | { bytes: Buffer },
  ): Promise<TfServerResponse>;
  close(): Promise<void>;
}

/** The token is valid, but its user lacks a permission. */
export class TfAccessDenied extends CliError {}

const TIMEOUT_MS = 120_000;

/** @throws CliError if the URL would send the token over the network unencrypted */
export function createTfServerClient(
  { url, ca, token, identity }: ServerAccess,
  timeoutMs = TIMEOUT_MS,
): TfServerClient {
  const base = parseServerUrl(url);
  const agent = new Agent({ connect: { ...(ca !== undefined && { ca }) } });
  return {
    async request(method, path, body) {
      const response = await fetch(new URL(path, base), {
        method,
        dispatcher: agent,
        signal: AbortSignal.timeout(timeoutMs),
        redirect: 'error',
        headers: { authorization: `Bearer ${token}`, ...headersOf(body) },
        ...(body !== undefined && { body: 'json' in body ? JSON.stringify(body.json) : body.bytes }),
      }).catch((error: unknown) => {
        throw unreachableError(url, error);
      });
      const bytes = Buffer.from(await response.arrayBuffer());
      const value = parseJson(bytes.toString('utf8'));
      const result = { status: response.status, bytes, body: isObject(value) ? value : {} };
      if (result.status === 401 || result.status === 403 || result.status >= 500)
        throw new (result.status === 403 ? TfAccessDenied : CliError)(
          `request to drover-server failed (${result.status}): ${serverErrorMessage(result)}`,
          {
            hints:
              result.status >= 500
                ? ['run the command again to retry; see the drover-server log for details']
                : [`the request used ${identity}; see "Operate drover-server" in the Drover manual`],
          },
        );
      return result;
    },
    close: () => agent.close(),
  };
}

/** Extracts the error message from a failed response. */
export function serverErrorMessage({ status, body }: TfServerResponse): string {
  const { error } = body;
  return isObject(error) && typeof error.message === 'string' ? error.message : `HTTP status ${status}`;
}

/** Returns the response if it succeeded. @throws CliError with the server's error message */
export function requireServerSuccess(result: TfServerResponse): TfServerResponse {
  if (result.status < 300) return result;
  throw new CliError(`drover-server rejected the request: ${serverErrorMessage(result)}`);
}

function parseServerUrl(url: string): URL {
  const base = URL.canParse(url) ? new URL(url) : undefined;
  const isSafe = base !== undefined && isConfidentialUrl(base);
  if (base !== undefined && isSafe) return base;
  throw new CliError(
    `invalid server address ${url}: requests contain a token, so use https, or http on loopback only`,
  );
}

function headersOf(body: { json: unknown } | { bytes: Buffer } | undefined): Record<string, string> {
  if (body === undefined) return {};
  if ('json' in body) return { 'content-type': 'application/json' };
  // These are the headers that engines send.
  return {
    'content-type': 'application/json',
    'content-md5': createHash('md5').update(body.bytes).digest('base64'),
  };
}

function unreachableError(url: string, error: unknown): CliError {
  const { cause, message } = error as Error & { cause?: { message?: string } };
  return new CliError(`cannot reach drover-server at ${url}: ${cause?.message ?? message}`, {
    hints: [
      'check that it is running: "drover status", or in a cluster: kubectl -n drover-system get pods',
      'to reach its Service from outside the cluster, run kubectl -n drover-system port-forward service/drover-server 8444 and pass --server https://127.0.0.1:8444',
    ],
    cause: error,
  });
}
