/** A proxy between runners and the server. It records requests, and can drop, hang or fail individual ones. */
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { SyncRequest } from '../../../api/terraform/operation/operation.js';

/**
 * Returns the fault to inject (hang, cut the connection, or respond with an HTTP status), or `undefined` to pass the
 * request through.
 */
export type RunnerFaultHook = (request: {
  what: string;
  operation: string;
}) => Promise<'hang' | 'cut' | number | undefined>;

/** The recorded requests of one operation. */
export interface RecordedTraffic {
  syncs: (SyncRequest & { at: number })[];
  /** The state snapshots that the server accepted, in order of arrival. */
  states: { at: number; bytes: Buffer; serial: number }[];
}

export interface RunnerFaultProxy {
  url: string;
  seen: (operation: string) => RecordedTraffic;
  /**
   * `beforeRequest` is called before a request is forwarded. `afterRequest` is called after the server handles it,
   * before the response is sent.
   */
  beforeRequest: RunnerFaultHook;
  afterRequest: RunnerFaultHook;
  /** Requests in order of arrival, such as `POST begin`. */
  requests: string[];
  close: () => Promise<void>;
}

interface UpstreamResponse {
  status: number;
  headers: IncomingMessage['headers'];
  body: Buffer;
}

/** Starts a proxy in front of a server. */
export async function startRunnerFaultProxy(target: string): Promise<RunnerFaultProxy> {
  const seen = new Map<string, RecordedTraffic>();
  const proxy: RunnerFaultProxy = {
    url: '',
    seen: (operation) => {
      const found = seen.get(operation) ?? { syncs: [], states: [] };
      seen.set(operation, found);
      return found;
    },
    beforeRequest: () => Promise.resolve(undefined),
    afterRequest: () => Promise.resolve(undefined),
    requests: [],
    close: () => new Promise((resolve) => (http.close(() => resolve()), http.closeAllConnections())),
  };
  const http = createServer((request, response) => void serve(proxy, target, request, response));
  await new Promise<void>((resolve) => http.listen(0, '127.0.0.1', resolve));
  proxy.url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  return proxy;
}

async function serve(
  proxy: RunnerFaultProxy,
  target: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const [, , , operation = '', ...rest] = (request.url ?? '').split('/');
  const what = `${request.method} ${rest.join('/')}`;
  const body = await readBody(request).catch(() => undefined);
  if (body === undefined) return;
  proxy.requests.push(what);
  const fault = await proxy.beforeRequest({ what, operation });
  if (fault === 'hang') return;
  if (fault === 'cut') return void request.socket.destroy();
  if (typeof fault === 'number') {
    response
      .writeHead(fault)
      .end(JSON.stringify({ error: { reason: 'Unavailable', message: 'injected by the test' } }));
    return;
  }
  const upstream = await forward(target, request, body).catch(() => undefined);
  if (upstream === undefined) return void request.socket.destroy();
  if (upstream.status < 300) recordRequest(proxy.seen(operation), what, body);
  const after = await proxy.afterRequest({ what, operation });
  if (after === 'hang') return;
  if (after === 'cut') return void request.socket.destroy();
  response.writeHead(upstream.status, upstream.headers).end(upstream.body);
}

function recordRequest({ syncs, states }: RecordedTraffic, what: string, body: Buffer): void {
  if (what === 'POST sync')
    syncs.push({ ...(JSON.parse(body.toString('utf8')) as SyncRequest), at: Date.now() });
  if (what === 'PUT state') {
    const { serial } = JSON.parse(body.toString('utf8')) as { serial: number };
    states.push({ at: Date.now(), bytes: body, serial });
  }
}

function forward(
  target: string,
  { method, url = '/', headers }: IncomingMessage,
  body: Buffer,
): Promise<UpstreamResponse> {
  return new Promise((resolve, reject) => {
    const { 'transfer-encoding': _, connection: __, ...passed } = headers;
    const request = httpRequest(new URL(url, target), {
      method,
      headers: { ...passed, 'content-length': body.length },
    });
    request.once('error', reject);
    request.once('response', (answer) => {
      const { 'transfer-encoding': ___, connection: ____, ...kept } = answer.headers;
      readBody(answer).then(
        (bytes) => resolve({ status: answer.statusCode ?? 500, headers: kept, body: bytes }),
        reject,
      );
    });
    request.end(body);
  });
}

async function readBody(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
  return Buffer.concat(chunks);
}
