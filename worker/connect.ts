/** Connects the worker to the cluster and Temporal, loads the keys, and checks the claim that pairs the two. */
import { Client } from '@temporalio/client';
import type { DataConverter } from '@temporalio/common';
import type { NativeConnection } from '@temporalio/worker';
import type { Logger } from 'pino';
import type { WorkerJournal } from '../activities/plan/journal/journaled-activities.js';
import { createSealer, parseSealKeys, sealKeyTime } from '../api/core/seal.js';
import type { Sealer } from '../api/core/seal.js';
import { clusterId } from '../api/core/cluster-id.js';
import { createClaimTokenStore, isClaimStoreUnavailable } from '../kube/claim-tokens.js';
import { createKubeClient } from '../kube/kubeconfig-client.js';
import type { KubeClient } from '../kube/client.js';
import { readClusterUid } from '../kube/cluster-id.js';
import { loadKubeConfig } from '../kube/config.js';
import { readJournalState, type JournalState } from '../shared/records/journal-state.js';
import { ownNamespace } from '../kube/own-namespace.js';
import { createSealSecretReader } from '../shared/records/seal-secret.js';
import { createClaimNote } from '../runtime/claim/note.js';
import { createDataConverter } from '../runtime/encryption/data-converter.js';
import { holdClaim } from '../runtime/claim/hold-claim.js';
import type { HeldClaim } from '../runtime/claim/hold-claim.js';
import { openJournal, pollClaims } from '../runtime/journal/journal.js';
import type { ComponentMetrics } from '../runtime/metrics/program-metrics.js';
import { openSealKeyring } from '../runtime/keys/seal-keyring.js';
import { connectToTemporal } from '../runtime/temporal/connect.js';
import { traceRequests } from '../runtime/tracing/requests.js';
import type { Tracing } from '../runtime/tracing/tracing.js';
import type { WorkerConfig } from './config.js';
import { followSiteUptime, watchSiteUptime } from '../shared/records/site-uptime.js';

export interface WorkerConnections {
  kube: KubeClient;
  /** First eight characters of the kube-system namespace's UID. */
  cluster: string;
  /** `HOST:PORT` of Temporal's frontend. */
  temporal: string;
  /** The Temporal namespace. */
  namespace: string;
  connection: NativeConnection;
  client: Client;
  dataConverter: DataConverter;
  sealer: Sealer;
  claim: HeldClaim;
  journal: WorkerJournal | undefined;
}

/**
 * Opens all connections, and waits until the claim is held and the seal keys are readable.
 *
 * @param options.onWait called with the reason while waiting
 * @param options.signal stops the periodic check of the claim
 */
export async function connectWorker(
  config: WorkerConfig,
  options: {
    log: Logger;
    onWait: (problem: string) => void;
    signal: AbortSignal;
    metrics: Pick<ComponentMetrics, 'onExchange' | 'watchSealKeyring'>;
    tracing: Tracing;
  },
): Promise<WorkerConnections> {
  const { log, onWait, signal, metrics, tracing } = options;
  const dataConverter = await createDataConverter({
    keys: config['encryption-keys'],
    onFault: (error) => {
      log.error({ err: error }, 'cannot reload the encryption keys; continuing with the previous keys');
    },
  });
  const kube = createKubeClient(loadKubeConfig({ file: config.kubeconfig }), {
    onExchange: metrics.onExchange,
    traceRequest: traceRequests(tracing),
  });
  const cluster = clusterId(await readClusterUid(kube));
  const installation = await ownNamespace(config.namespace);
  const { address, connection, namespace } = await connectToTemporal();
  const client = new Client({ connection, namespace, dataConverter });
  const claim = await holdClaim({
    tokens: createClaimTokenStore({ kube, namespace: installation }),
    note: createClaimNote(client, cluster),
    renews: false,
    where: { cluster, temporal: `Temporal namespace ${namespace}` },
    isRefusedByCluster: isClaimStoreUnavailable,
    log,
    onWait,
    signal,
  });
  const sealKeyring = await openSealKeyring({
    file: config['seal-ring'],
    secret: createSealSecretReader({ kube, namespace: installation, createIfMissing: false }),
    parse: parseSealKeys,
    log,
    onWait,
  });
  metrics.watchSealKeyring(sealKeyring, ({ id }) => sealKeyTime(id));
  const readHeartbeats = (): Promise<JournalState> => readJournalState(kube, installation);
  const journal = await openJournal(config, {
    signal,
    log,
    readHeartbeats,
    watchUptime: () =>
      (config.site === undefined ? watchSiteUptime : followSiteUptime)({
        mayCreate: false,
        kube,
        namespace: installation,
        signal,
      }),
  });
  if (journal !== undefined) void pollClaims(journal, signal);
  return {
    kube,
    cluster,
    temporal: address,
    namespace,
    connection,
    client,
    dataConverter,
    sealer: createSealer(sealKeyring),
    journal: journal && { journal, reloadSealKeys: () => sealKeyring.reload() },
    claim,
  };
}
