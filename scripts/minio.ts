/** A versioned bucket on a real MinIO, which the manual's rules for a journal are about. */
import { CreateBucketCommand, PutBucketVersioningCommand, S3Client } from '@aws-sdk/client-s3';
import { join } from 'node:path';
import { prepareJournalFiles, startBucketServer, type JournalBucket } from '../local/journal-bucket.js';
import { ensureCondaPackage } from './conda-package.js';

export interface MinioBucket extends Pick<JournalBucket, 'env'> {
  s3: S3Client;
}

export const MINIO_BUCKET = 'journal';

/** @param dataDir a directory of its own, in which `down` stops it */
export async function startMinioBucket(dataDir: string): Promise<MinioBucket> {
  const prefix = await ensureCondaPackage('minio-server');
  const files = await prepareJournalFiles(dataDir);
  const { address, root, secret, env } = files;
  await startBucketServer(files, {
    command: join(prefix, 'bin', 'minio'),
    args: ['server', root, '--address', address, '--quiet', '--certs-dir', join(dataDir, 'certs')],
    env: {
      MINIO_ROOT_USER: 'drover',
      MINIO_ROOT_PASSWORD: secret,
      MINIO_UPDATE: 'off',
      MINIO_BROWSER: 'off',
      MINIO_PROMETHEUS_AUTH_TYPE: 'public',
    },
    readyPath: 'minio/health/cluster',
  });
  const s3 = new S3Client({
    endpoint: `http://${address}`,
    region: 'us-east-1',
    forcePathStyle: true,
    maxAttempts: 10,
    credentials: { accessKeyId: 'drover', secretAccessKey: secret },
  });
  await s3.send(new CreateBucketCommand({ Bucket: MINIO_BUCKET }));
  await s3.send(
    new PutBucketVersioningCommand({ Bucket: MINIO_BUCKET, VersioningConfiguration: { Status: 'Enabled' } }),
  );
  return { env, s3 };
}
