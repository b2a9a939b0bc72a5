import { createHash, createHmac } from 'node:crypto';

/** Connection details of an S3 store, as the agents see them. */
export interface SimS3Profile {
  endpoint: string;
  bucket: string;
  region: string;
  accessKey: string;
  secretKey: string;
}

export interface SimS3Response {
  status: number;
  body: Buffer;
}

const sha256 = (data: string | Buffer): string => createHash('sha256').update(data).digest('hex');
const hmac = (key: string | Buffer, data: string): Buffer => createHmac('sha256', key).update(data).digest();
/** Percent-encodes everything except unreserved characters, as Signature Version 4 requires. */
const encode = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (c) => `%${c.charCodeAt(0).toString(16).toUpperCase()}`);

/**
 * Sends one path-style request signed with Signature Version 4. This is a separate implementation, so that the agents
 * share no code with the hub's S3 client.
 *
 * @param key the object's key; empty for the bucket itself
 */
export async function sendSimS3Request(
  profile: SimS3Profile,
  request: {
    method: 'GET' | 'PUT' | 'HEAD' | 'DELETE';
    key?: string;
    query?: Record<string, string>;
    body?: Buffer;
  },
  timeoutMs = 5000,
): Promise<SimS3Response> {
  const { method, key = '', query = {}, body } = request;
  const { host } = new URL(profile.endpoint);
  const path = ['', profile.bucket, ...(key === '' ? [] : key.split('/'))].map(encode).join('/');
  const search = Object.entries(query)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `${encode(name)}=${encode(value)}`)
    .join('&');
  const time = new Date().toISOString().replace(/[-:]|\.\d+/g, '');
  const digest = sha256(body ?? '');
  const signed = { host, 'x-amz-content-sha256': digest, 'x-amz-date': time };
  const names = Object.keys(signed).join(';');
  const headers = Object.entries(signed).map(([name, value]) => `${name}:${value}`);
  const canonical = [method, path, search, ...headers, '', names, digest].join('\n');
  const scope = `${time.slice(0, 8)}/${profile.region}/s3/aws4_request`;
  const signingKey = scope
    .split('/')
    .reduce<string | Buffer>((before, part) => hmac(before, part), `AWS4${profile.secretKey}`);
  const signature = hmac(signingKey, ['AWS4-HMAC-SHA256', time, scope, sha256(canonical)].join('\n'));
  const response = await fetch(`${profile.endpoint}${path}${search === '' ? '' : `?${search}`}`, {
    method,
    headers: {
      'x-amz-content-sha256': digest,
      'x-amz-date': time,
      authorization: `AWS4-HMAC-SHA256 Credential=${profile.accessKey}/${scope}, SignedHeaders=${names}, Signature=${signature.toString('hex')}`,
    },
    ...(body !== undefined && { body: new Uint8Array(body) }),
    signal: AbortSignal.timeout(timeoutMs),
  });
  return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
}

/** An unexpected response from an S3 store. */
export class SimS3Error extends Error {
  override readonly name = 'StoreError';
}

const throwUnexpected = (what: string, { status, body }: SimS3Response): never => {
  const code = /<Code>([^<]*)<\/Code>/.exec(body.toString('utf8'))?.[1];
  throw new SimS3Error(`${what}: the store returned ${status}${code === undefined ? '' : ` ${code}`}`);
};

export async function putSimS3Object(profile: SimS3Profile, key: string, body: Buffer): Promise<void> {
  const response = await sendSimS3Request(profile, { method: 'PUT', key, body });
  if (response.status !== 200) throwUnexpected(`writing ${key}`, response);
}

/** Returns undefined if the object does not exist. */
export async function getSimS3Object(profile: SimS3Profile, key: string): Promise<Buffer | undefined> {
  const response = await sendSimS3Request(profile, { method: 'GET', key });
  if (response.status === 404 && response.body.includes('NoSuchKey')) return undefined;
  return response.status === 200 ? response.body : throwUnexpected(`reading ${key}`, response);
}

/** Lists the keys with a prefix. Reads only the first page of 1000 keys, which is enough for tests. */
export async function listSimS3Keys(profile: SimS3Profile, prefix: string): Promise<string[]> {
  const response = await sendSimS3Request(profile, { method: 'GET', query: { 'list-type': '2', prefix } });
  if (response.status !== 200) throwUnexpected(`listing ${prefix}`, response);
  return [...response.body.toString('utf8').matchAll(/<Key>([^<]*)<\/Key>/g)].map(([, key]) => key ?? '');
}

export async function deleteSimS3Prefix(profile: SimS3Profile, prefix: string): Promise<void> {
  for (const key of await listSimS3Keys(profile, prefix)) {
    const response = await sendSimS3Request(profile, { method: 'DELETE', key });
    if (response.status >= 300 && response.status !== 404) throwUnexpected(`deleting ${key}`, response);
  }
}
