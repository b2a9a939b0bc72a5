/** Serves the alarm endpoint over TLS, because each request carries a token. */
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { SecureContextOptions } from 'node:tls';
import { listen } from '../../../runtime/listen.js';
import { readPem, validateKeyPair } from '../../../runtime/pem.js';
import type { BridgeConfig } from '../../config.js';
import type { Endpoint } from '../../core/controller.js';
import type { Log } from '../../core/log.js';
import type { AlarmHandler } from './handler.js';

const RELOAD_MS = 60_000;
/** How long a request that is in progress at shutdown may continue. */
const DRAIN_MS = 5000;

/**
 * Starts the server if a port is configured. A renewed certificate is served within a minute.
 *
 * @throws Error if the certificate is unusable or the port cannot be bound
 */
export async function serveAlarms(
  config: Pick<BridgeConfig, 'alarm-cert' | 'alarm-host' | 'alarm-key' | 'alarm-port'>,
  handle: AlarmHandler,
  log: Log,
): Promise<Endpoint | undefined> {
  const { 'alarm-port': port, 'alarm-host': host, 'alarm-cert': cert = '', 'alarm-key': key = '' } = config;
  if (port === undefined) return undefined;
  const server = createServer(
    {
      ...readCertificate(cert, key),
      handshakeTimeout: 10_000,
      headersTimeout: 10_000,
      requestTimeout: 30_000,
    },
    createAlarmListener(handle),
  );
  await listen(server, { host, port, setting: '--alarm-port' });
  log.info({ port }, 'serving the alarm endpoint');
  const reloading = setInterval(() => {
    try {
      server.setSecureContext(readCertificate(cert, key));
    } catch (error) {
      log.warn(
        { err: error },
        'cannot reload the certificate of the alarm endpoint; serving the previous one',
      );
    }
  }, RELOAD_MS).unref();
  return {
    close: () =>
      new Promise((resolve) => {
        clearInterval(reloading);
        server.close(() => resolve());
        setTimeout(() => server.closeAllConnections(), DRAIN_MS).unref();
      }),
  };
}

/** Sends each reply as JSON. */
export const createAlarmListener =
  (handle: AlarmHandler): RequestListener =>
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

function readCertificate(certFile: string, keyFile: string): SecureContextOptions {
  const cert = readPem(certFile, `the alarm certificate (--alarm-cert=${certFile})`);
  const key = readPem(keyFile, `the alarm key (--alarm-key=${keyFile})`);
  validateKeyPair(cert, key, new Date());
  return { cert: cert.text, key: key.text, minVersion: 'TLSv1.2' };
}
