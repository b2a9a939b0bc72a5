/**
 * Client for the S3 store of a profile. Endpoints are configured by the installation, not by users, so no egress policy
 * applies.
 */
import { isVrg } from '../../../api/placement/managed-objects.js';
import { readFile } from 'node:fs/promises';
import tls from 'node:tls';
import { createGunzip } from 'node:zlib';
import type { Readable } from 'node:stream';
import { parseJson } from '../../../api/core/json.js';
import type { S3Profile } from '../../../api/placement/settings.js';
import type { VolumeReplicationGroup } from '../../../api/placement/types.js';
import { describeS3Error, openS3Bucket, type S3Credentials } from '../../../runtime/s3/bucket.js';

/** Size limit of a stored (compressed) object (P3.7). */
export const MAX_STORED_BYTES = 1 << 20;
/** Size limit after decompression. */
export const MAX_UNPACKED_BYTES = 8 << 20;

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
  listKeys(
    prefix: string,
    signal: AbortSignal,
  ): Promise<{ kind: 'listed'; keys: string[] } | { kind: 'failed'; message: string }>;
  close(): void;
}

/** Opens a profile's store. */
export async function openS3(profile: S3Profile, credentials: S3Credentials): Promise<S3Store> {
  const { s3CompatibleEndpoint: endpoint, s3Bucket: name, s3Region: region, caCertificates } = profile;
  const ca = caCertificates
    ? [...(await readDefaultCas()), Buffer.from(caCertificates, 'base64').toString()].join('\n')
    : undefined;
  const bucket = await openS3Bucket({ endpoint, name, region, ca }, credentials);
  return {
    async read(key, signal) {
      try {
        const object = await bucket.get(key, signal);
        if (object === undefined) return { kind: 'none' };
        if (object.size > MAX_STORED_BYTES) {
          object.body.destroy();
          return unknown(`${key} is ${object.size} bytes; the limit is ${MAX_STORED_BYTES}`);
        }
        return await unpack(key, object.body);
      } catch (error) {
        return unknown(`${key}: ${describeS3Error(error)}`);
      }
    },
    async list(signal) {
      try {
        await bucket.list(signal);
        return { ok: true };
      } catch (error) {
        return { ok: false, message: `bucket ${name} at ${endpoint}: ${describeS3Error(error)}` };
      }
    },
    listKeys: (prefix, signal) =>
      bucket.listKeys(prefix, signal).then(
        (keys) => ({ kind: 'listed', keys }),
        (error: unknown) => ({ kind: 'failed', message: describeS3Error(error) }),
      ),
    close: () => bucket.close(),
  };
}

/** A `ca` option replaces the default CAs, but a profile's certificates must add to them (P18.10). */
async function readDefaultCas(): Promise<readonly string[]> {
  // Node.js 20 lacks this function, which also covers --use-system-ca.
  const { getCACertificates } = tls as { getCACertificates?: () => string[] };
  if (getCACertificates !== undefined) return getCACertificates();
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  // Node.js has warned at startup if the file is unreadable.
  const extra = file ? await readFile(file, 'utf8').catch(() => '') : '';
  return [...tls.rootCertificates, extra];
}

const unknown = (message: string): StoredVrg => ({ kind: 'unknown', message });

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
