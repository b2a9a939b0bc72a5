/** Requests, JSON responses and errors. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { errorMessage } from '../../../api/core/errors.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import { KubeError } from '../../../kube/error.js';
import { readTextBody } from '../../../runtime/http-server.js';
import type { Problem } from '../protocol.js';

export interface Exchange {
  request: IncomingMessage;
  response: ServerResponse;
  path: string;
  query: URLSearchParams;
}

/** An error whose message is for the user. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly status: number;
  readonly reason: string;
  readonly fields: Problem['fields'];

  constructor(status: number, reason: string, message: string, fields?: Problem['fields']) {
    super(message);
    this.status = status;
    this.reason = reason;
    this.fields = fields;
  }
}

export const notFound = (message: string): HttpError => new HttpError(404, 'NotFound', message);

export function toHttpError(error: unknown): HttpError {
  if (error instanceof HttpError) return error;
  if (!(error instanceof KubeError)) return new HttpError(500, 'InternalError', errorMessage(error));
  if (error.code === 401)
    return new HttpError(
      401,
      'SessionEnded',
      'The API server no longer accepts your credentials. Sign in again.',
    );
  return error.code === 0 || error.code >= 500
    ? new HttpError(503, 'ClusterUnavailable', error.message)
    : new HttpError(error.code, error.reason, error.message);
}

const MAX_BODY_BYTES = 256 * 1024;

export async function readJsonBody({ request }: Exchange): Promise<Record<string, unknown>> {
  const text = await readTextBody(request, MAX_BODY_BYTES);
  if (text === undefined)
    throw new HttpError(413, 'TooLarge', 'The request exceeds 256 KiB. Shorten your input.');
  const body = parseJson(text);
  if (!isObject(body)) throw new HttpError(400, 'BadRequest', 'The body must be a JSON object.');
  return body;
}

export function sendJson(response: ServerResponse, status: number, body: object): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
}
