/** Loopback servers and a driver for the tests of HTTP actions. */
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, createServer as createTcpServer } from 'node:net';
import { pino } from 'pino';
import { policyFor } from '../../../../../api/plan/policy.js';
import type { HTTPAction } from '../../../../../api/plan/types.js';
import type { KubeClient } from '../../../../../kube/client.js';
import type { EgressOptions } from '../../../../core/egress-rules.js';
import { createEgressPolicy } from '../../../../core/egress.js';
import { createSelfSignedCertificate } from '../../../../core/testing/self-signed.js';
import type { Attempt, AttemptResult, Handler } from '../../../attempt/handler.js';
import { dispatchToHandler } from '../../../attempt/prepare.js';
import { NO_PRIOR_STORE } from '../../../objects/prior-store.js';
import { createHttpHandler } from '../http.js';

const closers: (() => void)[] = [];

/** Closes the servers that a test has started. */
export function closeServers(): void {
  for (const close of closers.splice(0)) close();
}

export interface RecordedRequest {
  method: string;
  url: string;
  headers: IncomingMessage['headers'];
  body: string;
}

/** Starts a loopback server that records its requests. */
export async function serve(
  answer: (request: RecordedRequest, response: ServerResponse) => void,
): Promise<{ url: string; seen: RecordedRequest[] }> {
  const seen: RecordedRequest[] = [];
  const listener: RequestListener = (request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      const record = {
        method: request.method ?? '',
        url: request.url ?? '',
        headers: request.headers,
        body: Buffer.concat(chunks).toString(),
      };
      seen.push(record);
      answer(record, response);
    });
  };
  return { url: await listen(createServer(listener)), seen };
}

/** Starts a loopback HTTPS server with a self-signed certificate. */
export async function serveTls(listener: RequestListener): Promise<string> {
  const url = await listen(createTlsServer(await createSelfSignedCertificate(), listener));
  return url.replace('http:', 'https:');
}

export async function listen(server: Server | ReturnType<typeof createTcpServer>): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  closers.push(() => {
    server.close();
    if ('closeAllConnections' in server) server.closeAllConnections();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface Options {
  egress?: EgressOptions;
  params?: Record<string, string>;
  secrets?: Record<string, Record<string, string>>;
  /** Annotations of every Secret. */
  annotations?: Record<string, string>;
  signal?: AbortSignal;
  outputs?: Record<string, string>;
  timeoutMs?: number;
  revision?: number;
  attempt?: Partial<Attempt>;
  /** Defaults to a new handler, which has no cached tokens. */
  handler?: Handler;
}

/** Runs one attempt of an HTTP action. */
export function send(http: HTTPAction, options: Options = {}): Promise<AttemptResult> {
  const handler =
    options.handler ?? createHttpHandler(createEgressPolicy(options.egress ?? { allowLoopback: true }));
  return dispatchToHandler(handler, 'act', createHttpAttempt(http, options));
}

/** An attempt whose Secrets exist only in memory. */
export function createHttpAttempt(http: HTTPAction, options: Options): Attempt {
  const { timeoutMs = 60_000 } = options;
  const kube = {
    server: 'https://cluster.example',
    get: (key: { name: string; namespace: string }) =>
      Promise.resolve(
        key.namespace === 'plans' && options.secrets?.[key.name] !== undefined
          ? {
              metadata: { name: key.name, annotations: options.annotations },
              data: Object.fromEntries(
                Object.entries(options.secrets[key.name] ?? {}).map(([name, value]) => [
                  name,
                  Buffer.from(value).toString('base64'),
                ]),
              ),
            }
          : undefined,
      ),
  } as unknown as KubeClient;
  return {
    task: {
      run: { plan: { namespace: 'plans' }, revision: options.revision },
      direction: 'forward',
      timeoutMs,
    } as Attempt['task'],
    action: { name: 'call', type: 'HTTP', http, outputs: options.outputs },
    scope: {
      params: options.params ?? {},
      planName: 'p',
      executionName: 'e',
      operation: 'Execute',
      outputs: {},
    },
    manager: 'drover',
    key: 'uid/s0/w0/a0/forward/0',
    round: 0,
    signal: options.signal ?? new AbortController().signal,
    deadline: Date.now() + timeoutMs,
    kube,
    identity: 'the test',
    management: kube,
    priors: NO_PRIOR_STORE,
    isRepeated: false,
    policy: policyFor('p', []),
    log: pino({ level: 'silent' }),
    beforeEffect: () => undefined,
    reportProgress: () => undefined,
    remember: () => undefined,
    remembered: undefined,
    ...options.attempt,
  };
}
