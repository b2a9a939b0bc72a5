import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { isIP } from 'node:net';
import type { PayloadCodec } from '@temporalio/common';
import { z } from 'zod';
import { errorMessage } from '../../api/core/errors.js';
import { readBearerToken, readTextBody, requestUrl, createHttpServer } from '../http-server.js';

const MAX_BODY_BYTES = 32 * 1024 * 1024;

/** Payloads as the Web UI and the `temporal` CLI send them, with bytes in base64. */
const bodySchema = z.object({
  payloads: z
    .array(
      z.object({
        metadata: z.record(z.string(), z.base64()).optional(),
        data: z.base64().optional(),
      }),
    )
    .max(10_000),
});

/** Authorizes a codec request. Returns undefined to allow it, or the reason for denying it. */
export type AuthorizeCodecRequest = (request: {
  /** The token from `Authorization: Bearer`. */
  token: string | undefined;
  /** The Temporal namespace that the Web UI is showing. */
  namespace: string | undefined;
}) => Promise<{ status: 401 | 403; message: string } | undefined>;

export interface CodecEndpointOptions {
  codec: PayloadCodec;
  authorize: AuthorizeCodecRequest;
  /** Allowed Web UI origins, such as `http://localhost:8233`. Scripts from other origins are rejected. */
  origins: readonly string[];
  /** Accepts only a loopback name or address in the `Host` header, which prevents DNS rebinding. */
  loopbackOnly: boolean;
}

/**
 * Serves Temporal's remote codec protocol (`POST /decode` and `POST /encode`). The Web UI and the `temporal` CLI use it
 * to display and send encrypted payloads for authorized users.
 */
export function createCodecEndpoint(options: CodecEndpointOptions): Server {
  const listener: RequestListener = (request, response) => {
    handleRequest(request, response, options).catch((error: unknown) => {
      sendError(response, 500, errorMessage(error));
    });
  };
  return createHttpServer(listener);
}

async function handleRequest(
  request: IncomingMessage,
  response: ServerResponse,
  options: CodecEndpointOptions,
): Promise<void> {
  const { codec, authorize, origins, loopbackOnly } = options;
  if (loopbackOnly && !isLoopback(request.headers.host)) {
    sendError(response, 403, 'this endpoint accepts only loopback host names');
    return;
  }
  const { origin } = request.headers;
  if (origin !== undefined) {
    if (!origins.includes(origin)) {
      sendError(
        response,
        403,
        `origin ${origin} is not allowed; allowed origins: ${origins.join(', ') || 'none'}`,
      );
      return;
    }
    response.setHeader('access-control-allow-origin', origin);
    response.setHeader('access-control-allow-credentials', 'true');
    response.setHeader('vary', 'origin');
  }
  if (request.method === 'OPTIONS') {
    response.setHeader('access-control-allow-methods', 'POST');
    response.setHeader('access-control-allow-headers', 'authorization,content-type,x-namespace');
    response.setHeader('access-control-max-age', '600');
    response.writeHead(204).end();
    return;
  }
  const action = /\/(encode|decode)$/.exec(requestUrl(request).pathname)?.[1];
  if (request.method !== 'POST' || action === undefined) {
    sendError(response, 404, 'not found; use POST /decode or POST /encode');
    return;
  }
  const denial = await authorize({
    token: readBearerToken(request),
    namespace: [request.headers['x-namespace']].flat()[0],
  });
  if (denial !== undefined) {
    sendError(response, denial.status, denial.message);
    return;
  }
  const body = await readTextBody(request, MAX_BODY_BYTES);
  if (body === undefined) {
    request.resume();
    sendError(response, 413, `the request body exceeds the limit of ${MAX_BODY_BYTES} bytes`);
    return;
  }
  const parsed = parseBody(body);
  if (parsed === undefined) {
    sendError(response, 400, 'expected {"payloads": [{"metadata": {…}, "data": "…"}]} with bytes in base64');
    return;
  }
  const payloads = await codec[action as 'encode' | 'decode'](
    parsed.payloads.map(({ metadata = {}, data = '' }) => ({
      metadata: mapValues(metadata, (value) => Buffer.from(value, 'base64')),
      data: Buffer.from(data, 'base64'),
    })),
  );
  response.writeHead(200, { 'content-type': 'application/json' }).end(
    JSON.stringify({
      payloads: payloads.map(({ metadata, data }) => ({
        metadata: mapValues(metadata ?? {}, (value) => Buffer.from(value).toString('base64')),
        data: Buffer.from(data ?? []).toString('base64'),
      })),
    }),
  );
}

function sendError(response: ServerResponse, status: number, message: string): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${message}\n`);
}

function parseBody(body: string): z.infer<typeof bodySchema> | undefined {
  try {
    return bodySchema.parse(JSON.parse(body));
  } catch {
    return undefined;
  }
}

const mapValues = <From, To>(record: Record<string, From>, map: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));

function isLoopback(host: string | undefined): boolean {
  const name = host?.replace(/:\d+$/, '').replace(/^\[|\]$/g, '') ?? '';
  return name === 'localhost' || name === '::1' || (isIP(name) === 4 && name.startsWith('127.'));
}
