import type { TraceContext, Tracing } from './tracing.js';

/** Returns the log fields that identify a trace, using the OpenTelemetry field names. */
export function traceFields(traceContext: TraceContext | undefined): { trace_id?: string; span_id?: string } {
  const [, trace, span] = traceContext?.traceparent.split('-') ?? [];
  return trace === undefined || span === undefined ? {} : { trace_id: trace, span_id: span };
}

/** Returns a function that provides exemplar labels, or undefined unless both exemplars and tracing are enabled. */
export const createExemplarProvider = (
  enabled: boolean,
  tracing: Tracing,
): (() => Record<string, string> | undefined) | undefined =>
  enabled && tracing.isOn ? () => exemplarOf(tracing.current()) : undefined;

/** An unsampled trace cannot be viewed, so it yields no exemplar. */
const exemplarOf = (traceContext: TraceContext | undefined): Record<string, string> | undefined =>
  traceContext === undefined || !/[13579bdf]$/.test(traceContext.traceparent)
    ? undefined
    : { ...traceFields(traceContext) };
