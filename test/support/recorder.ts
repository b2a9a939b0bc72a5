/**
 * An HTTP endpoint, independent of the code under test, that records requests. It counts them by idempotency key, so
 * that a duplicated effect is detected.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export interface RecordedRequest {
  method: string;
  path: string;
  query: string;
  key: string | undefined;
  headers: Record<string, string | string[] | undefined>;
  body: string;
  /** Whether the client disconnected before the response. */
  aborted: boolean;
  /** The paths of the requests that were in flight when this one arrived. */
  concurrentPaths: string[];
}

export interface Recorder {
  url: string;
  requests: RecordedRequest[];
  /** Returns the requests for a path. */
  of(path: string): RecordedRequest[];
  /** Counts the effects for a path. Requests with the same idempotency key are one effect. */
  effects(path: string): number;
  /** Sets the body of the responses for a path, which then need not appear in a plan's URL. */
  answer(path: string, body: (request: RecordedRequest) => string): void;
  /** Responds to the held requests for a path, and stops holding later ones. */
  release(path: string): void;
  close(): Promise<void>;
}

/**
 * Starts a recorder. Query parameters control the response:
 * - `status=503`, `body=text`: the status and body
 * - `location=URL`, `retryAfter=2`: response headers
 * - `delay=2000`: milliseconds before responding
 * - `fail=2`: the first two requests for the path get a 503
 * - `length=3000000&of=x`: a body of that many characters
 * - `echo=authorization`: a request header as the body
 * - `together=20`: no response until that many such requests are in flight
 * - `held`: no response until {@link Recorder.release}
 */
export async function startRecorder(port = 0): Promise<Recorder> {
  const requests: RecordedRequest[] = [];
  const open = new Set<RecordedRequest>();
  const together: (() => void)[] = [];
  const held = new Map<string, (() => void)[]>();
  const released = new Set<string>();
  const bodies = new Map<string, (request: RecordedRequest) => string>();
  const of = (path: string): RecordedRequest[] => requests.filter((request) => request.path === path);
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://recorder');
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const key = request.headers['idempotency-key'];
      const record: RecordedRequest = {
        method: request.method ?? '',
        path: url.pathname,
        query: url.search,
        key: Array.isArray(key) ? key[0] : key,
        headers: request.headers,
        body: Buffer.concat(chunks).toString(),
        aborted: false,
        concurrentPaths: [...open].map(({ path }) => path),
      };
      requests.push(record);
      open.add(record);
      const failures = Number(url.searchParams.get('fail') ?? 0);
      const status =
        of(url.pathname).length <= failures ? 503 : Number(url.searchParams.get('status') ?? 200);
      let timer: NodeJS.Timeout | undefined;
      const respond = (): void => {
        const location = url.searchParams.get('location');
        const retryAfter = url.searchParams.get('retryAfter');
        response.writeHead(status, {
          'content-type': 'text/plain',
          ...(location !== null && { location }),
          ...(retryAfter !== null && { 'retry-after': retryAfter }),
        });
        const length = Number(url.searchParams.get('length') ?? 0);
        const echo = url.searchParams.get('echo');
        if (length > 0) response.end((url.searchParams.get('of') ?? 'x').repeat(length));
        else if (echo !== null) response.end(`${echo}: ${String(request.headers[echo])}`);
        else response.end(bodies.get(url.pathname)?.(record) ?? url.searchParams.get('body') ?? 'ok');
      };
      const count = Number(url.searchParams.get('together') ?? 0);
      if (url.searchParams.has('held') && !released.has(url.pathname))
        held.set(url.pathname, [...(held.get(url.pathname) ?? []), respond]);
      else if (count === 0) timer = setTimeout(respond, Number(url.searchParams.get('delay') ?? 0));
      else if (together.push(respond) === count) for (const answer of together.splice(0)) answer();
      response.on('close', () => {
        open.delete(record);
        if (!response.writableEnded) {
          record.aborted = true;
          clearTimeout(timer);
        }
      });
    });
  });
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests,
    of,
    effects: (path) => new Set(of(path).map((request) => request.key)).size,
    answer: (path, body) => void bodies.set(path, body),
    release(path) {
      released.add(path);
      for (const answer of held.get(path) ?? []) answer();
      held.delete(path);
    },
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => {
          resolve();
        });
      }),
  };
}
