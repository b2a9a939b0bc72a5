/** Reads request bodies, enforcing size limits and verifying the declared digest. */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { z } from 'zod';
import { parseJson } from '../../../../api/core/json.js';
import { DIGEST_HEADER } from '../../../../api/terraform/operation/operation.js';
import { streamRequestBody } from '../../../../runtime/http-server.js';
import { RequestRefused } from './refusal.js';

const DIGEST = /^[0-9a-f]{64}$/;
/** The maximum number of validation errors reported for a body. */
const MAX_PROBLEMS = 5;

/**
 * Reads a JSON body and validates it against a schema.
 *
 * @throws RequestRefused `BadRequest`, `TooLarge`
 */
export async function readJsonBody<T>(
  request: IncomingMessage,
  { schema, maxBytes }: { schema: z.ZodType<T>; maxBytes: number },
): Promise<T> {
  return parseBody(await readWholeBody(request, maxBytes), schema);
}

/** Reads the whole body. @throws RequestRefused `TooLarge` */
export async function readWholeBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of streamBody(request, maxBytes)) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Parses a JSON body and validates it against a schema. @throws RequestRefused `BadRequest` */
export function parseBody<T>(body: Buffer, schema: z.ZodType<T>): T {
  return unwrapParseResult(schema.safeParse(parseJson(body.toString('utf8'))), 'BadRequest');
}

/** @throws RequestRefused with the given reason, if the body does not match its schema */
export function unwrapParseResult<T>(read: z.ZodSafeParseResult<T>, reason: RequestRefused['reason']): T {
  if (read.success) return read.data;
  const problems = read.error.issues.map(
    ({ path, message }) => `${path.join('.') || 'the body'}: ${message}`,
  );
  throw new RequestRefused(reason, problems.slice(0, MAX_PROBLEMS).join('; '));
}

/** Streams the body. @throws RequestRefused `TooLarge` */
export const streamBody = (request: IncomingMessage, maxBytes: number): AsyncIterable<Uint8Array> =>
  streamRequestBody(
    request,
    maxBytes,
    () => new RequestRefused('TooLarge', `the body exceeds the limit of ${maxBytes} bytes`),
  );

/**
 * Reads the digest that the request declares for its body.
 *
 * @returns a function that checks the actual digest and throws RequestRefused `DigestMismatch`
 */
export function createDigestVerifier(request: IncomingMessage): (found: string) => void {
  const declared = request.headers[DIGEST_HEADER];
  if (typeof declared !== 'string' || !DIGEST.test(declared))
    throw new RequestRefused(
      'BadRequest',
      `header ${DIGEST_HEADER} must be the SHA-256 of the body, as 64 hexadecimal digits`,
    );
  return (found) => {
    if (found !== declared)
      throw new RequestRefused('DigestMismatch', `the body has digest ${found}, not ${declared}`);
  };
}

/** Passes bytes through and verifies them against the request's Content-MD5. @throws RequestRefused `DigestMismatch` */
export async function* verifyMd5(
  source: AsyncIterable<Uint8Array>,
  declared: string | undefined,
): AsyncIterable<Uint8Array> {
  const hash = createHash('md5');
  for await (const chunk of source) {
    hash.update(chunk);
    yield chunk;
  }
  const found = hash.digest('base64');
  if (found !== declared)
    throw new RequestRefused(
      'DigestMismatch',
      `the body has Content-MD5 ${found}, but the request declared ${declared ?? 'none'}`,
    );
}
