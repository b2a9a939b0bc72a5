import { setTimeout as sleep } from 'node:timers/promises';
import type { Dispatcher } from 'undici';
import { request } from 'undici';
import { untraced } from '../api/core/trace-context.js';
import type { TraceRequest } from '../api/core/trace-context.js';
import { abortable } from './abortable.js';
import type { ChannelOptions, Channels } from './pods/channels.js';
import { openChannels } from './pods/channels.js';
import { KubeError } from './error.js';
import { classifyKubeRequest } from './exchange.js';
import type { KubeRequestObserver } from './exchange.js';
import { innermostMessage, parseStatusError, UNKNOWN_PATH } from './response-errors.js';
import { createServerClock } from './server-clock.js';
import type { ServerClock } from './server-clock.js';

/** One request to the API server. */
export interface RawRequest {
  method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Absolute path, `/api/v1/…`. */
  path: string;
  query?: Record<string, string | number | boolean | undefined>;
  headers?: Record<string, string | string[]>;
  body?: unknown;
  contentType?: string;
  signal?: AbortSignal;
  /** Idle timeout in milliseconds (default 30,000; 0 disables it). */
  timeoutMs?: number;
  /** Maximum size of a JSON response in bytes (default: unlimited). */
  maxBytes?: number;
  /** The clock of the responding server, if the request is proxied to another server. */
  clock?: ServerClock;
  /** Never sends the request again, not even after a 401, a 429, or a 403 that may be temporary. */
  once?: true;
  /** Called with each warning of the API server or of admission. */
  onWarning?: (text: string) => void;
}

/** Sends requests with the credentials of a kubeconfig. */
export interface Transport {
  /** Base URL of the API server. */
  readonly server: string;
  /** Sends a request and parses the JSON response. Throws {@link KubeError} for any status other than 2xx. */
  json<T>(raw: RawRequest): Promise<T>;
  /** Like `json`, and also returns the response size in bytes. */
  sized<T>(raw: RawRequest): Promise<{ value: T; bytes: number }>;
  /** Sends a request and returns the body stream of a 2xx response. */
  stream(raw: RawRequest): Promise<Dispatcher.ResponseData['body']>;
  /** Upgrades a connection. That is never requested twice, because the request may start a command. */
  connect(raw: RawRequest, options: ChannelOptions): Promise<Channels>;
  /** The server's time: see {@link ServerClock.now}. */
  now(): number;
}

const DEFAULT_TIMEOUT_MS = 30_000;
const MIN_THROTTLE_MS = 100;
const READINESS_TIMEOUT_MS = 5000;
/** An upper bound on the time between a server starting to listen and loading its RBAC roles. */
const STARTUP_WINDOW_MS = 60_000;
/** How long to remember that a server denies /readyz permanently, after it has done so for a minute. */
const READYZ_DENIAL_TTL_MS = 600_000;

export interface Credentials {
  headers: Record<string, string>;
  dispatcher: Dispatcher | undefined;
}

/** An API server and how to authenticate to it. */
export interface Endpoint {
  /** Base URL. */
  server: string;
  /** The cluster's name in messages. Set for clusters other than the one that this component belongs to. */
  name?: string;
  /** `renew` requests fresh credentials after a 401. */
  authenticate(renew: boolean, signal?: AbortSignal): Promise<Credentials>;
  /** Maps a connection error to a more specific error than "unreachable", if there is one. */
  explain?(error: unknown): KubeError | undefined;
}

export interface TransportOptions {
  /** Called for every request to the server. */
  onExchange?: KubeRequestObserver;
  /** Adds requests to the current trace (default: no tracing). */
  traceRequest?: TraceRequest;
}

/** Creates a transport to an API server. It uses plain JSON, because typed clients drop or rename unknown fields. */
export function createTransport(
  endpoint: Endpoint,
  { onExchange, traceRequest = untraced }: TransportOptions = {},
): Transport {
  const { server, name } = endpoint;
  const displayName =
    name === undefined ? `Kubernetes API ${server}` : `Kubernetes API of ${name} (${server})`;
  const connection: Connection = {
    endpoint,
    shown: displayName,
    clock: createServerClock(),
    readyzDenials: createReadyzDenialTracker(),
    onExchange,
    traceRequest,
  };
  return {
    server,
    json: async <T>(raw: RawRequest): Promise<T> => (await sendAndParse<T>(connection, raw)).value,
    sized: (raw) => sendAndParse(connection, raw),
    async stream(raw) {
      return (await send(connection, raw)).body;
    },
    connect: (raw, options) => connect(connection, raw, options),
    now: () => connection.clock.now(),
  };
}

/** State shared by all requests to one API server. */
interface Connection {
  endpoint: Endpoint;
  /** The API server's name in messages. */
  shown: string;
  clock: ServerClock;
  readyzDenials: ReadyzDenialTracker;
  onExchange: KubeRequestObserver | undefined;
  traceRequest: TraceRequest;
}

/** Tracks how long an API server has been denying access to /readyz. */
interface ReadyzDenialTracker {
  /** Called when /readyz responds, or when the connection fails, which may indicate a restart. */
  reset(): void;
  /** Records another denial. Returns whether denials have lasted long enough to be considered permanent. */
  recordDenial(): boolean;
}

function createReadyzDenialTracker(): ReadyzDenialTracker {
  let known: { since: number; last: number } | undefined;
  const isFinal = ({ since, last }: { since: number; last: number }): boolean =>
    last - since >= STARTUP_WINDOW_MS;
  return {
    reset: () => {
      known = undefined;
    },
    recordDenial: () => {
      const now = Date.now();
      // A long gap may hide a restart, so tracking starts over.
      const longest = known !== undefined && isFinal(known) ? READYZ_DENIAL_TTL_MS : STARTUP_WINDOW_MS;
      const isSame = known !== undefined && now - known.last <= longest;
      known = { since: isSame && known !== undefined ? known.since : now, last: now };
      return isFinal(known);
    },
  };
}

/** Sends one request and returns the response, whatever its status. */
async function sendOnce(
  connection: Connection,
  raw: RawRequest,
  renew: boolean,
): Promise<Dispatcher.ResponseData> {
  const { endpoint } = connection;
  const credentials = await endpoint.authenticate(renew, raw.signal);
  const subject = classifyKubeRequest(raw);
  const startedAt = performance.now();
  const report = (code: string): void =>
    connection.onExchange?.({ ...subject, code, seconds: (performance.now() - startedAt) / 1000 });
  try {
    const response = await connection.traceRequest(
      {
        name: `${subject.verb} ${subject.resource}`,
        method: raw.method,
        server: endpoint.server,
      },
      async (traceHeaders, onStatus) => {
        // undici holds back an abort while it connects.
        const httpResponse = await abortable(
          sendHttpRequest(endpoint, raw, credentials, traceHeaders),
          raw.signal,
        );
        onStatus(httpResponse.statusCode);
        return httpResponse;
      },
    );
    (raw.clock ?? connection.clock).learn(response.headers.date);
    report(String(response.statusCode));
    if (raw.onWarning !== undefined)
      for (const text of parseWarnings(response.headers.warning)) raw.onWarning(text);
    return response;
  } catch (error) {
    const isAborted = raw.signal?.aborted === true;
    report(isAborted ? 'aborted' : 'unreachable');
    if (isAborted) throw raw.signal?.reason ?? error;
    throw toUnreachableError(connection, error);
  }
}

function toUnreachableError({ endpoint, shown, readyzDenials }: Connection, error: unknown): KubeError {
  readyzDenials.reset();
  return (
    endpoint.explain?.(error) ??
    new KubeError(`${shown} cannot be reached: ${innermostMessage(error)}`, {
      code: 0,
      reason: 'Unreachable',
      cause: error,
    })
  );
}

async function connect(connection: Connection, raw: RawRequest, options: ChannelOptions): Promise<Channels> {
  const { endpoint } = connection;
  const { headers, dispatcher } = await abortable(
    endpoint.authenticate(false, options.signal),
    options.signal,
  );
  const target = {
    url: endpoint.server + raw.path,
    headers: { 'user-agent': 'drover', ...headers, ...raw.headers },
    dispatcher,
  };
  const handshake = await openChannels(target, options).catch((error: unknown) => {
    options.signal.throwIfAborted();
    throw toUnreachableError(connection, error);
  });
  if (handshake.kind === 'open') return handshake.channels;
  // The query has the arguments of a command.
  throw parseStatusError(
    handshake.text,
    { statusCode: handshake.status, headers: {} },
    { ...raw, path: raw.path.replace(/\?.*/, '') },
  );
}

/** A proxy may join several Warning headers into one. Their bytes are UTF-8, which the HTTP client reads as Latin-1. */
const parseWarnings = (header: string | string[] = []): string[] =>
  [
    ...[header]
      .flat()
      .join(',')
      .matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g),
  ].map(([, text = '']) => Buffer.from(text.replace(/\\(.)/g, '$1'), 'latin1').toString());

function sendHttpRequest(
  endpoint: Endpoint,
  raw: RawRequest,
  { headers, dispatcher }: Credentials,
  traceHeaders: Readonly<Record<string, string>>,
): Promise<Dispatcher.ResponseData> {
  const timeout = raw.timeoutMs ?? DEFAULT_TIMEOUT_MS;
  return request(endpoint.server + raw.path, {
    method: raw.method,
    ...(raw.query !== undefined && {
      query: Object.fromEntries(Object.entries(raw.query).filter(([, value]) => value !== undefined)),
    }),
    headers: {
      accept: 'application/json',
      'user-agent': 'drover',
      ...traceHeaders,
      ...headers,
      ...(raw.body !== undefined && { 'content-type': raw.contentType ?? 'application/json' }),
      ...raw.headers,
    },
    ...(raw.body !== undefined && { body: jsonBody(raw.body) }),
    ...(dispatcher !== undefined && { dispatcher }),
    ...(raw.signal !== undefined && { signal: raw.signal }),
    // By default, undici closes the connection after a DELETE that has a body.
    reset: false,
    headersTimeout: timeout,
    bodyTimeout: timeout,
  });
}

/**
 * A server that throttles a request has not executed it. Without this, one 429 among the dozens of requests of an attempt
 * would fail it, and each retry would add them all to the load again.
 */
async function sendWhenAdmitted(
  connection: Connection,
  raw: RawRequest,
  renew: boolean,
): Promise<Dispatcher.ResponseData> {
  const until = Date.now() + (raw.timeoutMs || DEFAULT_TIMEOUT_MS);
  for (let isFirst = true; ; isFirst = false) {
    const response = await sendOnce(connection, raw, renew && isFirst);
    if (response.statusCode !== 429 || raw.once) return response;
    // The jitter spreads the requests that were refused together.
    const delayMs =
      Math.max(MIN_THROTTLE_MS, Number(response.headers['retry-after']) * 1000) * (1 + Math.random() / 2);
    if (Number.isNaN(delayMs) || Date.now() + delayMs > until) return response;
    await response.body.dump();
    await abortable(sleep(delayMs, undefined, { signal: raw.signal }), raw.signal);
  }
}

/**
 * An API server starts listening before it has loaded its RBAC roles and CRDs. For a few seconds it denies permitted
 * requests and returns 404 for installed resources. A 403 or an unknown path is therefore trusted only if the server is
 * ready.
 */
async function send(
  connection: Connection,
  raw: RawRequest,
  state: { renewed?: true; confirmed?: true } = {},
): Promise<Dispatcher.ResponseData> {
  const response = await sendWhenAdmitted(connection, raw, state.renewed === true);
  if (raw.once && response.statusCode >= 300) throw await toError(connection, response, raw);
  if (response.statusCode === 401 && state.renewed === undefined) {
    await response.body.dump();
    return send(connection, raw, { ...state, renewed: true });
  }
  if (response.statusCode < 300) return response;
  const error = await toError(connection, response, raw);
  const mayBeStarting = error.code === 403 || error.reason === UNKNOWN_PATH;
  if (!mayBeStarting || state.confirmed !== undefined) throw error;
  if (await isStarting(connection, raw)) {
    throw new KubeError(`${connection.shown} is still starting: ${error.message}`, {
      code: 503,
      reason: 'ServerStarting',
      cause: error,
    });
  }
  return send(connection, raw, { ...state, confirmed: true });
}

/**
 * A starting server also denies /readyz, so a denial is considered permanent only after it has persisted for a while. A
 * connection failure or a long gap may indicate a restart and resets the tracking.
 */
async function isStarting(connection: Connection, { signal }: RawRequest): Promise<boolean> {
  const { statusCode, body } = await sendOnce(
    connection,
    {
      method: 'GET',
      path: '/readyz',
      timeoutMs: READINESS_TIMEOUT_MS,
      ...(signal !== undefined && { signal }),
    },
    false,
  );
  await body.dump();
  const isDenied = statusCode === 401 || statusCode === 403;
  if (isDenied) return !connection.readyzDenials.recordDenial();
  connection.readyzDenials.reset();
  return statusCode >= 300;
}

async function sendAndParse<T>(
  connection: Connection,
  raw: RawRequest,
): Promise<{ value: T; bytes: number }> {
  const { shown: displayName } = connection;
  const { body } = await send(connection, raw);
  try {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of body) {
      chunks.push(chunk as Buffer);
      bytes += (chunk as Buffer).length;
      if (bytes > (raw.maxBytes ?? Number.POSITIVE_INFINITY)) {
        throw new KubeError(
          `${displayName} returned more than ${raw.maxBytes} bytes for ${raw.method} ${raw.path}`,
          { code: 0, reason: 'AnswerTooLarge' },
        );
      }
    }
    return { value: JSON.parse(Buffer.concat(chunks).toString('utf8')) as T, bytes };
  } catch (error) {
    if (error instanceof KubeError) throw error;
    return throwIncomplete(connection, raw, error);
  }
}

function throwIncomplete({ shown }: Connection, raw: RawRequest, error: unknown): never {
  if (raw.signal?.aborted === true) throw raw.signal.reason ?? error;
  throw new KubeError(
    `${shown} did not complete its response to ${raw.method} ${raw.path}: ${innermostMessage(error)}`,
    { code: 0, reason: 'Unreachable', cause: error },
  );
}

async function toError(
  connection: Connection,
  response: Dispatcher.ResponseData,
  raw: RawRequest,
): Promise<KubeError> {
  // The code alone does not tell "already exists" from a conflict, or a missing object from a missing path.
  const text = await response.body.text().catch((error: unknown) => throwIncomplete(connection, raw, error));
  return parseStatusError(text, response, raw);
}

/**
 * Serializes JSON with the same escaping as the API server. The server stores some fields byte for byte, such as a
 * ControllerRevision's data, and later compares them with its own serialization, which escapes these characters. With
 * different escaping, any patch of the object would count as a change to that field.
 */
function jsonBody(value: unknown): string {
  return JSON.stringify(value).replaceAll(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
