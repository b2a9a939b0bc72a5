/** Assembles the console's server and starts it. */
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { KubeConfig } from '../../../kube/client-node.js';
import type { KubeRequestObserver } from '../../../kube/exchange.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import { listen, createHttpServer, closeServer } from '../../../runtime/http-server.js';
import { packageRoot } from '../../../runtime/package-root.js';
import type { SignInMethod } from '../protocol.js';
import { loadAssets } from './assets.js';
import { createCipher } from './auth/cipher.js';
import { connectIssuer, type OidcSettings } from './auth/issuer.js';
import { createOidcFlow } from './auth/oidc.js';
import { createRefresher } from './auth/refresh.js';
import { createSessions } from './auth/sessions.js';
import { createConnector } from './cluster/connect.js';
import { createKindCatalog } from './cluster/kinds.js';
import type { ConsoleContext, ConsoleLog } from './context.js';
import { createRouter } from './routes.js';
import { createCodeRedeemer } from './sign-in-link.js';
import type { StateServerResolver } from './terraform/access.js';

export interface ConsoleSettings {
  host: string;
  port: number;
  /** Default: the address of the listener. */
  url?: string | undefined;
  kubeConfig: KubeConfig;
  clusterName?: string | undefined;
  namespace?: string | undefined;
  planNamespaces?: readonly string[] | undefined;
  systemNamespace?: string | undefined;
  key: string;
  methods: readonly SignInMethod[];
  oidc?: OidcSettings | undefined;
  flowGroups: readonly string[];
  temporalUiUrl?: string | undefined;
  stateServer?: StateServerResolver | undefined;
  onExchange?: KubeRequestObserver;
  log: ConsoleLog;
  now?: () => number;
}

export interface RunningConsole {
  /** The address that users open, without a trailing slash. */
  url: string;
  close(): Promise<void>;
}

/** Node's default of 16 KiB is less than the cookies of the largest session. */
const MAX_HEADER_BYTES = 64 * 1024;

/** @throws Error if the key is too short, the pages are not built or the port cannot be bound */
export async function serveConsole(settings: ConsoleSettings): Promise<RunningConsole> {
  const { host, kubeConfig, flowGroups, oidc, now = Date.now } = settings;
  const cipher = createCipher(settings.key);
  const assets = await loadAssets(join(packageRoot(), 'dist', 'console'));
  const connect = createConnector(kubeConfig, settings.onExchange);
  const server = createHttpServer(undefined, { maxHeaderSize: MAX_HEADER_BYTES });
  await listen(server, { host, port: settings.port, setting: '--port' });
  const { port } = server.address() as AddressInfo;
  const url = new URL(settings.url ?? `http://${host.includes(':') ? `[${host}]` : host}:${port}`);
  const context: ConsoleContext = {
    url,
    clusterName: settings.clusterName ?? url.hostname,
    defaultNamespace: settings.namespace,
    planNamespaces: settings.planNamespaces ?? [],
    systemNamespace: await ownNamespace(settings.systemNamespace),
    methods: settings.methods,
    sessions: createSessions({ url, cipher, now }),
    redeemCode: createCodeRedeemer(cipher, now),
    connect,
    kinds: createKindCatalog(flowGroups, now),
    flowGroups,
    temporalUiUrl: settings.temporalUiUrl,
    stateServer: settings.stateServer,
    log: settings.log,
    now,
  };
  const issuer = oidc && connectIssuer(oidc);
  const signOn = issuer && {
    ...createOidcFlow(context, { issuer, cipher }),
    ...createRefresher(context, issuer),
  };
  server.on('request', createRouter(context, assets, signOn));
  return {
    url: url.origin,
    async close() {
      await signOn?.drain();
      // Streams never end by themselves. Their pages reconnect.
      await closeServer(server);
    },
  };
}
