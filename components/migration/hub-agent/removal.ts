/** The only file of the agent that may delete; lint refuses it elsewhere. */
import {
  holderOf,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
} from '../../../api/migration/hub-kinds.js';
import { Refused } from '../../../api/migration/voucher.js';
import { keyOf } from '../../../kube/client.js';
import { checkFence } from './fence.js';
import type { StepContext } from './hub.js';

/**
 * Deletes a ManagedCluster, exactly as it was read. A hub uninstalls the klusterlet of a connected cluster that is deleted, so
 * the cluster must be refused here and known to be on the other hub (M4.3, M4.4).
 *
 * @param elsewhere the clusters that the other hub has vouched for
 */
export async function deleteCluster(
  context: StepContext,
  cluster: ManagedCluster,
  elsewhere: readonly string[],
): Promise<void> {
  const { name, uid, resourceVersion, deletionTimestamp } = cluster.metadata;
  checkFence(context, cluster, 'remove');
  if (!elsewhere.includes(name)) throw new Refused(`the other hub has not stated that it has ${name}`);
  if (cluster.spec.hubAcceptsClient === true) throw new Refused(`${context.name} still accepts ${name}`);
  if (deletionTimestamp === undefined)
    await context.kube.delete({ ...HUB_KINDS.cluster, name }, { uid, resourceVersion });
}

/** Deletes an object of any other kind that was read, and no later one of its name. */
export async function deleteObject(
  { kube, signal }: StepContext,
  object: HubObject | undefined,
): Promise<void> {
  if (object === undefined || object.metadata.deletionTimestamp !== undefined) return;
  if (object.kind === HUB_KINDS.cluster.kind)
    throw new Refused('a ManagedCluster is deleted only with evidence');
  signal.throwIfAborted();
  const { uid, resourceVersion } = object.metadata;
  // A marked object keeps its uid when another migration takes it over.
  await kube.delete(keyOf(object), holderOf(object) === undefined ? { uid } : { uid, resourceVersion });
}

/** What keeps a deleted object from going. */
export const heldBy = ({ kind, metadata }: HubObject): string =>
  `its ${kind} is still being deleted${metadata.finalizers?.length ? `; finalizers: ${metadata.finalizers.join(', ')}` : ''}`;
