/** The source's operations on one cluster, in migration order. */
import {
  ownerMigrationUid,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
} from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, klusterletConfigName } from '../../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import type { WaitReason } from '../each-cluster.js';
import { checkClusterReturned, checkClusterPrepared } from '../evidence.js';
import {
  withClientAccepted,
  readRollbackInfo,
  checkFence,
  compareMark,
  findClaimedCluster,
  restoreMarkCommand,
  withMigrationMark,
  withRollbackInfo,
  requireClaimedCluster,
  withClientRejected,
  wasFlipped,
  writeFencedCluster,
} from '../fence.js';
import {
  withHubAnnotations,
  ifInstalled,
  readAddonConfig,
  readManagedCluster,
  readKlusterletWork,
  type HubStepContext,
} from '../hub.js';
import {
  MAX_MOVED_BYTES,
  toPortableObjects,
  movedObjectsSize,
  withOriginalAnnotations,
  type MovedObjects,
} from '../moved-objects.js';
import { deleteManagedCluster, deleteHubObject, describePendingDeletion } from '../removal.js';
import { referencesBootstrapConfig } from './bootstrap.js';
import { findMigrationBlocker } from './checks.js';

const { klusterletConfig, migrating, guard } = CLUSTER_ANNOTATIONS;

const readClusterLease = (
  { kube }: HubStepContext,
  cluster: string,
): Promise<(HubObject & { spec?: { renewTime?: string } }) | undefined> =>
  kube.get({ ...HUB_KINDS.lease, namespace: cluster, name: 'managed-cluster-lease' });

const alreadyClaimedError = (uid: string): MigrationRejectedError =>
  new MigrationRejectedError(`the migration with UID ${uid} has claimed it`);

/**
 * Marks a cluster as belonging to this migration (M2.5).
 *
 * @param isAbandoned whether another migration's claim on the cluster may be taken over
 */
export async function claimSourceCluster(
  context: HubStepContext,
  name: string,
  isAbandoned: (cluster: ManagedCluster) => boolean,
): Promise<undefined> {
  const cluster = await readManagedCluster(context, name);
  if (cluster === undefined) throw new MigrationRejectedError('it has been deleted');
  const holder = ownerMigrationUid(cluster);
  if (holder === context.run.uid) return;
  if (holder !== undefined && !isAbandoned(cluster)) throw alreadyClaimedError(holder);
  const objection = findMigrationBlocker(cluster);
  if (objection !== undefined) throw new MigrationRejectedError(objection);
  await writeFencedCluster(context, withMigrationMark(context, cluster, 'claim'), 'claim');
}

/** Points the cluster at the migration's KlusterletConfig. */
export async function annotateSourceCluster(context: HubStepContext, name: string): Promise<undefined> {
  const cluster = await requireClaimedCluster(context, name);
  if (compareMark(context, cluster, 'annotate') === 0) return;
  const current = Object.fromEntries(
    [klusterletConfig, migrating, guard].map((key) => [key, cluster.metadata.annotations?.[key] ?? null]),
  );
  // After a takeover, the user's original values are the ones that the earlier migration recorded.
  const updated = withRollbackInfo(cluster, {
    annotations: readRollbackInfo(cluster).annotations ?? current,
  });
  await writeFencedCluster(
    context,
    withHubAnnotations(updated, {
      [klusterletConfig]: klusterletConfigName(context.run.to),
      [migrating]: '',
    }),
    'annotate',
  );
}

/** Collects the objects of as many clusters as fit in one parcel, and always at least one. */
export async function packMovedObjects(
  context: HubStepContext,
  names: readonly string[],
): Promise<MovedObjects[]> {
  const packed: MovedObjects[] = [];
  let bytes = 0;
  for (const name of names) {
    const [cluster, addonConfig] = await Promise.all([
      requireClaimedCluster(context, name),
      readAddonConfig(context, name),
    ]);
    const moved = toPortableObjects({ cluster, addonConfig });
    bytes += movedObjectsSize(moved);
    if (bytes <= MAX_MOVED_BYTES) packed.push(moved);
    else if (packed.length > 0) break;
    else
      throw new MigrationRejectedError(
        `the objects of ${name} have grown to ${bytes} bytes, but at most ${MAX_MOVED_BYTES} can be migrated`,
      );
  }
  return packed;
}

const withFlipApplied = (context: HubStepContext, cluster: ManagedCluster): ManagedCluster =>
  withHubAnnotations(withRollbackInfo(withClientRejected(context, cluster), { flipped: true }), {
    [guard]: '',
  });

/** Rejects the klusterlet so that it switches to the target, but only once it has the target's kubeconfig (M4.2). */
export async function flipCluster(
  context: HubStepContext,
  name: string,
  kubeconfig: string,
): Promise<WaitReason> {
  const cluster = await requireClaimedCluster(context, name);
  if (compareMark(context, cluster, 'flip') === 0) return undefined;
  const missing = checkClusterPrepared(await readKlusterletWork(context, name), {
    name: context.run.to,
    kubeconfig,
  });
  if (missing === undefined) await writeFencedCluster(context, withFlipApplied(context, cluster), 'flip');
  return missing;
}

/**
 * @throws MigrationRejectedError with recovery instructions, unless the cluster exists and this migration has claimed
 *   it
 */
function requireClaim(
  context: HubStepContext,
  name: string,
  cluster: ManagedCluster | undefined,
): ManagedCluster {
  if (cluster === undefined)
    throw new MigrationRejectedError(
      `it was deleted on the source; let it reach ${context.run.to}, or abandon it by running this there: kubectl delete managedcluster ${name}`,
    );
  const holder = ownerMigrationUid(cluster);
  if (holder === undefined)
    throw new MigrationRejectedError(
      `its migration mark is missing; on ${context.name} run: ${restoreMarkCommand(context, name, 'flip')}`,
    );
  if (holder !== context.run.uid) throw alreadyClaimedError(holder);
  return cluster;
}

/**
 * Returns the cluster without the migration's annotations. If the record of their previous values is lost, they are
 * removed.
 */
const withoutMigrationAnnotations = (context: HubStepContext, cluster: ManagedCluster): ManagedCluster =>
  withOriginalAnnotations(
    referencesBootstrapConfig(context, cluster)
      ? withHubAnnotations(cluster, {
          [klusterletConfig]: undefined,
          [migrating]: undefined,
          [guard]: undefined,
        })
      : cluster,
  );

/**
 * Accepts the cluster again. This writes even if nothing was changed, because the new mark fences off a flip that is
 * still in flight.
 *
 * @param found the cluster as it was just read
 * @throws MigrationRejectedError unless the cluster ends up accepted, because the target relies on this result to
 *   reject it (M4.5)
 */
export async function restoreSourceCluster(
  context: HubStepContext,
  name: string,
  found: ManagedCluster | undefined,
): Promise<undefined> {
  const cluster = requireClaim(context, name, found);
  checkFence(context, cluster, 'restore');
  if (cluster.metadata.deletionTimestamp !== undefined)
    throw new MigrationRejectedError('it is being deleted on the source');
  const restored =
    compareMark(context, cluster, 'restore') === 0 ? cluster : await undoChanges(context, cluster);
  if (restored.spec.hubAcceptsClient !== true)
    throw new MigrationRejectedError(
      `${context.name} does not accept it; on that hub run: kubectl patch managedcluster ${name} --type merge -p '{"spec":{"hubAcceptsClient":true}}'`,
    );
}

const isFlipped = (cluster: ManagedCluster): boolean =>
  wasFlipped(cluster) && cluster.spec.hubAcceptsClient !== true;

async function undoChanges(context: HubStepContext, cluster: ManagedCluster): Promise<ManagedCluster> {
  if (isFlipped(cluster))
    await deleteHubObject(context, await readClusterLease(context, cluster.metadata.name));
  const restored = withRollbackInfo(withoutMigrationAnnotations(context, cluster), {
    annotations: undefined,
    flipped: wasFlipped(cluster),
  });
  return writeFencedCluster(context, isFlipped(cluster) ? withClientAccepted(restored) : restored, 'restore');
}

/**
 * Checks whether the klusterlet has reconnected. Available stays True for a while after a klusterlet leaves, so a Lease
 * renewal must be observed too.
 */
export async function pollClusterReturn(context: HubStepContext, name: string): Promise<WaitReason> {
  const { run, observations } = context;
  const cluster = requireClaim(context, name, await readManagedCluster(context, name));
  if (compareMark(context, cluster, 'restore') !== 0) return 'it has not been restored on the source';
  if (wasFlipped(cluster)) {
    const lease = await readClusterLease(context, name);
    const key = `${run.uid} ${run.epoch} ${name} ${lease?.metadata.uid}`;
    const renewed = lease?.spec?.renewTime ?? '';
    if (observations.get(key) === undefined) observations.set(key, renewed);
    if (observations.get(key) === renewed) return 'its klusterlet has not renewed its lease on the source';
  }
  return checkClusterReturned(cluster, await readKlusterletWork(context, name), run.to);
}

/**
 * Deletes a cluster that has been migrated (M5.5).
 *
 * @param found the cluster as it was just read
 * @param proven returns the clusters that the target has confirmed, and throws once that confirmation is too old
 */
export async function removeSourceCluster(
  context: HubStepContext,
  found: ManagedCluster | undefined,
  proven: () => readonly string[],
): Promise<undefined> {
  if (found === undefined) return;
  const { name } = found.metadata;
  checkFence(context, requireClaim(context, name, found), 'remove');
  if (!proven().includes(name)) throw new MigrationRejectedError('it is not confirmed on the target');
  const cluster =
    found.spec.hubAcceptsClient === true
      ? await writeFencedCluster(context, withFlipApplied(context, found), 'remove')
      : found;
  await removeObservability(context, name);
  await deleteManagedCluster(context, cluster, proven());
}

/** The add-on's finalizer is normally removed from inside the cluster, which is no longer connected to this hub. */
async function removeObservability(context: HubStepContext, namespace: string): Promise<void> {
  const read = (): Promise<HubObject | undefined> =>
    ifInstalled(
      context.kube.get<HubObject>({ ...HUB_KINDS.observability, namespace, name: 'observability-addon' }),
    );
  const addon = await read();
  if (addon === undefined) return;
  await deleteHubObject(context, addon);
  const terminating = await read();
  if (terminating?.metadata.deletionTimestamp !== undefined)
    await context.kube.replace({ ...terminating, metadata: { ...terminating.metadata, finalizers: [] } });
}

/** Checks whether a deleted cluster is gone. */
export async function pollClusterRemoval(context: HubStepContext, name: string): Promise<WaitReason> {
  const cluster = await findClaimedCluster(context, name);
  return cluster && describePendingDeletion(cluster);
}

export async function releaseClusterClaim(context: HubStepContext, name: string): Promise<undefined> {
  const cluster = await findClaimedCluster(context, name);
  if (cluster === undefined) return;
  if (isFlipped(cluster)) throw new MigrationRejectedError('the source still does not accept it');
  await writeFencedCluster(context, withOriginalAnnotations(cluster), 'release');
}
