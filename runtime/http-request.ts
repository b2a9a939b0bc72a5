/** Reads the parts of an incoming request that every endpoint needs. */
import type { IncomingMessage } from 'node:http';

/** Returns the token of the header `Authorization: Bearer TOKEN`. */
export const readBearerToken = ({ headers }: Pick<IncomingMessage, 'headers'>): string | undefined =>
  /^Bearer (\S+)$/i.exec(headers.authorization ?? '')?.[1];

/** Reads the body as UTF-8. Returns undefined if it is too large, and leaves the rest unread. */
export async function readTextBody(request: IncomingMessage, maxBytes: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  // Destroying the request would also close the connection that the error is sent on.
  for await (const chunk of request.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) return undefined;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
