/**
 * The tracing interface that components use. It does not depend on the tracing library, which is loaded only when
 * tracing is on.
 */

/** A propagated position in a trace, in W3C Trace Context format. */
export interface TraceContext {
  readonly traceparent: string;
  readonly tracestate?: string;
}

/** Span attributes. They hold object names and operations, never contents. */
export type SpanAttributes = Readonly<Record<string, string | number | boolean>>;

/** Converts log fields to span attributes with the `drover.` prefix. */
export const droverAttributes = (fields: Readonly<Record<string, string>>): SpanAttributes =>
  Object.fromEntries(Object.entries(fields).map(([name, value]) => [`drover.${name}`, value]));

/** `server` is a request that this process handles, and `client` is a request that it sends. */
export type SpanKind = 'internal' | 'server' | 'client';

export interface SpanOptions {
  name: string;
  /** Default `internal`. */
  kind?: SpanKind;
  attributes?: SpanAttributes;
  /** The parent span. Default: the current span, or a new trace if there is none. */
  parent?: TraceContext | undefined;
  /** The start time in Unix milliseconds (default: now). */
  startedAt?: number;
}

/** A span in progress. */
export interface OpenSpan {
  /** The context for child spans. Undefined when tracing is off. */
  readonly context: TraceContext | undefined;
  set(attributes: SpanAttributes): void;
  /**
   * Marks the span as failed.
   *
   * @param type a short identifier, such as a reason or an error name; never a message
   */
  fail(type: string): void;
  /** Discards the span so that it is not exported. */
  drop(): void;
}

/** A span that has already ended. */
export interface CompletedSpan {
  name: string;
  kind: SpanKind;
  attributes: SpanAttributes;
  parent: TraceContext;
  /** 16 hexadecimal digits. */
  spanId: string;
  /** Unix time in milliseconds. */
  startedAt: number;
  endedAt: number;
  /** The error type, as in {@link OpenSpan.fail}. */
  failed?: string;
}

/** Creates spans. */
export interface Tracing {
  readonly isOn: boolean;
  /** The current trace context. Undefined outside a trace or when tracing is off. */
  current(): TraceContext | undefined;
  /** Runs `work` in a span, which is marked as failed if `work` throws. */
  inSpan<T>(options: SpanOptions, work: (span: OpenSpan) => Promise<T>): Promise<T>;
  /** Records a span that has already ended. */
  record(span: CompletedSpan): void;
  /** Flushes the remaining spans, waiting at most five seconds. */
  close(): Promise<void>;
}

const NO_SPAN: OpenSpan = {
  context: undefined,
  set: () => undefined,
  fail: () => undefined,
  drop: () => undefined,
};

/** The no-op implementation, used when tracing is off. */
export const NO_TRACING: Tracing = {
  isOn: false,
  current: () => undefined,
  inSpan: (_, work) => work(NO_SPAN),
  record: () => undefined,
  close: () => Promise.resolve(),
};
