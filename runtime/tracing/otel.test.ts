import { createServer } from 'node:http';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openTracing } from './open-tracing.js';
import { traceRequests } from './requests.js';
import { traceFields } from './trace-fields.js';
import type { Tracing } from './tracing.js';

interface Sent {
  type: string | undefined;
  body: string;
}
interface Span {
  name: string;
  traceId: string;
  spanId: string;
  parentSpanId?: string;
  status: { code?: number };
  attributes: { key: string; value: { stringValue?: string; intValue?: number } }[];
}

let server: Server;
let responseStatus = 200;
const sent: Sent[] = [];
const problems: string[] = [];

beforeEach(async () => {
  server = createServer((request, response) => {
    let body = '';
    request.setEncoding('latin1').on('data', (chunk: string) => (body += chunk));
    request.on('end', () => {
      sent.push({ type: request.headers['content-type'], body });
      response.writeHead(responseStatus).end('{}');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterEach(() => {
  vi.unstubAllEnvs();
  server.close();
  sent.splice(0);
  problems.splice(0);
  responseStatus = 200;
});

async function open(env: Record<string, string> = {}): Promise<Tracing> {
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const all = { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint, OTEL_BSP_SCHEDULE_DELAY: '10', ...env };
  for (const [name, value] of Object.entries(all)) vi.stubEnv(name, value);
  const opened = await openTracing({
    program: 'drover-test',
    env: all,
    onExportError: (message) => problems.push(message),
  });
  if (opened.kind === 'invalid') throw new Error(opened.problems.join());
  return opened.tracing;
}

const JSON_PROTOCOL = { OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json' };
const spans = (): Map<string, Span> =>
  new Map(
    sent
      .flatMap(
        ({ body }) =>
          (JSON.parse(body) as { resourceSpans: { scopeSpans: { spans: Span[] }[] }[] }).resourceSpans,
      )
      .flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans))
      .map((span) => [span.name, span]),
  );
const valueOf = (span: Span | undefined, key: string): unknown => {
  const value = span?.attributes.find((attribute) => attribute.key === key)?.value;
  return value?.stringValue ?? value?.intValue;
};

it('exports spans as protobuf by default', async () => {
  const tracing = await open();
  await tracing.inSpan({ name: 'span-of-the-test' }, () => Promise.resolve());
  await tracing.close();
  expect(sent.map(({ type }) => type)).toEqual(['application/x-protobuf']);
  expect(sent[0]?.body).toContain('span-of-the-test');
  expect(sent[0]?.body).toContain('drover-test');
});

it('propagates the context across awaits and continues a given parent trace', async () => {
  const tracing = await open(JSON_PROTOCOL);
  const parent = { traceparent: '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01' };
  expect(tracing.current()).toBeUndefined();
  await tracing.inSpan({ name: 'outer', parent, attributes: { 'drover.plan': 'p' } }, async (outer) => {
    await new Promise((resolve) => setTimeout(resolve, 1));
    expect(tracing.current()).toEqual(outer.context);
    await tracing.inSpan({ name: 'inner', kind: 'client' }, (inner) => {
      expect(traceFields(inner.context).trace_id).toBe('0af7651916cd43dd8448eb211c80319c');
      return Promise.resolve();
    });
  });
  await tracing.inSpan({ name: 'other' }, () => Promise.resolve());
  await tracing.close();
  const found = spans();
  expect(found.get('outer')).toMatchObject({ parentSpanId: 'b7ad6b7169203331' });
  expect(found.get('inner')).toMatchObject({ parentSpanId: found.get('outer')?.spanId });
  expect(valueOf(found.get('outer'), 'drover.plan')).toBe('p');
  expect(found.get('other')?.traceId).not.toBe(found.get('outer')?.traceId);
});

it('records only the type of an error, truncates long attributes, and omits dropped spans', async () => {
  const tracing = await open(JSON_PROTOCOL);
  const failing = tracing.inSpan({ name: 'thrown' }, () =>
    Promise.reject(Object.assign(new Error('a secret'), { type: 'Unreachable' })),
  );
  await expect(failing).rejects.toThrow('a secret');
  await tracing.inSpan({ name: 'dropped' }, (span) => {
    span.drop();
    return Promise.resolve();
  });
  await tracing.inSpan({ name: 'long', attributes: { text: 'x'.repeat(5000) } }, () => Promise.resolve());
  await tracing.close();
  expect([...spans().keys()].sort()).toEqual(['long', 'thrown']);
  expect(spans().get('thrown')?.status.code).toBe(2);
  expect(valueOf(spans().get('thrown'), 'error.type')).toBe('Unreachable');
  expect(String(valueOf(spans().get('long'), 'text'))).toHaveLength(300);
  expect(sent.map(({ body }) => body).join()).not.toContain('a secret');
});

it('records a span with a preassigned ID only if the trace is sampled', async () => {
  const tracing = await open(JSON_PROTOCOL);
  const whole = { kind: 'server', attributes: {}, startedAt: 1000, endedAt: 2000 } as const;
  const trace = '0af7651916cd43dd8448eb211c80319c';
  for (const [name, flags, spanId] of [
    ['recorded', '01', 'aaaaaaaaaaaaaaaa'],
    ['unsampled', '00', 'bbbbbbbbbbbbbbbb'],
  ] as const) {
    const parent = { traceparent: `00-${trace}-b7ad6b7169203331-${flags}` };
    tracing.record({ ...whole, name, spanId, parent });
  }
  await tracing.close();
  expect([...spans().values()]).toMatchObject([
    { name: 'recorded', traceId: trace, spanId: 'aaaaaaaaaaaaaaaa', parentSpanId: 'b7ad6b7169203331' },
  ]);
});

it('traces requests with method, host and status, and injects the trace header', async () => {
  const tracing = await open(JSON_PROTOCOL);
  const trace = traceRequests(tracing);
  const request = { method: 'POST', server: 'https://example.com' };
  const outside = await trace(request, (headers) => Promise.resolve(headers));
  expect(outside).toEqual({});
  const inside = await tracing.inSpan({ name: 'outer' }, () =>
    trace(request, (headers, answered) => {
      answered(503);
      return Promise.resolve(headers);
    }),
  );
  await tracing.close();
  const span = spans().get('POST');
  expect(inside.traceparent).toBe(`00-${span?.traceId}-${span?.spanId}-01`);
  expect(
    ['http.request.method', 'server.address', 'server.port', 'http.response.status_code', 'error.type'].map(
      (key) => valueOf(span, key),
    ),
  ).toEqual(['POST', 'example.com', 443, 503, '503']);
});

it('reports an export failure only once', async () => {
  responseStatus = 400;
  const tracing = await open(JSON_PROTOCOL);
  for (const name of ['a', 'b']) {
    await tracing.inSpan({ name }, () => Promise.resolve());
    await vi.waitFor(() => {
      expect(sent.some(({ body }) => body.includes(`"name":"${name}"`))).toBe(true);
    });
  }
  await tracing.close();
  expect(problems).toHaveLength(1);
});
