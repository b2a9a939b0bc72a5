/** Pairs the storage classes of a policy's two clusters, with the result that Ramen's hub computes (P22). Pure. */
import type { StorageClassFacts } from './cluster-classes.js';
import { RAMEN_GROUP } from './names.js';
import type { PeerClass } from './types.js';

export const PAIRED_CLASS_TYPES = ['sc', 'vsc', 'vgsc', 'vrc', 'vgrc'] as const;
type PairedType = (typeof PAIRED_CLASS_TYPES)[number];

export interface ClusterClasses {
  name: string;
  id: string;
  classes: Record<PairedType, StorageClassFacts[]>;
}

export interface PeerClassDiscovery {
  sync: PeerClass[];
  async: PeerClass[];
  /** The StorageClasses that have no peerClass, each with the cause. */
  unpaired: string[];
  /** The labels that Ramen's operator requires and a StorageClass lacks (P22.5). */
  unlabelled: { cluster: string; storageClass: string; label: string }[];
}

/** One cluster's half of a pair. */
interface Side {
  cluster: ClusterClasses;
  storageClass: StorageClassFacts;
}
type Pair = readonly [Side, Side];
type IdLabel = 'replicationid' | 'groupreplicationid';

/** The fields of an `async` peerClass that tell how it replicates. Like Ramen, it omits those that are false. */
interface Method {
  replicationID?: string;
  groupReplicationID?: string;
  grouping?: true;
  offloaded?: true;
  global?: true;
}

/** @param clusters in the policy's order */
export function discoverPeerClasses(
  clusters: readonly [ClusterClasses, ClusterClasses],
  interval: string,
): PeerClassDiscovery {
  const found: PeerClassDiscovery = { sync: [], async: [], unpaired: [], unlabelled: [] };
  const clusterIDs = clusters.map(({ id }) => id);
  for (const name of new Set(clusters.flatMap(({ classes }) => classes.sc.map((each) => each.name)))) {
    const pair = findPair(clusters, name);
    if (typeof pair === 'string') {
      found.unpaired.push(`${name} (${pair} lacks it or its label ${RAMEN_GROUP}/storageid)`);
      continue;
    }
    const storageID = [...new Set(pair.map(({ storageClass }) => storageClass.labels.storageid ?? ''))];
    const entry = { clusterIDs, storageClassName: name, storageID };
    if (storageID.length === 1) found.sync.push(entry);
    else if (interval === '') found.unpaired.push(`${name} (the clusters have different storage IDs)`);
    else {
      const method = findMethod(pair, interval);
      if (method === undefined)
        found.unpaired.push(
          `${name} (no replication class for ${interval} or snapshot class matches on both)`,
        );
      else {
        found.async.push({ ...entry, ...method });
        found.unlabelled.push(...findMissingLabels(pair, method, interval));
      }
    }
  }
  return found;
}

/** Returns the StorageClass on both clusters, or the name of a cluster that lacks it. */
function findPair(clusters: readonly [ClusterClasses, ClusterClasses], name: string): Pair | string {
  const [first, second] = clusters.map((cluster) => {
    const storageClass = cluster.classes.sc.find((each) => each.name === name);
    return storageClass?.labels.storageid === undefined ? undefined : { cluster, storageClass };
  });
  if (first === undefined) return clusters[0].name;
  return second === undefined ? clusters[1].name : [first, second];
}

/** The classes of a type that belong to the same storage as the StorageClass. */
const classesFor = ({ cluster, storageClass }: Side, type: PairedType): StorageClassFacts[] =>
  cluster.classes[type].filter(
    ({ labels: { storageid = '' }, provisioner }) =>
      storageid !== '' &&
      storageid === storageClass.labels.storageid &&
      provisioner === storageClass.provisioner,
  );

const replicationIdsOf = (side: Side, label: IdLabel, interval: string): string[] =>
  classesFor(side, label === 'replicationid' ? 'vrc' : 'vgrc')
    .filter((each) => each.interval === interval)
    .flatMap(({ labels }) => labels[label] || []);

/** P22.3. */
function findMethod(pair: Pair, interval: string): Method | undefined {
  const [first, second] = pair;
  const commonIds = (label: IdLabel): string[] =>
    replicationIdsOf(first, label, interval).filter((id) =>
      replicationIdsOf(second, label, interval).includes(id),
    );
  const isOffloaded = first.storageClass.labels.offloaded !== undefined;
  if (isOffloaded !== (second.storageClass.labels.offloaded !== undefined)) return undefined;
  // As in Ramen, only the first cluster's StorageClass restricts the group classes.
  const ownGroup = first.storageClass.labels.groupreplicationid ?? '';
  const groupReplicationID = commonIds('groupreplicationid').find((id) => ownGroup === '' || id === ownGroup);
  const group =
    groupReplicationID === undefined ? undefined : ({ groupReplicationID, grouping: true } as const);
  if (isOffloaded) {
    const isGlobal = pair.every(
      ({ cluster }) =>
        cluster.classes.vgrc.find(({ labels }) => labels.groupreplicationid === groupReplicationID)?.labels
          .global === 'true',
    );
    return group && { ...group, offloaded: true, ...(isGlobal && { global: true }) };
  }
  const [replicationID] = commonIds('replicationid');
  if (replicationID !== undefined) return { replicationID, ...group };
  const bothHave = (type: PairedType): boolean => pair.every((side) => classesFor(side, type).length > 0);
  if (bothHave('vgsc')) return { grouping: true };
  return bothHave('vsc') ? {} : undefined;
}

/** Once a VRG has peerClasses, the operator uses only a replication class whose ID is on the StorageClass too. */
function findMissingLabels(pair: Pair, method: Method, interval: string): PeerClassDiscovery['unlabelled'] {
  const id = method.groupReplicationID ?? method.replicationID;
  if (id === undefined) return [];
  const label = method.groupReplicationID === undefined ? 'replicationid' : 'groupreplicationid';
  return pair
    .filter(
      (side) => !replicationIdsOf(side, label, interval).includes(side.storageClass.labels[label] ?? ''),
    )
    .map(({ cluster, storageClass }) => ({
      cluster: cluster.name,
      storageClass: storageClass.name,
      label: `${RAMEN_GROUP}/${label}=${id}`,
    }));
}

/** Orders discovered entries as Ramen does: those that the status already lists keep their order, and new ones follow. */
export function orderPeerClasses(listed: readonly PeerClass[], found: readonly PeerClass[]): PeerClass[] {
  const kept = new Set(listed.flatMap((old) => found.filter((each) => isSameEntry(old, each))));
  return [...kept, ...found.filter((each) => !kept.has(each))];
}

function isSameEntry(a: PeerClass, b: PeerClass): boolean {
  const groups = new Set([a, b].flatMap((each) => each['groupReplicationID'] || []));
  const clustersOf = ({ clusterIDs = [] }: PeerClass): string => [...clusterIDs].sort().join();
  return a.storageClassName === b.storageClassName && groups.size <= 1 && clustersOf(a) === clustersOf(b);
}
