/**
 * A proxy between one bridge or worker and the API server. It recognizes boundaries in the requests, and can return
 * errors, cut connections and tamper with watches.
 */
import { createServer, request as plainRequest } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Agent, request as secureRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { classifyKubeRequest } from './kube-events.js';
import type { KubeRequest } from './kube-events.js';
import type { BoundaryInterceptor, InterceptDecision, BoundarySide } from './boundaries.js';
import { PASS } from './boundaries.js';
import { forwardWatch } from './watch-faults.js';
import type { WatchFault } from './watch-faults.js';

/** The API server, and the credentials that the proxy uses for it. */
export interface Upstream {
  server: string;
  ca: string;
  cert: string;
  key: string;
}

/** A period in which any request can fail, not only those at a boundary. */
export interface ErrorBurst {
  until: number;
  /** The fraction of requests that fail. */
  fraction: number;
  decision: InterceptDecision;
}

export interface KubeProxy {
  url: string;
  setErrorBurst(errorBurst: ErrorBurst | undefined): void;
  /** Injects a fault into every open watch, and returns their number. */
  injectWatchFault(fault: WatchFault): number;
  close(): Promise<void>;
}

export interface KubeProxyOptions {
  role: 'bridge' | 'worker';
  source: string;
  upstream: Upstream;
  intercept: BoundaryInterceptor;
  random: () => number;
}

/** Starts a proxy on a free loopback port. */
export async function startKubeProxy(options: KubeProxyOptions): Promise<KubeProxy> {
  const { role, source, upstream, intercept } = options;
  const agent = new Agent({
    keepAlive: true,
    maxSockets: 200,
    ca: upstream.ca,
    cert: upstream.cert,
    key: upstream.key,
  });
  const target = new URL(upstream.server);
  const watches = new Set<(fault: WatchFault) => void>();
  let errorBurst: ErrorBurst | undefined;

  const forward = (incoming: IncomingMessage, body: Buffer): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const send = target.protocol === 'https:' ? secureRequest : plainRequest;
      const outgoing = send({
        host: target.hostname,
        port: target.port,
        method: incoming.method,
        path: incoming.url,
        headers: { ...incoming.headers, host: target.host },
        ...(target.protocol === 'https:' && { agent }),
      });
      const abort = (): void => {
        outgoing.destroy();
      };
      incoming.socket.once('close', abort);
      outgoing.once('close', () => incoming.socket.off('close', abort));
      outgoing.once('response', resolve);
      outgoing.once('error', reject);
      outgoing.end(body);
    });

  async function handle(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const body = await readAll(incoming);
    const url = new URL(incoming.url ?? '/', 'http://proxy');
    const request: KubeRequest = {
      method: incoming.method ?? 'GET',
      path: url.pathname,
      query: url.searchParams,
      body: body.toString(),
    };
    if (request.query.get('watch') !== null) {
      await watch(incoming, outgoing, request);
      return;
    }
    const event = classifyKubeRequest(role, request);
    const pass = async (side: BoundarySide): Promise<boolean> => {
      const decision =
        event === undefined
          ? PASS
          : await intercept({ ...event, side, source, description: `${request.method} ${request.path}` });
      return applyDecision(
        side === 'before' && decision.kind === 'pass' ? decideBurst() : decision,
        outgoing,
      );
    };
    if (!(await pass('before'))) return;
    const response = await forward(incoming, body);
    const responseBody = await readAll(response);
    // A rejected request had no effect, so it did not cross the boundary.
    const isDone = (response.statusCode ?? 500) < 300;
    if (isDone && !(await pass('after'))) return;
    outgoing.writeHead(response.statusCode ?? 502, withoutHopHeaders(response.headers));
    outgoing.end(responseBody);
  }

  function decideBurst(): InterceptDecision {
    if (errorBurst === undefined || Date.now() > errorBurst.until) return PASS;
    return options.random() < errorBurst.fraction ? errorBurst.decision : PASS;
  }

  async function watch(
    incoming: IncomingMessage,
    outgoing: ServerResponse,
    request: KubeRequest,
  ): Promise<void> {
    if (!applyDecision(decideBurst(), outgoing)) return;
    const response = await forward(incoming, Buffer.alloc(0));
    outgoing.writeHead(response.statusCode ?? 502, withoutHopHeaders(response.headers));
    outgoing.flushHeaders();
    const injectFault = forwardWatch(response, outgoing, request.path);
    watches.add(injectFault);
    outgoing.once('close', () => {
      watches.delete(injectFault);
      response.destroy();
    });
  }

  const server = createServer((incoming, outgoing) => {
    handle(incoming, outgoing).catch(() => {
      // The API server is down or closed the connection, so close the client's too.
      incoming.socket.destroy();
    });
  });
  server.keepAliveTimeout = 60_000;
  server.headersTimeout = 120_000;
  server.requestTimeout = 0;
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });

  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    setErrorBurst: (next) => {
      errorBurst = next;
    },
    injectWatchFault(fault) {
      const open = [...watches];
      for (const injectFault of open) injectFault(fault);
      return open.length;
    },
    close: () =>
      new Promise((resolve) => {
        agent.destroy();
        server.closeAllConnections();
        server.close(() => {
          resolve();
        });
      }),
  };
}

/** Applies a decision, and returns whether to continue with the request. */
function applyDecision(decision: InterceptDecision, outgoing: ServerResponse): boolean {
  switch (decision.kind) {
    case 'pass':
      return !outgoing.destroyed;
    case 'cut':
      outgoing.socket?.destroy();
      return false;
    case 'half-close':
      outgoing.socket?.end();
      return false;
    case 'answer': {
      const message = 'a fault was injected';
      outgoing.writeHead(decision.status, {
        'content-type': 'application/json',
        ...(decision.status === 429 && { 'retry-after': '1' }),
      });
      outgoing.end(
        JSON.stringify({
          apiVersion: 'v1',
          kind: 'Status',
          status: 'Failure',
          code: decision.status,
          reason: REASONS[decision.status] ?? 'InternalError',
          message,
        }),
      );
      return false;
    }
  }
}

const REASONS: Record<number, string> = {
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

function withoutHopHeaders(headers: IncomingMessage['headers']): IncomingMessage['headers'] {
  const { connection: _c, 'transfer-encoding': _t, 'keep-alive': _k, ...rest } = headers;
  return rest;
}

async function readAll(stream: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}
