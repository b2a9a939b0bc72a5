/** A real S3 store for tests: `rclone serve s3` on loopback, in which each bucket is a directory. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findPrograms } from '../../local/binaries/binaries.js';
import { reservePort } from '../../scripts/test-port.js';
import { pollFor } from './poll.js';

export interface TestS3Store {
  /** The URL of the bucket. It does not change when the store restarts. */
  url: string;
  /** The directory that holds the bucket's objects. */
  bucketDir: string;
  /** A directory with the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. */
  credentialsDir: string;
  start(): Promise<void>;
  stop(): Promise<void>;
}

/** Prepares a store with one bucket in an empty directory. It is not started yet. */
export async function prepareS3Store(dir: string): Promise<TestS3Store> {
  const { rclone } = await findPrograms({ names: ['rclone'], progress: () => undefined });
  const [root, credentialsDir] = [join(dir, 'store'), join(dir, 'credentials')];
  const bucketDir = join(root, 'audit');
  await Promise.all([bucketDir, credentialsDir].map((one) => mkdir(one, { recursive: true })));
  await writeFile(join(credentialsDir, 'AWS_ACCESS_KEY_ID'), 'test-id\n');
  await writeFile(join(credentialsDir, 'AWS_SECRET_ACCESS_KEY'), 'test-secret\n');
  const address = `127.0.0.1:${await reservePort()}`;
  let child: ChildProcess | undefined;
  return {
    url: `http://${address}/audit`,
    bucketDir,
    credentialsDir,
    async start() {
      const args = ['serve', 's3', root, '--addr', address, '--config', join(dir, 'rclone.conf')];
      child ??= spawn(rclone.path, [...args, '--auth-key', 'test-id,test-secret'], { stdio: 'ignore' });
      await pollFor('rclone to listen', () =>
        fetch(`http://${address}/`).then(
          () => true,
          () => false,
        ),
      );
    },
    async stop() {
      const running = child;
      child = undefined;
      if (running?.kill('SIGKILL') === true) await once(running, 'exit');
    },
  };
}
