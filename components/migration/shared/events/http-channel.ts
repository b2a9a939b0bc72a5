/** The HTTP binding of CloudEvents. Both sides POST, and each pair of peers shares a bearer token. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, RequestListener } from 'node:http';
import { HTTP } from 'cloudevents';
import { request } from 'undici';
import { z } from 'zod';
import { listen, createHttpServer, closeServer, readTextBody } from '../../../../runtime/http-server.js';
import {
  MAX_EVENT_BYTES,
  PeerUnavailableError,
  parseCloudEvent,
  SendRejectedError,
  toCloudEvent,
  type EventChannel,
  type EventReceiver,
} from './channel.js';
import { isConfidentialUrl, isLoopbackHost } from '../../../../runtime/loopback.js';

/** Schema of the `--http-config` file. */
export const httpConfigSchema = z
  .strictObject({
    host: z.string().default('127.0.0.1'),
    port: z.int(),
    /** File paths, or false if a proxy terminates TLS. */
    tls: z.union([z.strictObject({ cert: z.string(), key: z.string() }), z.literal(false)]).optional(),
    peers: z.record(
      z.string(),
      z.strictObject({
        url: z
          .url()
          .refine(
            (url) => URL.canParse(url) && isConfidentialUrl(new URL(url)),
            'must be https, or http on loopback: events carry credentials',
          ),
        token: z.string().min(32),
      }),
    ),
  })
  .refine(({ host, tls }) => tls !== undefined || isLoopbackHost(host), {
    path: ['tls'],
    message:
      'is required unless host is a loopback address, because requests carry credentials; set cert and key, or false if a proxy encrypts them',
  });
type HttpConfig = z.infer<typeof httpConfigSchema>;

const RESPONSE_TIMEOUT_MS = 5000;
const RETRYABLE_STATUS_CODES = [408, 425, 429];

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Listens for events from peers, and sends events to them by name. */
export async function openHttpChannel(
  { host, port, tls, peers }: HttpConfig,
  receive: EventReceiver,
): Promise<EventChannel> {
  const listener: RequestListener = (incoming, response) => {
    void handleRequest(incoming, peers, receive)
      .catch(() => 503)
      .then((code) => response.writeHead(code).end());
  };
  const server = createHttpServer(listener, {
    tls: tls ? { cert: await readFile(tls.cert), key: await readFile(tls.key) } : undefined,
  });
  await listen(server, { host, port, setting: '"port" in --http-config' });
  return {
    async send(to, event) {
      const peer = peers[to];
      if (peer === undefined) throw new SendRejectedError(`--http-config has no peer "${to}"`);
      const { headers, body } = HTTP.binary(toCloudEvent(event));
      const options = {
        method: 'POST',
        headers: { ...headers, authorization: `Bearer ${peer.token}` },
        body: String(body),
        signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
      };
      const { statusCode, body: responseBody } = await request(peer.url, options).catch((error: Error) => {
        throw new PeerUnavailableError(`${to} is not responding: ${error.message}`);
      });
      await responseBody.dump();
      if (statusCode >= 500 || RETRYABLE_STATUS_CODES.includes(statusCode))
        throw new PeerUnavailableError(`${to} returned ${statusCode}`);
      if (statusCode >= 300)
        throw new SendRejectedError(`${to} returned ${statusCode}; check its URL and token in --http-config`);
    },
    close: () => closeServer(server),
  };
}

/** @returns the status code */
async function handleRequest(
  incoming: IncomingMessage,
  peers: HttpConfig['peers'],
  receive: EventReceiver,
): Promise<number> {
  const { headers, method } = incoming;
  const presented = digest(headers.authorization ?? '');
  const [via] =
    Object.entries(peers).find(([, { token }]) => timingSafeEqual(presented, digest(`Bearer ${token}`))) ??
    [];
  if (via === undefined) return 401;
  if (method !== 'POST') return 405;
  const body = await readTextBody(incoming, MAX_EVENT_BYTES);
  incoming.resume();
  const event = body === undefined ? undefined : parseCloudEvent(() => HTTP.toEvent({ headers, body }));
  await receive({ event, via });
  if (event !== undefined) return 202;
  return body === undefined ? 413 : 400;
}
