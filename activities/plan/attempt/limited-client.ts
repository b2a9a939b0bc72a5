/** Puts every call of a Kubernetes client under the limits of an attempt, whatever signal the caller passes. */
import { errorMessage } from '../../../api/core/errors.js';
import { CREDENTIALS_REJECTED } from '../../../api/plan/outage.js';
import type { Channels } from '../../../kube/pods/channels.js';
import type { CallOptions, KubeClient } from '../../../kube/client.js';
import { isTooLarge, KubeError } from '../../../kube/error.js';
import { causesOf } from '../../core/causes.js';
import { isSchemaFault } from '../../core/kube-errors.js';
import type { CallEnd } from './contact.js';

/** Thrown by every call once the attempt has given up on its cluster. It says nothing about the call's effect. */
export class LimitReached extends Error {
  override readonly name = 'LimitReached';
}

export interface ClientLimits {
  begin: () => (end: CallEnd) => void;
  /** Whether 429 and 500 count as no answer too. */
  countsOverload: boolean;
  /** Aborted with a {@link LimitReached}. */
  cutOff: AbortSignal;
  /** Called when `cutOff` has ended or prevented a call. */
  onCutOff: () => void;
  /** Called after a write that the server has accepted. */
  onWrite: () => void;
}

/** What is left of a dead cluster may be a load balancer, or an API server that cannot verify tokens. */
const isOutageCode = (code: number): boolean => code === 0 || code === 401 || code > 500;
const OVERLOAD_CODES: ReadonlySet<number> = new Set([429, 500]);

function toCallEnd(error: unknown, { countsOverload }: ClientLimits, since?: number): CallEnd {
  if (!(error instanceof KubeError)) return { kind: 'abandoned' };
  const { code } = error;
  const isOutage = isOutageCode(code) || (countsOverload && OVERLOAD_CODES.has(code));
  if (!isOutage || isTooLarge(error) || isSchemaFault(error)) return { kind: 'answered' };
  if (code === 401) return { kind: 'failed', cause: CREDENTIALS_REJECTED, since };
  const cause = code === 0 ? errorMessage(causesOf(error).at(-1)) : `HTTP status ${code}`;
  return { kind: 'failed', cause, since };
}

/** Avoids `AbortSignal.any`, for the reason that `withBoundedSignal` gives. */
function joinSignals(
  cutOff: AbortSignal,
  own: AbortSignal | undefined,
): { signal: AbortSignal; release: () => void } {
  if (own === undefined || cutOff.aborted) return { signal: cutOff, release: () => undefined };
  const joined = new AbortController();
  const follow = (): void => joined.abort(own.aborted ? own.reason : cutOff.reason);
  if (own.aborted) follow();
  for (const source of [own, cutOff]) source.addEventListener('abort', follow, { once: true });
  return {
    signal: joined.signal,
    release: () => [own, cutOff].forEach((source) => source.removeEventListener('abort', follow)),
  };
}

export function withLimits(kube: KubeClient, limits: ClientLimits): KubeClient {
  async function call<T>(
    options: CallOptions | undefined,
    send: (signal: AbortSignal) => Promise<T>,
    success: CallEnd = { kind: 'answered' },
  ): Promise<T> {
    const { signal, release } = joinSignals(limits.cutOff, options?.signal);
    const end = limits.begin();
    try {
      signal.throwIfAborted();
      const result = await send(signal);
      end(success);
      return result;
    } catch (error) {
      end(toCallEnd(error, limits));
      if (error instanceof LimitReached) limits.onCutOff();
      throw error;
    } finally {
      release();
    }
  }

  async function write<T>(
    options: (CallOptions & { dryRun?: boolean }) | undefined,
    send: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    const result = await call(options, send);
    if (options?.dryRun !== true) limits.onWrite();
    return result;
  }

  return {
    ...kube,
    resolve: (apiVersion, kind, options) =>
      call(options, (signal) => kube.resolve(apiVersion, kind, { ...options, signal }), { kind: 'cached' }),
    get: (key, options) => call(options, (signal) => kube.get(key, { ...options, signal })),
    list: (type, options) => call(options, (signal) => kube.list(type, { ...options, signal })),
    raw: (request) => call(request, (signal) => kube.raw({ ...request, signal })),
    text: (request, bytes) => call(request, (signal) => kube.text({ ...request, signal }, bytes)),
    async connect(pod, subresource, options) {
      const channels = await call(options, (signal) =>
        kube.connect(pod, subresource, { ...options, signal }),
      );
      return superviseChannels(channels, { ...limits, until: options.signal }, (own) =>
        call({ signal: own }, (signal) => kube.raw({ method: 'GET', path: '/version', once: true, signal })),
      );
    },
    create: (object, options) => write(options, (signal) => kube.create(object, { ...options, signal })),
    replace: (object, options) => write(options, (signal) => kube.replace(object, { ...options, signal })),
    patch: (key, patch, options) =>
      write(options, (signal) => kube.patch(key, patch, { ...options, signal })),
    delete: (key, options) => write(options, (signal) => kube.delete(key, { ...options, signal })),
    watch: (type, options) =>
      limitWatch(limits, options, (signal) => kube.watch(type, { ...options, signal })),
  };
}

const PROBE_MS = 2000;

/** A silent cluster looks like a silent pod, so the API server is probed while channels are open. */
function superviseChannels(
  channels: Channels,
  limits: ClientLimits & { until: AbortSignal },
  probe: (signal: AbortSignal) => Promise<unknown>,
): Channels {
  const ended = new AbortController();
  const { signal } = ended;
  const isWatched = (): boolean => !signal.aborted && !limits.until.aborted;
  const probeLater = (): void => {
    setTimeout(() => !isWatched() || void probe(signal).then(probeLater, probeLater), PROBE_MS).unref();
  };
  probeLater();
  return {
    ...channels,
    close() {
      ended.abort();
      channels.close();
    },
    closed: channels.closed.then((end) => {
      if (isWatched())
        limits.begin()(
          end.isClean ? { kind: 'answered' } : { kind: 'failed', cause: 'the connection broke' },
        );
      ended.abort();
      return end;
    }),
  };
}

/** A watch without events is not a call that waits for an answer, so only its events and its failure count. */
async function* limitWatch<Event>(
  limits: ClientLimits,
  options: CallOptions,
  open: (signal: AbortSignal) => AsyncGenerator<Event>,
): AsyncGenerator<Event> {
  const { signal, release } = joinSignals(limits.cutOff, options.signal);
  let heardAt = Date.now();
  try {
    for await (const event of open(signal)) {
      heardAt = Date.now();
      limits.begin()({ kind: 'answered' });
      yield event;
    }
  } catch (error) {
    limits.begin()(toCallEnd(error, limits, heardAt));
    if (!(signal.reason instanceof LimitReached)) throw error;
    limits.onCutOff();
    throw signal.reason;
  } finally {
    release();
  }
}
