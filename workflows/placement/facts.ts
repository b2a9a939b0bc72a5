/** Predicates over an observation, shared by steps, requests and adoption. Pure. */
import type { ClusterAnswer, Observation, VrgFacts, VrgWant, WorkFacts } from './contract-activities.js';

export type Found = Extract<ClusterAnswer, { kind: 'Found' }>;

/** A cluster's result. It is Unknown if the cluster was not read. */
export const answerOf = (obs: Observation, cluster: string): ClusterAnswer =>
  obs.clusters[cluster] ?? { kind: 'Unknown', reason: 'NoAnswer', message: 'the cluster was not queried' };

export const found = (obs: Observation, cluster: string): Found | undefined => {
  const answer = answerOf(obs, cluster);
  return answer.kind === 'Found' ? answer : undefined;
};

export const workOf = (obs: Observation, cluster: string): WorkFacts | undefined =>
  obs.hub.clusters[cluster]?.work;

/** Whether the VRG's status is up to date with its spec and it is not being deleted (P3.5). */
const isSettled = (vrg: VrgFacts): boolean => !vrg.deleting && vrg.observedGeneration === vrg.generation;

/** Whether a condition is True at the VRG's generation (P3.5). */
export function holds(vrg: VrgFacts, type: string): boolean {
  const condition = vrg.conditions[type];
  return condition?.status === 'True' && condition.observedGeneration === vrg.generation;
}

/** "Secondary proven" (P3.5). */
export const isSecondaryProven = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  isSettled(answer.vrg) &&
  answer.vrg.replicationState === 'secondary' &&
  answer.vrg.state === 'Secondary';

/** "Ready" (P3.5). `without` names a condition that the user has skipped (P11.3). */
export const isReady = (answer: ClusterAnswer, without?: string): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  isSettled(answer.vrg) &&
  answer.vrg.replicationState === 'primary' &&
  answer.vrg.state === 'Primary' &&
  ['DataReady', 'ClusterDataReady'].every((type) => type === without || holds(answer.vrg, type));

/** Whether the VRG's spec is primary and not a dry run. */
export const isPrimary = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' && answer.vrg.replicationState === 'primary' && !answer.vrg.dryRun;

export { isSettled };

export const otherOf = ([a, b]: readonly [string, string], cluster: string): string =>
  cluster === a ? b : a;

/** Describes a cluster's last observed state for a status message. */
export function seenOf(answer: ClusterAnswer): string {
  switch (answer.kind) {
    case 'Found': {
      const { replicationState, state, generation, observedGeneration, holdingPvcs } = answer.vrg;
      const behind = observedGeneration === generation ? '' : ', its status is of an older generation';
      const held =
        holdingPvcs.length === 0 ? '' : `, held by PersistentVolumeClaims ${holdingPvcs.join(', ')}`;
      return `spec ${replicationState}, state ${state === '' ? 'none' : state}${behind}${held}`;
    }
    case 'Absent':
      return 'no VolumeReplicationGroup';
    case 'Unknown':
      return `no answer (${answer.message})`;
  }
}

/** Describes the decisions for a status message. */
export const decisionWords = ({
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
export const whyHeld = ({ finalizers = [] }: WorkFacts): string =>
  `its ManifestWork is being deleted, and has the finalizers ${finalizers.join(', ')}`;

/**
 * Whether a relocate left the cluster primary with a final sync flag set. Its PVCs may be deleted and held only by that
 * flag (P4.4b).
 */
export const hasFinalSyncFlag = (obs: Observation, cluster: string): boolean =>
  [found(obs, cluster)?.vrg, workOf(obs, cluster)].some(
    (vrg) => vrg?.replicationState === 'primary' && (vrg.prepareForFinalSync || vrg.runFinalSync),
  );

/** Whether a manifest is primary without a final sync flag. Removing its decision then deletes its volumes (P4.4a). */
export const isUnflaggedPrimary = (vrg: VrgWant | undefined): boolean =>
  vrg?.replicationState === 'primary' && !vrg.prepareForFinalSync && !vrg.runFinalSync;
