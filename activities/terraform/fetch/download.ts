/** Downloads a file from an allowed address, within a size limit (T5.2). */
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { open } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { Client } from 'undici';
import { errorMessage } from '../../../api/core/errors.js';
import { MAX_DOWNLOAD_BYTES } from '../../../api/terraform/bounds.js';
import { PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { OperationRefused } from '../../../shared/terraform/operation/refused.js';
import { EgressRefused, type EgressPolicy } from '../../core/egress.js';
import { NotFetched } from './not-fetched.js';

const IDLE_MS = 60_000;
const MAX_REDIRECTS = 5;
const REDIRECTS = new Set([301, 302, 303, 307, 308]);
/** Whether an HTTP status indicates a transient failure. */
const isTransientStatus = (status: number): boolean =>
  status === 408 || status === 425 || status === 429 || status >= 500;
/** The archive limit plus tar overhead: a header and padding for each file. */
const MAX_TAR_BYTES = MAX_DOWNLOAD_BYTES + 16 * 1024 ** 2;

/**
 * Downloads an archive to a file.
 *
 * @throws OperationRefused `InvalidArchive` for a digest mismatch, `TooLarge`, `EgressRefused`, or `FetchFailed` for a permanent
 *   failure
 * @throws NotFetched if a retry may help
 */
export async function downloadArchive(
  { url, sha256 }: { url: string; sha256: string },
  { egress, file, signal }: { egress: EgressPolicy; file: string; signal: AbortSignal },
): Promise<void> {
  const { digest, from } = await downloadFile(
    { url },
    { egress, file, signal, maxBytes: MAX_DOWNLOAD_BYTES },
  );
  if (digest === sha256) return;
  throw new OperationRefused({
    reason: 'InvalidArchive',
    message: `${from} has digest ${digest}; spec.configuration.archive.sha256 is ${sha256}`,
  });
}

interface DownloadRequest {
  url: string;
  /** They are not sent to another origin after a redirect. */
  headers?: Record<string, string>;
  /** Makes it a POST. */
  body?: string;
}

interface DownloadOptions {
  egress: EgressPolicy;
  file: string;
  maxBytes: number;
  ca?: string;
  signal: AbortSignal;
}

interface Downloaded {
  digest: string;
  bytes: number;
}

/** Follows redirects, and checks each target. It throws like {@link downloadArchive}. */
export async function downloadFile(
  { url, headers, body }: DownloadRequest,
  options: DownloadOptions,
): Promise<Downloaded & { from: string }> {
  const first = new URL(url);
  let at = first;
  for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects += 1) {
    const answer = await send(
      at,
      { body, headers: at.origin === first.origin ? headers : undefined },
      options,
    );
    if (!('location' in answer)) return { ...answer, from: displayUrl(at) };
    at = resolveRedirect(at, answer.location);
  }
  throw fetchFailure(`${displayUrl(first)} was redirected more than ${MAX_REDIRECTS} times`);
}

export const fetchFailure = (message: string): OperationRefused =>
  new OperationRefused({ reason: 'FetchFailed', message });
const displayUrl = ({ origin, pathname }: URL): string => `${origin}${pathname}`;

async function send(
  url: URL,
  request: Omit<DownloadRequest, 'url'>,
  options: DownloadOptions,
): Promise<{ location: string } | Downloaded> {
  const { egress, ca, signal } = options;
  const why = egress.refuse(url);
  if (why !== undefined) throw egressRefusal(url, why);
  const client = new Client(url.origin, {
    connect: egress.connector({ insecure: false, onConnect: () => undefined, tls: { ca } }),
    headersTimeout: IDLE_MS,
    bodyTimeout: IDLE_MS,
    pipelining: 0,
  });
  try {
    const { statusCode, headers, body } = await client.request({
      method: request.body === undefined ? 'GET' : 'POST',
      headers: { 'user-agent': 'drover', ...request.headers },
      body: request.body,
      path: url.pathname + url.search,
      signal,
    });
    const { location } = headers;
    if (REDIRECTS.has(statusCode) && typeof location === 'string') return { location };
    if (isTransientStatus(statusCode)) throw new NotFetched(`${displayUrl(url)} returned HTTP ${statusCode}`);
    if (statusCode !== 200) throw fetchFailure(`${displayUrl(url)} returned HTTP ${statusCode}`);
    return await write(body, options);
  } catch (error) {
    if (error instanceof OperationRefused || error instanceof NotFetched) throw error;
    signal.throwIfAborted();
    if (error instanceof EgressRefused) throw egressRefusal(url, error.message);
    const message = errorMessage(error);
    throw new NotFetched(`${displayUrl(url)} cannot be fetched: ${message}`);
  } finally {
    client.destroy().catch(() => undefined);
  }
}

const egressRefusal = (url: URL, why: string): OperationRefused =>
  new OperationRefused({ reason: 'EgressRefused', message: `${displayUrl(url)} is not allowed: ${why}` });

function resolveRedirect(from: URL, location: string): URL {
  if (!URL.canParse(location, from.href))
    throw fetchFailure(`${displayUrl(from)} was redirected to an invalid URL`);
  const to = new URL(location, from.href);
  if (from.protocol === 'https:' && to.protocol !== 'https:')
    throw fetchFailure(`${displayUrl(from)} was redirected to ${to.origin}, which is not encrypted`);
  return to;
}

async function write(body: Readable, { file, maxBytes }: DownloadOptions): Promise<Downloaded> {
  const [hash, sink] = [createHash('sha256'), createWriteStream(file, { mode: PRIVATE_FILE })];
  await pipeline(
    body,
    limitBytes(maxBytes, (chunk) => hash.update(chunk)),
    sink,
  );
  return { digest: hash.digest('hex'), bytes: sink.bytesWritten };
}

/** A pipeline stage that fails when more than `maxBytes` pass through it. */
const limitBytes = (maxBytes: number, onChunk: (chunk: Buffer) => void = () => undefined) =>
  async function* (source: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    let bytes = 0;
    for await (const chunk of source) {
      bytes += chunk.length;
      if (bytes > maxBytes)
        throw new OperationRefused({
          reason: 'TooLarge',
          message: `the download is larger than ${maxBytes} bytes`,
        });
      onChunk(chunk);
      yield chunk;
    }
  };

/**
 * Returns the path of the tar file, after decompressing it if it is gzipped.
 *
 * @throws OperationRefused `InvalidArchive`, `TooLarge`
 */
export async function decompressArchive(file: string): Promise<string> {
  const handle = await open(file, 'r');
  const { buffer } = await handle.read(Buffer.alloc(2), 0, 2, 0);
  await handle.close();
  if (buffer[0] !== 0x1f || buffer[1] !== 0x8b) return file;
  const tar = `${file}.tar`;
  try {
    await pipeline(
      createReadStream(file),
      createGunzip(),
      limitBytes(MAX_TAR_BYTES),
      createWriteStream(tar, { mode: PRIVATE_FILE }),
    );
  } catch (error) {
    if (error instanceof OperationRefused) throw error;
    const message = errorMessage(error);
    throw new OperationRefused({
      reason: 'InvalidArchive',
      message: `the archive cannot be unpacked: ${message}`,
    });
  }
  return tar;
}
