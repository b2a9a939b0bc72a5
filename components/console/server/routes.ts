/** Every route of the console. There is no proxy: each handler builds its own upstream requests (O10.10). */
import type { RequestListener } from 'node:http';
import { requestUrl } from '../../../runtime/http-server.js';
import type { Problem, SessionInfo } from '../protocol.js';
import { sendAsset, type Assets } from './assets.js';
import { OIDC_CALLBACK_PATH, OIDC_START_PATH } from './auth/oidc.js';
import { rejectRefresh, type Refresher } from './auth/refresh.js';
import { signInWithLink, signInWithToken } from './auth/sign-in.js';
import { reviewIdentity, reviewRules } from './cluster/identity.js';
import { findNamespaceAccess } from './cluster/namespaces.js';
import type { ConsoleContext, UserContext } from './context.js';
import { requireOwnHost, requireOwnPage, requireShownUser, SECURITY_HEADERS } from './guards.js';
import { notFound, sendJson, toHttpError, type Exchange } from './http.js';
import { describeGroup, performGroup } from './operations/group.js';
import { checkOperation, performOperation } from './operations/perform.js';
import { sendReportFile } from './reports.js';
import { createStreamHandler } from './stream/stream.js';

/** Returns the JSON body, or nothing if it has sent the response itself. */
type Handler = (exchange: Exchange) => object | Promise<object | void>;

/** The paths that the single page draws. */
const PAGE_PATH = /^\/($|approvals$|account$|lists\/|moves\/|objects\/)/;

export function createRouter(
  context: ConsoleContext,
  assets: Assets,
  oidc: ({ start: Handler; finish: Handler } & Refresher) | undefined,
): RequestListener {
  const asUser =
    (handle: (user: UserContext, exchange: Exchange) => ReturnType<Handler>): Handler =>
    (exchange) => {
      const session = context.sessions.require(exchange);
      requireShownUser(exchange.request, session.user);
      return handle({ ...context, session, api: context.connect(session.credential) }, exchange);
    };
  const routes = new Map<string, Handler | undefined>([
    ['GET /api/sign-in', () => ({ methods: context.methods })],
    ['POST /api/sign-in/token', (exchange) => signInWithToken(context, exchange)],
    ['POST /api/sign-in/link', (exchange) => signInWithLink(context, exchange)],
    [`GET ${OIDC_START_PATH}`, oidc?.start],
    [`GET ${OIDC_CALLBACK_PATH}`, oidc?.finish],
    ['POST /api/refresh', oidc?.refresh ?? ((exchange) => rejectRefresh(context, exchange))],
    ['POST /api/sign-out', (exchange) => signOut(context, exchange, oidc)],
    ['GET /api/session', asUser(describeSession)],
    ['GET /api/access', asUser(({ api }, { query }) => reviewRules(api, query.get('namespace') ?? ''))],
    ['GET /api/stream', asUser(createStreamHandler())],
    ['POST /api/operations', asUser(performOperation)],
    ['POST /api/operations/check', asUser(checkOperation)],
    ['POST /api/groups', asUser(performGroup)],
    ['POST /api/groups/check', asUser(describeGroup)],
    ['GET /api/namespaces', asUser(findNamespaceAccess)],
    ['GET /api/report', asUser(sendReportFile)],
  ]);

  async function dispatch(exchange: Exchange): Promise<void> {
    const { request, response, path } = exchange;
    requireOwnHost(request, context.url);
    const handle = routes.get(`${request.method} ${path}`);
    if (handle !== undefined) {
      if (request.method !== 'GET') requireOwnPage(request, context.url);
      const body = await handle(exchange);
      if (body !== undefined) sendJson(response, 200, body);
      return;
    }
    const asset = assets.get(PAGE_PATH.test(path) ? '/index.html' : path);
    if (asset === undefined || request.method !== 'GET')
      throw notFound(`The console has no such page. Start at ${context.url.origin}.`);
    sendAsset(exchange, asset);
  }

  return (request, response) => {
    const { pathname: path, searchParams: query } = requestUrl(request);
    for (const [name, value] of Object.entries(SECURITY_HEADERS)) response.setHeader(name, value);
    const exchange = { request, response, path, query };
    dispatch(exchange).catch((error: unknown) => sendError(context, exchange, error));
  };
}

function signOut({ sessions }: ConsoleContext, exchange: Exchange, oidc: Refresher | undefined): object {
  const session = sessions.end(exchange);
  if (session !== undefined) oidc?.revoke(session);
  return {};
}

async function describeSession({
  api,
  session,
  kinds,
  clusterName,
  defaultNamespace,
}: UserContext): Promise<SessionInfo> {
  const [identity, installed] = await Promise.all([reviewIdentity(api), kinds.list(api)]);
  return {
    ...identity,
    user: session.user,
    method: session.credential.method,
    expires: new Date(session.expires).toISOString(),
    cluster: clusterName,
    defaultNamespace,
    kinds: installed,
  };
}

function sendError({ log }: ConsoleContext, { request, response, path }: Exchange, error: unknown): void {
  const { status, reason, message, fields } = toHttpError(error);
  if (status === 500) log.warn({ err: error, path }, 'a request failed');
  if (response.headersSent) return void response.destroy();
  request.resume();
  // A person who followed a link gets the sentence itself.
  if (request.headers.accept?.includes('text/html') === true)
    response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${message}\n`);
  else sendJson(response, status, { reason, message, fields } satisfies Problem);
}
