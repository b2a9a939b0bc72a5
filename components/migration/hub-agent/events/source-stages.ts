/**
 * The source's part of each stage, built from the same writes as the native steps. It provides only the guarantees that
 * a single hub can enforce on its own (M9.8).
 */
import { ownerMigrationUid, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import type { AgentStage, StageFindings } from '../../../../api/migration/messages.js';
import type { MigrationSpec } from '../../../../api/migration/schema.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import { reconcileClusters } from '../each-cluster.js';
import { findClaimedCluster, wasFlipped } from '../fence.js';
import { readManagedCluster } from '../hub.js';
import {
  referencesBootstrapConfig,
  upsertBootstrapConfig,
  readBootstrapSecret,
  removeBootstrapConfig,
} from '../source/bootstrap.js';
import { checkSourceHub, resolveSelectedClusters } from '../source/checks.js';
import {
  annotateSourceCluster,
  claimSourceCluster,
  flipCluster,
  pollClusterRemoval,
  pollClusterReturn,
  packMovedObjects,
  releaseClusterClaim,
  removeSourceCluster,
  restoreSourceCluster,
} from '../source/cluster.js';
import {
  findingsFromTallies,
  reconcileOrderClusters,
  findingsFromObjections,
  type OrderContext,
} from './order-context.js';

export const SOURCE_STAGES: Record<
  AgentStage,
  (job: OrderContext, clusters: string[]) => Promise<StageFindings>
> = {
  async Validating(job, listed) {
    const { clusters, claims, objections, dependencies } = await checkSourceHub(
      job,
      specFromOrder(job, listed),
    );
    if (job.order.placement) job.observations.set(selectionKey(job), clusters.join());
    const claimed = [];
    for (const [cluster, uid] of Object.entries(claims)) {
      const found = await readManagedCluster(job, cluster);
      if (found !== undefined && !isAbandoned(found))
        claimed.push({
          cluster,
          message: `the migration with UID ${uid} has already sent it to another hub; roll back that migration, or see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`,
        });
    }
    return {
      managedClusters: clusters,
      dependencies,
      ...findingsFromObjections([...claimed, ...objections]),
    };
  },
  // Clusters are claimed here, not in Validating, because the source is not notified if Validating fails on the target.
  async Initializing(job, clusters) {
    if (job.order.kubeconfig === undefined)
      throw new MigrationRejectedError('the order has no bootstrap kubeconfig');
    await requireSelected(job, clusters);
    await upsertBootstrapConfig(job, Buffer.from(job.order.kubeconfig, 'base64').toString());
    return findingsFromTallies(
      await reconcileOrderClusters(job, clusters, async (name) => {
        await claimSourceCluster(job, name, isAbandoned);
        return annotateSourceCluster(job, name);
      }),
    );
  },
  async Deploying(job, clusters) {
    for (let sent = 0; sent < clusters.length;) {
      const packed = await packMovedObjects(job, clusters.slice(sent));
      const bundled = packed.map(({ cluster, addonConfig }) => ({
        name: cluster.metadata.name,
        objects: [cluster, ...(addonConfig === undefined ? [] : [addonConfig])],
      }));
      await job.sendBundle({ total: clusters.length, clusters: bundled });
      sent += packed.length;
    }
    return {};
  },
  async Registering(job, clusters) {
    const kubeconfig = await readBootstrapSecret(job);
    return findingsFromTallies(
      await reconcileClusters(job, { clusters, waitMs: job.remainingMs() / 2 }, (name) =>
        flipCluster(job, name, kubeconfig),
      ),
    );
  },
  async Rollbacking(job, clusters) {
    const returned = await reconcileOrderClusters(job, clusters, async (name) => {
      const cluster = await readManagedCluster(job, name);
      if (cluster === undefined || !needsRollback(job, cluster)) return undefined;
      await restoreSourceCluster(job, name, cluster);
      return (await pollClusterReturn(job, name)) ?? releaseClusterClaim(job, name);
    });
    await removeBootstrapConfig(job);
    return findingsFromTallies(returned);
  },
  // The order itself is the evidence that the clusters are on the target.
  async Cleaning(job, clusters) {
    const removed = await reconcileOrderClusters(job, clusters, async (name) => {
      const cluster = await readManagedCluster(job, name);
      if (cluster !== undefined && ownerMigrationUid(cluster) === job.run.uid && !wasFlipped(cluster))
        throw new MigrationRejectedError('it was never sent to the target');
      await removeSourceCluster(job, cluster, () => clusters);
      return pollClusterRemoval(job, name);
    });
    await removeBootstrapConfig(job);
    return findingsFromTallies(removed);
  },
};

const specFromOrder = ({ name, run, order }: OrderContext, listed: string[]): MigrationSpec => ({
  from: name,
  to: run.to,
  includedManagedClusters: listed,
  includedManagedClustersPlacementRef: order.placement,
});

const selectionKey = ({ run, order }: OrderContext): string => `${run.uid} selects by ${order.placement}`;

/**
 * Checks the clusters against the Placement's selection, which is resolved again after a restart.
 *
 * @throws MigrationRejectedError if the Placement did not select one of the clusters
 */
async function requireSelected(job: OrderContext, clusters: readonly string[]): Promise<void> {
  if (!job.order.placement) return;
  const selected =
    job.observations.get(selectionKey(job))?.split(',') ??
    (await resolveSelectedClusters(job, specFromOrder(job, [])));
  for (const name of clusters)
    if (
      !(Array.isArray(selected) && selected.includes(name)) &&
      (await findClaimedCluster(job, name)) === undefined
    )
      throw new MigrationRejectedError(`Placement ${job.order.placement} does not select ${name}`);
}

/**
 * A hub is the source of only one migration at a time, so another migration's claim is stale, unless that migration has
 * flipped the cluster (M2.5).
 */
const isAbandoned = (cluster: ManagedCluster): boolean => !wasFlipped(cluster);

/**
 * A cluster without a mark was never claimed or has been released, unless its state shows that only the mark was
 * removed.
 */
function needsRollback(job: OrderContext, cluster: ManagedCluster): boolean {
  const holder = ownerMigrationUid(cluster);
  if (holder !== undefined) return holder === job.run.uid;
  return (
    referencesBootstrapConfig(job, cluster) ||
    (job.order.rollbackStage === 'Registering' && cluster.spec.hubAcceptsClient !== true)
  );
}
