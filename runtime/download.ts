import { createHash } from 'node:crypto';
import { unescape } from 'node:querystring';
import { Agent, EnvHttpProxyAgent, fetch, type Dispatcher } from 'undici';
import { errorMessage } from '../api/core/errors.js';

/** Downloads files. Use one per installation, so that an unreachable host is tried only once. */
export interface Downloader {
  /**
   * Downloads a whole file. Credentials in the URL are sent only to its origin and never appear in errors.
   *
   * @throws Error within about 3 s if the host is unreachable, or immediately if it was unreachable before
   */
  fetch(url: string, options?: { accept?: string; onBytes?: (received: number) => void }): Promise<Buffer>;
  close(): Promise<void>;
}

const connectTimeoutMs = 3000;
/** The time from the request to the first byte of the response, including name resolution and redirects. */
const responseTimeoutMs = 8000;
/** A download that receives no data for this long is aborted. */
const stallTimeoutMs = 20_000;

/** Creates a {@link Downloader} that honors `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`. */
export function createDownloader(env: NodeJS.ProcessEnv = process.env): Downloader {
  const proxied = ['HTTP_PROXY', 'HTTPS_PROXY', 'http_proxy', 'https_proxy'].some((name) => env[name]);
  const connect = { timeout: connectTimeoutMs };
  const options = { connect, bodyTimeout: stallTimeoutMs };
  const dispatcher: Dispatcher = proxied ? new EnvHttpProxyAgent(options) : new Agent(options);
  const unreachable = new Map<string, string>();
  return {
    async fetch(address, { accept, onBytes } = {}) {
      const { url, authorization } = withoutCredentials(address);
      const host = new URL(url).host;
      const reason = unreachable.get(host);
      if (reason !== undefined) throw new Error(`${host} cannot be reached (${reason})`);
      const controller = new AbortController();
      const timer = setTimeout(
        () => controller.abort(new Error(`no response after ${responseTimeoutMs / 1000} s`)),
        responseTimeoutMs,
      );
      let response;
      try {
        response = await fetch(url, {
          dispatcher,
          headers: {
            ...(accept !== undefined && { accept }),
            ...(authorization !== undefined && { authorization }),
          },
          signal: controller.signal,
        });
      } catch (error) {
        const cause = (error as { cause?: { code?: string; message?: string } }).cause;
        const why = cause?.code ?? cause?.message ?? errorMessage(error);
        unreachable.set(host, why);
        throw new Error(`${host} cannot be reached (${why})`, { cause: error });
      } finally {
        clearTimeout(timer);
      }
      if (!response.ok) throw new Error(`${url} returned ${response.status}`);
      const chunks: Uint8Array[] = [];
      let received = 0;
      for await (const chunk of response.body ?? []) {
        const bytes = chunk as Uint8Array;
        chunks.push(bytes);
        received += bytes.length;
        onBytes?.(received);
      }
      return Buffer.concat(chunks);
    },
    close: () => dispatcher.destroy(),
  };
}

function withoutCredentials(address: string): { url: string; authorization?: string } {
  const { origin, pathname, search, username, password } = new URL(address);
  const url = `${origin}${pathname}${search}`;
  if (username === '' && password === '') return { url };
  return {
    url,
    authorization: `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString('base64')}`,
  };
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
