/** Predicates over an observation, shared by steps, requests and adoption. Pure. */
import type {
  ClusterAnswer,
  PlacementObservation,
  VrgFacts,
  VrgWant,
  WorkFacts,
} from './contract/observation.js';
import { formatTruncatedList } from '../../api/core/text.js';

const MAX_NAMED_CLAIMS = 10;

export type FoundVrg = Extract<ClusterAnswer, { kind: 'Found' }>;

/** A cluster's result. It is Unknown if the cluster was not read. */
export const clusterAnswerOf = (obs: PlacementObservation, cluster: string): ClusterAnswer =>
  obs.clusters[cluster] ?? { kind: 'Unknown', reason: 'NoAnswer', message: 'the cluster was not queried' };

export const foundVrgOf = (obs: PlacementObservation, cluster: string): FoundVrg | undefined => {
  const answer = clusterAnswerOf(obs, cluster);
  return answer.kind === 'Found' ? answer : undefined;
};

export const vrgWorkOf = (obs: PlacementObservation, cluster: string): WorkFacts | undefined =>
  obs.hub.clusters[cluster]?.work;

/** Whether the VRG's status is up to date with its spec and it is not being deleted (P3.5). */
const isVrgUpToDate = (vrg: VrgFacts): boolean => !vrg.deleting && vrg.observedGeneration === vrg.generation;

/** Whether a condition is True at the VRG's generation (P3.5). */
export function hasTrueCondition(vrg: VrgFacts, type: string): boolean {
  const condition = vrg.conditions[type];
  return condition?.status === 'True' && condition.observedGeneration === vrg.generation;
}

/** "Secondary proven" (P3.5). */
export const isSecondaryProven = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  isVrgUpToDate(answer.vrg) &&
  answer.vrg.replicationState === 'secondary' &&
  answer.vrg.state === 'Secondary';

/** "Ready" (P3.5). `without` names a condition that the user has skipped (P11.3). */
export const isVrgReady = (answer: ClusterAnswer, without?: string): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  isVrgUpToDate(answer.vrg) &&
  answer.vrg.replicationState === 'primary' &&
  answer.vrg.state === 'Primary' &&
  ['DataReady', 'ClusterDataReady'].every((type) => type === without || hasTrueCondition(answer.vrg, type));

/** Whether a cluster has restored its claims, so that a workload could start there. */
export function hasRestored(obs: PlacementObservation, cluster: string): boolean {
  const vrg = foundVrgOf(obs, cluster)?.vrg;
  return vrg?.replicationState === 'primary' && hasTrueCondition(vrg, 'ClusterDataReady');
}

/** Whether the VRG's spec is primary and not a dry run. */
export const isVrgPrimary = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' && answer.vrg.replicationState === 'primary' && !answer.vrg.dryRun;

export { isVrgUpToDate };

export const otherClusterOf = ([a, b]: readonly [string, string], cluster: string): string =>
  cluster === a ? b : a;

/** Describes a cluster's last observed state for a status message. */
export function describeClusterAnswer(answer: ClusterAnswer): string {
  switch (answer.kind) {
    case 'Found': {
      const { replicationState, state, generation, observedGeneration, holdingPvcs } = answer.vrg;
      const behind = observedGeneration === generation ? '' : ', its status is of an older generation';
      const held =
        holdingPvcs.length === 0 ? '' : `, held by PersistentVolumeClaims ${holdingPvcs.join(', ')}`;
      const failed =
        answer.vrg.restoreError === undefined ? '' : `, the restore failed: ${answer.vrg.restoreError}`;
      return `spec ${replicationState}, state ${state === '' ? 'none' : state}${behind}${held}${failed}`;
    }
    case 'Absent':
      return 'no VolumeReplicationGroup';
    case 'Unknown':
      return `no answer (${answer.message})`;
  }
}

/** Whether a cluster protects no claim, although the application may have data (P18.2). */
export const lacksClaims = (obs: PlacementObservation, cluster: string): boolean =>
  foundVrgOf(obs, cluster)?.vrg.hasNoClaims === true && obs.hub.drpc?.hasNoData !== true;

/** Describes the claims that a move would delete although this primary does not protect them, if any (P18.2, P18.11). */
export function describeUnprotectedClaims(obs: PlacementObservation, cluster: string): string | undefined {
  if (lacksClaims(obs, cluster))
    return `spec.pvcSelector selects no PersistentVolumeClaim for the VolumeReplicationGroup in namespace ${obs.hub.vrgNamespace} on ${cluster}`;
  const claims = obs.unprotectedClaims?.[cluster] ?? [];
  return claims.length === 0
    ? undefined
    : `${cluster} does not protect the deployed claims ${formatTruncatedList(claims, MAX_NAMED_CLAIMS)}`;
}

/** Describes the decisions for a status message. */
export const describeDecisions = ({
  current,
  retained,
  stray,
}: {
  current?: string | null;
  retained: readonly string[];
  stray?: boolean;
}): string =>
  [
    current ?? 'none',
    ...(retained.length === 0 ? [] : [`with ${retained.join(' and ')} retained`]),
    ...(stray === true ? ['beside a second one'] : []),
  ].join(' ');

/** Describes a ManifestWork that is being deleted. */
export const describeDeletingWork = ({ finalizers = [] }: WorkFacts): string =>
  `its ManifestWork is being deleted, and has the finalizers ${finalizers.join(', ')}`;

/**
 * Whether a relocate left the cluster primary with a final sync flag set. Its PVCs may be deleted and held only by that
 * flag (P4.4b).
 */
export const hasFinalSyncFlag = (obs: PlacementObservation, cluster: string): boolean =>
  [foundVrgOf(obs, cluster)?.vrg, vrgWorkOf(obs, cluster)].some(
    (vrg) => vrg?.replicationState === 'primary' && (vrg.prepareForFinalSync || vrg.runFinalSync),
  );

/** Whether a manifest is primary without a final sync flag. Removing its decision then deletes its volumes (P4.4a). */
export const isUnflaggedPrimary = (vrg: VrgWant | WorkFacts | undefined): boolean =>
  vrg?.replicationState === 'primary' && !vrg.prepareForFinalSync && !vrg.runFinalSync;

export const findPrimaryVrg = (obs: PlacementObservation): VrgFacts | undefined =>
  Object.values(obs.clusters).find((answer): answer is FoundVrg => isVrgPrimary(answer))?.vrg;
