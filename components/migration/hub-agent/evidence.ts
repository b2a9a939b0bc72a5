/** The only judges of where a klusterlet is (M4.1, M4.2, M5.4). Each says what is missing; no absence counts as a yes. */
import {
  isAvailable,
  isTrue,
  type ManagedCluster,
  type ManifestWork,
} from '../../../api/migration/hub-kinds.js';
import { bootstrapSecretName, CLUSTER_ANNOTATIONS } from '../../../api/migration/names.js';
import type { Missing } from './each-cluster.js';

type Work = ManifestWork | undefined;

const isCurrent = (work: Work, type: string): boolean =>
  work?.status?.conditions?.some(
    (condition) =>
      condition.type === type &&
      condition.status === 'True' &&
      condition.observedGeneration === work.metadata.generation,
  ) === true;

/** Such a work becomes Applied although nothing of it reaches the cluster. */
const isReadOnly = (work: Work): boolean =>
  work?.spec.manifestConfigs?.some(({ updateStrategy }) => updateStrategy?.type === 'ReadOnly') === true;

const bootstrapIn = (work: Work, to: string): { data?: Record<string, string> } | undefined =>
  work?.spec.workload?.manifests?.find(
    ({ kind, metadata }) => kind === 'Secret' && metadata?.name === bootstrapSecretName(to),
  );

function missingForDelivered(work: Work): Missing {
  if (isReadOnly(work)) return 'its klusterlet work is still read-only';
  return isCurrent(work, 'Applied') ? undefined : 'its klusterlet has not applied the latest klusterlet work';
}

/** Whether the import controller is told to leave a cluster's klusterlet alone. */
export const isGuarded = (cluster: ManagedCluster): boolean =>
  cluster.metadata.annotations?.[CLUSTER_ANNOTATIONS.guard] !== undefined;

/** Whether the klusterlet has worked for the target. */
export const hasArrived = (work: Work): boolean => isTrue(work, 'Applied');

/** On the source: the klusterlet has the present way to the target. @param target.kubeconfig base64, as in the Secret */
export function missingForPrepared(work: Work, target: { name: string; kubeconfig: string }): Missing {
  if (bootstrapIn(work, target.name)?.data?.kubeconfig !== target.kubeconfig)
    return `its klusterlet work does not contain the present Secret ${bootstrapSecretName(target.name)}`;
  return missingForDelivered(work);
}

/** On the target: the cluster is managed from here. */
export function missingForProven(copy: ManagedCluster, work: Work): Missing {
  if (copy.metadata.deletionTimestamp !== undefined) return 'it is being deleted on the target';
  if (copy.spec.hubAcceptsClient !== true || !isTrue(copy, 'HubAcceptedManagedCluster'))
    return 'the target has not accepted it';
  if (!isTrue(copy, 'ManagedClusterJoined')) return 'its klusterlet has not joined the target';
  if (!isAvailable(copy)) return 'it is not Available on the target';
  return isCurrent(work, 'Applied') ? undefined : 'its klusterlet work on the target is not Applied';
}

/** On the target: the klusterlet has this hub's own bootstrap credential, and no longer needs ours. */
export function missingForSecured(copy: ManagedCluster, work: Work): Missing {
  if (isGuarded(copy)) return 'the target has not taken over its klusterlet';
  return (
    missingForDelivered(work) ??
    (isCurrent(work, 'Available') ? undefined : 'its klusterlet work is not Available')
  );
}

/** On the target: no klusterlet is connected. One that is reports Available as True or False; the hub makes its silence Unknown. */
export function missingForDisconnected(copy: ManagedCluster): Missing {
  const isReporting = copy.status?.conditions?.some(
    ({ type, status }) => type === 'ManagedClusterConditionAvailable' && status !== 'Unknown',
  );
  return isReporting === true && isTrue(copy, 'HubAcceptedManagedCluster')
    ? 'the target still counts it as connected; that ends five lease periods after it has left'
    : undefined;
}

/** On the source: the klusterlet has forgotten the target. */
export function missingForBack(cluster: ManagedCluster, work: Work, to: string): Missing {
  if (cluster.spec.hubAcceptsClient !== true) return 'the source does not accept it';
  if (!isAvailable(cluster)) return 'it is not Available on the source';
  if (bootstrapIn(work, to) !== undefined)
    return `its klusterlet work still contains Secret ${bootstrapSecretName(to)}`;
  return missingForDelivered(work);
}
