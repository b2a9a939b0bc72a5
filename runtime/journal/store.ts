/** Reads and writes the journal's records in a bucket. */
import { addAbortSignal } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Keyring } from '../encryption/keyring.js';
import { describeS3Error, openS3Bucket, type S3BucketAddress, type S3Credentials } from '../s3/bucket.js';
import { formatBucketUrl, type BucketUrl } from '../s3/settings.js';
import { decodeRecord, encodeRecord } from './envelope.js';
import type { JournalSettings } from './settings.js';

/** A name always stands for the same content, so every call can be repeated. Each makes one attempt. */
export interface JournalStore {
  readonly url: string;
  write(name: string, value: unknown): Promise<void>;
  /** @throws UnreadableRecordError */
  read<T>(name: string): Promise<T | undefined>;
  list(prefix: string, timeoutMs?: number): Promise<string[]>;
  remove(name: string): Promise<void>;
  close(): void;
}

export class BucketUnavailableError extends Error {
  override readonly name = 'BucketUnavailableError';
}

const REQUEST_TIMEOUT_MS = 10_000;
/** For all records of a claim, which take many pages. */
export const FULL_LIST_TIMEOUT_MS = 120_000;

export async function openJournalStore(
  url: BucketUrl,
  settings: JournalSettings,
  {
    keys,
    findCredentials,
  }: { keys: Keyring; findCredentials: (address: S3BucketAddress) => Promise<S3Credentials> },
): Promise<JournalStore> {
  const { endpoint, prefix } = url;
  const address: S3BucketAddress = {
    endpoint,
    name: url.bucket,
    region: settings['journal-region'],
    isVirtualHosted: settings['journal-addressing'] === 'virtual',
    proxy: settings['journal-proxy'],
    keepAlive: true,
  };
  const bucket = await openS3Bucket(address, () => findCredentials(address));
  const call = <T>(
    verb: string,
    send: (signal: AbortSignal) => Promise<T>,
    timeoutMs = REQUEST_TIMEOUT_MS,
  ): Promise<T> =>
    send(AbortSignal.timeout(timeoutMs)).catch((cause: unknown) => {
      throw new BucketUnavailableError(
        `cannot ${verb} the journal at ${formatBucketUrl(url)}: ${describeS3Error(cause)}`,
        { cause },
      );
    });

  return {
    url: formatBucketUrl(url),
    async write(name, value) {
      const body = encodeRecord(name, value, await keys.active());
      await call('write to', (signal) =>
        bucket.put(prefix + name, { body, contentType: 'application/octet-stream' }, signal),
      );
    },
    async read<T>(name: string) {
      const data = await call('read', async (signal) => {
        const found = await bucket.get(prefix + name, signal);
        return found && buffer(addAbortSignal(signal, found.body));
      });
      return data && ((await decodeRecord(name, data, keys)) as T);
    },
    async list(start, timeoutMs) {
      const found = await call('list', (signal) => bucket.listKeys(prefix + start, signal), timeoutMs);
      // Some stores list empty folders.
      return found.filter((key) => !key.endsWith('/')).map((key) => key.slice(prefix.length));
    },
    remove: (name) => call('delete from', (signal) => bucket.remove(prefix + name, signal)),
    close: () => bucket.close(),
  };
}
