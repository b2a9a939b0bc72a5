/**
 * Writes of ManagedClusters (M4.7). Each leaves the mark `<uid>/<epoch>/<rank>`, and none passes a higher one. So an attempt
 * that Temporal has given up, and that wakes up later, cannot undo what came after it.
 */
import { isObject, parseJson } from '../../../api/core/json.js';
import { holderOf, type ManagedCluster } from '../../../api/migration/hub-kinds.js';
import { CLUSTER_ANNOTATIONS, MARK } from '../../../api/migration/names.js';
import { Refused } from '../../../api/migration/voucher.js';
import { annotated, readCluster, type StepContext } from './hub.js';

/** The writes in the order in which a run can ask for them. The numbers stand in marks on hubs: never change one. */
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

/** What a rollback needs to know of a ManagedCluster. It is written together with the change that it describes. */
export interface Before {
  /** On the source: former values of the annotations that were changed; null where there was none. */
  annotations?: Record<string, string | null>;
  flipped?: boolean;
  /** On a copy: its namespace did not exist. */
  ownsNamespace?: boolean;
  /** On a copy: a KlusterletAddonConfig came with it. */
  ownsAddonConfig?: boolean;
}

/** Reads what was noted on a ManagedCluster. */
export function beforeOf({ metadata }: ManagedCluster): Before {
  const value = parseJson(metadata.annotations?.[CLUSTER_ANNOTATIONS.before] ?? '');
  return isObject(value) ? value : {};
}

/** The cluster with more noted on it. */
export const noting = (cluster: ManagedCluster, more: Before): ManagedCluster =>
  annotated(cluster, { [CLUSTER_ANNOTATIONS.before]: JSON.stringify({ ...beforeOf(cluster), ...more }) });

/** Whether the source has sent a cluster away. The mark says so too, for people can remove the note. */
export const wasFlipped = (cluster: ManagedCluster): boolean =>
  beforeOf(cluster).flipped === true ||
  [RANKS.flip, RANKS.remove].some((rank) => cluster.metadata.annotations?.[MARK]?.endsWith(`/${rank}`));

const markOf = ({ run }: StepContext, write: Write): string => `${run.uid}/${run.epoch}/${RANKS[write]}`;

/** The command that puts a lost mark back. Only a person may decide that an unmarked cluster is the migration's (M8.4). */
export const markCommand = (context: StepContext, name: string, write: Write): string =>
  `kubectl annotate managedcluster ${name} ${MARK}=${markOf(context, write)}`;

/** The cluster with the mark of a write. */
export const marked = (context: StepContext, cluster: ManagedCluster, write: Write): ManagedCluster =>
  annotated(
    cluster,
    write === 'release'
      ? { [MARK]: undefined, [CLUSTER_ANNOTATIONS.before]: undefined }
      : { [MARK]: markOf(context, write) },
  );

/** The cluster, accepted by its hub. */
export const accepting = (cluster: ManagedCluster): ManagedCluster => ({
  ...cluster,
  spec: { ...cluster.spec, hubAcceptsClient: true },
});

/** The cluster, refused by its hub. Without the annotation, automatic approval would accept it again (M4.5). */
export function refusing({ kube }: StepContext, cluster: ManagedCluster): ManagedCluster {
  const { acceptedOn } = CLUSTER_ANNOTATIONS;
  const since = cluster.metadata.annotations?.[acceptedOn] ?? new Date(kube.now()).toISOString();
  return annotated(
    { ...cluster, spec: { ...cluster.spec, hubAcceptsClient: false } },
    { [acceptedOn]: since },
  );
}

/** Reads a ManagedCluster if it carries this migration's mark. */
export async function findOwn(context: StepContext, name: string): Promise<ManagedCluster | undefined> {
  const cluster = await readCluster(context, name);
  return holderOf(cluster) === context.run.uid ? cluster : undefined;
}

/** Like {@link findOwn}. @throws Refused where there is none */
export async function readOwn(context: StepContext, name: string): Promise<ManagedCluster> {
  const cluster = await findOwn(context, name);
  if (cluster === undefined)
    throw new Refused(
      `${context.name} has no ManagedCluster ${name} that carries the mark of this migration`,
    );
  return cluster;
}

/** Positive where a cluster has seen a later write than this one, 0 where it has seen this one. */
export function compareMark({ run }: StepContext, { metadata }: ManagedCluster, write: Write): number {
  const [, epoch, rank] = (metadata.annotations?.[MARK] ?? '').split('/');
  return Number(epoch) - run.epoch || Number(rank) - RANKS[write];
}

/** @throws Refused unless the cluster is this migration's and has seen no later write */
export function checkFence(context: StepContext, cluster: ManagedCluster, write: Write): void {
  context.signal.throwIfAborted();
  if (holderOf(cluster) !== context.run.uid || !(compareMark(context, cluster, write) <= 0))
    throw new Refused(
      `"${write}" comes too late: ManagedCluster ${cluster.metadata.name} carries a later mark`,
    );
}

/** Writes a cluster that was read and then changed, under its resourceVersion. */
export function writeCluster(
  context: StepContext,
  changed: ManagedCluster,
  write: Write,
): Promise<ManagedCluster> {
  checkFence(context, changed, write);
  return context.kube.replace(marked(context, changed, write));
}
