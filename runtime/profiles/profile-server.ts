/** Serves on-demand profiles to authorized users on a dedicated loopback port. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import type { Logger } from 'pino';
import { errorMessage } from '../../api/core/errors.js';
import { listen, requestUrl, createHttpServer, closeServer } from '../http-server.js';
import { takeHeapSnapshot, takeProfile, threadNames } from './take-profile.js';

/** Whether a caller may read a path. */
export type AuthorizeProfile = (request: {
  /** The token from `Authorization: Bearer`. */
  token: string | undefined;
  path: string;
}) => Promise<{ kind: 'allowed'; user: string } | { kind: 'refused'; status: 401 | 403; message: string }>;

export interface ProfileServer {
  port: number;
  close(): Promise<void>;
}

const HOST = '127.0.0.1';
const MAX_SECONDS = 300;
const DEFAULT_SECONDS = 30;

/**
 * These paths deliberately differ from `/debug/pprof/…`. Permissions on those paths were granted for Kubernetes' own
 * profiles, which do not expose memory contents.
 */
const PATHS = {
  '/drover/profiles': 'list',
  '/drover/profiles/cpu': 'cpu',
  '/drover/profiles/heap': 'heap',
  '/drover/profiles/heapsnapshot': 'heapsnapshot',
} as const;
type ProfileType = (typeof PATHS)[keyof typeof PATHS];

const HELP = `GET /drover/profiles/cpu?seconds=${DEFAULT_SECONDS}&thread=main    .cpuprofile: CPU time
GET /drover/profiles/heap?seconds=${DEFAULT_SECONDS}&thread=main   .heapprofile: allocation sites of live memory
GET /drover/profiles/heapsnapshot               .heapsnapshot: all memory of the main thread, including secrets`;

/**
 * Serves profiles of this process, one at a time.
 *
 * @param options.name the component's name, used in file names
 */
export async function serveProfiles(options: {
  port: number;
  name: string;
  authorize: AuthorizeProfile;
  log: Pick<Logger, 'info' | 'warn'>;
}): Promise<ProfileServer> {
  const { log } = options;
  const state: State = { isBusy: false };
  const server = createHttpServer((request, response) => {
    handleRequest(request, response, { ...options, state }).catch((error: unknown) => {
      log.warn({ err: error }, 'failed to take a profile');
      if (response.headersSent) response.destroy();
      else send(response, 500, errorMessage(error));
    });
  });
  await listen(server, { host: HOST, port: options.port, setting: '--profile-port' });
  const { port } = server.address() as AddressInfo;
  log.info({ port }, 'serving profiles on the loopback interface');
  return { port, close: () => closeServer(server) };
}

interface State {
  isBusy: boolean;
}

interface Context {
  name: string;
  authorize: AuthorizeProfile;
  log: Pick<Logger, 'info'>;
  state: State;
}

async function handleRequest(
  request: IncomingMessage,
  response: ServerResponse,
  context: Context,
): Promise<void> {
  const { pathname: path, searchParams } = requestUrl(request);
  const what = Object.hasOwn(PATHS, path) ? PATHS[path as keyof typeof PATHS] : undefined;
  if (what === undefined) return send(response, 404, HELP);
  if (request.method !== 'GET') return send(response, 405, 'method not allowed; use GET');
  const review = await authorizeRequest(request, path, context.authorize);
  if (review.kind === 'refused') {
    if (review.status === 401) response.setHeader('www-authenticate', 'Bearer');
    return send(response, review.status, review.message);
  }
  if (context.state.isBusy)
    return send(response, 409, 'another profile is being taken; try again when it has finished');
  context.state.isBusy = true;
  try {
    await sendProfile(what, searchParams, { response, user: review.user, ...context });
  } finally {
    context.state.isBusy = false;
  }
}

async function authorizeRequest(
  { headers }: IncomingMessage,
  path: string,
  authorize: AuthorizeProfile,
): Promise<Awaited<ReturnType<AuthorizeProfile>> | { kind: 'refused'; status: 503; message: string }> {
  const token = /^Bearer (\S+)$/i.exec(headers.authorization ?? '')?.[1];
  try {
    return await authorize({ token, path });
  } catch (error) {
    const why = errorMessage(error);
    return {
      kind: 'refused',
      status: 503,
      message: `cannot authorize the request with the API server: ${why}`,
    };
  }
}

async function sendProfile(
  what: ProfileType,
  query: URLSearchParams,
  { response, user, name, log }: Context & { response: ServerResponse; user: string },
): Promise<void> {
  if (what === 'list') return send(response, 200, `${HELP}\nthreads: ${(await threadNames()).join(', ')}`);
  const seconds = Number(query.get('seconds') ?? DEFAULT_SECONDS);
  const thread = query.get('thread') ?? 'main';
  log.info({ user, profile: what, ...(what !== 'heapsnapshot' && { seconds, thread }) }, 'taking a profile');
  const file = (extension: string): Record<string, string> => ({
    'content-type': 'application/json',
    'content-disposition': `attachment; filename="${name}-${process.pid}-${Date.now()}.${extension}"`,
  });
  if (what === 'heapsnapshot') {
    response.writeHead(200, file('heapsnapshot'));
    return pipeline(takeHeapSnapshot(), response);
  }
  if (!Number.isInteger(seconds) || seconds < 1 || seconds > MAX_SECONDS)
    return send(
      response,
      400,
      `seconds=${JSON.stringify(query.get('seconds'))}: expected an integer from 1 to ${MAX_SECONDS}`,
    );
  const disconnected = new AbortController();
  response.once('close', () => {
    disconnected.abort();
  });
  const profile = await takeProfile({ what, seconds, thread }, disconnected.signal).catch(
    (error: unknown) => {
      // The client has disconnected.
      if (disconnected.signal.aborted) return 'gone' as const;
      throw error;
    },
  );
  if (profile === 'gone') return;
  if (profile === undefined)
    return send(
      response,
      400,
      `thread=${JSON.stringify(thread)}: expected one of ${(await threadNames()).join(', ')}`,
    );
  response.writeHead(200, file(`${what}profile`)).end(JSON.stringify(profile));
}

function send(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { 'content-type': 'text/plain' }).end(`${text}\n`);
}
