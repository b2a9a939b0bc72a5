/** What people ask `drover-server`: states, locks and logs. */
import { createHash } from 'node:crypto';
import { Agent, fetch } from 'undici';
import { isObject, parseJson } from '../../../../api/core/json.js';
import { CliError } from '../../core/cli-error.js';
import type { ServerAccess } from './access.js';

/** An answer, whatever it says. */
export interface ServerAnswer {
  status: number;
  bytes: Buffer;
  /** Of JSON; empty for all else. */
  body: Record<string, unknown>;
}

/** Requests of one person. */
export interface ServerDesk {
  /** @throws CliError when nobody answers, or the token or its rights do not do */
  ask(method: string, path: string, body?: { json: unknown } | { bytes: Buffer }): Promise<ServerAnswer>;
  close(): Promise<void>;
}

const TIMEOUT_MS = 120_000;
const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|\[::1\])$/;

/** Opens it. @throws CliError where the address would show the token to the network */
export function openDesk({ url, ca, token, whose }: ServerAccess): ServerDesk {
  const base = addressOf(url);
  const agent = new Agent({ connect: { ...(ca !== undefined && { ca }) } });
  return {
    async ask(method, path, body) {
      const response = await fetch(new URL(path, base), {
        method,
        dispatcher: agent,
        signal: AbortSignal.timeout(TIMEOUT_MS),
        redirect: 'error',
        headers: { authorization: `Bearer ${token}`, ...headersOf(body) },
        ...(body !== undefined && { body: 'json' in body ? JSON.stringify(body.json) : body.bytes }),
      }).catch((error: unknown) => {
        throw unreachable(url, error);
      });
      const bytes = Buffer.from(await response.arrayBuffer());
      const value = parseJson(bytes.toString('utf8'));
      const answer = { status: response.status, bytes, body: isObject(value) ? value : {} };
      if (answer.status === 401 || answer.status === 403 || answer.status >= 500)
        throw new CliError(`drover-server refuses (${answer.status}): ${messageOf(answer)}`, {
          hints:
            answer.status >= 500
              ? ['it is asked again by the same command; its log says more']
              : [`asked with ${whose}; see "People" under "Operating drover-server" in the Drover manual`],
        });
      return answer;
    },
    close: () => agent.close(),
  };
}

/** What an answer says that is no good one. */
export function messageOf({ status, body }: ServerAnswer): string {
  const { error } = body;
  return isObject(error) && typeof error.message === 'string' ? error.message : `it answered ${status}`;
}

/** A good answer. @throws CliError with what the server says */
export function good(answer: ServerAnswer): ServerAnswer {
  if (answer.status < 300) return answer;
  throw new CliError(`drover-server refuses: ${messageOf(answer)}`);
}

function addressOf(url: string): URL {
  const base = URL.canParse(url) ? new URL(url) : undefined;
  const isSafe = base?.protocol === 'https:' || (base?.protocol === 'http:' && LOOPBACK.test(base.hostname));
  if (base !== undefined && isSafe) return base;
  throw new CliError(`${url} is no address of a server: https, or http on loopback, as a token passes`);
}

function headersOf(body: { json: unknown } | { bytes: Buffer } | undefined): Record<string, string> {
  if (body === undefined) return {};
  if ('json' in body) return { 'content-type': 'application/json' };
  // As engines send it.
  return {
    'content-type': 'application/json',
    'content-md5': createHash('md5').update(body.bytes).digest('base64'),
  };
}

function unreachable(url: string, error: unknown): CliError {
  const { cause, message } = error as Error & { cause?: { message?: string } };
  return new CliError(`drover-server at ${url} does not answer: ${cause?.message ?? message}`, {
    hints: [
      'is it up? "drover status" says; in a cluster: kubectl -n drover-system get pods',
      'a Service of the cluster is reached by: kubectl -n drover-system port-forward service/drover-server 8444, and --server https://127.0.0.1:8444',
    ],
    cause: error,
  });
}
