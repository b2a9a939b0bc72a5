import { createHash } from 'node:crypto';
import { unescape } from 'node:querystring';
import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, EnvHttpProxyAgent, fetch, type Dispatcher, type Response } from 'undici';
import { errorMessage } from '../api/core/errors.js';

export interface FetchOptions {
  accept?: string;
  /** A bearer token. It does not follow a redirect to another origin. */
  token?: string;
  /** An error that it throws ends the download, without a retry. */
  onBytes?: (received: number) => void;
  onRetry?: (cause: string) => void;
}

/** Downloads files. Use one per installation, so that only the first file waits for an unreachable host. */
export interface Downloader {
  /**
   * Downloads a whole file, and retries failures that may be temporary. Credentials in the URL are sent only to its
   * origin and never appear in errors.
   *
   * @throws DownloadError
   */
  fetch(url: string, options?: FetchOptions): Promise<Buffer>;
  close(): Promise<void>;
}

interface Failure {
  kind: 'unreachable' | 'interrupted' | 'rate-limited' | 'not-found' | 'refused';
  message: string;
  /** The shortest pause before another attempt. Absent if another attempt would fail too. */
  retryAfterMs?: number;
}

type Attempt = Failure | { kind: 'complete'; content: Buffer };

export class DownloadError extends Error {
  override readonly name = 'DownloadError';
  readonly kind: Failure['kind'];

  constructor({ kind, message }: Failure, attempts: number) {
    super(attempts === 1 ? message : `${message}, after ${attempts} attempts`);
    this.kind = kind;
  }
}

const CONNECT_TIMEOUT_MS = 10_000;
/** The time from the request to the first byte of the response, including name resolution and redirects. */
const RESPONSE_TIMEOUT_MS = 30_000;
/** A download that receives no data for this long is aborted. */
const STALL_TIMEOUT_MS = 30_000;
const RETRY_PAUSES_MS = [250, 1000, 3000];
const MAX_RETRY_AFTER_MS = 60_000;
/** The codes for a name that does not exist and for a certificate that is not trusted. */
const PERMANENT_CODES = /^ENOTFOUND$|CERT|^UNABLE_TO_VERIFY/;

/**
 * Creates a {@link Downloader} that honors `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`.
 *
 * @param pausesMs the pause before each retry
 */
export function createDownloader(
  env: NodeJS.ProcessEnv = process.env,
  pausesMs: readonly number[] = RETRY_PAUSES_MS,
): Downloader {
  const proxied = ['HTTP_PROXY', 'HTTPS_PROXY', 'http_proxy', 'https_proxy'].some((name) => env[name]);
  const limits = { connect: { timeout: CONNECT_TIMEOUT_MS }, bodyTimeout: STALL_TIMEOUT_MS };
  const dispatcher: Dispatcher = proxied ? new EnvHttpProxyAgent(limits) : new Agent(limits);
  const unreachable = new Map<string, DownloadError>();
  return {
    async fetch(address, options = {}) {
      const url = new URL(address);
      const known = unreachable.get(url.host);
      if (known !== undefined) throw known;
      for (let attempts = 1; ; attempts++) {
        const result = await attemptDownload(url, options, dispatcher);
        if (result.kind === 'complete') return result.content;
        const pauseMs = Math.max(pausesMs[attempts - 1] ?? Infinity, result.retryAfterMs ?? Infinity);
        if (pauseMs > MAX_RETRY_AFTER_MS) {
          const error = new DownloadError(result, attempts);
          if (result.kind === 'unreachable') unreachable.set(url.host, error);
          throw error;
        }
        options.onRetry?.(result.message);
        await sleep(pauseMs);
      }
    },
    close: () => dispatcher.destroy(),
  };
}

async function attemptDownload(url: URL, options: FetchOptions, dispatcher: Dispatcher): Promise<Attempt> {
  const shown = withoutCredentials(url);
  const controller = new AbortController();
  const timer = setTimeout(
    () => controller.abort(new Error(`no response after ${RESPONSE_TIMEOUT_MS / 1000} s`)),
    RESPONSE_TIMEOUT_MS,
  );
  let response: Response;
  try {
    response = await fetch(shown, {
      dispatcher,
      headers: buildHeaders(url, options),
      signal: controller.signal,
    });
  } catch (error) {
    const why = describeCause(error);
    const message = `${url.host} cannot be reached (${why})`;
    return { kind: 'unreachable', message, retryAfterMs: PERMANENT_CODES.test(why) ? undefined : 0 };
  } finally {
    clearTimeout(timer);
  }
  try {
    return response.ok ? await readBody(shown, response, options) : classifyStatus(shown, response);
  } finally {
    // Releases the connection of a body that was not read to its end.
    controller.abort();
  }
}

function buildHeaders({ username, password }: URL, { accept, token }: FetchOptions): Record<string, string> {
  const headers: Record<string, string> = accept === undefined ? {} : { accept };
  if (token !== undefined) headers.authorization = `Bearer ${token}`;
  else if (username !== '' || password !== '')
    headers.authorization = `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}`;
  return headers;
}

async function readBody(url: string, response: Response, { onBytes }: FetchOptions): Promise<Attempt> {
  const reader = response.body?.getReader();
  const chunks: Uint8Array[] = [];
  let received = 0;
  for (;;) {
    let chunk: Uint8Array | undefined;
    try {
      chunk = (await reader?.read())?.value as Uint8Array | undefined;
    } catch (error) {
      const message = `the download of ${url} broke off at byte ${received} (${describeCause(error)})`;
      return { kind: 'interrupted', message, retryAfterMs: 0 };
    }
    if (chunk === undefined) return { kind: 'complete', content: Buffer.concat(chunks) };
    chunks.push(chunk);
    received += chunk.length;
    onBytes?.(received);
  }
}

function classifyStatus(url: string, { status, headers }: Response): Failure {
  const message = `${url} returned ${status}`;
  const retryAfterMs = (Number(headers.get('retry-after')) || 0) * 1000;
  if (status === 404) return { kind: 'not-found', message };
  // GitHub reports an exhausted hourly quota with these headers, and with 403 or 429.
  if (headers.get('x-ratelimit-remaining') === '0') {
    const reset = new Date(Number(headers.get('x-ratelimit-reset')) * 1000);
    const until = reset.getTime() > 0 ? ` until ${reset.toISOString()}` : '';
    return { kind: 'rate-limited', message: `${message}: the rate limit is exceeded${until}` };
  }
  if (status === 429 || (status === 403 && retryAfterMs > 0))
    return { kind: 'rate-limited', message: `${message}: the rate limit is exceeded`, retryAfterMs };
  return {
    kind: 'refused',
    message,
    retryAfterMs: status >= 500 || status === 408 ? retryAfterMs : undefined,
  };
}

function describeCause(error: unknown): string {
  const { code, message } = (error as { cause?: { code?: string; message?: string } }).cause ?? {};
  // The codes of undici are less clear than its messages.
  return (String(code).startsWith('UND_') ? message : (code ?? message)) ?? errorMessage(error);
}

/** Formats a URL for a message. */
export function withoutCredentials(url: URL | string): string {
  const { origin, pathname, search } = new URL(url);
  return `${origin}${pathname}${search}`;
}

/** Finds a file's digest in the output of `sha256sum`. */
export function findListedDigest(listing: string, file: string): string | undefined {
  const entries = listing.matchAll(/^([\da-f]{64})[ \t]+\*?(?:\.\/)?(\S+)[ \t]*$/gim);
  return [...entries].find(([, , name]) => name === file)?.[1];
}

/** @throws Error if the content's SHA-256 differs from the published digest */
export function checkDigest(content: Buffer, expected: string, what: string): void {
  const actual = createHash('sha256').update(content).digest('hex');
  if (actual !== expected.toLowerCase()) {
    throw new Error(
      `${what} has SHA-256 ${actual}, but ${expected} was published, so it was not used. Try again, and do not trust the source if the mismatch persists`,
    );
  }
}
