/** Reads and writes the journal's records in a bucket. */
import { addAbortSignal } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Keyring } from '../encryption/keyring.js';
import {
  describeS3Error,
  isRoutineS3Error,
  openS3Bucket,
  type S3BucketAddress,
  type S3Credentials,
} from '../s3/bucket.js';
import { formatBucketUrl, type BucketUrl } from '../s3/settings.js';
import { decodeRecord, encodeRecord } from './envelope.js';
import type { JournalSettings } from './settings.js';

/** Every call can be repeated, and is after a routine error. */
export interface JournalStore {
  readonly url: string;
  /** Such a name always stands for the same content. */
  write(name: string, value: unknown): Promise<void>;
  /** Only for records outside the claims' folders. */
  replace(name: string, value: unknown): Promise<void>;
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
/** A BestEffort run waits for less than a second, and should learn the cause of an outage in that time. */
const RETRY_DELAYS_MS = [0, 100, 400];
/** For all records of a claim, which take many pages. */
export const FULL_LIST_TIMEOUT_MS = 120_000;

export async function openJournalStore(
  url: BucketUrl,
  settings: JournalSettings,
  {
    keys,
    findCredentials,
    retryDelaysMs = RETRY_DELAYS_MS,
  }: {
    keys: Keyring;
    findCredentials: (address: S3BucketAddress) => Promise<S3Credentials>;
    retryDelaysMs?: readonly number[];
  },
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
    sendWithRetries(send, AbortSignal.timeout(timeoutMs), retryDelaysMs).catch((cause: unknown) => {
      throw new BucketUnavailableError(
        `cannot ${verb} the journal at ${formatBucketUrl(url)}: ${describeS3Error(cause)}`,
        { cause },
      );
    });
  async function upload(method: 'put' | 'replace', name: string, value: unknown): Promise<void> {
    const object = {
      body: encodeRecord(name, value, await keys.active()),
      contentType: 'application/octet-stream',
    };
    await call<unknown>('write to', (signal) => bucket[method](prefix + name, object, signal));
  }

  return {
    url: formatBucketUrl(url),
    write: (name, value) => upload('put', name, value),
    replace: (name, value) => upload('replace', name, value),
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

async function sendWithRetries<T>(
  send: (signal: AbortSignal) => Promise<T>,
  signal: AbortSignal,
  [delayMs, ...later]: readonly number[],
): Promise<T> {
  try {
    return await send(signal);
  } catch (error) {
    if (delayMs === undefined || signal.aborted || !isRoutineS3Error(error)) throw error;
    await sleep(delayMs);
    return sendWithRetries(send, signal, later);
  }
}
