/**
 * Client for the S3 store of a profile. Endpoints are configured by the installation, not by users, so no egress policy
 * applies.
 */
import { isVrg } from '../../api/placement/managed-objects.js';
import { createGunzip } from 'node:zlib';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { Readable } from 'node:stream';
import type { S3Client } from '@aws-sdk/client-s3';
import { isObject, parseJson } from '../../api/core/json.js';
import type { S3Profile, VolumeReplicationGroup } from '../../api/placement/types.js';

/** Size limit of a stored (compressed) object (P3.7). */
export const MAX_STORED_BYTES = 1 << 20;
/** Size limit after decompression. */
export const MAX_UNPACKED_BYTES = 8 << 20;

export interface S3Credentials {
  accessKeyId: string;
  secretAccessKey: string;
}

/** The result of reading a VRG from an S3 store. */
export type StoredVrg =
  | { kind: 'found'; vrg: VolumeReplicationGroup }
  | { kind: 'none' }
  | { kind: 'unknown'; message: string };

/** An S3 store. Expected failures are returned, not thrown. */
export interface S3Store {
  read(key: string, signal: AbortSignal): Promise<StoredVrg>;
  /** Checks that the bucket can be listed. */
  list(signal: AbortSignal): Promise<{ ok: true } | { ok: false; message: string }>;
  close(): void;
}

/** Opens a profile's store. The AWS SDK is imported lazily, so that installations without stores do not load it. */
export async function openS3(profile: S3Profile, credentials: S3Credentials): Promise<S3Store> {
  const { S3Client, GetObjectCommand, ListObjectsV2Command } = await import('@aws-sdk/client-s3');
  const endpoint = profile.s3CompatibleEndpoint;
  const ca =
    profile.caCertificates === undefined
      ? undefined
      : Buffer.from(profile.caCertificates, 'base64').toString();
  const client: S3Client = new S3Client({
    endpoint,
    credentials,
    forcePathStyle: true,
    maxAttempts: 1,
    region: profile.s3Region || 'us-east-1',
    // Many S3-compatible stores do not support the newer checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      httpAgent: new HttpAgent({ keepAlive: false }),
      httpsAgent: new HttpsAgent({ keepAlive: false, ...(ca !== undefined && { ca }) }),
    },
  });
  const bucket = { Bucket: profile.s3Bucket };
  return {
    async read(key, abortSignal) {
      try {
        const { Body, ContentLength } = await client.send(new GetObjectCommand({ ...bucket, Key: key }), {
          abortSignal,
        });
        if ((ContentLength ?? 0) > MAX_STORED_BYTES) {
          (Body as Readable | undefined)?.destroy();
          return unknown(`${key} is ${ContentLength} bytes; the limit is ${MAX_STORED_BYTES}`);
        }
        return await unpack(key, Body as Readable);
      } catch (error) {
        if (isObject(error) && error['name'] === 'NoSuchKey') return { kind: 'none' };
        return unknown(`${key}: ${describeS3Error(error)}`);
      }
    },
    async list(abortSignal) {
      try {
        await client.send(new ListObjectsV2Command({ ...bucket, MaxKeys: 1 }), { abortSignal });
        return { ok: true };
      } catch (error) {
        return { ok: false, message: `bucket ${profile.s3Bucket} at ${endpoint}: ${describeS3Error(error)}` };
      }
    },
    close: () => client.destroy(),
  };
}

const unknown = (message: string): StoredVrg => ({ kind: 'unknown', message });

function describeS3Error(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.name === 'AbortError' ? 'request timed out' : `${error.name}: ${error.message}`.slice(0, 300);
}

/** Decompresses a stored object, limiting both its compressed and its decompressed size. */
async function unpack(key: string, body: Readable): Promise<StoredVrg> {
  const chunks: Buffer[] = [];
  let [stored, size] = [0, 0];
  const gunzip = createGunzip();
  body.on('data', (chunk: Buffer) => {
    stored += chunk.length;
    if (stored > MAX_STORED_BYTES) body.destroy(new Error(`more than ${MAX_STORED_BYTES} bytes`));
  });
  body.on('error', (error) => gunzip.destroy(error));
  try {
    for await (const chunk of body.pipe(gunzip)) {
      size += (chunk as Buffer).length;
      if (size > MAX_UNPACKED_BYTES)
        return unknown(`${key} unpacks to more than ${MAX_UNPACKED_BYTES} bytes`);
      chunks.push(chunk as Buffer);
    }
  } catch (error) {
    return unknown(`${key} is not valid gzip: ${describeS3Error(error)}`);
  } finally {
    body.destroy();
  }
  const value = parseJson(Buffer.concat(chunks).toString('utf8'));
  if (value === undefined) return unknown(`${key} is not valid JSON`);
  return isVrg(value) ? { kind: 'found', vrg: value } : unknown(`${key} is not a VolumeReplicationGroup`);
}
