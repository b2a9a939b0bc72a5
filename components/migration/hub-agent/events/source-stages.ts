/**
 * The source's part of each stage, built from the same writes as the native steps. It provides only the guarantees that
 * a single hub can enforce on its own (M9.8).
 */
import { holderOf, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import type { AgentStage, Findings } from '../../../../api/migration/messages.js';
import type { MigrationSpec } from '../../../../api/migration/schema.js';
import { Refused } from '../../../../api/migration/voucher.js';
import { eachCluster } from '../each-cluster.js';
import { findOwn, wasFlipped } from '../fence.js';
import { readCluster } from '../hub.js';
import { namesBootstrap, putBootstrap, readBootstrap, removeBootstrap } from '../source/bootstrap.js';
import { checkSource, select } from '../source/checks.js';
import {
  annotate,
  claim,
  flip,
  lookForRemoval,
  lookForReturn,
  pack,
  releaseClaim,
  remove,
  restore,
} from '../source/cluster.js';
import { findingsOf, forClusters, objecting, type Job } from './job.js';

export const SOURCE_STAGES: Record<AgentStage, (job: Job, clusters: string[]) => Promise<Findings>> = {
  async Validating(job, listed) {
    const { clusters, claims, objections } = await checkSource(job, specOf(job, listed));
    if (job.order.placement) job.sightings.set(selectionKey(job), clusters.join());
    const claimed = [];
    for (const [cluster, uid] of Object.entries(claims)) {
      const found = await readCluster(job, cluster);
      if (found !== undefined && !isAbandoned(found))
        claimed.push({
          cluster,
          message: `the migration with UID ${uid} has already sent it to another hub; roll back that migration, or see "Manual recovery" under "Troubleshoot hub migrations" in the Drover manual`,
        });
    }
    return { managedClusters: clusters, ...objecting([...claimed, ...objections]) };
  },
  // Clusters are claimed here, not in Validating, because the source is not notified if Validating fails on the target.
  async Initializing(job, clusters) {
    if (job.order.kubeconfig === undefined) throw new Refused('the order has no bootstrap kubeconfig');
    await requireSelected(job, clusters);
    await putBootstrap(job, Buffer.from(job.order.kubeconfig, 'base64').toString());
    return findingsOf(
      await forClusters(job, clusters, async (name) => {
        await claim(job, name, isAbandoned);
        return annotate(job, name);
      }),
    );
  },
  async Deploying(job, clusters) {
    for (let sent = 0; sent < clusters.length;) {
      const packed = await pack(job, clusters.slice(sent));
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
    const kubeconfig = await readBootstrap(job);
    return findingsOf(
      await eachCluster(job, { clusters, waitMs: job.left() / 2 }, (name) => flip(job, name, kubeconfig)),
    );
  },
  async Rollbacking(job, clusters) {
    const returned = await forClusters(job, clusters, async (name) => {
      const cluster = await readCluster(job, name);
      if (cluster === undefined || !needsRollback(job, cluster)) return undefined;
      await restore(job, name, cluster);
      return (await lookForReturn(job, name)) ?? releaseClaim(job, name);
    });
    await removeBootstrap(job);
    return findingsOf(returned);
  },
  // The order itself is the evidence that the clusters are on the target.
  async Cleaning(job, clusters) {
    const removed = await forClusters(job, clusters, async (name) => {
      const cluster = await readCluster(job, name);
      if (cluster !== undefined && holderOf(cluster) === job.run.uid && !wasFlipped(cluster))
        throw new Refused('it was never sent to the target');
      await remove(job, cluster, () => clusters);
      return lookForRemoval(job, name);
    });
    await removeBootstrap(job);
    return findingsOf(removed);
  },
};

const specOf = ({ name, run, order }: Job, listed: string[]): MigrationSpec => ({
  from: name,
  to: run.to,
  includedManagedClusters: listed,
  includedManagedClustersPlacementRef: order.placement,
});

const selectionKey = ({ run, order }: Job): string => `${run.uid} selects by ${order.placement}`;

/**
 * Checks the clusters against the Placement's selection, which is resolved again after a restart.
 *
 * @throws MigrationRejectedError if the Placement did not select one of the clusters
 */
async function requireSelected(job: Job, clusters: readonly string[]): Promise<void> {
  if (!job.order.placement) return;
  const selected = job.sightings.get(selectionKey(job))?.split(',') ?? (await select(job, specOf(job, [])));
  for (const name of clusters)
    if (!(Array.isArray(selected) && selected.includes(name)) && (await findOwn(job, name)) === undefined)
      throw new Refused(`Placement ${job.order.placement} does not select ${name}`);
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
function needsRollback(job: Job, cluster: ManagedCluster): boolean {
  const holder = holderOf(cluster);
  if (holder !== undefined) return holder === job.run.uid;
  return (
    namesBootstrap(job, cluster) ||
    (job.order.rollbackStage === 'Registering' && cluster.spec.hubAcceptsClient !== true)
  );
}
