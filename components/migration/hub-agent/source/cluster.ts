/** The source's operations on one cluster, in migration order. */
import {
  holderOf,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
} from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, klusterletConfigName } from '../../../../api/migration/names.js';
import { Refused } from '../../../../api/migration/voucher.js';
import type { Missing } from '../each-cluster.js';
import { missingForBack, missingForPrepared } from '../evidence.js';
import {
  accepting,
  beforeOf,
  checkFence,
  compareMark,
  findOwn,
  markCommand,
  marked,
  noting,
  readOwn,
  refusing,
  wasFlipped,
  writeCluster,
} from '../fence.js';
import {
  annotated,
  ifInstalled,
  readAddonConfig,
  readCluster,
  readKlusterletWork,
  type StepContext,
} from '../hub.js';
import { MAX_MOVED_BYTES, portable, sizeOf, withFormerAnnotations, type Moved } from '../moved-objects.js';
import { deleteCluster, deleteObject, heldBy } from '../removal.js';
import { namesBootstrap } from './bootstrap.js';
import { objectionTo } from './checks.js';

const { klusterletConfig, migrating, guard } = CLUSTER_ANNOTATIONS;

const readLease = (
  { kube }: StepContext,
  cluster: string,
): Promise<(HubObject & { spec?: { renewTime?: string } }) | undefined> =>
  kube.get({ ...HUB_KINDS.lease, namespace: cluster, name: 'managed-cluster-lease' });

const claimedBy = (uid: string): Refused => new Refused(`the migration with UID ${uid} has claimed it`);

/**
 * Marks a cluster as belonging to this migration (M2.5).
 *
 * @param isAbandoned whether another migration's claim on the cluster may be taken over
 */
export async function claim(
  context: StepContext,
  name: string,
  isAbandoned: (cluster: ManagedCluster) => boolean,
): Promise<undefined> {
  const cluster = await readCluster(context, name);
  if (cluster === undefined) throw new Refused('it has been deleted');
  const holder = holderOf(cluster);
  if (holder === context.run.uid) return;
  if (holder !== undefined && !isAbandoned(cluster)) throw claimedBy(holder);
  const objection = objectionTo(cluster);
  if (objection !== undefined) throw new Refused(objection);
  await writeCluster(context, marked(context, cluster, 'claim'), 'claim');
}

/** Points the cluster at the migration's KlusterletConfig. */
export async function annotate(context: StepContext, name: string): Promise<undefined> {
  const cluster = await readOwn(context, name);
  if (compareMark(context, cluster, 'annotate') === 0) return;
  const present = Object.fromEntries(
    [klusterletConfig, migrating, guard].map((key) => [key, cluster.metadata.annotations?.[key] ?? null]),
  );
  // After a takeover, the user's original values are the ones that the earlier migration recorded.
  const noted = noting(cluster, { annotations: beforeOf(cluster).annotations ?? present });
  await writeCluster(
    context,
    annotated(noted, { [klusterletConfig]: klusterletConfigName(context.run.to), [migrating]: '' }),
    'annotate',
  );
}

/** Collects the objects of as many clusters as fit in one parcel, and always at least one. */
export async function pack(context: StepContext, names: readonly string[]): Promise<Moved[]> {
  const packed: Moved[] = [];
  let bytes = 0;
  for (const name of names) {
    const [cluster, addonConfig] = await Promise.all([
      readOwn(context, name),
      readAddonConfig(context, name),
    ]);
    const moved = portable({ cluster, addonConfig });
    bytes += sizeOf(moved);
    if (bytes <= MAX_MOVED_BYTES) packed.push(moved);
    else if (packed.length > 0) break;
    else
      throw new Refused(
        `the objects of ${name} have grown to ${bytes} bytes, but at most ${MAX_MOVED_BYTES} can be migrated`,
      );
  }
  return packed;
}

const flipped = (context: StepContext, cluster: ManagedCluster): ManagedCluster =>
  annotated(noting(refusing(context, cluster), { flipped: true }), { [guard]: '' });

/** Rejects the klusterlet so that it switches to the target, but only once it has the target's kubeconfig (M4.2). */
export async function flip(context: StepContext, name: string, kubeconfig: string): Promise<Missing> {
  const cluster = await readOwn(context, name);
  if (compareMark(context, cluster, 'flip') === 0) return undefined;
  const missing = missingForPrepared(await readKlusterletWork(context, name), {
    name: context.run.to,
    kubeconfig,
  });
  if (missing === undefined) await writeCluster(context, flipped(context, cluster), 'flip');
  return missing;
}

/**
 * @throws MigrationRejectedError with recovery instructions, unless the cluster exists and this migration has claimed
 *   it
 */
function requireClaim(
  context: StepContext,
  name: string,
  cluster: ManagedCluster | undefined,
): ManagedCluster {
  if (cluster === undefined)
    throw new Refused(
      `it was deleted on the source; let it reach ${context.run.to}, or abandon it by running this there: kubectl delete managedcluster ${name}`,
    );
  const holder = holderOf(cluster);
  if (holder === undefined)
    throw new Refused(
      `its migration mark is missing; on ${context.name} run: ${markCommand(context, name, 'flip')}`,
    );
  if (holder !== context.run.uid) throw claimedBy(holder);
  return cluster;
}

/**
 * Returns the cluster without the migration's annotations. If the record of their previous values is lost, they are
 * removed.
 */
const unannotated = (context: StepContext, cluster: ManagedCluster): ManagedCluster =>
  withFormerAnnotations(
    namesBootstrap(context, cluster)
      ? annotated(cluster, { [klusterletConfig]: undefined, [migrating]: undefined, [guard]: undefined })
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
export async function restore(
  context: StepContext,
  name: string,
  found: ManagedCluster | undefined,
): Promise<undefined> {
  const cluster = requireClaim(context, name, found);
  checkFence(context, cluster, 'restore');
  if (cluster.metadata.deletionTimestamp !== undefined)
    throw new Refused('it is being deleted on the source');
  const restored =
    compareMark(context, cluster, 'restore') === 0 ? cluster : await undoChanges(context, cluster);
  if (restored.spec.hubAcceptsClient !== true)
    throw new Refused(
      `${context.name} does not accept it; on that hub run: kubectl patch managedcluster ${name} --type merge -p '{"spec":{"hubAcceptsClient":true}}'`,
    );
}

const isFlipped = (cluster: ManagedCluster): boolean =>
  wasFlipped(cluster) && cluster.spec.hubAcceptsClient !== true;

async function undoChanges(context: StepContext, cluster: ManagedCluster): Promise<ManagedCluster> {
  if (isFlipped(cluster)) await deleteObject(context, await readLease(context, cluster.metadata.name));
  const restored = noting(unannotated(context, cluster), {
    annotations: undefined,
    flipped: wasFlipped(cluster),
  });
  return writeCluster(context, isFlipped(cluster) ? accepting(restored) : restored, 'restore');
}

/**
 * Checks whether the klusterlet has reconnected. Available stays True for a while after a klusterlet leaves, so a Lease
 * renewal must be observed too.
 */
export async function lookForReturn(context: StepContext, name: string): Promise<Missing> {
  const { run, sightings } = context;
  const cluster = requireClaim(context, name, await readCluster(context, name));
  if (compareMark(context, cluster, 'restore') !== 0) return 'it has not been restored on the source';
  if (wasFlipped(cluster)) {
    const lease = await readLease(context, name);
    const key = `${run.uid} ${run.epoch} ${name} ${lease?.metadata.uid}`;
    const renewed = lease?.spec?.renewTime ?? '';
    if (sightings.get(key) === undefined) sightings.set(key, renewed);
    if (sightings.get(key) === renewed) return 'its klusterlet has not renewed its lease on the source';
  }
  return missingForBack(cluster, await readKlusterletWork(context, name), run.to);
}

/**
 * Deletes a cluster that has been migrated (M5.5).
 *
 * @param found the cluster as it was just read
 * @param proven returns the clusters that the target has confirmed, and throws once that confirmation is too old
 */
export async function remove(
  context: StepContext,
  found: ManagedCluster | undefined,
  proven: () => readonly string[],
): Promise<undefined> {
  if (found === undefined) return;
  const { name } = found.metadata;
  checkFence(context, requireClaim(context, name, found), 'remove');
  if (!proven().includes(name)) throw new Refused('it is not confirmed on the target');
  const cluster =
    found.spec.hubAcceptsClient === true
      ? await writeCluster(context, flipped(context, found), 'remove')
      : found;
  await removeObservability(context, name);
  await deleteCluster(context, cluster, proven());
}

/** The add-on's finalizer is normally removed from inside the cluster, which is no longer connected to this hub. */
async function removeObservability(context: StepContext, namespace: string): Promise<void> {
  const read = (): Promise<HubObject | undefined> =>
    ifInstalled(
      context.kube.get<HubObject>({ ...HUB_KINDS.observability, namespace, name: 'observability-addon' }),
    );
  const addon = await read();
  if (addon === undefined) return;
  await deleteObject(context, addon);
  const held = await read();
  if (held?.metadata.deletionTimestamp !== undefined)
    await context.kube.replace({ ...held, metadata: { ...held.metadata, finalizers: [] } });
}

/** Checks whether a deleted cluster is gone. */
export async function lookForRemoval(context: StepContext, name: string): Promise<Missing> {
  const cluster = await findOwn(context, name);
  return cluster && heldBy(cluster);
}

export async function releaseClaim(context: StepContext, name: string): Promise<undefined> {
  const cluster = await findOwn(context, name);
  if (cluster === undefined) return;
  if (isFlipped(cluster)) throw new Refused('the source still does not accept it');
  await writeCluster(context, withFormerAnnotations(cluster), 'release');
}
