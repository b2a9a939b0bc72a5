/** Reads what the cluster and Temporal report about an installation's components. */
import { clusterId } from '../../../api/core/cluster-id.js';
import { errorMessage } from '../../../api/core/errors.js';
import type { KubeClient } from '../../../kube/client.js';
import { readClusterUid } from '../../../kube/cluster-id.js';
import { isForbidden } from '../../../kube/error.js';
import type { KubeObject } from '../../../kube/object.js';
import { ownNamespace } from '../../../kube/own-namespace.js';
import { readBridgeInfo } from '../../../shared/records/published-version.js';
import { findDataDirForServer, type ClusterConnection } from '../core/cluster.js';
import type { CommandContext } from '../core/context.js';
import { openClusterTemporal, resolveTemporalTarget } from '../core/temporal.js';
import type { DeploymentHealth, Evidence, InstallationEvidence, TemporalProbe } from './component-health.js';

type Deployment = KubeObject & { spec?: { replicas?: number }; status?: { readyReplicas?: number } };

const NAME = 'app.kubernetes.io/name';
const COMPONENT = 'app.kubernetes.io/component';
const BRIDGE_SELECTOR = `${NAME}=drover,${COMPONENT}=bridge`;
const TEMPORAL_DEV = 'drover-temporal-dev';
/** The port in the chart and in deploy/programs. */
const HEALTH_PORT = 8081;
const METRICS_TIMEOUT_MS = 3000;
const MAX_METRICS_BYTES = 16 << 20;
/** A bridge renews its Lease every five seconds. The rest allows for clock skew. */
const MAX_LEASE_AGE_MS = 60_000;

export async function gatherEvidence(
  context: CommandContext,
  cluster: ClusterConnection,
): Promise<InstallationEvidence> {
  // After `up --kubeconfig`, only the data directory's Temporal knows of the components.
  const local =
    cluster.local ??
    (await findDataDirForServer(cluster.kube.server, { ...context.options, useCurrentCluster: true }));
  const [deployments, bridgeReachesTemporal, bridgeHoldsLease, temporal] = await Promise.all([
    attempt('Deployments cannot be listed', listDeployments(cluster.kube)),
    attempt("the bridge's metrics cannot be read", readBridgeReachesTemporal(cluster.kube)),
    attempt('Leases cannot be listed', readBridgeHoldsLease(cluster.kube)),
    probeTemporal(context, { ...cluster, local }),
  ]);
  return { deployments, bridgeReachesTemporal, bridgeHoldsLease, temporal, now: new Date() };
}

const attempt = <T>(failure: string, read: Promise<T>): Promise<Evidence<T>> =>
  read.then(
    (value) => ({ kind: 'read', value }),
    (error: unknown) => ({ kind: 'unknown', why: `${failure} (${errorMessage(error)})` }),
  );

async function listDeployments(kube: KubeClient): Promise<DeploymentHealth[]> {
  const { items } = await kube.list<Deployment>(
    { apiVersion: 'apps/v1', kind: 'Deployment' },
    { labelSelector: `${NAME} in (drover,${TEMPORAL_DEV})` },
  );
  return items.map(({ metadata: { labels = {}, namespace = '', name }, spec, status }) => ({
    component: labels[NAME] === TEMPORAL_DEV ? 'temporal' : (labels[COMPONENT] ?? ''),
    namespace,
    name,
    ready: status?.readyReplicas ?? 0,
    desired: spec?.replicas ?? 1,
  }));
}

/** A bridge that was killed leaves its Lease behind, so only a recent renewal counts. */
async function readBridgeHoldsLease(kube: KubeClient): Promise<boolean> {
  const { items } = await kube.list<KubeObject & { spec?: { renewTime?: string } }>(
    { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease' },
    { labelSelector: BRIDGE_SELECTOR },
  );
  return items.some(({ spec }) => kube.now() - Date.parse(spec?.renewTime ?? '') <= MAX_LEASE_AGE_MS);
}

/** Pods stay ready during an outage of Temporal, so only the bridge's own check shows one. */
async function readBridgeReachesTemporal(kube: KubeClient): Promise<boolean> {
  const { items } = await kube.list(
    { apiVersion: 'v1', kind: 'Pod' },
    { labelSelector: BRIDGE_SELECTOR, fieldSelector: 'status.phase=Running' },
  );
  const pod = items.find(({ metadata }) => metadata.deletionTimestamp === undefined)?.metadata;
  if (pod === undefined) throw new Error('no bridge pod is running');
  const path = `/api/v1/namespaces/${pod.namespace}/pods/${pod.name}:${HEALTH_PORT}/proxy/metrics`;
  const metrics = await kube.text({ method: 'GET', path, timeoutMs: METRICS_TIMEOUT_MS }, MAX_METRICS_BYTES);
  const value = /^drover_bridge_temporal_reachable(?:\{.*\})? ([01])$/m.exec(metrics)?.[1];
  if (value === undefined) throw new Error(`pod ${pod.name} has not checked Temporal yet`);
  return value === '1';
}

async function probeTemporal(context: CommandContext, cluster: ClusterConnection): Promise<TemporalProbe> {
  const target = resolveTemporalTarget(context, cluster, undefined);
  if (target === undefined) return { kind: 'no-address' };
  try {
    const access = await openClusterTemporal(context, cluster, {
      recordedNamespace: undefined,
      whose: 'this cluster',
    });
    const pollers = await attempt(
      "Temporal's pollers cannot be listed",
      findClusterId(context, cluster.kube).then((id) => access.runs.pollers(id)),
    );
    await access.close();
    return { kind: 'connected', address: target.address, namespace: target.namespace, pollers };
  } catch (error) {
    return { kind: 'failed', why: errorMessage(error) };
  }
}

/** The operator role may not read the Namespace from which the ID is derived. */
export async function findClusterId({ environment }: CommandContext, kube: KubeClient): Promise<string> {
  try {
    return clusterId(await readClusterUid(kube));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    const info = await readBridgeInfo(
      kube,
      await ownNamespace(environment.env['DROVER_NAMESPACE'] || undefined),
    );
    if (info?.cluster === undefined) throw error;
    return info.cluster;
  }
}
