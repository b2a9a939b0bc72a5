/**
 * The numbered channels of `pods/exec` and `pods/portforward`.
 *
 * The official client opens connections of its own, which would bypass the egress policy and impersonation. It also
 * does not report whether a failed request was sent, which decides whether a command may have started.
 */
import type { Duplex } from 'node:stream';
import { Agent, ping, upgrade, WebSocket } from 'undici';
import type { Dispatcher } from 'undici';
import { abortable } from '../abortable.js';
import { runSpdyStreams } from './spdy.js';

export interface ChannelOptions {
  /** The whole standard input of a command that must see its end. The connection then uses SPDY. */
  input?: Buffer | undefined;
  /** Covers only the handshake. */
  signal: AbortSignal;
  onData: (channel: number, data: Buffer) => void;
  /** Called when the request is about to reach the server. */
  onSent?: () => void;
}

export interface Channels {
  send: (channel: number, data: Buffer) => void;
  close: () => void;
  /** `isClean` is false if the connection broke. Never rejects. */
  closed: Promise<{ isClean: boolean }>;
}

type Handshake = { kind: 'open'; channels: Channels } | { kind: 'refused'; status: number; text: string };

interface ChannelEndpoint {
  url: string;
  headers: Record<string, string | string[]>;
  dispatcher: Dispatcher | undefined;
}

const PROTOCOL = 'v4.channel.k8s.io';
const HANDSHAKE_MS = 30_000;
/** Load balancers close idle connections, and a command can be silent for long. */
const PING_MS = 5000;
const MAX_MESSAGE_BYTES = 32 * 1024;
const MAX_REFUSAL_CHARACTERS = 16 * 1024;
const CLOSED_ABNORMALLY = 1006;
/** The global dispatcher may be that of Node.js's own, older undici, which calls handlers in another way. */
const DEFAULT_DISPATCHER = new Agent();

/** @throws a network error, or the reason of the signal */
export async function openChannels(
  { url, headers, dispatcher = DEFAULT_DISPATCHER }: ChannelEndpoint,
  options: ChannelOptions,
): Promise<Handshake> {
  const { signal, input, onSent } = options;
  signal.throwIfAborted();
  const seen: Observed = { text: '' };
  const observed = dispatcher.compose(observeHandshake(headers, seen, onSent));
  try {
    const opening =
      input === undefined
        ? openWebSocket(url, observed, options, seen)
        : openSpdy(url, observed, { ...options, input });
    return { kind: 'open', channels: await abortable(opening, signal) };
  } catch (error) {
    seen.isClosed = true;
    if (seen.status !== undefined) return { kind: 'refused', status: seen.status, text: seen.text };
    signal.throwIfAborted();
    throw seen.error ?? error;
  }
}

async function openSpdy(
  url: string,
  dispatcher: Dispatcher,
  { input, onData, signal }: ChannelOptions & { input: Buffer },
): Promise<Channels> {
  const { socket } = await upgrade(url, {
    dispatcher,
    method: 'POST',
    protocol: 'SPDY/3.1',
    headers: { 'x-stream-protocol-version': PROTOCOL },
    signal,
  });
  return {
    send() {
      throw new Error('the input of the command has ended');
    },
    close: () => socket.destroy(),
    closed: runSpdyStreams(socket, { input, onData, pingMs: PING_MS }),
  };
}

async function openWebSocket(
  url: string,
  dispatcher: Dispatcher,
  { onData, signal }: ChannelOptions,
  seen: Observed,
): Promise<Channels> {
  const webSocket = new WebSocket(url, { protocols: [PROTOCOL], dispatcher });
  webSocket.binaryType = 'arraybuffer';
  webSocket.addEventListener('message', ({ data }) => {
    const message = Buffer.from(data as ArrayBuffer);
    if (message.length > 1) onData(message.readUInt8(0), message.subarray(1));
  });
  const channels = toChannels(webSocket, seen);
  const opened = new Promise<boolean>((resolve) => {
    webSocket.addEventListener('open', () => resolve(true));
    webSocket.addEventListener('error', () => resolve(false));
  });
  if (await abortable(opened, signal).catch(() => false)) return channels;
  channels.close();
  throw new Error(`the server did not accept the protocol ${PROTOCOL}`);
}

function toChannels(webSocket: WebSocket, seen: Observed): Channels {
  const pings = setInterval(() => ping(webSocket), PING_MS).unref();
  return {
    send(channel, data) {
      for (let at = 0; at < data.length; at += MAX_MESSAGE_BYTES)
        webSocket.send(Buffer.concat([Buffer.of(channel), data.subarray(at, at + MAX_MESSAGE_BYTES)]));
    },
    close() {
      clearInterval(pings);
      webSocket.close();
      // A silent server would never finish the closing handshake.
      seen.socket?.destroy();
    },
    closed: new Promise((resolve) => {
      webSocket.addEventListener('close', ({ code }) => {
        clearInterval(pings);
        resolve({ isClean: code !== CLOSED_ABNORMALLY });
      });
    }),
  };
}

/** What the HTTP client hides of a handshake. */
interface Observed {
  socket?: Duplex;
  status?: number;
  text: string;
  error?: Error;
  isClosed?: true;
}

const observeHandshake =
  (
    headers: ChannelEndpoint['headers'],
    seen: Observed,
    onSent: ChannelOptions['onSent'],
  ): Dispatcher.DispatcherComposeInterceptor =>
  (dispatch) =>
  (request, handler) =>
    dispatch(
      {
        ...request,
        headers: { ...(request.headers as Record<string, string>), ...headers },
        headersTimeout: HANDSHAKE_MS,
        bodyTimeout: HANDSHAKE_MS,
      },
      {
        onRequestStart(controller, context) {
          // The caller has already reported that nothing was sent.
          if (seen.isClosed) return controller.abort(new Error('the request was abandoned'));
          onSent?.();
          handler.onRequestStart?.(controller, context);
        },
        onRequestUpgrade(controller, status, responseHeaders, socket) {
          seen.socket = socket;
          handler.onRequestUpgrade?.(controller, status, responseHeaders, socket);
        },
        onResponseStart(_, status) {
          seen.status = status;
        },
        onResponseData(controller, chunk) {
          seen.text += chunk.toString();
          if (seen.text.length > MAX_REFUSAL_CHARACTERS)
            controller.abort(new Error('the response is too large'));
        },
        onResponseEnd: (controller) =>
          handler.onResponseError?.(controller, new Error('the upgrade was refused')),
        onResponseError(controller, error) {
          seen.error = error;
          handler.onResponseError?.(controller, error);
        },
      },
    );
