/** The target's operations on the copy of one cluster, in migration order. */
import {
  holderOf,
  HUB_KINDS,
  type HubObject,
  type ManagedCluster,
  type ManifestWork,
} from '../../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS } from '../../../../api/migration/names.js';
import { Refused } from '../../../../api/migration/voucher.js';
import { isAlreadyExists } from '../../../../kube/error.js';
import type { Warning } from '../../../../workflows/migration/contract.js';
import type { Missing } from '../each-cluster.js';
import { hasArrived, isGuarded, missingForSecured } from '../evidence.js';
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
import { portable, type Moved } from '../moved-objects.js';
import { deleteCluster, deleteObject, heldBy } from '../removal.js';

const { guard, klusterletConfig } = CLUSTER_ANNOTATIONS;

const readNamespace = ({ kube }: StepContext, name: string): Promise<HubObject | undefined> =>
  kube.get({ ...HUB_KINDS.namespace, name });

/**
 * Describes any object that conflicts with the copy. A klusterlet ManifestWork left by an earlier cluster with this
 * name would be mistaken for an arrival.
 */
export async function conflictOf(context: StepContext, name: string): Promise<string | undefined> {
  const [cluster, namespace] = await Promise.all([readCluster(context, name), readNamespace(context, name)]);
  if (holderOf(cluster) === context.run.uid) return undefined;
  const other =
    cluster ??
    (namespace && ((await readKlusterletWork(context, name)) ?? (await readAddonConfig(context, name))));
  return other && `${context.name} already has a ${other.kind} ${other.metadata.name}`;
}

/**
 * Creates the copy and its related objects. The copy is created first and deleted last, because it records which of the
 * others the migration owns.
 */
export async function createCopy(
  context: StepContext,
  received: Moved,
  warn: (warning: Warning) => void,
): Promise<Missing> {
  const { kube } = context;
  const { cluster, addonConfig } = portable(received);
  const { name } = cluster.metadata;
  const [found, namespace] = await Promise.all([readCluster(context, name), readNamespace(context, name)]);
  if (namespace?.metadata.deletionTimestamp !== undefined) return heldBy(namespace);
  const conflict = (found ?? namespace) && (await conflictOf(context, name));
  if (conflict !== undefined) throw new Refused(conflict);
  const noted = noting(await withKnownConfig(context, cluster, warn), {
    ownsNamespace: namespace === undefined,
    ownsAddonConfig: addonConfig !== undefined,
  });
  context.signal.throwIfAborted();
  const copy =
    found ??
    (await kube.create<ManagedCluster>(
      marked(context, accepting(annotated(noted, { [guard]: '' })), 'copy'),
    ));
  checkFence(context, copy, 'copy');
  if (copy.spec.hubAcceptsClient !== true || !isGuarded(copy))
    throw new Refused(`hubAcceptsClient or ${guard} of the copy was changed on ${context.name}`);
  const create = (object: HubObject): Promise<unknown> =>
    kube.create(object).catch((error: unknown) => {
      if (!isAlreadyExists(error)) throw error;
    });
  if (namespace === undefined) await create({ ...HUB_KINDS.namespace, metadata: { name } });
  if (addonConfig !== undefined) await create(addonConfig);
  return undefined;
}

async function withKnownConfig(
  context: StepContext,
  cluster: ManagedCluster,
  warn: (warning: Warning) => void,
): Promise<ManagedCluster> {
  const name = cluster.metadata.annotations?.[klusterletConfig];
  if (!name || (await ifInstalled(context.kube.get({ ...HUB_KINDS.klusterletConfig, name }))) !== undefined)
    return cluster;
  warn({
    reason: 'KlusterletConfigDropped',
    message: `${context.name} has no KlusterletConfig ${name}, so cluster ${cluster.metadata.name} is migrated without it`,
  });
  return annotated(cluster, { [klusterletConfig]: undefined });
}

/** The current state of a copy and its klusterlet ManifestWork. */
export interface Sighting {
  copy: ManagedCluster;
  work: ManifestWork | undefined;
}

/**
 * Reads a copy. If its klusterlet has arrived, accepts the cluster and lets the hub take over the klusterlet (M5.4).
 */
export async function welcome(context: StepContext, name: string): Promise<Sighting> {
  const [copy, work] = await Promise.all([readOwn(context, name), readKlusterletWork(context, name)]);
  if (!hasArrived(work) || compareMark(context, copy, 'keep') > 0) return { copy, work };
  if (!isGuarded(copy) && copy.spec.hubAcceptsClient === true) return { copy, work };
  return {
    copy: await writeCluster(context, accepting(annotated(copy, { [guard]: undefined })), 'keep'),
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
export async function refuse(
  context: StepContext,
  name: string,
  { wasFlipped }: { wasFlipped: boolean },
): Promise<boolean> {
  const copy = await readCluster(context, name);
  if (copy === undefined) return false;
  if (wasFlipped && holderOf(copy) === undefined && copy.spec.hubAcceptsClient === true)
    throw new Refused(
      `it may be on ${context.name} without a migration mark; on that hub run: ${markCommand(context, name, 'copy')}`,
    );
  if (holderOf(copy) !== context.run.uid) return false;
  if (compareMark(context, copy, 'remove') === 0) return false;
  if (!hasArrived(await readKlusterletWork(context, name)))
    await writeCluster(context, refusing(context, copy), 'refuse');
  return hasArrived((await welcome(context, name)).work);
}

/** Reverses a rejection. */
export async function accept(context: StepContext, name: string): Promise<undefined> {
  const copy = await findOwn(context, name);
  if (copy !== undefined) await writeCluster(context, accepting(copy), 'keep');
}

/**
 * Deletes the copy and the objects that were created with it.
 *
 * @param back the clusters that are confirmed to be on the source
 * @param precondition a check that the copy itself must pass first
 */
export async function removeCopy(
  context: StepContext,
  name: string,
  back: readonly string[],
  waitsFor?: (copy: ManagedCluster) => Missing,
): Promise<Missing> {
  if (!back.includes(name)) throw new Refused('the source has not confirmed that it is back');
  const found = await findOwn(context, name);
  if (found !== undefined && found.metadata.deletionTimestamp === undefined) {
    // The source's statement may be stale, so this hub's current state takes precedence.
    if (missingForSecured(found, await readKlusterletWork(context, name)) === undefined)
      throw new Refused('the target has already taken it over');
    const missing = waitsFor?.(found);
    if (missing !== undefined) return missing;
    const copy = await writeCluster(context, refusing(context, found), 'remove');
    const { ownsAddonConfig, ownsNamespace } = beforeOf(copy);
    if (ownsAddonConfig === true) await deleteObject(context, await readAddonConfig(context, name));
    if (ownsNamespace === true) await deleteObject(context, await readNamespace(context, name));
    await deleteCluster(context, copy, back);
  }
  const left = (await findOwn(context, name)) ?? (await readNamespace(context, name));
  return left?.metadata.deletionTimestamp === undefined ? undefined : heldBy(left);
}

/** Removes the migration's marks from a migrated cluster. */
export async function releaseCopy(context: StepContext, name: string): Promise<undefined> {
  const copy = await findOwn(context, name);
  if (copy === undefined) return;
  if (isGuarded(copy)) throw new Refused('the target has not taken over its klusterlet');
  await writeCluster(context, copy, 'release');
}
