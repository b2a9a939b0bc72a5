/** What an observation says: small questions that steps, requests and adoption ask alike. Pure. */
import type { ClusterAnswer, Observation, VrgFacts, VrgWant, WorkFacts } from './contract-activities.js';

/** A cluster's answer that was Found. */
export type Found = Extract<ClusterAnswer, { kind: 'Found' }>;

/** What a cluster has said; a cluster that was not asked has said nothing. */
export const answerOf = (obs: Observation, cluster: string): ClusterAnswer =>
  obs.clusters[cluster] ?? { kind: 'Unknown', reason: 'NoAnswer', message: 'it was not asked' };

export const found = (obs: Observation, cluster: string): Found | undefined => {
  const answer = answerOf(obs, cluster);
  return answer.kind === 'Found' ? answer : undefined;
};

export const workOf = (obs: Observation, cluster: string): WorkFacts | undefined =>
  obs.hub.clusters[cluster]?.work;

/** Whether the VRG says what its status is about (P3.5). */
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

/** "Ready" (P3.5). `without`: a condition that a person has let go of (P11.3). */
export const isReady = (answer: ClusterAnswer, without?: string): boolean =>
  answer.kind === 'Found' &&
  answer.fresh &&
  isSettled(answer.vrg) &&
  answer.vrg.replicationState === 'primary' &&
  answer.vrg.state === 'Primary' &&
  ['DataReady', 'ClusterDataReady'].every((type) => type === without || holds(answer.vrg, type));

/** Whether a VRG says primary, and is no test. */
export const isPrimary = (answer: ClusterAnswer): boolean =>
  answer.kind === 'Found' && answer.vrg.replicationState === 'primary' && !answer.vrg.dryRun;

export { isSettled };

/** The cluster of two that is not this one. */
export const otherOf = ([a, b]: readonly [string, string], cluster: string): string =>
  cluster === a ? b : a;

/** What was last seen of a cluster, for people. */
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

/** Decisions, for people. */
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

/** What is said of a ManifestWork that is being deleted. */
export const whyHeld = ({ finalizers = [] }: WorkFacts): string =>
  `its ManifestWork is being deleted, and has the finalizers ${finalizers.join(', ')}`;

/** Whether a relocate has left a cluster primary with a flag. Its claims may be deleted, and held by that flag alone (P4.4b). */
export const hasFinalSyncFlag = (obs: Observation, cluster: string): boolean =>
  [found(obs, cluster)?.vrg, workOf(obs, cluster)].some(
    (vrg) => vrg?.replicationState === 'primary' && (vrg.prepareForFinalSync || vrg.runFinalSync),
  );

/** Whether a manifest says primary without such a flag: its volumes go with its decision (P4.4a). */
export const isUnflaggedPrimary = (vrg: VrgWant | undefined): boolean =>
  vrg?.replicationState === 'primary' && !vrg.prepareForFinalSync && !vrg.runFinalSync;
