/** What the source does to one cluster, in the order of a migration. */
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

const claimedBy = (uid: string): Refused => new Refused(`the migration with uid ${uid} has claimed it`);

/** Marks a cluster as this migration's (M2.5). @param isAbandoned whether another's claim on it may be taken over */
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
  // After a takeover, the user's values are those that the earlier migration has noted.
  const noted = noting(cluster, { annotations: beforeOf(cluster).annotations ?? present });
  await writeCluster(
    context,
    annotated(noted, { [klusterletConfig]: klusterletConfigName(context.run.to), [migrating]: '' }),
    'annotate',
  );
}

/** The objects of as many clusters as fit into one parcel, and of one at least. */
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
        `the objects of ${name} have grown to ${bytes} bytes, and at most ${MAX_MOVED_BYTES} can move`,
      );
  }
  return packed;
}

const flipped = (context: StepContext, cluster: ManagedCluster): ManagedCluster =>
  annotated(noting(refusing(context, cluster), { flipped: true }), { [guard]: '' });

/** Sends the klusterlet away, once it knows where to go (M4.2). */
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

/** @throws Refused, with the way out, unless the cluster is there and claimed by this migration */
function requireClaim(
  context: StepContext,
  name: string,
  cluster: ManagedCluster | undefined,
): ManagedCluster {
  if (cluster === undefined)
    throw new Refused(
      `it was deleted on the source; let it reach ${context.run.to}, or give it up there: kubectl delete managedcluster ${name}`,
    );
  const holder = holderOf(cluster);
  if (holder === undefined)
    throw new Refused(`its mark is gone; on ${context.name} run: ${markCommand(context, name, 'flip')}`);
  if (holder !== context.run.uid) throw claimedBy(holder);
  return cluster;
}

/** The cluster without the migration's annotations. Where the note of their former values is lost, they are removed. */
const unannotated = (context: StepContext, cluster: ManagedCluster): ManagedCluster =>
  withFormerAnnotations(
    namesBootstrap(context, cluster)
      ? annotated(cluster, { [klusterletConfig]: undefined, [migrating]: undefined, [guard]: undefined })
      : cluster,
  );

/**
 * Accepts the cluster again. It writes even where nothing was changed, since its mark stops a flip that is still under way.
 *
 * @param found the cluster, as just read
 * @throws Refused unless it ends up accepted: its copy will refuse on this word (M4.5)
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
      `${context.name} refuses it; there run: kubectl patch managedcluster ${name} --type merge -p '{"spec":{"hubAcceptsClient":true}}'`,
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

/** Whether the klusterlet is here again. Available stays True for a while after it has left, so its lease must be seen to move. */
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
 * Deletes a cluster that has moved (M5.5).
 *
 * @param found the cluster, as just read
 * @param proven gives the clusters that the target has; it throws once that knowledge is too old
 */
export async function remove(
  context: StepContext,
  found: ManagedCluster | undefined,
  proven: () => readonly string[],
): Promise<undefined> {
  if (found === undefined) return;
  const { name } = found.metadata;
  checkFence(context, requireClaim(context, name, found), 'remove');
  if (!proven().includes(name)) throw new Refused('it is not proven on the target');
  const cluster =
    found.spec.hubAcceptsClient === true
      ? await writeCluster(context, flipped(context, found), 'remove')
      : found;
  await removeObservability(context, name);
  await deleteCluster(context, cluster, proven());
}

/** Its finalizer is removed from inside the cluster, which no longer talks to this hub. */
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

/** Whether a deleted cluster is gone. */
export async function lookForRemoval(context: StepContext, name: string): Promise<Missing> {
  const cluster = await findOwn(context, name);
  return cluster && heldBy(cluster);
}

/** Gives the claim back. */
export async function releaseClaim(context: StepContext, name: string): Promise<undefined> {
  const cluster = await findOwn(context, name);
  if (cluster === undefined) return;
  if (isFlipped(cluster)) throw new Refused('it is still flipped');
  await writeCluster(context, withFormerAnnotations(cluster), 'release');
}
