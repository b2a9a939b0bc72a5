/** Uploads the files of a report to the installation's S3 bucket (O7.5). */
import { readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { errorMessage } from '../../../api/core/errors.js';
import { describeS3Error, openS3Bucket } from '../../../runtime/s3.js';
import type { S3Bucket, S3Credentials } from '../../../runtime/s3.js';
import type { ReportSettings } from './settings.js';

export type UploadResult =
  | { kind: 'uploaded'; location: string }
  /** The bucket has other content under one of the names. */
  | { kind: 'taken'; location: string };

/**
 * Uploads files into a folder of the bucket. It can be repeated.
 *
 * @throws Error if the credentials or the store are unavailable
 */
export type ReportUploader = (folder: string, files: ReadonlyMap<string, Buffer>) => Promise<UploadResult>;

const UPLOAD_TIMEOUT_MS = 20_000;

const CONTENT_TYPES: Record<string, string> = {
  '.json': 'application/json',
  '.html': 'text/html; charset=utf-8',
};

/** Returns undefined if no bucket is configured. */
export function createReportUploader(settings: ReportSettings): ReportUploader | undefined {
  const { 'report-s3-url': url, 'report-s3-credentials': directory, 'report-s3-region': region } = settings;
  if (url === undefined || directory === undefined) return undefined;
  const locationOf = (key: string): string => `s3://${url.bucket}/${url.prefix}${key}`;
  return async (folder, files) => {
    const address = { endpoint: url.endpoint, name: url.bucket, region };
    const bucket = await openS3Bucket(address, await readCredentials(directory));
    const signal = AbortSignal.timeout(UPLOAD_TIMEOUT_MS);
    try {
      for (const [name, content] of files) {
        const key = `${folder}/${name}`;
        if (!(await ensureObject(bucket, { key: url.prefix + key, content }, signal)))
          return { kind: 'taken', location: locationOf(key) };
      }
      return { kind: 'uploaded', location: locationOf(`${folder}/`) };
    } catch (error) {
      const what = `cannot upload to ${locationOf(`${folder}/`)} at ${url.endpoint}`;
      throw new Error(`${what}: ${describeS3Error(error)}`, { cause: error });
    } finally {
      bucket.close();
    }
  };
}

/** Returns whether the object has this content now. An earlier attempt or another replica may have uploaded it. */
async function ensureObject(
  bucket: S3Bucket,
  { key, content }: { key: string; content: Buffer },
  signal: AbortSignal,
): Promise<boolean> {
  const contentType = CONTENT_TYPES[extname(key)] ?? 'application/octet-stream';
  if ((await bucket.put(key, { body: content, contentType }, signal)) === 'created') return true;
  const existing = await bucket.get(key, signal);
  if (existing === undefined) throw new Error(`${key} was deleted during the upload`);
  if (existing.size === content.length) return content.equals(await buffer(existing.body));
  existing.body.destroy();
  return false;
}

/** The files are read for each upload, so that rotated credentials need no restart. */
async function readCredentials(directory: string): Promise<S3Credentials> {
  const read = async (name: string): Promise<string> =>
    (await readFile(join(directory, name), 'utf8')).trim();
  try {
    return {
      accessKeyId: await read('AWS_ACCESS_KEY_ID'),
      secretAccessKey: await read('AWS_SECRET_ACCESS_KEY'),
    };
  } catch (error) {
    throw new Error(`cannot read --report-s3-credentials: ${errorMessage(error)}`, { cause: error });
  }
}
