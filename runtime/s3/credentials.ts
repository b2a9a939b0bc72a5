/** The credentials for an installation's own buckets. The node's instance metadata is never asked. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../api/core/errors.js';
import { ignoreEnoent } from '../missing-file.js';
import type { S3BucketAddress, S3Credentials } from './bucket.js';
import { createAgents } from './connection.js';

const EXCHANGE_TIMEOUT_MS = 10_000;

async function readCredentialFiles(directory: string): Promise<S3Credentials> {
  const read = async (name: string): Promise<string> =>
    (await readFile(join(directory, name), 'utf8')).trim();
  const sessionToken = (await read('AWS_SESSION_TOKEN').catch(ignoreEnoent)) ?? '';
  return {
    accessKeyId: await read('AWS_ACCESS_KEY_ID'),
    secretAccessKey: await read('AWS_SECRET_ACCESS_KEY'),
    sessionToken: sessionToken || undefined,
  };
}

/** EKS sets one of these variables, for IRSA or for Pod Identity. The SDK reads them itself. */
export function findPodIdentity(): 'webIdentity' | 'agent' | undefined {
  if (process.env['AWS_WEB_IDENTITY_TOKEN_FILE']) return 'webIdentity';
  return process.env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] ? 'agent' : undefined;
}

async function requestPodCredentials({ region, proxy }: S3BucketAddress): Promise<S3Credentials> {
  if (findPodIdentity() === 'agent') return (await import('@aws-sdk/credential-provider-http')).fromHttp()();
  const { fromTokenFile } = await import('@aws-sdk/credential-provider-web-identity');
  const requestHandler = {
    ...createAgents({ proxy }),
    requestTimeout: EXCHANGE_TIMEOUT_MS,
    throwOnRequestTimeout: true,
    socketTimeout: EXCHANGE_TIMEOUT_MS,
  };
  return fromTokenFile({ clientConfig: { region, requestHandler, maxAttempts: 1 } })();
}

/** A long-lived client then reads the files again once a minute. */
const FILE_LIFETIME_MS = 6 * 60_000;

export async function findS3Credentials(
  address: S3BucketAddress,
  { directory, flag }: { directory: string | undefined; flag: string },
): Promise<S3Credentials> {
  try {
    return directory === undefined
      ? await requestPodCredentials(address)
      : { ...(await readCredentialFiles(directory)), expiration: new Date(Date.now() + FILE_LIFETIME_MS) };
  } catch (error) {
    const what = directory === undefined ? "get credentials for the pod's AWS identity" : `read ${flag}`;
    throw new Error(`cannot ${what}: ${errorMessage(error)}`, { cause: error });
  }
}
