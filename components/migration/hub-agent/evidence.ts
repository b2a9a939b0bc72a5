/**
 * The only checks that determine which hub a klusterlet is connected to (M4.1, M4.2, M5.4). Each returns the evidence
 * that is still missing. The absence of information never counts as success.
 */
import {
  isClusterAvailable,
  hasTrueHubCondition,
  type ManagedCluster,
  type ManifestWork,
} from '../../../api/migration/hub-kinds.js';
import { bootstrapSecretName, CLUSTER_ANNOTATIONS } from '../../../api/migration/names.js';
import type { WaitReason } from './each-cluster.js';

type Work = ManifestWork | undefined;

const isCurrent = (work: Work, type: string): boolean =>
  work?.status?.conditions?.some(
    (condition) =>
      condition.type === type &&
      condition.status === 'True' &&
      condition.observedGeneration === work.metadata.generation,
  ) === true;

/** A read-only ManifestWork becomes Applied even though none of it reaches the cluster. */
const isReadOnly = (work: Work): boolean =>
  work?.spec.manifestConfigs?.some(({ updateStrategy }) => updateStrategy?.type === 'ReadOnly') === true;

const findBootstrapSecret = (work: Work, to: string): { data?: Record<string, string> } | undefined =>
  work?.spec.workload?.manifests?.find(
    ({ kind, metadata }) => kind === 'Secret' && metadata?.name === bootstrapSecretName(to),
  );

function checkWorkDelivered(work: Work): WaitReason {
  if (isReadOnly(work)) return 'its klusterlet ManifestWork is still read-only';
  return isCurrent(work, 'Applied')
    ? undefined
    : 'its klusterlet has not applied the latest klusterlet ManifestWork';
}

/** Whether the import controller is instructed to leave the cluster's klusterlet alone. */
export const isAutoImportDisabled = (cluster: ManagedCluster): boolean =>
  cluster.metadata.annotations?.[CLUSTER_ANNOTATIONS.guard] !== undefined;

/** Whether the klusterlet has applied a ManifestWork from the target. */
export const hasKlusterletArrived = (work: Work): boolean => hasTrueHubCondition(work, 'Applied');

/**
 * On the source: checks that the klusterlet has the current bootstrap kubeconfig for the target.
 *
 * @param target.kubeconfig base64-encoded, as in the Secret
 */
export function checkClusterPrepared(work: Work, target: { name: string; kubeconfig: string }): WaitReason {
  if (findBootstrapSecret(work, target.name)?.data?.kubeconfig !== target.kubeconfig)
    return `its klusterlet ManifestWork does not contain the current Secret ${bootstrapSecretName(target.name)}`;
  return checkWorkDelivered(work);
}

/** On the target: checks that this hub manages the cluster. */
export function checkClusterProven(copy: ManagedCluster, work: Work): WaitReason {
  if (copy.metadata.deletionTimestamp !== undefined) return 'it is being deleted on the target';
  if (copy.spec.hubAcceptsClient !== true || !hasTrueHubCondition(copy, 'HubAcceptedManagedCluster'))
    return 'the target has not accepted it';
  if (!hasTrueHubCondition(copy, 'ManagedClusterJoined')) return 'its klusterlet has not joined the target';
  if (!isClusterAvailable(copy)) return 'it is not Available on the target';
  return isCurrent(work, 'Applied') ? undefined : 'its klusterlet ManifestWork on the target is not Applied';
}

/**
 * On the target: checks that the klusterlet has this hub's own bootstrap credential and no longer needs the
 * migration's.
 */
export function checkClusterSecured(copy: ManagedCluster, work: Work): WaitReason {
  if (isAutoImportDisabled(copy)) return 'the target has not taken over its klusterlet';
  return (
    checkWorkDelivered(work) ??
    (isCurrent(work, 'Available') ? undefined : 'its klusterlet ManifestWork is not Available')
  );
}

/**
 * On the target: checks that no klusterlet is connected. A connected klusterlet reports Available as True or False, and
 * the hub sets it to Unknown when heartbeats stop.
 */
export function checkClusterDisconnected(copy: ManagedCluster): WaitReason {
  const isReporting = copy.status?.conditions?.some(
    ({ type, status }) => type === 'ManagedClusterConditionAvailable' && status !== 'Unknown',
  );
  return isReporting === true && hasTrueHubCondition(copy, 'HubAcceptedManagedCluster')
    ? 'the target still considers it connected, until five lease periods after it disconnects'
    : undefined;
}

/** On the source: checks that the klusterlet is back and no longer has the target's bootstrap Secret. */
export function checkClusterReturned(cluster: ManagedCluster, work: Work, to: string): WaitReason {
  if (cluster.spec.hubAcceptsClient !== true) return 'the source does not accept it';
  if (!isClusterAvailable(cluster)) return 'it is not Available on the source';
  if (findBootstrapSecret(work, to) !== undefined)
    return `its klusterlet ManifestWork still contains Secret ${bootstrapSecretName(to)}`;
  return checkWorkDelivered(work);
}
