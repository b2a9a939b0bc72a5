/** The target's operations on the copy of one cluster, in migration order. */
import {
  ownerMigrationUid,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
  type ManifestWork,
} from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import { isAlreadyExists } from '../../../../kube/error.js';
import { CONFIG_DROPPED } from '../../../../api/migration/warnings.js';
import type { MigrationWarning } from '../../../../workflows/migration/contract.js';
import type { WaitReason } from '../each-cluster.js';
import { hasKlusterletArrived, isAutoImportDisabled, checkClusterSecured } from '../evidence.js';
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
import { toPortableObjects, type MovedObjects } from '../moved-objects.js';
import { deleteManagedCluster, deleteHubObject, describePendingDeletion } from '../removal.js';
import { asWarning } from '../../../../api/core/warning.js';

const { guard, klusterletConfig } = CLUSTER_ANNOTATIONS;

const readNamespace = ({ kube }: HubStepContext, name: string): Promise<HubObject | undefined> =>
  kube.get({ ...HUB_KINDS.namespace, name });

/**
 * Describes any object that conflicts with the copy. A klusterlet ManifestWork left by an earlier cluster with this
 * name would be mistaken for an arrival.
 */
export async function findCopyConflict(context: HubStepContext, name: string): Promise<string | undefined> {
  const [cluster, namespace] = await Promise.all([
    readManagedCluster(context, name),
    readNamespace(context, name),
  ]);
  if (ownerMigrationUid(cluster) === context.run.uid) return undefined;
  if (cluster === undefined && namespace?.metadata.deletionTimestamp !== undefined)
    return `its namespace is terminating on ${context.name}; wait until it is gone`;
  const other =
    cluster ??
    (namespace && ((await readKlusterletWork(context, name)) ?? (await readAddonConfig(context, name))));
  return other && `${context.name} already has a ${other.kind} ${other.metadata.name}`;
}

/**
 * Creates the copy and its related objects. The copy is created first and deleted last, because it records which of the
 * others the migration owns.
 */
export async function createClusterCopy(
  context: HubStepContext,
  received: MovedObjects,
  warn: (warning: MigrationWarning) => void,
): Promise<WaitReason> {
  const { kube } = context;
  const { cluster, addonConfig } = toPortableObjects(received);
  const { name } = cluster.metadata;
  const [found, namespace] = await Promise.all([
    readManagedCluster(context, name),
    readNamespace(context, name),
  ]);
  if (namespace?.metadata.deletionTimestamp !== undefined) return describePendingDeletion(namespace);
  const conflict = (found ?? namespace) && (await findCopyConflict(context, name));
  if (conflict !== undefined) throw new MigrationRejectedError(conflict);
  const desired = withRollbackInfo(await dropUnknownKlusterletConfig(context, cluster, warn), {
    ownsNamespace: namespace === undefined,
    ownsAddonConfig: addonConfig !== undefined,
  });
  context.signal.throwIfAborted();
  const copy =
    found ??
    (await kube.create<ManagedCluster>(
      withMigrationMark(context, withClientAccepted(withHubAnnotations(desired, { [guard]: '' })), 'copy'),
    ));
  checkFence(context, copy, 'copy');
  if (copy.spec.hubAcceptsClient !== true || !isAutoImportDisabled(copy))
    throw new MigrationRejectedError(
      `hubAcceptsClient or ${guard} of the copy was changed on ${context.name}`,
    );
  const create = (object: HubObject): Promise<unknown> =>
    kube.create(object).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
  if (namespace === undefined) await create({ ...HUB_KINDS.namespace, metadata: { name } });
  if (addonConfig !== undefined) await create(addonConfig);
  return undefined;
}

async function dropUnknownKlusterletConfig(
  context: HubStepContext,
  cluster: ManagedCluster,
  warn: (warning: MigrationWarning) => void,
): Promise<ManagedCluster> {
  const name = cluster.metadata.annotations?.[klusterletConfig];
  if (!name || (await ifInstalled(context.kube.get({ ...HUB_KINDS.klusterletConfig, name }))) !== undefined)
    return cluster;
  warn({
    reason: CONFIG_DROPPED,
    message: asWarning(
      'KlusterletConfigDropped',
      `${context.name} has no KlusterletConfig ${name}, so cluster ${cluster.metadata.name} is migrated without it`,
    ),
  });
  return withHubAnnotations(cluster, { [klusterletConfig]: undefined });
}

/** The current state of a copy and its klusterlet ManifestWork. */
export interface CopyObservation {
  copy: ManagedCluster;
  work: ManifestWork | undefined;
}

/**
 * Reads a copy. If its klusterlet has arrived, accepts the cluster and lets the hub take over the klusterlet (M5.4).
 */
export async function acceptIfArrived(context: HubStepContext, name: string): Promise<CopyObservation> {
  const [copy, work] = await Promise.all([
    requireClaimedCluster(context, name),
    readKlusterletWork(context, name),
  ]);
  if (!hasKlusterletArrived(work) || compareMark(context, copy, 'keep') > 0) return { copy, work };
  if (!isAutoImportDisabled(copy) && copy.spec.hubAcceptsClient === true) return { copy, work };
  return {
    copy: await writeFencedCluster(
      context,
      withClientAccepted(withHubAnnotations(copy, { [guard]: undefined })),
      'keep',
    ),
    work,
  };
}

/**
 * Rejects a klusterlet unless it has already arrived.
 *
 * @returns whether it has arrived, even if only just before the rejection
 * @throws MigrationRejectedError if an unmarked ManagedCluster accepts it, because a klusterlet that finds no copy
 *   creates one
 */
export async function rejectUnlessArrived(
  context: HubStepContext,
  name: string,
  { wasFlipped }: { wasFlipped: boolean },
): Promise<boolean> {
  const copy = await readManagedCluster(context, name);
  if (copy === undefined) return false;
  if (wasFlipped && ownerMigrationUid(copy) === undefined && copy.spec.hubAcceptsClient === true)
    throw new MigrationRejectedError(
      `it may be on ${context.name} without a migration mark; on that hub run: ${restoreMarkCommand(context, name, 'copy')}`,
    );
  if (ownerMigrationUid(copy) !== context.run.uid) return false;
  if (compareMark(context, copy, 'remove') === 0) return false;
  if (!hasKlusterletArrived(await readKlusterletWork(context, name)))
    await writeFencedCluster(context, withClientRejected(context, copy), 'refuse');
  return hasKlusterletArrived((await acceptIfArrived(context, name)).work);
}

/** Reverses a rejection. */
export async function acceptClusterCopy(context: HubStepContext, name: string): Promise<undefined> {
  const copy = await findClaimedCluster(context, name);
  if (copy !== undefined) await writeFencedCluster(context, withClientAccepted(copy), 'keep');
}

/**
 * Deletes the copy and the objects that were created with it.
 *
 * @param back the clusters that are confirmed to be on the source
 * @param precondition a check that the copy itself must pass first
 */
export async function removeClusterCopy(
  context: HubStepContext,
  name: string,
  back: readonly string[],
  precondition?: (copy: ManagedCluster) => WaitReason,
): Promise<WaitReason> {
  if (!back.includes(name)) throw new MigrationRejectedError('the source has not confirmed that it is back');
  const found = await findClaimedCluster(context, name);
  if (found !== undefined && found.metadata.deletionTimestamp === undefined) {
    // The source's statement may be stale, so this hub's current state takes precedence.
    if (checkClusterSecured(found, await readKlusterletWork(context, name)) === undefined)
      throw new MigrationRejectedError('the target has already taken it over');
    const missing = precondition?.(found);
    if (missing !== undefined) return missing;
    const copy = await writeFencedCluster(context, withClientRejected(context, found), 'remove');
    const { ownsAddonConfig, ownsNamespace } = readRollbackInfo(copy);
    if (ownsAddonConfig === true) await deleteHubObject(context, await readAddonConfig(context, name));
    if (ownsNamespace === true) await deleteHubObject(context, await readNamespace(context, name));
    await deleteManagedCluster(context, copy, back);
  }
  const remaining = (await findClaimedCluster(context, name)) ?? (await readNamespace(context, name));
  return remaining?.metadata.deletionTimestamp === undefined ? undefined : describePendingDeletion(remaining);
}

/** Removes the migration's marks from a migrated cluster. */
export async function releaseClusterCopy(context: HubStepContext, name: string): Promise<undefined> {
  const copy = await findClaimedCluster(context, name);
  if (copy === undefined) return;
  if (isAutoImportDisabled(copy))
    throw new MigrationRejectedError('the target has not taken over its klusterlet');
  await writeFencedCluster(context, copy, 'release');
}
