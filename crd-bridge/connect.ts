/** Connects the bridge to the cluster and Temporal, loads the keys, and acquires the claim that pairs the two. */
import type { Server } from 'node:http';
import type { Client } from '@temporalio/client';
import type { Logger } from 'pino';
import { createSealer, parseSealKeys, sealKeyTime } from '../api/core/seal.js';
import type { Sealer } from '../api/core/seal.js';
import { clusterId } from '../api/core/cluster-id.js';
import { createClaimTokenStore, isClaimStoreUnavailable } from '../kube/claim-tokens.js';
import { createKubeClient } from '../kube/kubeconfig-client.js';
import type { KubeClient } from '../kube/client.js';
import { readClusterUid } from '../kube/cluster-id.js';
import { loadKubeConfig } from '../kube/config.js';
import { ownNamespace } from '../kube/own-namespace.js';
import { createSealSecretReader } from '../shared/records/seal-secret.js';
import { createClaimNote } from '../runtime/claim/note.js';
import { createDataConverter } from '../runtime/encryption/data-converter.js';
import { holdClaim } from '../runtime/claim/hold-claim.js';
import type { HeldClaim } from '../runtime/claim/hold-claim.js';
import { openJournal } from '../runtime/journal/journal.js';
import type { ComponentMetrics } from '../runtime/metrics/program-metrics.js';
import { openSealKeyring } from '../runtime/keys/seal-keyring.js';
import { traceRequests } from '../runtime/tracing/requests.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import { serveCodec } from './codec.js';
import type { BridgeConfig } from './config.js';
import { openSite, type Site } from './plan/journal/site.js';
import { checkTemporalVersion, createVersionSource } from './temporal-version.js';
import { connectTemporal } from './temporal.js';
import type { TemporalLink } from './temporal.js';
import { watchSiteUptime } from '../shared/records/site-uptime.js';

export interface BridgeConnections {
  kube: KubeClient;
  /** First eight characters of the kube-system namespace's UID. */
  cluster: string;
  temporal: TemporalLink;
  sealer: Sealer;
  claim: HeldClaim;
  /** Set if the installation has a journal. */
  site: Site | undefined;
  /** The codec endpoint, if configured. */
  codec: Server | undefined;
}

/**
 * Opens all connections, and waits until the claim is held and the seal keys are readable.
 *
 * @param options.onWait called with the reason while waiting
 * @param options.signal stops the periodic check of the claim
 */
export async function connectBridge(
  config: BridgeConfig,
  options: {
    log: Logger;
    onWait: (problem: string) => void;
    signal: AbortSignal;
    metrics: Pick<ComponentMetrics, 'onExchange' | 'watchSealKeyring'>;
    tracing: Tracing;
  },
): Promise<BridgeConnections> {
  const { log, onWait, signal, metrics, tracing } = options;
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), {
    onExchange: metrics.onExchange,
    traceRequest: traceRequests(tracing),
  });
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (error) => {
      log.error({ err: error }, 'cannot reload the encryption keys; continuing with the previous keys');
    },
  });
  const codec = await serveCodec({ config, dataConverter, kube, log });
  const pendingCluster = readClusterUid(kube).then(clusterId);
  const verify = async (client: Client, address: string): Promise<void> =>
    checkTemporalVersion(createVersionSource(client, address, await pendingCluster), log);
  const [cluster, temporal] = await Promise.all([
    pendingCluster,
    connectTemporal({ log, dataConverter, tracing, verify }),
  ]);
  const namespace = await ownNamespace(config.namespace);
  const claim = await holdClaim({
    tokens: createClaimTokenStore({ kube, namespace }),
    note: createClaimNote(temporal.client, cluster),
    renews: true,
    where: { cluster, temporal: `Temporal namespace ${temporal.namespace}` },
    isRefusedByCluster: isClaimStoreUnavailable,
    log,
    onWait,
    signal,
  });
  // Do this after the claim is held, so that an installation without the claim does not generate keys.
  const sealKeyring = await openSealKeyring({
    file: config['seal-ring'],
    secret: createSealSecretReader({ kube, namespace, createIfMissing: true }),
    parse: parseSealKeys,
    log,
    onWait,
  });
  metrics.watchSealKeyring(sealKeyring, ({ id }) => sealKeyTime(id));
  const journal = await openJournal(config, {
    signal,
    log,
    watchUptime: () => watchSiteUptime({ kube, namespace, signal }),
  });
  const readSealKeys = async (): Promise<Record<string, string>> =>
    Object.fromEntries((await sealKeyring.reload()).map(({ id, secret }) => [id, secret.toString('base64')]));
  const site =
    journal && (await openSite({ journal, kube, namespace, cluster, standby: config.standby, readSealKeys }));
  return { kube, cluster, temporal, sealer: createSealer(sealKeyring), claim, codec, site };
}
