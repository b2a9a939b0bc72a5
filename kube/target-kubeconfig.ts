import { parse } from 'yaml';
import { isObject } from '../api/core/json.js';

export const DEFAULT_KUBECONFIG_KEY = 'kubeconfig';

/** A cluster and its credentials from a kubeconfig. PEM data and tokens are decoded plaintext. */
export interface TargetCluster {
  /** The cluster's name in the kubeconfig. */
  name: string;
  /** An https URL without a trailing slash. */
  server: URL;
  tls: { ca?: string; cert?: string; key?: string; servername?: string };
  token?: string;
}

/** The cluster, or a problem with the kubeconfig. The problem never quotes a value that may be secret. */
export type TargetKubeconfig = { ok: true; cluster: TargetCluster } | { ok: false; problem: string };

/** A kubeconfig is a few KiB. Even with CAs and certificates, it stays below this limit. */
const MAX_CHARACTERS = 256 * 1024;

/** The fields allowed in a cluster and in a user, followed by the reasons why other well-known fields are rejected. */
const CLUSTER_FIELDS = new Set([
  'server',
  'certificate-authority-data',
  'tls-server-name',
  'disable-compression',
  'extensions',
]);
const USER_FIELDS = new Set(['token', 'client-certificate-data', 'client-key-data', 'extensions']);
const FILE = "refers to a file on the worker's machine; embed the content in the kubeconfig";
const IMPERSONATION = 'impersonates another user; give that account its own credentials';
const REFUSED: Record<string, string> = {
  'certificate-authority': `${FILE}, as certificate-authority-data`,
  'client-certificate': `${FILE}, as client-certificate-data`,
  'client-key': `${FILE}, as client-key-data`,
  tokenFile: `${FILE}, as token`,
  'insecure-skip-tls-verify':
    'skips server verification, so the credentials could be intercepted; set certificate-authority-data',
  'proxy-url': 'sends the credentials through a proxy; reach the API server directly',
  exec: 'runs a program on the worker; use a token or a client certificate, or remove the user and set target.auth',
  'auth-provider': 'needs a plugin; use a token or a client certificate',
  username: 'is no longer supported by Kubernetes; use a token or a client certificate',
  password: 'is no longer supported by Kubernetes; use a token or a client certificate',
  as: IMPERSONATION,
  'as-uid': IMPERSONATION,
  'as-groups': IMPERSONATION,
  'as-user-extra': IMPERSONATION,
};

const NO_USER: Record<string, unknown> = {};

/**
 * Reads the current context of an untrusted kubeconfig. Only inline data is accepted. Fields that would run a program,
 * read a file, use a proxy or impersonate are rejected (S3.54). Other contexts are ignored. For a target with
 * `auth`, the context needs no user, and must have no credentials.
 */
export function readTargetKubeconfig(
  text: string,
  { auth }: { auth?: object | undefined } = {},
): TargetKubeconfig {
  if (text.length > MAX_CHARACTERS)
    return bad(`has ${text.length} characters; at most ${MAX_CHARACTERS} are allowed`);
  let config: unknown;
  try {
    config = parse(text, { maxAliasCount: 0 }) as unknown;
  } catch {
    // The parser's own message quotes the text.
    return bad('is not valid YAML; put a whole kubeconfig file into the Secret');
  }
  if (!isObject(config)) return bad('is not a kubeconfig; put a whole kubeconfig file into the Secret');
  const current = config['current-context'];
  if (typeof current !== 'string' || current === '') {
    return bad('has no current-context; set it to the context to use');
  }
  const context = findEntry(config.contexts, current, 'context');
  if (context === undefined) return bad(`has no context ${quote(current)}, which is its current-context`);
  const name = context.cluster;
  const cluster = findEntry(config.clusters, name, 'cluster');
  if (typeof name !== 'string' || cluster === undefined) {
    return bad(`has no cluster ${quote(name)}, which context ${quote(current)} refers to`);
  }
  const user = findEntry(config.users, context.user, 'user') ?? (auth && NO_USER);
  if (user === undefined)
    return bad(`has no user ${quote(context.user)}, which context ${quote(current)} refers to`);

  const refused =
    findForbiddenField(cluster, CLUSTER_FIELDS, `cluster ${quote(name)}`) ??
    findForbiddenField(user, USER_FIELDS, `user ${quote(context.user)}`);
  if (refused !== undefined) return bad(refused);

  const server = readServer(cluster.server);
  if (typeof server === 'string') return bad(`cluster ${quote(name)}: server ${server}`);
  const ca = decodePem(cluster['certificate-authority-data']);
  const cert = decodePem(user['client-certificate-data']);
  const key = decodePem(user['client-key-data']);
  for (const [field, value] of Object.entries({
    'certificate-authority-data': ca,
    'client-certificate-data': cert,
    'client-key-data': key,
  })) {
    if (value === null) return bad(`${field} is not a base64-encoded PEM block`);
  }
  const { token } = user;
  if (token !== undefined && (typeof token !== 'string' || !/^[\x21-\x7e]+$/.test(token.trim()))) {
    return bad(`user ${quote(context.user)}: token is not a bearer token`);
  }
  if ((cert === undefined) !== (key === undefined)) {
    return bad(
      `user ${quote(context.user)}: client-certificate-data and client-key-data must be set together`,
    );
  }
  const hasCredentials = token !== undefined || cert !== undefined;
  if (hasCredentials && auth !== undefined)
    return bad(`user ${quote(context.user)} has credentials, but target.auth is set; remove one of them`);
  if (!hasCredentials && auth === undefined) {
    return bad(`user ${quote(context.user)} has no credentials; give it a token or a client certificate`);
  }
  const servername = cluster['tls-server-name'];
  return {
    ok: true,
    cluster: {
      name,
      server,
      tls: {
        ...(typeof ca === 'string' && { ca }),
        ...(typeof cert === 'string' && { cert }),
        ...(typeof key === 'string' && { key }),
        ...(typeof servername === 'string' && servername !== '' && { servername }),
      },
      ...(typeof token === 'string' && { token: token.trim() }),
    },
  };
}

const bad = (problem: string): TargetKubeconfig => ({ ok: false, problem });

const quote = (value: unknown): string =>
  typeof value === 'string' ? JSON.stringify(value.slice(0, 200)) : '(none)';

/** Finds a named entry's body. `contexts`, `clusters` and `users` are lists of `{name, <kind>}`. */
function findEntry(list: unknown, name: unknown, kind: string): Record<string, unknown> | undefined {
  if (!Array.isArray(list) || typeof name !== 'string') return undefined;
  const found = (list as unknown[]).find((item) => isObject(item) && item.name === name);
  const body = isObject(found) ? found[kind] : undefined;
  return isObject(body) ? body : undefined;
}

function findForbiddenField(
  body: Record<string, unknown>,
  allowed: ReadonlySet<string>,
  where: string,
): string | undefined {
  for (const [field, value] of Object.entries(body)) {
    // Tools write unused fields as empty values.
    if (allowed.has(field) || value === null || value === '' || value === false) continue;
    const why = Object.hasOwn(REFUSED, field) ? REFUSED[field] : undefined;
    return `${where}: ${field} is not allowed${why === undefined ? '' : `: it ${why}`}; allowed fields are ${[...allowed].join(', ')}`;
  }
  return undefined;
}

function readServer(value: unknown): URL | string {
  if (typeof value !== 'string') return 'is missing; give the https address of the API server';
  let url: URL;
  try {
    url = new URL(value);
  } catch {
    return `${quote(value)} is not a URL`;
  }
  if (url.protocol !== 'https:') return `${quote(value)} is not https: the credentials could be intercepted`;
  if (url.username !== '' || url.password !== '') return 'contains a user name or password; use a token';
  if (url.search !== '' || url.hash !== '') return `${quote(value)} has a query or a fragment`;
  return url;
}

/** Returns the decoded PEM, undefined if the value is absent, or null if it is not valid PEM. */
function decodePem(value: unknown): string | undefined | null {
  if (value === undefined || value === null || value === '') return undefined;
  if (typeof value !== 'string') return null;
  const text = Buffer.from(value, 'base64').toString('utf8');
  return text.includes('-----BEGIN ') ? text : null;
}
