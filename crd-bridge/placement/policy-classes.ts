/** Derives a DRPolicy's peerClasses and the conditions that report on them from the views of its clusters (P22). Pure. */
import { formatTruncatedList } from '../../api/core/text.js';
import {
  clusterConfigViewName,
  clusterIdOf,
  describeMissingClusterId,
  readClasses,
  readClusterConfig,
} from '../../api/placement/cluster-classes.js';
import { findRamenCondition } from '../../api/placement/control.js';
import {
  discoverPeerClasses,
  orderPeerClasses,
  PAIRED_CLASS_TYPES,
  type ClusterClasses,
  type PeerClassDiscovery,
} from '../../api/placement/peer-classes.js';
import { isMetro, PEER_CLASSES_DISCOVERED } from '../../api/placement/policy.js';
import { RAMEN_GROUP } from '../../api/placement/names.js';
import type { DRPolicy, ManagedCluster, ManagedClusterView, PeerClass } from '../../api/placement/types.js';
import type { RamenConditionUpdates } from './conditions.js';

const MAX_LISTED = 10;

export interface PolicyClassSources {
  managedCluster: (name: string) => ManagedCluster | undefined;
  view: (cluster: string, name: string) => ManagedClusterView | undefined;
  /** Whether an application has been deployed with this policy. */
  isInUse: boolean;
  /** How long a first deploy waits for the clusters to answer. */
  waitMs: number;
  now: number;
}

export interface PolicyClassStatus {
  conditions: RamenConditionUpdates;
  /** Undefined if the lists and the names of unlabelled classes must stay as they are. */
  found?: { lists: Pick<NonNullable<DRPolicy['status']>, 'async' | 'sync'>; unlabelled: string[] };
  /** When the wait for an answer ends. */
  recheckMs?: number;
}

type Unknown = { reason: 'NoAnswer' | 'ClusterIDMissing' | 'DRClusterConfigUnsupported'; message: string };

export function decidePolicyClasses(policy: DRPolicy, sources: PolicyClassSources): PolicyClassStatus {
  const answers = policy.spec.drClusters.map((name) => readCluster(name, sources));
  const unknown = answers.filter((each) => 'reason' in each);
  const [cause] = [...unknown.filter(({ reason }) => reason !== 'NoAnswer'), ...unknown];
  if (cause !== undefined) return reportUnknown(policy, cause, sources);
  const found = discoverPeerClasses(
    answers as [ClusterClasses, ClusterClasses],
    policy.spec.schedulingInterval ?? '',
  );
  // A policy is either Metro or Regional. If both kinds of pairs exist, it stays what it is.
  const isMixed = found.sync.length > 0 && found.async.length > 0;
  const unused = isMetro(policy) ? 'async' : 'sync';
  const listOf = (mode: 'async' | 'sync'): PeerClass[] =>
    isMixed && mode === unused ? [] : orderPeerClasses(policy.status?.[mode]?.peerClasses ?? [], found[mode]);
  const [async, sync] = [listOf('async'), listOf('sync')];
  const lists = { async: toStatusField(async), sync: toStatusField(sync) };
  if (sources.isInUse && isMetro({ ...policy, status: lists }) !== isMetro(policy))
    return { conditions: discovered('False', 'ReplicationModeChanged', describeModeChange(policy)) };
  const unpaired = [
    ...found.unpaired,
    ...(isMixed ? found[unused] : []).map(
      ({ storageClassName = '' }) =>
        `${storageClassName} (it needs a ${unused === 'sync' ? 'Metro' : 'Regional'} policy)`,
    ),
  ];
  const unlabelled = async.length > 0 ? found.unlabelled : [];
  return {
    found: { lists, unlabelled: [...new Set(unlabelled.map(({ storageClass }) => storageClass))] },
    conditions: {
      ...reportPairs(async.length + sync.length, unpaired),
      StorageClassesLabelled: labelledCondition(unlabelled),
    },
  };
}

const toStatusField = (peerClasses: PeerClass[]): { peerClasses?: PeerClass[] } =>
  peerClasses.length > 0 ? { peerClasses } : {};

function readCluster(name: string, { managedCluster, view }: PolicyClassSources): ClusterClasses | Unknown {
  const id = clusterIdOf(managedCluster(name));
  if (id === undefined) return { reason: 'ClusterIDMissing', message: describeMissingClusterId(name) };
  const config = readClusterConfig(name, view(name, clusterConfigViewName(name)));
  if (config.kind !== 'Found')
    return {
      reason: config.kind === 'NoCrd' ? 'DRClusterConfigUnsupported' : 'NoAnswer',
      message: config.message,
    };
  const read = readClasses({ cluster: name, names: config.names }, PAIRED_CLASS_TYPES, (each) =>
    view(name, each),
  );
  return read.kind === 'Found'
    ? { name, id, classes: read.classes }
    : { reason: 'NoAnswer', message: read.message };
}

const discovered = (
  status: 'True' | 'False' | 'Unknown',
  reason: string,
  message: string,
): RamenConditionUpdates => ({ [PEER_CLASSES_DISCOVERED]: { status, reason, message } });

/** The condition is Unknown, which delays first deploys, only while an answer can be expected (P22.4). */
function reportUnknown(
  policy: DRPolicy,
  { reason, message }: Unknown,
  { now, waitMs }: PolicyClassSources,
): PolicyClassStatus {
  const before = findRamenCondition(policy, PEER_CLASSES_DISCOVERED);
  const validated = findRamenCondition(policy, 'Validated');
  // Nothing is deployed before the policy is Validated, so the wait starts no earlier.
  const since =
    before?.status === 'Unknown' && validated?.status === 'True'
      ? Math.max(
          ...[before, validated].map(({ lastTransitionTime = '' }) => Date.parse(lastTransitionTime) || 0),
        )
      : now;
  const recheckMs = since + waitMs - now;
  const hasGivenUp = before?.status === 'False' && before.reason === reason;
  return reason !== 'NoAnswer' || hasGivenUp || recheckMs <= 0
    ? { conditions: discovered('False', reason, message) }
    : { conditions: discovered('Unknown', 'Discovering', message), recheckMs };
}

function reportPairs(count: number, unpaired: readonly string[]): RamenConditionUpdates {
  const rest = unpaired.length === 0 ? '' : `; not paired: ${formatTruncatedList(unpaired, MAX_LISTED)}`;
  if (count > 0) return discovered('True', 'Succeeded', `StorageClasses paired: ${count}${rest}`);
  return discovered(
    'False',
    'NoPeerClasses',
    `no StorageClass is paired${rest}; give the classes on both clusters the label ${RAMEN_GROUP}/storageid`,
  );
}

function labelledCondition(unlabelled: PeerClassDiscovery['unlabelled']): RamenConditionUpdates[string] {
  if (unlabelled.length === 0)
    return {
      status: 'True',
      reason: 'Succeeded',
      message: 'no paired StorageClass lacks a replication label',
    };
  const fixes = unlabelled.map(
    ({ cluster, storageClass, label }) =>
      `on ${cluster}, run \`kubectl label --overwrite storageclass ${storageClass} ${label}\``,
  );
  return {
    status: 'False',
    reason: 'ReplicationLabelMissing',
    message: `Ramen's operator does not replicate a paired StorageClass that lacks the ID of its replication class; ${formatTruncatedList(fixes, MAX_LISTED)}`,
  };
}

function describeModeChange(policy: DRPolicy): string {
  const [from, to] = isMetro(policy) ? ['Metro', 'Regional'] : ['Regional', 'Metro'];
  return `the StorageClasses would turn this ${from} policy into a ${to} one while applications use it, so its peerClasses are kept; correct their labels ${RAMEN_GROUP}/storageid, or create another policy`;
}
