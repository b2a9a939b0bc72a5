/**
 * The target's part of each stage, built from the same writes as the native steps. It provides only the guarantees that
 * a single hub can enforce on its own (M9.8).
 */
import { isObject } from '../../../../api/core/json.js';
import { HUB_KINDS, type HubObject, type ManagedCluster } from '../../../../api/migration/hub-kinds.js';
import type { AgentStage, Bundle, Findings } from '../../../../api/migration/messages.js';
import { Refused } from '../../../../api/migration/voucher.js';
import type { Tally } from '../../../../workflows/migration/contract-steps.js';
import type { Missing } from '../each-cluster.js';
import { missingForProven, missingForSecured } from '../evidence.js';
import { findOwn } from '../fence.js';
import { readCluster, readKlusterletWork } from '../hub.js';
import { survey } from '../survey.js';
import { grantAccess, removeAccess } from '../target/access.js';
import { createCopy, refuse, releaseCopy, removeCopy, welcome } from '../target/copy.js';
import { checkTarget } from '../target/steps.js';
import { findingsOf, forClusters, objecting, type Job } from './job.js';

/** Time allowed for a klusterlet to notice that it is rejected. The target cannot observe its return to the source. */
const NOTICE_MS = 10_000;

/** The target receives no order for Deploying: see {@link applyBundle}. */
export const TARGET_STAGES: Record<AgentStage, (job: Job, clusters: string[]) => Promise<Findings>> = {
  Validating: async (job, clusters) => objecting(await checkTarget(job, clusters)),
  async Initializing(job) {
    const namespace = job.order.account?.namespace;
    if (namespace === undefined)
      throw new Refused('the order does not specify the namespace of the ServiceAccount');
    await grantAccess(job, namespace);
    return {};
  },
  Deploying: () => Promise.reject(new Refused('a target receives bundles in Deploying, not an order')),
  Registering: async (job, clusters) =>
    findingsOf(await forClusters(job, clusters, (name) => settle(job, name))),
  Rollbacking: rollBack,
  async Cleaning(job, clusters) {
    const released = await forClusters(
      job,
      clusters,
      async (name) => (await settle(job, name)) ?? releaseCopy(job, name),
    );
    if (released.done.length === clusters.length) await removeAccess(job);
    return findingsOf(released);
  },
};

/**
 * Waits until the cluster is both proven and secured, because the credential may be revoked as soon as this hub
 * reports. A repeated Cleaning order finds no mark.
 */
async function settle(job: Job, name: string): Promise<Missing> {
  const isReleased = job.order.stage === 'Cleaning' && (await findOwn(job, name)) === undefined;
  const { copy, work } = isReleased
    ? { copy: await readCluster(job, name), work: await readKlusterletWork(job, name) }
    : await welcome(job, name);
  if (copy === undefined) throw new Refused('it has been deleted on the target');
  return missingForProven(copy, work) ?? missingForSecured(copy, work);
}

async function rollBack(job: Job, clusters: string[]): Promise<Findings> {
  const wereFlipped = job.order.rollbackStage === 'Registering';
  const arrived = new Set<string>();
  const turnAway = (): Promise<Tally> =>
    forClusters(job, clusters, async (name): Promise<undefined> => {
      if (
        (await findOwn(job, name))?.metadata.deletionTimestamp === undefined &&
        (await refuse(job, name, { wasFlipped: wereFlipped }))
      )
        arrived.add(name);
    });
  if (wereFlipped)
    await turnAway().then(() => new Promise<void>((resolve) => job.clock.after(NOTICE_MS, resolve)));
  const refused = await turnAway();
  // Any cluster missing from the next report counts as arrived, so every cluster needs a definite answer first.
  if (refused.done.length < clusters.length) return findingsOf(refused);
  const failedClusters = clusters.filter((name) => !arrived.has(name));
  if (wereFlipped) await job.report({ failedClusters, failedClustersReported: true });
  const secured = await forClusters(job, [...arrived], (name) => settle(job, name));
  // An earlier epoch may have left clusters here that this order does not list.
  const { marked } = await survey(job, []);
  const dependant = marked.find((name) => !secured.done.includes(name) && !failedClusters.includes(name));
  if (dependant === undefined) await removeAccess(job);
  // A klusterlet that may register and finds no ManagedCluster creates one and stays. The copies must therefore keep
  // rejecting klusterlets until none can register.
  else if (wereFlipped)
    return objecting([
      {
        cluster: dependant,
        message:
          'it may still need the credential, so the copies of the other clusters are kept; clean it up first',
      },
    ]);
  const removed = await forClusters(job, failedClusters, (name) => removeCopy(job, name, failedClusters));
  return findingsOf(secured, removed);
}

/**
 * Creates the copies in a bundle. Only two kinds are accepted, and only if named after a cluster in the order (M3.4).
 */
export function applyBundle(job: Job, { clusters }: Bundle): Promise<Tally> {
  return forClusters(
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
      if (!job.order.clusters.includes(name)) throw new Refused('the global hub has not announced it');
      if (cluster === undefined || objects.some((one) => one !== cluster && one !== addonConfig))
        throw new Refused("a bundle may contain only the cluster's ManagedCluster and KlusterletAddonConfig");
      return createCopy(job, { cluster, addonConfig }, () => undefined);
    },
  );
}
