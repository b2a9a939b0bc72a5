/** Opens a connection to a port of a pod through the API server. */
import { Duplex } from 'node:stream';
import type { KubeClient } from '../client.js';

const DATA_CHANNEL = 0;
/** The first message of each channel repeats the port. */
const PORT_BYTES = 2;
const DRAIN_POLL_MS = 10;
/** The runtime's error has no code. */
const REFUSED = /dial tcp[46]? \S+ connect: connection refused/;

/**
 * The caller must destroy the stream. An error of Kubernetes fails the stream, and never appears in its data.
 *
 * @throws KubeError
 */
export async function forwardPort(
  kube: KubeClient,
  pod: { namespace: string; name: string },
  port: number,
  signal: AbortSignal,
): Promise<Duplex> {
  const begun = new Set<number>();
  let failure: Error | undefined;
  const stream = new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      channels.send(DATA_CHANNEL, chunk);
      done();
    },
    destroy(error, done) {
      channels.close();
      done(error);
    },
  });
  // It can fail before the caller has added a listener.
  stream.on('error', () => undefined);
  const channels = await kube.connect(pod, 'portforward', {
    query: new URLSearchParams({ ports: String(port) }),

    signal,
    onData(channel, message) {
      const data = message.subarray(begun.has(channel) ? 0 : PORT_BYTES);
      begun.add(channel);
      if (data.length === 0) return;
      if (channel === DATA_CHANNEL) stream.push(data);
      else failure ??= toError(data.toString(), `port ${port} of pod ${pod.namespace}/${pod.name}`);
    },
  });
  void channels.closed.then(({ isClean }) =>
    endStream(stream, failure ?? (isClean ? undefined : new Error('the connection to the API server broke'))),
  );
  return stream;
}

function toError(message: string, shown: string): Error {
  if (!REFUSED.test(message)) return new Error(message);
  const error = new Error(
    `${shown} refused the connection; the server must listen on the pod's loopback address`,
  );
  return Object.assign(error, { code: 'ECONNREFUSED' });
}

/** A broken connection must not look like the end of a response, but a complete response before it still counts. */
function endStream(stream: Duplex, failure: Error | undefined): void {
  if (stream.destroyed) return;
  if (failure === undefined) stream.push(null);
  else
    setTimeout(
      () => (stream.readableLength > 0 ? endStream(stream, failure) : stream.destroy(failure)),
      DRAIN_POLL_MS,
    );
}
