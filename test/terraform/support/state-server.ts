/**
 * An in-process, file-backed `drover-server` for a test, with clients that authenticate as the bridge and the worker.
 */
import { createHash, randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { DIGEST_HEADER } from '../../../api/terraform/operation/operation.js';
import { createDirectoryKeySource } from '../../../runtime/encryption/key-folder.js';
import { openKeyring, type Keyring } from '../../../runtime/encryption/keyring.js';
import { createLog } from '../../../runtime/log.js';
import { mintServerToken, type TokenBearer } from '../../../runtime/terraform/server-tokens.js';
import type { ReviewUser } from '../../../components/terraform/server/auth/callers.js';
import type { ReviewPod } from '../../../components/terraform/server/auth/pods.js';
import type { ServerContext } from '../../../components/terraform/server/context.js';
import { createServerMetrics } from '../../../components/terraform/server/metrics.js';
import { STORE_LOG_OPTIONS } from '../../../components/terraform/server/open-store.js';
import { createDroverServer, createPublicServer } from '../../../components/terraform/server/server.js';
import type { StoreBackend } from '../../../components/terraform/store/backend.js';
import { openFileBackend } from '../../../components/terraform/store/files/file-backend.js';
import { openStateStore, type StateStore } from '../../../components/terraform/store/state-store.js';

export interface StateServerResponse {
  status: number;
  headers: Headers;
  bytes: Buffer;
  /** The parsed body, or an empty object if the response is not JSON. */
  body: Record<string, unknown>;
}

/** Sends a request with a particular token. */
export type SendServerRequest = (
  method: string,
  path: string,
  body?: unknown,
  headers?: Record<string, string>,
) => Promise<StateServerResponse>;

export interface TestStateServer {
  url: string;
  /** URL of the listener for run task callbacks. */
  publicUrl: string;
  store: StateStore;
  keyring: Keyring;
  /** Returns a client with a token that the server's keyring signs for `bearer`. */
  as: (bearer: TokenBearer) => SendServerRequest;
  /** Returns a client that sends the given token. */
  withToken: (token: string) => SendServerRequest;
  bridge: SendServerRequest;
  worker: SendServerRequest;
  close: () => Promise<void>;
}

export const digestOf = (bytes: Uint8Array | string): string =>
  createHash('sha256').update(bytes).digest('hex');

/** Creates a keyring directory with one key. */
export async function writeTestKeyring(folder: string): Promise<string> {
  const keys = join(folder, 'keys');
  await mkdir(keys, { recursive: true });
  await writeFile(join(keys, 'k1'), randomBytes(32).toString('base64'), { flag: 'wx' }).catch(
    () => undefined,
  );
  return keys;
}

export const openTestKeyring = (keys: string): Promise<Keyring> =>
  openKeyring({ source: createDirectoryKeySource(keys), onFault: () => undefined });

/** Starts a server on a free loopback port. */
export async function startTestStateServer(options: {
  folder: string;
  reviewPerson?: ReviewUser;
  reviewPod?: ReviewPod;
  openBackend?: () => Promise<StoreBackend>;
  now?: () => Date;
  /** If false, the server behaves as if `--public-url` were not set. */
  isPublic?: boolean;
}): Promise<TestStateServer> {
  const {
    folder,
    reviewPod = () => Promise.resolve(undefined),
    reviewPerson = () =>
      Promise.resolve({
        kind: 'refused',
        status: 401,
        message: 'user authentication is disabled in this test',
      }),
    openBackend = () => openFileBackend({ folder: join(folder, 'store') }),
    now = () => new Date(),
    isPublic = true,
  } = options;
  const keyring = await openTestKeyring(await writeTestKeyring(folder));
  const store = await openStateStore({ backend: await openBackend(), keyring, ...STORE_LOG_OPTIONS, now });
  const log = createLog({ component: 'server', level: 'fatal' });
  const metrics = createServerMetrics(new Registry());
  const context: ServerContext = { store, keyring, reviewUser: reviewPerson, reviewPod, log, now };
  const open = createPublicServer(context, { metrics });
  const publicUrl = await listen(open);
  if (isPublic) context.publicUrl = publicUrl;
  const http = createDroverServer(context, { metrics });
  const url = await listen(http);
  const withToken = (token: string): SendServerRequest =>
    createRequestSender(url, () => Promise.resolve(token));
  const as = (bearer: TokenBearer): SendServerRequest =>
    createRequestSender(url, () => mintServerToken(keyring, bearer));
  return {
    url,
    publicUrl,
    store,
    keyring,
    as,
    withToken,
    bridge: as({ purpose: 'bridge', id: '' }),
    worker: as({ purpose: 'worker', id: '' }),
    async close() {
      await Promise.all([http, open].map(closeServer));
      await store.close();
    },
  };
}

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const closeServer = (server: Server): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });

/** Creates a client for the server at `url`. Binary bodies are sent with their digest. */
export function createRequestSender(url: string, token: () => Promise<string>): SendServerRequest {
  return async (method, path, body, headers = {}) => {
    const isBytes = body instanceof Uint8Array;
    const response = await fetch(new URL(path, url), {
      method,
      headers: {
        authorization: `Bearer ${await token()}`,
        ...(isBytes && { [DIGEST_HEADER]: digestOf(body) }),
        ...headers,
      },
      ...(body !== undefined && { body: isBytes ? body : JSON.stringify(body) }),
    });
    const bytes = Buffer.from(await response.arrayBuffer());
    const isJson = response.headers.get('content-type')?.startsWith('application/json') === true;
    return {
      status: response.status,
      headers: response.headers,
      bytes,
      body: isJson ? (JSON.parse(bytes.toString('utf8')) as Record<string, unknown>) : {},
    };
  };
}

/** Returns the body of a successful response. @throws Error with the status and body otherwise */
export async function expectOk(pending: Promise<StateServerResponse>): Promise<Record<string, unknown>> {
  const { status, body } = await pending;
  if (status >= 300) throw new Error(`the server returned HTTP ${status}: ${JSON.stringify(body)}`);
  return body;
}
