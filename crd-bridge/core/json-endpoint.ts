/** Serves an endpoint at which other systems POST to the bridge. */
import type { IncomingMessage, RequestListener } from 'node:http';
import {
  listen,
  createHttpServer,
  replaceCertificate,
  closeServer,
  type ServerCertificate,
} from '../../runtime/http-server.js';
import { readPem, validateKeyPair } from '../../runtime/keys/pem.js';
import type { Endpoint } from './controller.js';
import type { Log } from './log.js';

/** The fields other than `status` are the body. */
export interface JsonReply {
  status: number;
  /** Stable CamelCase cause. */
  reason: string;
  message: string;
}

/** Handles one request. Never rejects. */
export type JsonHandler = (request: IncomingMessage) => Promise<JsonReply>;

export interface JsonEndpointOptions {
  /** The common prefix of the endpoint's flags, such as `alarm`. */
  flags: string;
  port: number | undefined;
  host: string;
  /** Without a certificate, the endpoint serves plain HTTP. */
  certFile: string | undefined;
  keyFile: string | undefined;
}

const RELOAD_MS = 60_000;
/** How long a request that is in progress at shutdown may continue. */
const DRAIN_MS = 5000;
/**
 * Starts the server if a port is configured. A renewed certificate is served within a minute.
 *
 * @throws Error if the certificate is unusable or the port cannot be bound
 */
export async function serveJsonEndpoint(
  options: JsonEndpointOptions,
  handle: JsonHandler,
  log: Log,
): Promise<Endpoint | undefined> {
  const { flags, port, host, certFile } = options;
  if (port === undefined) return undefined;
  const tls = certFile === undefined ? undefined : readCertificate(options);
  const server = createHttpServer(createJsonListener(handle), { tls });
  await listen(server, { host, port, setting: `--${flags}-port` });
  log.info({ port }, `serving the ${flags} endpoint`);
  const reloading = setInterval(() => {
    try {
      if (tls !== undefined) replaceCertificate(server, readCertificate(options));
    } catch (error) {
      log.warn(
        { err: error },
        `cannot reload the certificate of the ${flags} endpoint; serving the previous one`,
      );
    }
  }, RELOAD_MS).unref();
  return {
    close() {
      clearInterval(reloading);
      return closeServer(server, DRAIN_MS);
    },
  };
}

/** Sends each reply as JSON. */
const createJsonListener =
  (handle: JsonHandler): RequestListener =>
  (request, response) => {
    void handle(request).then(({ status, ...body }) => {
      const headers = {
        'content-type': 'application/json',
        'x-content-type-options': 'nosniff',
        ...(status === 401 && { 'www-authenticate': 'Bearer' }),
        ...(status === 405 && { allow: 'POST' }),
        ...((status === 429 || status === 503) && { 'retry-after': '1' }),
      };
      // Discard what was not read. Closing the connection instead could reset it before the sender has read the reply.
      request.resume();
      response.writeHead(status, headers).end(`${JSON.stringify(body)}\n`);
    });
  };

function readCertificate({ flags, certFile = '', keyFile = '' }: JsonEndpointOptions): ServerCertificate {
  const cert = readPem(certFile, `the ${flags} certificate (--${flags}-cert=${certFile})`);
  const key = readPem(keyFile, `the ${flags} key (--${flags}-key=${keyFile})`);
  validateKeyPair(cert, key, new Date());
  return { cert: cert.text, key: key.text };
}
