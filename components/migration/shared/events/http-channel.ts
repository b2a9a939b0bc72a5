/** The HTTP binding of CloudEvents. Both sides POST, and each pair of peers shares a bearer token. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { HTTP } from 'cloudevents';
import { request } from 'undici';
import { z } from 'zod';
import { listen } from '../../../../runtime/listen.js';
import {
  MAX_EVENT_BYTES,
  PeerUnavailable,
  readEvent,
  SendRefused,
  toCloudEvent,
  type Channel,
  type Receiver,
} from './channel.js';

/** Schema of the `--http-config` file. */
export const httpConfigSchema = z.strictObject({
  host: z.string().default('127.0.0.1'),
  port: z.int(),
  /** File paths. Without them, a proxy must terminate TLS. */
  tls: z.strictObject({ cert: z.string(), key: z.string() }).optional(),
  peers: z.record(
    z.string(),
    z.strictObject({
      url: z
        .url()
        .regex(
          /^(https:\/\/|http:\/\/(127\.0\.0\.1|localhost)(:\d+)?(\/|$))/,
          'must be https, or http on loopback: events carry credentials',
        ),
      token: z.string().min(32),
    }),
  ),
});
type HttpConfig = z.infer<typeof httpConfigSchema>;

const ANSWER_MS = 5000;
const TRY_AGAIN = [408, 425, 429];

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Listens for events from peers, and sends events to them by name. */
export async function openHttpChannel(
  { host, port, tls, peers }: HttpConfig,
  receive: Receiver,
): Promise<Channel> {
  const listener: RequestListener = (incoming, response) => {
    void take(incoming, peers, receive)
      .catch(() => 503)
      .then((code) => response.writeHead(code).end());
  };
  const server =
    tls === undefined
      ? createServer(listener)
      : createSecureServer({ cert: await readFile(tls.cert), key: await readFile(tls.key) }, listener);
  await listen(server, { host, port, setting: '"port" in --http-config' });
  return {
    async send(to, event) {
      const peer = peers[to];
      if (peer === undefined) throw new SendRefused(`--http-config has no peer "${to}"`);
      const { headers, body } = HTTP.binary(toCloudEvent(event));
      const options = {
        method: 'POST',
        headers: { ...headers, authorization: `Bearer ${peer.token}` },
        body: String(body),
        signal: AbortSignal.timeout(ANSWER_MS),
      };
      const { statusCode, body: answer } = await request(peer.url, options).catch((error: Error) => {
        throw new PeerUnavailable(`${to} is not responding: ${error.message}`);
      });
      await answer.dump();
      if (statusCode >= 500 || TRY_AGAIN.includes(statusCode))
        throw new PeerUnavailable(`${to} returned ${statusCode}`);
      if (statusCode >= 300)
        throw new SendRefused(`${to} returned ${statusCode}; check its URL and token in --http-config`);
    },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** @returns the status code */
async function take(
  incoming: IncomingMessage,
  peers: HttpConfig['peers'],
  receive: Receiver,
): Promise<number> {
  const { headers, method } = incoming;
  const shown = digest(headers.authorization ?? '');
  const [via] =
    Object.entries(peers).find(([, { token }]) => timingSafeEqual(shown, digest(`Bearer ${token}`))) ?? [];
  if (via === undefined) return 401;
  if (method !== 'POST') return 405;
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of incoming as AsyncIterable<Buffer>)
    if ((bytes += chunk.length) <= MAX_EVENT_BYTES) chunks.push(chunk);
  const isTooLarge = bytes > MAX_EVENT_BYTES;
  const event = isTooLarge
    ? undefined
    : readEvent(() => HTTP.toEvent({ headers, body: Buffer.concat(chunks).toString() }));
  await receive({ event, via });
  if (event !== undefined) return 202;
  return isTooLarge ? 413 : 400;
}
