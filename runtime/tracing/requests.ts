import type { SpanAttributes, Tracing } from './tracing.js';

/** A request as it appears in a trace. The path, query, headers and body are omitted because they may be sensitive. */
interface TracedRequest {
  name?: string;
  method: string;
  server: string;
}

/** Sends a request in a child span of the current trace. Outside a trace, it just sends the request. */
type TraceRequest = <T>(
  request: TracedRequest,
  send: (headers: Record<string, string>, onStatus: (status: number) => void) => Promise<T>,
) => Promise<T>;

const DEFAULT_PORTS: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443 };

/** Traces HTTP requests, with attributes named according to the OpenTelemetry semantic conventions. */
export const traceRequests =
  (tracing: Tracing): TraceRequest =>
  (request, send) => {
    if (tracing.current() === undefined) return send({}, () => undefined);
    const { name, method } = request;
    const url = new URL(request.server);
    const attributes: SpanAttributes = {
      'http.request.method': method,
      'server.address': url.hostname,
      'server.port': url.port === '' ? (DEFAULT_PORTS[url.protocol] ?? 0) : Number(url.port),
      'url.scheme': url.protocol.replace(':', ''),
    };
    return tracing.inSpan({ name: name ?? method, kind: 'client', attributes }, (span) =>
      send({ ...span.context }, (status) => {
        span.set({ 'http.response.status_code': status });
        if (status >= 400) span.fail(String(status));
      }),
    );
  };
