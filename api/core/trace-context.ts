/**
 * A W3C Trace Context, as propagated between components. It never affects behavior: a forged one only shows up in a
 * trace.
 */
export interface TraceContext {
  /** `00-<trace id>-<span id>-<flags>`. */
  readonly traceparent: string;
  /** Vendor-specific trace data. */
  readonly tracestate?: string;
}

/** The parts of a `traceparent`, in lowercase hex. */
export interface TraceParts {
  readonly traceId: string;
  readonly spanId: string;
  /** Two digits. The lowest bit is the sampled flag. */
  readonly flags: string;
}

const TRACEPARENT = /^(?!ff)[0-9a-f]{2}-(?!0{32})([0-9a-f]{32})-(?!0{16})([0-9a-f]{16})-([0-9a-f]{2})$/;
/** The length that receivers must be able to propagate, in characters. */
const MAX_TRACESTATE = 512;
const TRACESTATE = /^[\x20-\x7e]+$/;

/** Parses a `traceparent`. Returns undefined if it is invalid. */
export function readTraceparent(text: unknown): TraceParts | undefined {
  if (typeof text !== 'string') return undefined;
  const [, traceId, spanId, flags] = TRACEPARENT.exec(text) ?? [];
  if (traceId === undefined || spanId === undefined || flags === undefined) return undefined;
  return { traceId, spanId, flags };
}

export const writeTraceparent = ({ traceId, spanId, flags }: TraceParts): string =>
  `00-${traceId}-${spanId}-${flags}`;

/**
 * Parses an untrusted trace context. Returns undefined if `traceparent` is invalid, and drops an invalid `tracestate`.
 */
export function readTraceContext(sent: {
  traceparent?: unknown;
  tracestate?: unknown;
}): TraceContext | undefined {
  const { traceparent, tracestate } = sent;
  if (typeof traceparent !== 'string' || readTraceparent(traceparent) === undefined) return undefined;
  const isState =
    typeof tracestate === 'string' && tracestate.length <= MAX_TRACESTATE && TRACESTATE.test(tracestate);
  return { traceparent, ...(isState && { tracestate }) };
}

/** What a span records about an HTTP request. It omits the path, query, headers and body, which may be sensitive. */
export interface TracedRequest {
  /** Defaults to the method. */
  readonly name?: string;
  readonly method: string;
  /** Base URL of the server. */
  readonly server: string;
}

/**
 * Sends a request in a span of the caller's trace.
 *
 * @param send receives the propagation headers (empty without a trace) and a callback to report the response status
 */
export type TraceRequest = <T>(
  request: TracedRequest,
  send: (headers: Readonly<Record<string, string>>, answered: (status: number) => void) => Promise<T>,
) => Promise<T>;

/** Sends requests without tracing. */
export const untraced: TraceRequest = (_, send) => send({}, () => undefined);
