/** Uploads the files of a report to the installation's S3 bucket (O7.5). */
import { extname } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describeS3Error, openS3Bucket, type S3Bucket } from '../../../runtime/s3/bucket.js';
import { findS3Credentials } from '../../../runtime/s3/credentials.js';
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
  if (url === undefined) return undefined;
  const locationOf = (key: string): string => `s3://${url.bucket}/${url.prefix}${key}`;
  return async (folder, files) => {
    const address = {
      endpoint: url.endpoint,
      name: url.bucket,
      region,
      isVirtualHosted: settings['report-s3-addressing'] === 'virtual',
      proxy: settings['report-s3-proxy'],
    };
    const bucket = await openS3Bucket(
      address,
      await findS3Credentials(address, { directory, flag: '--report-s3-credentials' }),
    );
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
