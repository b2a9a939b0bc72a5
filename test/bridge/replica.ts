/**
 * An additional in-process bridge replica with short intervals. All replicas are active, so it can join at any time.
 */
import { randomBytes } from 'node:crypto';
import { Client } from '@temporalio/client';
import { NativeConnection, Runtime } from '@temporalio/worker';
import { pino } from 'pino';
import type { Kind } from '../../api/core/group.js';
import { clusterId } from '../../api/core/cluster-id.js';
import { createRuns } from '../../temporal/runs.js';
import type { Runs } from '../../temporal/runs.js';
import { createWorkflows } from '../../temporal/workflows.js';
import { startBridge } from '../../crd-bridge/bridge.js';
import type { Bridge, BridgeOptions } from '../../crd-bridge/bridge.js';
import { BRIDGE } from '../../crd-bridge/config.js';
import { createBridgeMetrics } from '../../crd-bridge/core/metrics.js';
import { createKubeClient } from '../../kube/kubeconfig-client.js';
import { readClusterUid } from '../../kube/cluster-id.js';
import { loadKubeConfig } from '../../kube/config.js';
import { readOptions } from '../../runtime/options/read-options.js';
import { NO_TRACING } from '../../runtime/tracing/tracing.js';
import { stackSealer } from '../support/seals.js';
import { servers } from '../support/servers.js';
import { componentKubeconfig, PLAN_ACCOUNT } from '../support/shipped-rbac.js';

export interface Replica {
  bridge: Bridge;
  runs: Runs;
  cluster: string;
  /** The number of writes to the Kubernetes API so far, including Events. */
  writes(): Promise<number>;
  /** The number of reconciles of a kind so far. Tests use it to know that the replica has had a chance to act. */
  reconciles(kind: Kind): Promise<number>;
  stop(): Promise<void>;
}

const FAST_FLAGS = [
  '--silence=1s',
  '--delete-wait=3s',
  '--orphan-interval=500ms',
  '--orphan-confirm=1s',
  '--last-attempt=3s',
];

let installed = false;

/**
 * Starts a replica.
 *
 * @param options.flags flags in addition to the short intervals
 * @param options.temporal the address of a Temporal other than the stack's
 * @param options.kubeconfig the kubeconfig of a cluster other than the stack's
 * @param options.rows controllers to run instead of the default ones, together with their `kinds`
 * @param options.hasDefaultAccount if false, plans must specify a service account. Defaults to true.
 */
export async function startReplica({
  flags = [],
  temporal = servers.temporal,
  kubeconfig = componentKubeconfig(servers.dataDir, 'bridge'),
  hasDefaultAccount = true,
  cluster: given,
  ...table
}: {
  flags?: readonly string[];
  temporal?: string;
  kubeconfig?: string;
  hasDefaultAccount?: boolean;
  /** A made-up cluster id, which isolates the replica from the stack. */
  cluster?: string;
} & Pick<BridgeOptions, 'controllers' | 'kinds'> = {}): Promise<Replica> {
  if (!installed) Runtime.install({ shutdownSignals: [] });
  installed = true;
  const kube = createKubeClient(loadKubeConfig({ file: kubeconfig }));
  const connection = await NativeConnection.connect({ address: temporal });
  const namespace = servers.temporalNamespace;
  const [{ namespaceInfo }, { clusterId: temporalCluster }] = await Promise.all([
    connection.workflowService.describeNamespace({ namespace }),
    connection.workflowService.getClusterInfo({}),
  ]);
  const client = new Client({ connection, namespace });
  const runs = createRuns(client);
  const cluster = given ?? clusterId(await readClusterUid(kube));
  const argv = [
    ...FAST_FLAGS,
    ...(hasDefaultAccount ? [`--default-service-account=${PLAN_ACCOUNT}`] : []),
    ...flags,
  ];
  const read = readOptions(BRIDGE, argv, {});
  if (read.kind !== 'values') throw new Error(JSON.stringify(read));
  const metrics = createBridgeMetrics();
  const bridge = await startBridge({
    kube,
    runs,
    workflows: createWorkflows(client),
    ...table,
    sealer: await stackSealer(),
    connection,
    temporal: {
      namespace,
      namespaceId: namespaceInfo?.id ?? '',
      clusterId: temporalCluster,
      searchAttributes: true,
    },
    cluster,
    config: read.values,
    log: pino({ level: process.env.DROVER_TEST_LOG ?? 'silent' }),
    metrics,
    tracing: NO_TRACING,
    instance: `replica-${randomBytes(3).toString('hex')}`,
  });
  await bridge.whenSynced();
  return {
    bridge,
    runs,
    cluster,
    async writes() {
      const metric = await metrics.registry.getSingleMetric('drover_bridge_api_writes_total')?.get();
      return (metric?.values ?? []).reduce((sum, { value }) => sum + value, 0);
    },
    async reconciles(kind) {
      const metric = await metrics.registry.getSingleMetric('drover_bridge_reconcile_seconds')?.get();
      const counts = (metric?.values ?? []) as { metricName?: string; labels: object; value: number }[];
      const count = counts.find(
        ({ metricName, labels }) =>
          metricName?.endsWith('_count') && 'kind' in labels && labels.kind === kind,
      );
      return count?.value ?? 0;
    },
    async stop() {
      await bridge.stop();
      await connection.close();
    },
  };
}
