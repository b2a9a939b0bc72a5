/** The entry point of the console's server. */
import { readFile } from 'node:fs/promises';
import { KubeConfig } from '../../../kube/client-node.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { createComponentMetrics } from '../../../runtime/metrics/program-metrics.js';
import { runComponent, type ComponentContext } from '../../../runtime/run-program.js';
import { createRandomKey } from './auth/cipher.js';
import type { OidcSettings } from './auth/issuer.js';
import { CONSOLE, type ConsoleConfig } from './options.js';
import { serveConsole } from './serve.js';
import { createStateServerAccess } from './terraform/access.js';

const readOptional = async (file: string | undefined): Promise<string | undefined> =>
  file === undefined ? undefined : readFile(file, 'utf8');

async function run({ config, log, stopped }: ComponentContext<ConsoleConfig>): Promise<void> {
  const metrics = createComponentMetrics({ program: 'console', isReady: () => true });
  const kubeConfig = loadCluster(config);
  const iacUrl = config['iac-server-url'];
  const iacCa = await readOptional(config['iac-server-ca']);
  const server = await serveConsole({
    host: config.host,
    port: config.port,
    url: config.url,
    kubeConfig,
    clusterName: config['cluster-name'] ?? (config.kubeconfig && kubeConfig.getCurrentContext()),
    key: (await readOptional(config['session-key'])) ?? createRandomKey(),
    planNamespaces: config['plan-namespaces'],
    systemNamespace: config['system-namespace'],
    methods: config['sign-in'],
    oidc: await readOidcSettings(config),
    flowGroups: config['flow-groups'],
    temporalUiUrl: config['temporal-ui-url'],
    stateServer:
      iacUrl === undefined
        ? undefined
        : createStateServerAccess({ url: iacUrl, ca: iacCa }, config['iac-account']),
    onExchange: metrics.onExchange,
    log,
  });
  const probes = await serveHealth({
    host: config['health-host'],
    ports: config['health-port'] === undefined ? [] : [config['health-port']],
    // Open pages report an unavailable API server themselves, which needs a console that stays in service.
    notReady: () => [],
    metrics: metrics.page,
  });
  log.info({ url: server.url }, 'serving the console');
  await stopped();
  await Promise.all([server.close(), probes.close()]);
}

/** In a pod, the console knows the API server's address and CA, but has no credentials (O10.1). */
function loadCluster({ kubeconfig, 'api-ca': caFile }: ConsoleConfig): KubeConfig {
  if (kubeconfig !== undefined) return loadKubeConfig({ file: kubeconfig });
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = process.env;
  if (host === undefined) throw new Error('not running in a pod; set --kubeconfig');
  const config = new KubeConfig();
  const server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
  config.loadFromClusterAndUser({ name: 'cluster', server, caFile, skipTLSVerify: false }, { name: 'none' });
  return config;
}

async function readOidcSettings(config: ConsoleConfig): Promise<OidcSettings | undefined> {
  const { 'oidc-issuer': issuer, 'oidc-client-id': clientId } = config;
  if (issuer === undefined || clientId === undefined) return undefined;
  return {
    issuer,
    clientId,
    clientSecret: (await readOptional(config['oidc-client-secret']))?.trim(),
    clientAuth: config['oidc-client-auth'],
    scopes: config['oidc-scopes'],
    parameters: config['oidc-parameters'],
    token: config['oidc-token'],
    ca: await readOptional(config['oidc-ca']),
  };
}

await runComponent({ program: CONSOLE, component: 'console', run });
