/** Downloads an archive from an allowed address, enforcing a size limit and the expected digest (T5.2). */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { Client } from 'undici';
import { errorMessage } from '../../../api/core/errors.js';
import { MAX_ARCHIVE_BYTES } from '../../../api/terraform/bounds.js';
import { PRIVATE_FILE } from '../../../components/terraform/shared/durable-files.js';
import { Refused } from '../../../components/terraform/runner/refused.js';
import { EgressRefused, type EgressPolicy } from '../../core/egress.js';
import { NotFetched } from './not-fetched.js';

const MAX_REDIRECTS = 5;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
/** Whether an HTTP status indicates a transient failure. */
const isPassing = (status: number): boolean =>
  status === 408 || status === 425 || status === 429 || status >= 500;
/** The archive limit plus tar overhead: a header and padding for each file. */
const MAX_TAR_BYTES = MAX_ARCHIVE_BYTES + 16 * 1024 ** 2;

/**
 * Downloads an archive to a file.
 *
 * @throws Refused `InvalidArchive` for a digest mismatch, `TooLarge`, `EgressRefused`, or `FetchFailed` for a permanent
 *   failure
 * @throws NotFetched if a retry may help
 */
export async function download(
  { url, sha256 }: { url: string; sha256: string },
  { egress, file, signal }: { egress: EgressPolicy; file: string; signal: AbortSignal },
): Promise<void> {
  let at = new URL(url);
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects += 1) {
    const answer = await get(at, { egress, file, signal });
    if (answer.kind === 'redirect') {
      at = follow(at, answer.location);
      continue;
    }
    if (answer.digest === sha256) return;
    throw new Refused({
      reason: 'InvalidArchive',
      message: `${shown(at)} has digest ${answer.digest}; spec.configuration.archive.sha256 is ${sha256}`,
    });
  }
  throw failed(`${shown(new URL(url))} was redirected more than ${MAX_REDIRECTS} times`);
}

const failed = (message: string): Refused => new Refused({ reason: 'FetchFailed', message });
const shown = ({ origin, pathname }: URL): string => `${origin}${pathname}`;

async function get(
  url: URL,
  { egress, file, signal }: { egress: EgressPolicy; file: string; signal: AbortSignal },
): Promise<{ kind: 'redirect'; location: string } | { kind: 'written'; digest: string }> {
  const why = egress.refuse(url);
  if (why !== undefined) throw refusedBy(url, why);
  const client = new Client(url.origin, {
    connect: egress.connector({ insecure: false, onConnect: () => undefined }),
    pipelining: 0,
  });
  try {
    const { statusCode, headers, body } = await client.request({
      method: 'GET',
      path: url.pathname + url.search,
      signal,
    });
    const { location } = headers;
    if (REDIRECTS.has(statusCode) && typeof location === 'string') return { kind: 'redirect', location };
    if (isPassing(statusCode)) throw new NotFetched(`${shown(url)} returned HTTP ${statusCode}`);
    if (statusCode !== 200) throw failed(`${shown(url)} returned HTTP ${statusCode}`);
    return { kind: 'written', digest: await write(body, file) };
  } catch (error) {
    if (error instanceof Refused || error instanceof NotFetched) throw error;
    signal.throwIfAborted();
    if (error instanceof EgressRefused) throw refusedBy(url, error.message);
    const message = errorMessage(error);
    throw new NotFetched(`${shown(url)} cannot be fetched: ${message}`);
  } finally {
    client.destroy().catch(() => undefined);
  }
}

const refusedBy = (url: URL, why: string): Refused =>
  new Refused({ reason: 'EgressRefused', message: `${shown(url)} is not allowed: ${why}` });

function follow(from: URL, location: string): URL {
  if (!URL.canParse(location, from.href)) throw failed(`${shown(from)} was redirected to an invalid URL`);
  const to = new URL(location, from.href);
  if (from.protocol === 'https:' && to.protocol !== 'https:')
    throw failed(`${shown(from)} was redirected to ${to.origin}, which is not encrypted`);
  return to;
}

async function write(body: Readable, file: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(
    body,
    bounded(MAX_ARCHIVE_BYTES, (chunk) => hash.update(chunk)),
    createWriteStream(file, { mode: PRIVATE_FILE }),
  );
  return hash.digest('hex');
}

/** A pipeline stage that fails when more than `maxBytes` pass through it. */
const bounded = (maxBytes: number, see: (chunk: Buffer) => void = () => undefined) =>
  async function* (source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    let bytes = 0;
    for await (const chunk of source) {
      bytes += chunk.length;
      if (bytes > maxBytes)
        throw new Refused({ reason: 'TooLarge', message: `the archive is larger than ${maxBytes} bytes` });
      see(chunk);
      yield chunk;
    }
  };

/**
 * Returns the path of the tar file, after decompressing it if it is gzipped.
 *
 * @throws Refused `InvalidArchive`, `TooLarge`
 */
export async function unzipped(file: string): Promise<string> {
  const handle = await open(file, 'r');
  const { buffer } = await handle.read(Buffer.alloc(2), 0, 2, 0);
  await handle.close();
  if (buffer[0] !== 0x1f || buffer[1] !== 0x8b) return file;
  const tar = `${file}.tar`;
  try {
    await pipeline(
      createReadStream(file),
      createGunzip(),
      bounded(MAX_TAR_BYTES),
      createWriteStream(tar, { mode: PRIVATE_FILE }),
    );
  } catch (error) {
    if (error instanceof Refused) throw error;
    const message = errorMessage(error);
    throw new Refused({ reason: 'InvalidArchive', message: `the archive cannot be unpacked: ${message}` });
  }
  return tar;
}
