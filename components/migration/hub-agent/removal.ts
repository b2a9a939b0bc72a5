/** The only module in the agent that may delete objects. A lint rule enforces this. */
import {
  ownerMigrationUid,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
} from '../../../api/migration/hub-kinds.js';
import { MigrationRejectedError } from '../../../api/migration/signed-token.js';
import { keyOf } from '../../../kube/client.js';
import { checkFence } from './fence.js';
import type { HubStepContext } from './hub.js';

/**
 * Deletes a ManagedCluster if it is unchanged since it was read. Deleting a connected cluster makes the hub uninstall
 * its klusterlet, so the cluster must be rejected here and confirmed on the other hub (M4.3, M4.4).
 *
 * @param elsewhere the clusters that the other hub has confirmed in a signed statement
 */
export async function deleteManagedCluster(
  context: HubStepContext,
  cluster: ManagedCluster,
  elsewhere: readonly string[],
): Promise<void> {
  const { name, uid, resourceVersion, deletionTimestamp } = cluster.metadata;
  checkFence(context, cluster, 'remove');
  if (!elsewhere.includes(name))
    throw new MigrationRejectedError(`the other hub has not confirmed that it has ${name}`);
  if (cluster.spec.hubAcceptsClient === true)
    throw new MigrationRejectedError(`${context.name} still accepts ${name}`);
  if (deletionTimestamp === undefined)
    await context.kube.delete({ ...HUB_KINDS.cluster, name }, { uid, resourceVersion });
}

/** Deletes an object of any other kind. A newer object with the same name is never deleted. */
export async function deleteHubObject(
  { kube, signal }: HubStepContext,
  object: HubObject | undefined,
): Promise<void> {
  if (object === undefined || object.metadata.deletionTimestamp !== undefined) return;
  if (object.kind === HUB_KINDS.cluster.kind)
    throw new MigrationRejectedError('a ManagedCluster can be deleted only with evidence from the other hub');
  signal.throwIfAborted();
  const { uid, resourceVersion } = object.metadata;
  // A marked object keeps its UID when another migration takes it over, so the resourceVersion is checked too.
  await kube.delete(
    keyOf(object),
    ownerMigrationUid(object) === undefined ? { uid } : { uid, resourceVersion },
  );
}

/** Describes what is blocking the deletion of an object. */
export const describePendingDeletion = ({ kind, metadata }: HubObject): string =>
  `its ${kind} is still being deleted${metadata.finalizers?.length ? `; finalizers: ${metadata.finalizers.join(', ')}` : ''}`;
