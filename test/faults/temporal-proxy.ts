/**
 * A proxy between one bridge or worker and Temporal. All their calls are unary, so it buffers each request and
 * response.
 */
import { connect, constants, createServer } from 'node:http2';
import type {
  ClientHttp2Session,
  IncomingHttpHeaders,
  OutgoingHttpHeaders,
  ServerHttp2Session,
  ServerHttp2Stream,
} from 'node:http2';
import type { AddressInfo } from 'node:net';
import type { BoundaryInterceptor, InterceptDecision } from './boundaries.js';
import { createTemporalReader, readGrpcMessage } from './temporal-events.js';
import type { TemporalBoundaryEvent } from './temporal-events.js';

export interface TemporalProxy {
  /** `HOST:PORT`. */
  address: string;
  /** Switches to another server, and cuts open calls. */
  redirect(address: string): void;
  /** Fails a fraction of all calls with UNAVAILABLE until the given time. */
  setErrorBurst(errorBurst: { until: number; fraction: number } | undefined): void;
  close(): Promise<void>;
}

export interface TemporalProxyOptions {
  role: 'bridge' | 'worker';
  source: string;
  /** `HOST:PORT` of the server. */
  upstream: string;
  intercept: BoundaryInterceptor;
  random: () => number;
}

interface GrpcResponse {
  headers: IncomingHttpHeaders;
  body: Buffer;
  trailers: IncomingHttpHeaders;
}

const UNAVAILABLE = '14';

/** Starts a proxy on a free loopback port. */
export async function startTemporalProxy(options: TemporalProxyOptions): Promise<TemporalProxy> {
  const { role, source, intercept } = options;
  const reader = createTemporalReader(role);
  const sessions = new Set<ServerHttp2Session>();
  let upstream = options.upstream;
  let errorBurst: { until: number; fraction: number } | undefined;
  let session: ClientHttp2Session | undefined;

  function upstreamSession(): ClientHttp2Session {
    if (session !== undefined && !session.closed && !session.destroyed) return session;
    const opened = connect(`http://${upstream}`);
    opened.on('error', () => undefined);
    opened.on('close', () => {
      if (session === opened) session = undefined;
    });
    session = opened;
    return opened;
  }

  function call(
    headers: IncomingHttpHeaders,
    body: Buffer,
    stream: ServerHttp2Stream,
  ): Promise<GrpcResponse> {
    return new Promise((resolve, reject) => {
      const outgoing = upstreamSession().request(forwarded(headers));
      const response: GrpcResponse = { headers: {}, body: Buffer.alloc(0), trailers: {} };
      const chunks: Buffer[] = [];
      // Cancel the call, so that Temporal does not hand a task to a disconnected client.
      const abort = (): void => outgoing.close(constants.NGHTTP2_CANCEL);
      stream.once('close', abort);
      outgoing.on('response', (received) => {
        response.headers = received;
      });
      outgoing.on('trailers', (received) => {
        response.trailers = received;
      });
      outgoing.on('data', (chunk: Buffer) => chunks.push(chunk));
      outgoing.on('error', reject);
      outgoing.on('close', () => {
        stream.off('close', abort);
        response.body = Buffer.concat(chunks);
        if (response.headers[':status'] === undefined) reject(new Error('no response from Temporal'));
        else resolve(response);
      });
      outgoing.end(body);
    });
  }

  async function handle(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): Promise<void> {
    const method = String(headers[':path']).split('/').at(-1) ?? '';
    const body = await readAll(stream);
    const request = readGrpcMessage(body, headers['grpc-encoding'] as string | undefined);
    const pass = async (event: TemporalBoundaryEvent): Promise<boolean> =>
      applyDecision(await intercept({ ...event, source }), stream);

    if (errorBurst !== undefined && Date.now() < errorBurst.until && options.random() < errorBurst.fraction) {
      applyDecision({ kind: 'answer', status: 503 }, stream);
      return;
    }
    const before = reader.before(method, request);
    if (before !== undefined && !(await pass(before))) return;
    const response = await call(headers, body, stream);
    if (stream.destroyed) return;
    const status = response.trailers['grpc-status'] ?? response.headers['grpc-status'];
    if (status === '0') {
      const encoding = response.headers['grpc-encoding'] as string | undefined;
      for (const event of reader.after(method, request, readGrpcMessage(response.body, encoding))) {
        if (!(await pass(event))) return;
      }
    }
    respond(stream, response);
  }

  const server = createServer();
  server.on('session', (opened) => {
    sessions.add(opened);
    opened.on('error', () => undefined);
    opened.on('close', () => sessions.delete(opened));
  });
  server.on('stream', (stream, headers) => {
    stream.on('error', () => undefined);
    handle(stream, headers).catch(() => {
      applyDecision({ kind: 'answer', status: 503 }, stream);
    });
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });

  const cutAll = (): void => {
    session?.destroy();
    session = undefined;
    for (const open of sessions) open.destroy();
  };
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    redirect(address) {
      upstream = address;
      cutAll();
    },
    setErrorBurst: (next) => {
      errorBurst = next;
    },
    close: () =>
      new Promise((resolve) => {
        cutAll();
        server.close(() => {
          resolve();
        });
      }),
  };
}

/** Applies a decision, and returns whether to continue with the call. */
function applyDecision(decision: InterceptDecision, stream: ServerHttp2Stream): boolean {
  if (stream.destroyed || stream.closed) return false;
  switch (decision.kind) {
    case 'pass':
      return true;
    case 'cut':
      stream.session?.destroy();
      return false;
    case 'half-close':
      stream.close(constants.NGHTTP2_REFUSED_STREAM);
      stream.session?.close();
      return false;
    case 'answer':
      if (!stream.headersSent) {
        stream.respond(
          {
            ':status': 200,
            'content-type': 'application/grpc',
            'grpc-status': UNAVAILABLE,
            'grpc-message': 'a fault was injected',
          },
          { endStream: true },
        );
      }
      return false;
  }
}

function respond(stream: ServerHttp2Stream, response: GrpcResponse): void {
  const headers = withoutPseudoHeaders(response.headers);
  if (response.headers['grpc-status'] !== undefined) {
    stream.respond({ ':status': 200, ...headers }, { endStream: true });
    return;
  }
  stream.respond({ ':status': 200, ...headers }, { waitForTrailers: true });
  stream.on('wantTrailers', () => {
    stream.sendTrailers(withoutPseudoHeaders(response.trailers));
  });
  stream.end(response.body);
}

const forwarded = (headers: IncomingHttpHeaders): OutgoingHttpHeaders => {
  const { ':authority': _, ...rest } = headers;
  return rest;
};

const withoutPseudoHeaders = (headers: IncomingHttpHeaders): OutgoingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !name.startsWith(':')));

async function readAll(stream: ServerHttp2Stream): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}
