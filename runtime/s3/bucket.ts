/** A client for one S3 bucket. The installation configures the endpoint, not a user, so no egress policy applies. */
import { createHash } from 'node:crypto';
import type { ClientRequest } from 'node:http';
import type { Readable } from 'node:stream';
import { createAgents, type AwsConnection } from './connection.js';

export interface S3Credentials {
  accessKeyId: string;
  secretAccessKey: string;
  sessionToken?: string | undefined;
  /** The SDK asks again five minutes before this time. */
  expiration?: Date | undefined;
}

export interface S3BucketAddress extends AwsConnection {
  endpoint: string;
  name: string;
  /** Empty means `us-east-1`, which S3-compatible stores accept. */
  region: string;
  /** Whether the bucket's name goes into the host instead of the path. */
  isVirtualHosted?: boolean;
}

interface S3Upload {
  body: Uint8Array;
  contentType: string;
}

/** Each method makes one attempt, and throws what {@link describeS3Error} describes. */
export interface S3Bucket {
  /** Returns undefined if the object does not exist. The caller must read or destroy the body. */
  get(key: string, signal: AbortSignal): Promise<{ body: Readable; size: number } | undefined>;
  /** Creates an object. It never replaces one, provided that the store honors `If-None-Match`. */
  put(key: string, object: S3Upload, signal: AbortSignal): Promise<'created' | 'exists'>;
  replace(key: string, object: S3Upload, signal: AbortSignal): Promise<void>;
  /** Checks that the bucket can be listed. */
  list(signal: AbortSignal): Promise<void>;
  /** Lists every key that has the prefix, however many pages that takes. */
  listKeys(prefix: string, signal: AbortSignal): Promise<string[]>;
  /** Succeeds for a key that does not exist. */
  remove(key: string, signal: AbortSignal): Promise<void>;
  close(): void;
}

/** Opens a bucket. The AWS SDK is imported lazily, so that installations without stores do not load it. */
export async function openS3Bucket(
  address: S3BucketAddress,
  credentials: S3Credentials | (() => Promise<S3Credentials>),
): Promise<S3Bucket> {
  // The SDK is bundled, so its warning about future versions is nothing that a user could act on.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const {
    S3Client,
    DeleteObjectCommand,
    GetObjectCommand,
    ListObjectsV2Command,
    PutObjectCommand,
    paginateListObjectsV2,
  } = await import('@aws-sdk/client-s3');
  const { endpoint, name: Bucket, region, isVirtualHosted = false } = address;
  const client = new S3Client({
    endpoint,
    credentials,
    forcePathStyle: !isVirtualHosted,
    maxAttempts: 1,
    region: region || 'us-east-1',
    // Many S3-compatible stores do not support the newer checksums.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: createAgents(address),
  });
  client.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      retireConnectionAfter412(result.response as RawResponse);
      return result;
    },
    { step: 'deserialize', priority: 'low' },
  );
  /** Alibaba Cloud OSS rejects `If-None-Match`. */
  let acceptsCondition = true;
  async function upload(
    Key: string,
    { body: Body, contentType: ContentType }: S3Upload,
    abortSignal: AbortSignal,
    IfNoneMatch?: string,
  ): Promise<'created'> {
    // A bucket with Object Lock rejects an upload that has no checksum.
    const ContentMD5 = createHash('md5').update(Body).digest('base64');
    await client.send(new PutObjectCommand({ Bucket, Key, Body, ContentType, ContentMD5, IfNoneMatch }), {
      abortSignal,
    });
    return 'created';
  }
  /** Older releases of Ceph deny the read of a missing key if the permission to list is limited to a prefix. */
  const isUnlisted = (Prefix: string, abortSignal: AbortSignal): Promise<boolean> =>
    client.send(new ListObjectsV2Command({ Bucket, Prefix, MaxKeys: 1 }), { abortSignal }).then(
      // A key sorts before all others that begin with it. An empty page that is not the last proves nothing.
      ({ Contents: [first] = [], IsTruncated }) =>
        first === undefined ? IsTruncated !== true : first.Key !== Prefix,
      () => false,
    );
  const bucket: S3Bucket = {
    async get(Key, abortSignal) {
      try {
        const { Body, ContentLength } = await client.send(new GetObjectCommand({ Bucket, Key }), {
          abortSignal,
        });
        return { body: Body as Readable, size: ContentLength ?? 0 };
      } catch (error) {
        if (hasName(error, 'NoSuchKey')) return undefined;
        if (hasName(error, 'AccessDenied') && (await isUnlisted(Key, abortSignal))) return undefined;
        throw error;
      }
    },
    async put(key, object, signal) {
      try {
        if (acceptsCondition) return await upload(key, object, signal, '*');
      } catch (error) {
        if (hasName(error, 'PreconditionFailed')) return 'exists';
        if (!hasName(error, 'NotImplemented')) throw error;
        acceptsCondition = false;
      }
      const existing = await bucket.get(key, signal);
      existing?.body.destroy();
      return existing === undefined ? upload(key, object, signal) : 'exists';
    },
    replace: async (key, object, signal) => void (await upload(key, object, signal)),
    async list(abortSignal) {
      await client.send(new ListObjectsV2Command({ Bucket, MaxKeys: 1 }), { abortSignal });
    },
    async listKeys(Prefix, abortSignal) {
      const keys: string[] = [];
      for await (const { Contents = [] } of paginateListObjectsV2(
        { client },
        { Bucket, Prefix },
        { abortSignal },
      ))
        keys.push(...Contents.flatMap(({ Key }) => Key ?? []));
      return keys;
    },
    async remove(Key, abortSignal) {
      await client.send(new DeleteObjectCommand({ Bucket, Key }), { abortSignal }).catch((error: unknown) => {
        // Google Cloud Storage answers 404.
        if (!hasName(error, 'NoSuchKey')) throw error;
      });
    },
    close: () => client.destroy(),
  };
  return bucket;
}

interface RawResponse {
  statusCode: number;
  body?: { req?: ClientRequest };
}

/** MinIO closes it without notice, and the pool would hand it to the very next request. */
function retireConnectionAfter412({ statusCode, body }: RawResponse): void {
  if (statusCode === 412 && body?.req !== undefined) body.req.shouldKeepAlive = false;
}

const hasName = (error: unknown, name: string): boolean => error instanceof Error && error.name === name;

export function describeS3Error(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.name === 'AbortError' ? 'request timed out' : `${error.name}: ${error.message}`.slice(0, 300);
}

/** 409 is the answer to two conditional writes of one key at the same time. */
const ROUTINE_STATUS_CODES: ReadonlySet<unknown> = new Set([409, 429, 500, 502, 503, 504]);
/** A server may close an idle connection just as a request begins. */
const ROUTINE_NETWORK_CODES: ReadonlySet<unknown> = new Set(['ECONNRESET', 'EPIPE']);

/** Whether a healthy store gives this error now and then. */
export function isRoutineS3Error(error: unknown): boolean {
  const { code, $metadata } = (error ?? {}) as { code?: string; $metadata?: { httpStatusCode?: number } };
  return ROUTINE_NETWORK_CODES.has(code) || ROUTINE_STATUS_CODES.has($metadata?.httpStatusCode);
}
