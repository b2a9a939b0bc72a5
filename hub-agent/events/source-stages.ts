/** The source's part of each stage, from the same writes as the native steps. It keeps what one hub can keep alone (M9.8). */
import type { AgentStage, Findings } from '../../api/migration/messages.js';
import { Refused } from '../../api/migration/voucher.js';
import { eachCluster } from '../each-cluster.js';
import { beforeOf, findOwn } from '../fence.js';
import { putBootstrap, readBootstrap, removeBootstrap } from '../source/bootstrap.js';
import { checkSource } from '../source/checks.js';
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

/** By stage. */
export const SOURCE_STAGES: Record<AgentStage, (job: Job, clusters: string[]) => Promise<Findings>> = {
  async Validating(job, listed) {
    const spec = {
      from: job.name,
      to: job.run.to,
      includedManagedClusters: listed,
      includedManagedClustersPlacementRef: job.order.placement,
    };
    const { clusters, claims, objections } = await checkSource(job, spec);
    const claimed = Object.entries(claims).map(([cluster, uid]) => ({
      cluster,
      message: `the migration with uid ${uid} has claimed it; if that is gone, see docs/migration.md#by-hand`,
    }));
    return { managedClusters: clusters, ...objecting([...objections, ...claimed]) };
  },
  // The claims are made here: nothing tells the source that Validating has failed on the target.
  async Initializing(job, clusters) {
    if (job.order.kubeconfig === undefined) throw new Refused('the order has no bootstrap kubeconfig');
    await putBootstrap(job, Buffer.from(job.order.kubeconfig, 'base64').toString());
    return findingsOf(
      await forClusters(job, clusters, (name) => claim(job, name).then(() => annotate(job, name))),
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
      if ((await findOwn(job, name)) === undefined) return undefined;
      await restore(job, name);
      return (await lookForReturn(job, name)) ?? releaseClaim(job, name);
    });
    await removeBootstrap(job);
    return findingsOf(returned);
  },
  // The order itself is the evidence that the clusters are on the target.
  async Cleaning(job, clusters) {
    const removed = await forClusters(job, clusters, async (name) => {
      const cluster = await findOwn(job, name);
      if (cluster !== undefined && beforeOf(cluster).flipped !== true)
        throw new Refused('it was never sent away');
      await remove(job, name, () => clusters);
      return lookForRemoval(job, name);
    });
    await removeBootstrap(job);
    return findingsOf(removed);
  },
};
