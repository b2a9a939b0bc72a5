import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../api/core/errors.js';
import { listen, createHttpServer, replaceCertificate, closeServer } from '../../runtime/http-server.js';
import { REVIEW_TIMEOUT_MS, createReviewHandler, HttpError } from './review-handler.js';
import type { ReviewFailure, ReviewHandlerOptions } from './review-handler.js';

export interface WebhookServerOptions extends ReviewHandlerOptions {
  host: string;
  port: number;
  certificate: { cert: string; key: string };
  /** How long {@link WebhookServer.drain} lasts. Default: 0. */
  drainMs?: number;
  /** Called for each request that got no response. */
  onFailure?: (reason: ReviewFailure) => void;
}

export interface WebhookServer {
  port: number;
  /** Serves new connections with another certificate. */
  setCertificate(certificate: { cert: string; key: string }): void;
  /**
   * Moves clients to other replicas: keeps serving, but ends each connection after its next response. An API server keeps
   * using a connection to a pod that has left the Service, and does not repeat a review that crosses its closing.
   */
  drain(): Promise<void>;
  close(): Promise<void>;
}

/** The API server keeps idle connections for 90 s. If this side closed them first, it could reuse a dead connection. */
const KEEP_ALIVE_MS = 300_000;

/** Serves reviews over TLS. */
export async function serveReviews(options: WebhookServerOptions): Promise<WebhookServer> {
  const { log } = options;
  const handle = createReviewHandler(options);
  let isDraining = false;

  function listener(request: IncomingMessage, response: ServerResponse): void {
    const send = (status: number, type: string, body: string): void => {
      if (isDraining) response.setHeader('connection', 'close');
      response.writeHead(status, { 'content-type': type }).end(body);
    };
    handle(request).then(
      (body) => {
        send(200, 'application/json', JSON.stringify(body));
      },
      (error: unknown) => {
        const status = error instanceof HttpError ? error.status : 500;
        options.onFailure?.(error instanceof HttpError ? error.failure : 'error');
        if (status >= 500) log.error({ err: error }, 'could not respond to an admission review');
        // The rest of an oversized or slow request is not read, so the connection cannot be reused.
        if (status === 413 || status === 503) response.setHeader('connection', 'close');
        send(status, 'text/plain', `${errorMessage(error)}\n`);
      },
    );
  }

  const server = createHttpServer(listener, {
    tls: options.certificate,
    keepAlive: true,
    keepAliveTimeout: KEEP_ALIVE_MS,
  });
  server.on('tlsClientError', (error: Error) => {
    log.debug({ err: error }, 'a TLS handshake failed');
  });
  await listen(server, { host: options.host, port: options.port, setting: '--webhook-port' });
  return {
    port: (server.address() as AddressInfo).port,
    setCertificate: (certificate) => replaceCertificate(server, certificate),
    drain() {
      isDraining = true;
      return sleep(options.drainMs ?? 0);
    },
    close: () => closeServer(server, REVIEW_TIMEOUT_MS),
  };
}
