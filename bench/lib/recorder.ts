/**
 * The HTTP endpoint that actions call. It records when each call arrived, when it was answered, and whether the caller
 * disconnected first. `?delay=2000` or `?delay=3000-7000` delays the response by that many milliseconds.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** A received call. Times are `performance.now()` values. */
export interface Call {
  path: string;
  /** The call's idempotency key. */
  key: string | undefined;
  at: number;
  answeredAt?: number;
  /** When the caller disconnected, if it did so before the response. */
  abortedAt?: number;
}

export interface Recorder {
  /** Has no trailing slash. */
  url: string;
  readonly calls: readonly Call[];
  /** Returns the calls whose path starts with the prefix. */
  under(prefix: string): Call[];
  /** Calls the listener when a call arrives and again when it is answered. Returns a function that unsubscribes. */
  onCall(listener: (call: Call) => void): () => void;
  clear(): void;
  close(): Promise<void>;
}

/**
 * Starts a recorder.
 *
 * @param options.host the address to listen on, which callers also use. Defaults to 127.0.0.1
 */
export async function startRecorder(options: { host?: string; port?: number } = {}): Promise<Recorder> {
  const host = options.host ?? '127.0.0.1';
  let calls: Call[] = [];
  const listeners = new Set<(call: Call) => void>();
  const notify = (call: Call): void => {
    for (const listener of listeners) listener(call);
  };
  const server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://recorder');
    const key = request.headers['idempotency-key'];
    const call: Call = {
      path: url.pathname,
      key: Array.isArray(key) ? key[0] : key,
      at: performance.now(),
    };
    calls.push(call);
    notify(call);
    request.resume();
    const respond = (): void => {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.end('{"ok":true}');
      call.answeredAt = performance.now();
      notify(call);
    };
    const delay = parseDelay(url.searchParams.get('delay'));
    const timer = delay === 0 ? undefined : setTimeout(respond, delay);
    if (timer === undefined) respond();
    response.on('close', () => {
      if (response.writableEnded) return;
      clearTimeout(timer);
      call.abortedAt = performance.now();
    });
  });
  server.keepAliveTimeout = 60_000;
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(options.port ?? 0, host, resolve);
  });
  const address = host.includes(':') ? `[${host}]` : host;
  return {
    url: `http://${address}:${(server.address() as AddressInfo).port}`,
    get calls() {
      return calls;
    },
    under: (prefix) => calls.filter(({ path }) => path.startsWith(prefix)),
    onCall(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    clear() {
      calls = [];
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

/** Parses a delay in milliseconds. A range such as `3000-7000` yields a random value within it. */
function parseDelay(text: string | null): number {
  const [min = 0, max = min] = (text ?? '0').split('-').map(Number);
  return min + Math.random() * (max - min);
}
