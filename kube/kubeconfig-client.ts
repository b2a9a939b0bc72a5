/**
 * Creates clients from kubeconfigs. Separate from {@link createEndpointClient} because the kubeconfig library is slow
 * to load.
 */
import { readFile } from 'node:fs/promises';
import type { AgentOptions } from 'node:https';
import { createSecureContext } from 'node:tls';
import type { Cluster, User } from '@kubernetes/client-node';
import type { Dispatcher } from 'undici';
import { Agent } from 'undici';
import { errorMessage } from '../api/core/errors.js';
import { findEnvironmentProxy, unbracketedHost } from '../api/core/proxy.js';
import { HttpMethod, KubeConfig, RequestContext } from './client-node.js';
import { createEndpointClient } from './client.js';
import type { KubeClient } from './client.js';
import { KEEP_ALIVE_MS } from './certificate-endpoint.js';
import { KubeError } from './error.js';
import { type ExecPlugin, runExecPlugin } from './exec-plugin.js';
import type { Credentials, Endpoint, TransportOptions } from './transport.js';

/** How often token files and client certificate files are read again. */
const REREAD_MS = 60_000;

/** A user whose credentials are ready to use, and the time until which they may be cached. */
interface ResolvedUser {
  user: User;
  until: number;
}

/** Creates a client for the current context of a kubeconfig. */
export function createKubeClient(config: KubeConfig, options?: TransportOptions): KubeClient {
  return createEndpointClient(createKubeconfigEndpoint(config), options);
}

/** Returns the bearer token of a kubeconfig's current context, running its credential plugin if it has one. */
export async function readBearerToken(config: KubeConfig): Promise<string | undefined> {
  const { headers } = await createKubeconfigEndpoint(config).authenticate(false);
  return /^Bearer (.+)$/.exec(new Headers(headers).get('authorization') ?? '')?.[1];
}

/**
 * Creates an endpoint for the current context of a kubeconfig. Credentials are loaded on first use, when they expire,
 * and after a 401. Concurrent requests share one load, so only one credential plugin runs at a time.
 *
 * @throws Error if the kubeconfig has no current cluster.
 */
export function createKubeconfigEndpoint(config: KubeConfig): Endpoint {
  const configured = config.getCurrentCluster();
  if (configured === null) throw new Error(`context "${config.getCurrentContext()}" has no cluster`);
  const cluster = withEnvironmentProxy(configured);
  let cached: (Credentials & ResolvedUser & { tls: string }) | undefined;
  let loading: Promise<Credentials> | undefined;

  const load = async (): Promise<Credentials> => {
    const resolved = await resolveUser(config.getCurrentUser() ?? { name: '' }, cluster, cached?.user);
    const { headers, tls, createDispatcher } = await authenticateAs(resolved.user, cluster);
    // The dispatcher holds the open connections, so it is replaced only for a new certificate.
    cached = {
      ...resolved,
      headers,
      tls,
      dispatcher: cached?.tls === tls ? cached.dispatcher : createDispatcher(),
    };
    return cached;
  };
  return {
    server: cluster.server.replace(/\/+$/, ''),
    authenticate(renew) {
      if (!renew && loading === undefined && cached !== undefined && cached.until > Date.now())
        return Promise.resolve(cached);
      return (loading ??= load().finally(() => (loading = undefined)));
    },
  };
}

/** As in client-go, HTTPS_PROXY applies unless the kubeconfig names a proxy. */
function withEnvironmentProxy(cluster: Cluster): Cluster {
  if (cluster.proxyUrl || !cluster.server.startsWith('https://')) return cluster;
  const url = new URL(cluster.server);
  const proxy = findEnvironmentProxy(
    { host: unbracketedHost(url), port: Number(url.port) || 443 },
    process.env,
  );
  return { ...cluster, proxyUrl: proxy?.href };
}

/** Replaces a token file or a credential plugin with what it yields. The library handles the other credential types. */
async function resolveUser(
  configured: User,
  cluster: Cluster,
  previous: User | undefined,
): Promise<ResolvedUser> {
  const user = { ...configured, exec: undefined };
  const until = Date.now() + REREAD_MS;
  const tokenFile = (user.authProvider as { config?: { tokenFile?: string } } | undefined)?.config?.tokenFile;
  if (tokenFile !== undefined) {
    const token = await readTokenFile(tokenFile, previous?.token ?? user.token);
    return { user: { ...user, authProvider: undefined, token }, until };
  }
  // As in client-go, explicit credentials take precedence over a plugin.
  const plugin = configured.exec as ExecPlugin | null | undefined;
  if (!plugin || user.token || user.username || user.certData || user.certFile) return { user, until };
  const { token, certificate, expiresAt } = await runExecPlugin(plugin, cluster);
  const [certData, keyData] = [certificate?.cert, certificate?.key].map(
    (pem) => pem && Buffer.from(pem).toString('base64'),
  );
  return { user: { ...user, token, certData, keyData }, until: expiresAt };
}

/** @param fallback the last token, which is used while the file is being replaced */
async function readTokenFile(path: string, fallback: string | undefined): Promise<string> {
  try {
    const token = (await readFile(path, 'utf8')).trim();
    if (token === '') throw new Error('it is empty');
    return token;
  } catch (error) {
    if (fallback) return fallback;
    throw new KubeError(`cannot read token file ${path}: ${errorMessage(error)}`, {
      code: 401,
      reason: 'Unauthorized',
      cause: error,
    });
  }
}

/** Has the library turn a user into headers and TLS settings. `tls` changes whenever a certificate does. */
async function authenticateAs(
  user: User,
  cluster: Cluster,
): Promise<{ headers: Record<string, string>; tls: string; createDispatcher: () => Dispatcher | undefined }> {
  const config = new KubeConfig();
  config.loadFromClusterAndUser(cluster, user);
  const request = new RequestContext(cluster.server, HttpMethod.GET);
  await config.applySecurityAuthentication(request);
  const https: AgentOptions = {};
  await config.applyToHTTPSOptions(https);
  const options = config.createDispatcherOptions(cluster, https);
  return {
    headers: request.getHeaders(),
    tls: `${String(https.ca)}${String(https.cert)}`,
    createDispatcher: () =>
      options.type === 'agent' ? createDirectDispatcher(options.connect) : request.getDispatcher(),
  };
}

/** Creates a dispatcher with the kubeconfig's TLS settings and a longer keep-alive. */
function createDirectDispatcher({ ca, cert, key, pfx, passphrase, ...connect }: AgentOptions): Dispatcher {
  const secureContext = createSecureContext({ ca, cert, key, pfx, passphrase });
  return new Agent({
    connect: { ...connect, secureContext } as Agent.Options['connect'],
    keepAliveTimeout: KEEP_ALIVE_MS,
  });
}
