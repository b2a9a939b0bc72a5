/** The entry point of drover-server: reads the options, opens the store and serves requests until it is stopped. */
import { readFile } from 'node:fs/promises';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Logger } from 'pino';
import { createKubeClient } from '../../../kube/kubeconfig-client.js';
import { SERVER_AUDIENCE } from '../../../api/terraform/run-pin.js';
import { authorizePaths, reviewCaller, reviewPodToken } from '../../../kube/caller.js';
import { loadKubeConfig } from '../../../kube/config.js';
import { createDirectoryKeySource } from '../../../runtime/encryption/key-folder.js';
import { openKeyring, type Keyring } from '../../../runtime/encryption/keyring.js';
import { serveHealth } from '../../../runtime/health-server.js';
import { listen as listenOn, closeServer, replaceCertificate } from '../../../runtime/http-server.js';
import { openProfiles } from '../../../runtime/profiles/open-profiles.js';
import { createComponentMetrics } from '../../../runtime/metrics/program-metrics.js';
import { runComponent, type ComponentContext } from '../../../runtime/run-program.js';
import { mintServerToken } from '../../../runtime/terraform/server-tokens.js';
import { traceRequests } from '../../../runtime/tracing/requests.js';
import { createExemplarProvider } from '../../../runtime/tracing/trace-fields.js';
import { createUserReviewer } from './auth/callers.js';
import { cachePodReviews } from './auth/pods.js';
import type { ServerContext } from './context.js';
import { SERVER, type ServerConfig } from './config.js';
import { createServerMetrics, type ServerMetrics } from './metrics.js';
import { startStoreMaintenance, openStore } from './open-store.js';
import { createDroverServer, createPublicServer } from './server.js';

const CERTIFICATE_RELOAD_MS = 60_000;
const CLOSE_MS = 10_000;

async function run({ config, log, stopped, tracing }: ComponentContext<ServerConfig>): Promise<void> {
  const keyring = await openKeyring({
    source: createDirectoryKeySource(config['store-keys'] ?? ''),
    onFault: (error) => {
      log.error({ err: error }, 'cannot reload the keys; continuing with the previous keys');
    },
  });
  if (config['token-for'] !== undefined) {
    process.stdout.write(`${await mintServerToken(keyring, config['token-for'])}\n`);
    return;
  }
  await serve({ config, log, stopped, tracing }, keyring);
}

async function serve(
  { config, log, stopped, tracing }: ComponentContext<ServerConfig>,
  keyring: Keyring,
): Promise<void> {
  const notReadyReasons = new Set(['starting']);
  const program = createComponentMetrics({
    program: 'server',
    isReady: () => notReadyReasons.size === 0,
    exemplar: createExemplarProvider(config['metrics-exemplars'], tracing),
  });
  const metrics = createServerMetrics(program.registry);
  const probes = await serveHealth({
    host: config['health-host'],
    ports: [config['health-port'], config['metrics-port']].filter((each) => each !== undefined),
    notReady: () => [...notReadyReasons],
    metrics: program.page,
  });
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), {
    onExchange: program.onExchange,
    traceRequest: traceRequests(tracing),
  });
  const profiles = await openProfiles({
    port: config['profile-port'],
    name: 'drover-server',
    authorize: authorizePaths(kube),
    log,
  });
  const { store, lost } = await openStore(config, {
    keyring,
    log,
    onWait: (problem) => {
      notReadyReasons.add(problem);
    },
  });
  const review = reviewCaller.bind(undefined, kube);
  const cachedReviewPod = cachePodReviews((token) => reviewPodToken(kube, token, SERVER_AUDIENCE));
  const accounts = { bridge: config['bridge-account'], worker: config['worker-account'] };
  const publicUrl = config['public-url'];
  const listeners = await listenAll(
    config,
    {
      store,
      keyring,
      reviewUser: createUserReviewer(review),
      ...(config['log-api-tokens'] && { reviewApiUser: createUserReviewer(review, 'apiServer') }),
      reviewPod: cachedReviewPod,
      accounts,
      log,
      ...(publicUrl !== undefined && { publicUrl }),
    },
    metrics,
  );
  const stopRequested = stopped();
  const timers = [
    startStoreMaintenance({
      store,
      log,
      metrics,
      onCheck: (problem) => setReadiness(notReadyReasons, problem),
    }),
    ...listeners.flatMap(({ timer }) => timer ?? []),
  ];
  setReadiness(notReadyReasons, undefined);
  const [{ port, tls }, open] = [listeners[0]!, listeners[1]];
  log.info(
    {
      host: config.host,
      port,
      ports: probes.ports,
      tls,
      ...(open !== undefined && { publicPort: open.port }),
    },
    'server is ready',
  );
  try {
    await Promise.race([stopRequested, lost]);
  } finally {
    notReadyReasons.add('stopping');
    for (const timer of timers) clearInterval(timer);
    await Promise.all(listeners.map(({ server }) => closeServer(server, CLOSE_MS)));
    await store.close();
    await Promise.all([probes.close(), profiles.close()]);
  }
}

/** Marks the server as ready, or as not ready because of `problem`. */
function setReadiness(notReadyReasons: Set<string>, problem: string | undefined): void {
  notReadyReasons.clear();
  if (problem !== undefined) notReadyReasons.add(problem);
}

interface Listener {
  server: Server;
  port: number;
  tls: boolean;
  /** The timer that reloads the certificate. */
  timer?: NodeJS.Timeout;
}

/** A listener's address and certificate files. */
interface ListenerConfig {
  host: string;
  port: number;
  cert: string | undefined;
  key: string | undefined;
}

/** Starts the internal listener for Drover's components, then the public listener if it is configured. */
async function listenAll(
  config: ServerConfig,
  context: ServerContext,
  metrics: ServerMetrics,
): Promise<Listener[]> {
  const { host, port, 'tls-cert': cert, 'tls-key': key } = config;
  const own = await listenAt({ host, port, cert, key }, context.log, (tls) =>
    createDroverServer(context, { metrics, ...tls }),
  );
  if (context.publicUrl === undefined) return [own];
  const listenerConfig = {
    host: config['public-host'],
    port: config['public-port'],
    cert: config['public-tls-cert'],
    key: config['public-tls-key'],
  };
  return [
    own,
    await listenAt(listenerConfig, context.log, (tls) => createPublicServer(context, { metrics, ...tls })),
  ];
}

async function listenAt(
  listenerConfig: ListenerConfig,
  log: Logger,
  create: (tls: { tls?: { cert: string; key: string } }) => Server,
): Promise<Listener> {
  const tls = await readCertificate(listenerConfig);
  const server = create(tls === undefined ? {} : { tls });
  const port = await listen(server, listenerConfig);
  return {
    server,
    port,
    tls: tls !== undefined,
    ...(tls !== undefined && { timer: startCertificateReload(server, listenerConfig, log) }),
  };
}

async function readCertificate({
  cert,
  key,
}: ListenerConfig): Promise<{ cert: string; key: string } | undefined> {
  if (cert === undefined || key === undefined) return undefined;
  return { cert: await readFile(cert, 'utf8'), key: await readFile(key, 'utf8') };
}

/** Reloads the certificate periodically, because it can be renewed while the server runs. */
function startCertificateReload(server: Server, listenerConfig: ListenerConfig, log: Logger): NodeJS.Timeout {
  return setInterval(() => {
    readCertificate(listenerConfig)
      .then((pair) => {
        if (pair !== undefined) replaceCertificate(server, pair);
      })
      .catch((error: unknown) => {
        log.warn({ err: error }, 'cannot reload the certificate; continuing with the previous one');
      });
  }, CERTIFICATE_RELOAD_MS);
}

async function listen(server: Server, { host, port }: ListenerConfig): Promise<number> {
  await listenOn(server, { host, port, setting: '--host and --port, or their --public- forms' });
  return (server.address() as AddressInfo).port;
}

await runComponent({ program: SERVER, component: 'server', run });
