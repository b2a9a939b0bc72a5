/**
 * The HTTP client for `drover-server`. It sends a bearer token and either JSON or bytes with their digest, and
 * distinguishes rejections from outages. It uses plain `node:http` to keep the runner small.
 */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { pipeline } from 'node:stream/promises';
import { errorMessage } from '../../api/core/errors.js';
import { PRIVATE_FILE } from './durable-files.js';
import { isConfidentialUrl } from '../loopback.js';

/** The server rejected the request. A retry would get the same response. */
export class ServerRefused extends Error {
  override readonly name = 'ServerRefused';
  readonly status: number;
  /** A stable reason such as `NotHolder`, or `Unknown`. */
  readonly reason: string;

  constructor(status: number, reason: string, message: string) {
    super(message);
    this.status = status;
    this.reason = reason;
  }
}

/** The server was unreachable or had an internal error. The request may have taken effect, and should be retried. */
export class ServerUnavailable extends Error {
  override readonly name = 'ServerUnavailable';
}

export interface ServerAddress {
  /** Such as `https://drover-server:8443`. `http` is allowed only on loopback. */
  url: string;
  /** A file of CA certificates to trust. Defaults to the system's CAs. */
  caFile?: string;
  /** The certificates themselves, in place of `caFile`. */
  ca?: string | undefined;
}

/** A token, or a file that holds a token that is rotated periodically. */
export type ServerToken = { kind: 'text'; text: string } | { kind: 'file'; path: string };

/**
 * Sends requests under one base path. Callers must URL-encode IDs in paths. Each method throws {@link ServerRefused} or
 * {@link ServerUnavailable}.
 */
export interface ServerRequests {
  /** @param body if omitted, no body is sent */
  json<T>(method: string, path: string, body?: unknown): Promise<T>;
  sendBytes<T>(path: string, bytes: Buffer): Promise<T>;
  /** Uploads a file whose digest is known. */
  sendFile<T>(path: string, file: string, digest: string): Promise<T>;
  /** Downloads a response body to a file. @returns its digest, or undefined if the response has no body (204) */
  fetchFile(path: string, file: string): Promise<string | undefined>;
  /** Computes the digest of a response body from its bytes. */
  digestOf(path: string): Promise<string>;
  /** Reads a response body of at most `maxBytes`. */
  bytes(path: string, maxBytes: number): Promise<Buffer>;
  close(): void;
}

/** The idle timeout of a connection, in milliseconds. */
const IDLE_MS = 10_000;
/** The size limit of a JSON response, which must fit a pin or an operation with its result. */
const MAX_RESPONSE_BYTES = 8 << 20;
/** Matches a `.` or `..` path segment. */
const DOT_SEGMENT = /(^|[/\\])(\.|%2e){1,2}([/\\?#]|$)/i;

/**
 * Creates a client with a keep-alive connection pool.
 *
 * @param options.path the prefix of all requests; must end with `/`
 * @param options.digestHeader the header that carries the digest of uploaded bytes
 * @param options.idleMs the idle timeout (default 10 s); raise it for long polls
 * @throws Error if the URL is invalid or would send the token unencrypted over the network
 */
export async function openServerRequests(options: {
  server: ServerAddress;
  token: ServerToken;
  path: string;
  digestHeader: string;
  idleMs?: number;
}): Promise<ServerRequests> {
  const { server, token, digestHeader, idleMs = IDLE_MS } = options;
  const base = new URL(options.path, server.url);
  const isTls = base.protocol === 'https:';
  if (!isConfidentialUrl(base)) {
    throw new Error(`${server.url} is not a valid server URL; use https, or http on loopback`);
  }
  const ca = server.caFile === undefined ? server.ca : await readFile(server.caFile);
  const agent = isTls ? new HttpsAgent({ keepAlive: true, ca }) : new HttpAgent({ keepAlive: true });
  const start = isTls ? httpsRequest : httpRequest;

  async function open(
    { method, path, headers = {} }: Request,
    send: (request: ClientRequest) => Promise<void> | void,
  ): Promise<IncomingMessage> {
    const text = token.kind === 'text' ? token.text : (await readFile(token.path, 'utf8')).trim();
    const settings: RequestOptions = {
      method,
      agent,
      timeout: idleMs,
      headers: { ...headers, authorization: `Bearer ${text}` },
    };
    return new Promise((resolve, reject) => {
      const request = start(new URL(path, base), settings);
      request.once('response', resolve);
      request.once('error', reject);
      request.once('timeout', () => request.destroy(new Error(`no data received for ${idleMs / 1000} s`)));
      Promise.resolve(send(request)).catch((error: unknown) => request.destroy(error as Error));
    });
  }

  /** Sends one request and checks the response for an error. */
  async function execute<T>(
    target: Request,
    send: (request: ClientRequest) => Promise<void> | void,
    read: (response: IncomingMessage) => Promise<T>,
  ): Promise<T> {
    // Prevent path traversal: a crafted ID must not reach another path that this token can read.
    if (DOT_SEGMENT.test(target.path))
      throw new ServerRefused(400, 'BadRequest', `${target.path} is not a valid path`);
    try {
      const response = await open(target, send);
      const status = response.statusCode ?? 0;
      if (status >= 200 && status < 300) return await read(response);
      const error = await readError(response);
      if (status >= 500 || status === 429 || status === 408) throw new ServerUnavailable(error.message);
      throw new ServerRefused(status, error.reason, error.message);
    } catch (error) {
      if (error instanceof ServerRefused || error instanceof ServerUnavailable) throw error;
      const message = errorMessage(error);
      throw new ServerUnavailable(`${target.method} ${target.path}: ${message}`, { cause: error });
    }
  }

  const get = <T>(path: string, read: (response: IncomingMessage) => Promise<T>): Promise<T> =>
    execute({ method: 'GET', path }, (request) => void request.end(), read);

  return {
    json<T>(method: string, path: string, body?: unknown) {
      if (body === undefined) return execute({ method, path }, (request) => void request.end(), readJson<T>);
      const text = JSON.stringify(body);
      const headers = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) };
      return execute({ method, path, headers }, (request) => void request.end(text), readJson<T>);
    },
    sendBytes<T>(path: string, bytes: Buffer) {
      const digest = createHash('sha256').update(bytes).digest('hex');
      const headers = {
        'content-type': 'application/octet-stream',
        'content-length': bytes.length,
        [digestHeader]: digest,
      };
      return execute({ method: 'PUT', path, headers }, (request) => void request.end(bytes), readJson<T>);
    },
    sendFile<T>(path: string, file: string, digest: string) {
      const headers = { 'content-type': 'application/octet-stream', [digestHeader]: digest };
      const send = (request: ClientRequest): Promise<void> => pipeline(createReadStream(file), request);
      return execute({ method: 'PUT', path, headers }, send, readJson<T>);
    },
    fetchFile: (path, file) =>
      get(path, async (response) => {
        if (response.statusCode !== 204) return readInto(response, file);
        response.resume();
        return undefined;
      }),
    digestOf: (path) => get(path, (response) => readInto(response, undefined)),
    bytes: (path, maxBytes) => get(path, (response) => readBytes(response, maxBytes)),
    close: () => agent.destroy(),
  };
}

interface Request {
  method: string;
  path: string;
  headers?: Record<string, string | number>;
}

/** Computes the digest of a body, and writes the body to a file if a path is given. */
async function readInto(response: IncomingMessage, path: string | undefined): Promise<string> {
  const hash = createHash('sha256');
  const counted = async function* (source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of source) {
      hash.update(chunk);
      yield chunk;
    }
  };
  if (path === undefined) for await (const _ of counted(response)) void _;
  else await pipeline(response, counted, createWriteStream(path, { mode: PRIVATE_FILE }));
  return hash.digest('hex');
}

async function readJson<T>(response: IncomingMessage): Promise<T> {
  const value = parse((await readBytes(response, MAX_RESPONSE_BYTES)).toString('utf8'));
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new ServerUnavailable('the response is not a JSON object');
  return value as T;
}

async function readError(response: IncomingMessage): Promise<{ reason: string; message: string }> {
  const value = parse((await readBytes(response, MAX_RESPONSE_BYTES)).toString('utf8')) as
    | { error?: { reason?: unknown; message?: unknown } | null }
    | null
    | undefined;
  const { reason, message } = value?.error ?? {};
  return {
    reason: typeof reason === 'string' ? reason : 'Unknown',
    message:
      typeof message === 'string' ? message : `the server responded with status ${response.statusCode}`,
  };
}

async function readBytes(response: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new ServerUnavailable(`the response is longer than ${maxBytes} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
