/** Tracing based on the OpenTelemetry SDK. Loaded only when tracing is on. */
import { hostname } from 'node:os';
import {
  defaultTextMapGetter,
  defaultTextMapSetter,
  diag,
  DiagLogLevel,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from '@opentelemetry/api';
import type { Context, Span } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { W3CTraceContextPropagator } from '@opentelemetry/core';
import {
  defaultResource,
  detectResources,
  envDetector,
  resourceFromAttributes,
} from '@opentelemetry/resources';
import { BasicTracerProvider, BatchSpanProcessor, RandomIdGenerator } from '@opentelemetry/sdk-trace-base';
import type { IdGenerator, SpanExporter } from '@opentelemetry/sdk-trace-base';
import { packageVersion } from '../package-version.js';
import type { TraceProtocol } from './trace-settings.js';
import type { OpenSpan, SpanAttributes, SpanKind as Kind, TraceContext, Tracing } from './tracing.js';

/** How long to wait for the last spans to be exported at shutdown, in milliseconds. */
const CLOSE_MS = 5_000;
/** Minimum interval between reports of export errors. */
const ERROR_REPORT_INTERVAL_MS = 60_000;
const MAX_ERROR_CHARACTERS = 300;
/**
 * Maximum length of an attribute value. Names are shorter, but any client that reaches a port can send longer values.
 */
const MAX_VALUE_CHARACTERS = 300;

const KINDS: Record<Kind, SpanKind> = {
  internal: SpanKind.INTERNAL,
  server: SpanKind.SERVER,
  client: SpanKind.CLIENT,
};

/**
 * Sets up tracing. The SDK reads the endpoint, headers, certificates, sampler, limits and batching from the standard
 * variables.
 *
 * @param options.program the service name, unless the variables override it
 * @param options.onExportError called at most once a minute with the reason why spans cannot be exported
 */
export async function createTracing(options: {
  program: string;
  protocol: TraceProtocol;
  onExportError: (message: string) => void;
}): Promise<Tracing> {
  reportExportErrors(options.onExportError);
  const ids = createIdGenerator();
  const provider = new BasicTracerProvider({
    resource: defaultResource()
      .merge(
        resourceFromAttributes({
          'service.name': options.program,
          'service.version': packageVersion(),
          'service.instance.id': hostname(),
        }),
      )
      .merge(detectResources({ detectors: [envDetector] })),
    spanProcessors: [new BatchSpanProcessor(await createExporter(options.protocol))],
    idGenerator: ids,
    spanLimits: { attributeValueLengthLimit: MAX_VALUE_CHARACTERS },
  });
  const tracer = provider.getTracer('drover', packageVersion());
  // Use a private context manager instead of the global one, so that nothing else in the process is traced.
  const contexts = new AsyncLocalStorageContextManager().enable();

  return {
    isOn: true,
    current: () => traceContextOf(trace.getSpan(contexts.active())),
    async inSpan({ name, kind = 'internal', attributes, parent, startedAt }, work) {
      const parentContext = parent === undefined ? contexts.active() : contextOf(parent);
      const span = tracer.startSpan(
        name,
        {
          kind: KINDS[kind],
          ...(attributes !== undefined && { attributes }),
          ...(startedAt !== undefined && { startTime: startedAt }),
        },
        parentContext,
      );
      const { open, end } = openSpan(span);
      try {
        return await contexts.with(trace.setSpan(parentContext, span), () => work(open));
      } catch (error) {
        open.fail(errorTypeOf(error));
        throw error;
      } finally {
        end();
      }
    },
    record({ name, kind, attributes, parent, spanId, startedAt, endedAt, failed }) {
      ids.next(spanId);
      const span = tracer.startSpan(
        name,
        { kind: KINDS[kind], attributes, startTime: startedAt },
        contextOf(parent),
      );
      if (failed !== undefined) fail(span, failed);
      span.end(endedAt);
    },
    async close() {
      let timer: NodeJS.Timeout | undefined;
      const timeout = new Promise<void>((resolve) => {
        timer = setTimeout(resolve, CLOSE_MS);
      });
      await Promise.race([provider.shutdown().catch(() => undefined), timeout]);
      clearTimeout(timer);
      contexts.disable();
    },
  };
}

async function createExporter(protocol: TraceProtocol): Promise<SpanExporter> {
  switch (protocol) {
    case 'http/protobuf':
      return new (await import('@opentelemetry/exporter-trace-otlp-proto')).OTLPTraceExporter();
    case 'http/json':
      return new (await import('@opentelemetry/exporter-trace-otlp-http')).OTLPTraceExporter();
  }
}

/** Generates random IDs, except for spans whose ID was assigned before they are recorded. */
function createIdGenerator(): IdGenerator & { next: (spanId: string) => void } {
  const random = new RandomIdGenerator();
  let known: string | undefined;
  return {
    next: (spanId) => {
      known = spanId;
    },
    generateTraceId: () => random.generateTraceId(),
    generateSpanId() {
      const id = known ?? random.generateSpanId();
      known = undefined;
      return id;
    },
  };
}

function openSpan(span: Span): { open: OpenSpan; end: () => void } {
  let shouldExport = true;
  const open: OpenSpan = {
    context: traceContextOf(span),
    set: (attributes: SpanAttributes) => {
      span.setAttributes(attributes);
    },
    fail: (type) => {
      fail(span, type);
    },
    drop: () => {
      shouldExport = false;
    },
  };
  return {
    open,
    // A span that never ends is never exported.
    end: () => {
      if (shouldExport) span.end();
    },
  };
}

function fail(span: Span, type: string): void {
  span.setAttribute('error.type', type);
  span.setStatus({ code: SpanStatusCode.ERROR });
}

/** Returns a short type for an error. Its message is not used, because it may contain sensitive data. */
function errorTypeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'Error';
  const { type, reason } = error as { type?: unknown; reason?: unknown };
  return typeof type === 'string' ? type : typeof reason === 'string' ? reason : error.name;
}

const propagator = new W3CTraceContextPropagator();

function traceContextOf(span: Span | undefined): TraceContext | undefined {
  if (span === undefined) return undefined;
  const carrier: Record<string, string> = {};
  propagator.inject(trace.setSpan(ROOT_CONTEXT, span), carrier, defaultTextMapSetter);
  const { traceparent, tracestate } = carrier;
  if (traceparent === undefined) return undefined;
  return { traceparent, ...(tracestate !== undefined && { tracestate }) };
}

const contextOf = (traceContext: TraceContext): Context =>
  propagator.extract(ROOT_CONTEXT, traceContext, defaultTextMapGetter);

/**
 * Forwards the SDK's warnings and errors, which are export failures. They are rate-limited so that they do not flood
 * the log.
 */
function reportExportErrors(onExportError: (message: string) => void): void {
  let quietUntil = 0;
  const report = (message: string): void => {
    if (Date.now() < quietUntil) return;
    quietUntil = Date.now() + ERROR_REPORT_INTERVAL_MS;
    onExportError(message.slice(0, MAX_ERROR_CHARACTERS));
  };
  const silent = (): void => undefined;
  diag.setLogger(
    { error: report, warn: report, info: silent, debug: silent, verbose: silent },
    { logLevel: DiagLogLevel.WARN, suppressOverrideMessage: true },
  );
}
