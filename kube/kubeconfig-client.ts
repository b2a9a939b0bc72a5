/**
 * Creates clients from kubeconfigs. Separate from {@link createEndpointClient} because the kubeconfig library is slow
 * to load.
 */
import type { AgentOptions } from 'node:https';
import { createSecureContext } from 'node:tls';
import type { Dispatcher } from 'undici';
import { Agent } from 'undici';
import { HttpMethod, RequestContext } from './client-node.js';
import type { KubeConfig } from './client-node.js';
import { createEndpointClient } from './client.js';
import type { KubeClient } from './client.js';
import { KEEP_ALIVE_MS } from './certificate-endpoint.js';
import type { Credentials, Endpoint, TransportOptions } from './transport.js';

/** How long headers from credential plugins are cached. */
const CREDENTIALS_TTL_MS = 60_000;

/** Creates a client for the current context of a kubeconfig. */
export function createKubeClient(config: KubeConfig, options?: TransportOptions): KubeClient {
  return createEndpointClient(createKubeconfigEndpoint(config), options);
}

/**
 * Creates an endpoint for the current context of a kubeconfig. The kubeconfig library handles TLS, tokens, exec plugins
 * and proxies.
 *
 * @throws Error if the kubeconfig has no current cluster.
 */
export function createKubeconfigEndpoint(config: KubeConfig): Endpoint {
  const cluster = config.getCurrentCluster();
  if (cluster === null) {
    throw new Error(
      `kubeconfig has no cluster for its current context "${config.getCurrentContext()}"; set current-context to one of: ${config
        .getContexts()
        .map((context) => context.name)
        .join(', ')}`,
    );
  }
  const server = cluster.server.replace(/\/+$/, '');
  let credentials: (Credentials & { until: number }) | undefined;
  return {
    server,
    async authenticate(renew) {
      if (!renew && credentials !== undefined && credentials.until > Date.now()) return credentials;
      const context = new RequestContext(server, HttpMethod.GET);
      await config.applySecurityAuthentication(context);
      const known = renew ? undefined : credentials;
      credentials = {
        headers: context.getHeaders(),
        // Reuse the first dispatcher, because it holds the open connections.
        dispatcher: known?.dispatcher ?? (await createDirectDispatcher(config)) ?? context.getDispatcher(),
        until: Date.now() + CREDENTIALS_TTL_MS,
      };
      return credentials;
    },
  };
}

/**
 * Creates a dispatcher with the kubeconfig's TLS settings and a longer keep-alive. Returns undefined if a proxy is
 * configured.
 */
async function createDirectDispatcher(config: KubeConfig): Promise<Dispatcher | undefined> {
  const httpsOptions: AgentOptions = {};
  await config.applyToHTTPSOptions(httpsOptions);
  const options = config.createDispatcherOptions(config.getCurrentCluster(), httpsOptions);
  if (options.type !== 'agent') return undefined;
  const { ca, cert, key, pfx, passphrase, ...connect } = options.connect as AgentOptions;
  const secureContext = createSecureContext({
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && { cert }),
    ...(key !== undefined && { key }),
    ...(pfx !== undefined && { pfx }),
    ...(passphrase !== undefined && { passphrase }),
  });
  return new Agent({
    connect: { ...connect, secureContext } as Agent.Options['connect'],
    keepAliveTimeout: KEEP_ALIVE_MS,
  });
}
