/**
 * The target's part of each stage, built from the same writes as the native steps. It provides only the guarantees that
 * a single hub can enforce on its own (M9.8).
 */
import { isObject } from '../../../../api/core/json.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import type { AgentStage, ClusterBundle, StageFindings } from '../../../../api/migration/messages.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import type { ClusterTally } from '../../../../workflows/migration/contract-steps.js';
import type { WaitReason } from '../each-cluster.js';
import { checkClusterProven, checkClusterSecured } from '../evidence.js';
import { findClaimedCluster } from '../fence.js';
import { readManagedCluster, readKlusterletWork } from '../hub.js';
import { surveyMarkedClusters } from '../survey.js';
import { grantRegistrationAccess, removeAccess } from '../target/access.js';
import {
  createClusterCopy,
  rejectUnlessArrived,
  releaseClusterCopy,
  removeClusterCopy,
  acceptIfArrived,
} from '../target/copy.js';
import { findMissingDependencies } from '../target/dependencies.js';
import { checkTargetHub } from '../target/steps.js';
import {
  findingsFromTallies,
  reconcileOrderClusters,
  findingsFromObjections,
  type OrderContext,
} from './order-context.js';

/** Time allowed for a klusterlet to notice that it is rejected. The target cannot observe its return to the source. */
const NOTICE_MS = 10_000;

/** The target receives no order for Deploying: see {@link applyClusterBundle}. */
export const TARGET_STAGES: Record<
  AgentStage,
  (job: OrderContext, clusters: string[]) => Promise<StageFindings>
> = {
  Validating: async (job, clusters) => ({
    ...findingsFromObjections(await checkTargetHub(job, clusters)),
    missing: job.order.dependencies && (await findMissingDependencies(job, job.order.dependencies)),
  }),
  async Initializing(job) {
    const namespace = job.order.account?.namespace;
    if (namespace === undefined)
      throw new MigrationRejectedError('the order does not specify the namespace of the ServiceAccount');
    await grantRegistrationAccess(job, namespace);
    return {};
  },
  Deploying: () =>
    Promise.reject(new MigrationRejectedError('a target receives bundles in Deploying, not an order')),
  Registering: async (job, clusters) =>
    findingsFromTallies(await reconcileOrderClusters(job, clusters, (name) => confirmTakeover(job, name))),
  Rollbacking: rollBack,
  async Cleaning(job, clusters) {
    const released = await reconcileOrderClusters(
      job,
      clusters,
      async (name) => (await confirmTakeover(job, name)) ?? releaseClusterCopy(job, name),
    );
    if (released.done.length === clusters.length) await removeAccess(job);
    return findingsFromTallies(released);
  },
};

/**
 * Waits until the cluster is both proven and secured, because the credential may be revoked as soon as this hub
 * reports. A repeated Cleaning order finds no mark.
 */
async function confirmTakeover(job: OrderContext, name: string): Promise<WaitReason> {
  const isReleased = job.order.stage === 'Cleaning' && (await findClaimedCluster(job, name)) === undefined;
  const { copy, work } = isReleased
    ? { copy: await readManagedCluster(job, name), work: await readKlusterletWork(job, name) }
    : await acceptIfArrived(job, name);
  if (copy === undefined) throw new MigrationRejectedError('it has been deleted on the target');
  return checkClusterProven(copy, work) ?? checkClusterSecured(copy, work);
}

async function rollBack(job: OrderContext, clusters: string[]): Promise<StageFindings> {
  const wereFlipped = job.order.rollbackStage === 'Registering';
  const arrived = new Set<string>();
  const rejectClusters = (): Promise<ClusterTally> =>
    reconcileOrderClusters(job, clusters, async (name): Promise<undefined> => {
      if (
        (await findClaimedCluster(job, name))?.metadata.deletionTimestamp === undefined &&
        (await rejectUnlessArrived(job, name, { wasFlipped: wereFlipped }))
      )
        arrived.add(name);
    });
  if (wereFlipped)
    await rejectClusters().then(() => new Promise<void>((resolve) => job.clock.after(NOTICE_MS, resolve)));
  const rejected = await rejectClusters();
  // Any cluster missing from the next report counts as arrived, so every cluster needs a definite answer first.
  if (rejected.done.length < clusters.length) return findingsFromTallies(rejected);
  const failedClusters = clusters.filter((name) => !arrived.has(name));
  if (wereFlipped) await job.report({ failedClusters, failedClustersReported: true });
  const secured = await reconcileOrderClusters(job, [...arrived], (name) => confirmTakeover(job, name));
  // An earlier epoch may have left clusters here that this order does not list.
  const { marked } = await surveyMarkedClusters(job, []);
  const dependent = marked.find((name) => !secured.done.includes(name) && !failedClusters.includes(name));
  if (dependent === undefined) await removeAccess(job);
  // A klusterlet that may register and finds no ManagedCluster creates one and stays. The copies must therefore keep
  // rejecting klusterlets until none can register.
  else if (wereFlipped)
    return findingsFromObjections([
      {
        cluster: dependent,
        message:
          'it may still need the credential, so the copies of the other clusters are kept; clean it up first',
      },
    ]);
  const removed = await reconcileOrderClusters(job, failedClusters, (name) =>
    removeClusterCopy(job, name, failedClusters),
  );
  return findingsFromTallies(secured, removed);
}

/**
 * Creates the copies in a bundle. Only two kinds are accepted, and only if named after a cluster in the order (M3.4).
 */
export function applyClusterBundle(job: OrderContext, { clusters }: ClusterBundle): Promise<ClusterTally> {
  return reconcileOrderClusters(
    job,
    clusters.map(({ name }) => name),
    (name) => {
      const objects = clusters.find((one) => one.name === name)?.objects ?? [];
      const find = ({ kind }: { kind: string }): unknown =>
        objects.find(
          (one) =>
            one.kind === kind && isObject(one.spec) && isObject(one.metadata) && one.metadata.name === name,
        );
      const cluster = find(HUB_KINDS.cluster) as ManagedCluster | undefined;
      const addonConfig = find(HUB_KINDS.addonConfig) as HubObject | undefined;
      if (!job.order.clusters.includes(name))
        throw new MigrationRejectedError('the global hub has not announced it');
      if (cluster === undefined || objects.some((one) => one !== cluster && one !== addonConfig))
        throw new MigrationRejectedError(
          "a bundle may contain only the cluster's ManagedCluster and KlusterletAddonConfig",
        );
      return createClusterCopy(job, { cluster, addonConfig }, () => undefined);
    },
  );
}
