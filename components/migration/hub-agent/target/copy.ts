/** What the target does to the copy of one cluster, in the order of a migration. */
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

/** What is in the way of a copy. A klusterlet work of an earlier cluster of this name would look like an arrival. */
export async function conflictOf(context: StepContext, name: string): Promise<string | undefined> {
  const [cluster, namespace] = await Promise.all([readCluster(context, name), readNamespace(context, name)]);
  if (holderOf(cluster) === context.run.uid) return undefined;
  const other =
    cluster ??
    (namespace && ((await readKlusterletWork(context, name)) ?? (await readAddonConfig(context, name))));
  return other && `${context.name} already has a ${other.kind} ${other.metadata.name}`;
}

/** Creates the copy and what belongs to it. The copy comes first and goes last, since it notes which of the others are ours. */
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
    throw new Refused(`something on ${context.name} has changed hubAcceptsClient or ${guard} of the copy`);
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
    message: `${context.name} has no KlusterletConfig ${name}, so cluster ${cluster.metadata.name} moves without it`,
  });
  return annotated(cluster, { [klusterletConfig]: undefined });
}

/** A copy and its klusterlet work, as they are now. */
export interface Sighting {
  copy: ManagedCluster;
  work: ManifestWork | undefined;
}

/** Looks at a copy. If its klusterlet has arrived, the hub accepts it and may take it over from now on (M5.4). */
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
 * Turns a klusterlet away unless it has arrived.
 *
 * @returns whether it has, be it just before the refusal
 * @throws Refused where an unmarked ManagedCluster accepts it: a klusterlet that finds no copy makes one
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
      `it may be on ${context.name}, unmarked; there run: ${markCommand(context, name, 'copy')}`,
    );
  if (holderOf(copy) !== context.run.uid) return false;
  if (compareMark(context, copy, 'remove') === 0) return false;
  if (!hasArrived(await readKlusterletWork(context, name)))
    await writeCluster(context, refusing(context, copy), 'refuse');
  return hasArrived((await welcome(context, name)).work);
}

/** Takes a refusal back. */
export async function accept(context: StepContext, name: string): Promise<undefined> {
  const copy = await findOwn(context, name);
  if (copy !== undefined) await writeCluster(context, accepting(copy), 'keep');
}

/**
 * Deletes the copy and what came with it.
 *
 * @param back the clusters that are known to be on the source
 * @param waitsFor what the copy itself must show first
 */
export async function removeCopy(
  context: StepContext,
  name: string,
  back: readonly string[],
  waitsFor?: (copy: ManagedCluster) => Missing,
): Promise<Missing> {
  if (!back.includes(name)) throw new Refused('the source has not stated that it is back');
  const found = await findOwn(context, name);
  if (found !== undefined && found.metadata.deletionTimestamp === undefined) {
    // The source's word may be old. What this hub sees now outweighs it.
    if (missingForSecured(found, await readKlusterletWork(context, name)) === undefined)
      throw new Refused('it is secured on the target');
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

/** Takes the marks off a cluster that has moved. */
export async function releaseCopy(context: StepContext, name: string): Promise<undefined> {
  const copy = await findOwn(context, name);
  if (copy === undefined) return;
  if (isGuarded(copy)) throw new Refused('it is not secured');
  await writeCluster(context, copy, 'release');
}
