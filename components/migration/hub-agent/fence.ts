/**
 * Fences writes to ManagedClusters (M4.7). Each write sets the mark `<uid>/<epoch>/<rank>` and is rejected if the
 * existing mark is higher. An attempt that Temporal has abandoned therefore cannot undo later writes if it resumes.
 */
import { isObject, parseJson } from '../../../api/core/json.js';
import { ownerMigrationUid, type ManagedCluster } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, MIGRATION_MARK } from '../../../api/migration/names.js';
import { MigrationRejectedError } from '../../../api/migration/signed-token.js';
import { withHubAnnotations, readManagedCluster, type HubStepContext } from './hub.js';

/**
 * The writes, in the order in which a run can request them. The numbers are stored in marks on hubs: never change them.
 */
const RANKS = {
  claim: 1,
  annotate: 2,
  copy: 3,
  flip: 4,
  restore: 5,
  refuse: 6,
  keep: 7,
  remove: 8,
  release: 9,
} as const;
type Write = keyof typeof RANKS;

/** The state of a ManagedCluster that a rollback needs. It is written atomically with the change that it describes. */
export interface RollbackInfo {
  /** On the source: the previous values of the changed annotations, or null if an annotation was not set. */
  annotations?: Record<string, string | null>;
  flipped?: boolean;
  /** On a copy: the migration created the cluster's namespace. */
  ownsNamespace?: boolean;
  /** On a copy: the migration also created a KlusterletAddonConfig. */
  ownsAddonConfig?: boolean;
}

export function readRollbackInfo({ metadata }: ManagedCluster): RollbackInfo {
  const value = parseJson(metadata.annotations?.[CLUSTER_ANNOTATIONS.before] ?? '');
  return isObject(value) ? value : {};
}

/** Returns the cluster with additional rollback information. */
export const withRollbackInfo = (cluster: ManagedCluster, more: RollbackInfo): ManagedCluster =>
  withHubAnnotations(cluster, {
    [CLUSTER_ANNOTATIONS.before]: JSON.stringify({ ...readRollbackInfo(cluster), ...more }),
  });

/**
 * Whether the source has flipped the cluster: set hubAcceptsClient to false to send it to the target. The mark is
 * checked too, because users can remove the rollback annotation.
 */
export const wasFlipped = (cluster: ManagedCluster): boolean =>
  readRollbackInfo(cluster).flipped === true ||
  [RANKS.flip, RANKS.remove].some((rank) =>
    cluster.metadata.annotations?.[MIGRATION_MARK]?.endsWith(`/${rank}`),
  );

const formatMark = ({ run }: HubStepContext, write: Write): string =>
  `${run.uid}/${run.epoch}/${RANKS[write]}`;

/**
 * Returns the command that restores a lost mark. Only a user may decide that an unmarked cluster belongs to the
 * migration (M8.4).
 */
export const restoreMarkCommand = (context: HubStepContext, name: string, write: Write): string =>
  `kubectl annotate managedcluster ${name} ${MIGRATION_MARK}=${formatMark(context, write)}`;

/** Returns the cluster with the mark for a write. `release` removes the mark. */
export const withMigrationMark = (
  context: HubStepContext,
  cluster: ManagedCluster,
  write: Write,
): ManagedCluster =>
  withHubAnnotations(
    cluster,
    write === 'release'
      ? { [MIGRATION_MARK]: undefined, [CLUSTER_ANNOTATIONS.before]: undefined }
      : { [MIGRATION_MARK]: formatMark(context, write) },
  );

export const withClientAccepted = (cluster: ManagedCluster): ManagedCluster => ({
  ...cluster,
  spec: { ...cluster.spec, hubAcceptsClient: true },
});

/**
 * Returns the cluster with hubAcceptsClient set to false. Without the annotation, automatic approval would accept it
 * again (M4.5).
 */
export function withClientRejected({ kube }: HubStepContext, cluster: ManagedCluster): ManagedCluster {
  const { acceptedOn } = CLUSTER_ANNOTATIONS;
  const since = cluster.metadata.annotations?.[acceptedOn] ?? new Date(kube.now()).toISOString();
  return withHubAnnotations(
    { ...cluster, spec: { ...cluster.spec, hubAcceptsClient: false } },
    { [acceptedOn]: since },
  );
}

/** Reads a ManagedCluster if it carries this migration's mark. */
export async function findClaimedCluster(
  context: HubStepContext,
  name: string,
): Promise<ManagedCluster | undefined> {
  const cluster = await readManagedCluster(context, name);
  return ownerMigrationUid(cluster) === context.run.uid ? cluster : undefined;
}

/** Like {@link findClaimedCluster}, but throws a MigrationRejectedError if there is no such cluster. */
export async function requireClaimedCluster(context: HubStepContext, name: string): Promise<ManagedCluster> {
  const cluster = await findClaimedCluster(context, name);
  if (cluster === undefined)
    throw new MigrationRejectedError(
      `${context.name} has no ManagedCluster ${name} with this migration's mark`,
    );
  return cluster;
}

/** Returns a positive number if the cluster has had a later write than this one, and 0 if this write was its last. */
export function compareMark({ run }: HubStepContext, { metadata }: ManagedCluster, write: Write): number {
  const [, epoch, rank] = (metadata.annotations?.[MIGRATION_MARK] ?? '').split('/');
  return Number(epoch) - run.epoch || Number(rank) - RANKS[write];
}

/** @throws MigrationRejectedError unless the cluster belongs to this migration and has had no later write */
export function checkFence(context: HubStepContext, cluster: ManagedCluster, write: Write): void {
  context.signal.throwIfAborted();
  if (ownerMigrationUid(cluster) !== context.run.uid || !(compareMark(context, cluster, write) <= 0))
    throw new MigrationRejectedError(
      `"${write}" is out of date: ManagedCluster ${cluster.metadata.name} has a later mark`,
    );
}

/** Writes a modified cluster, conditional on the resourceVersion that was read. */
export function writeFencedCluster(
  context: HubStepContext,
  changed: ManagedCluster,
  write: Write,
): Promise<ManagedCluster> {
  checkFence(context, changed, write);
  return context.kube.replace(withMigrationMark(context, changed, write));
}
