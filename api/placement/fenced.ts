import type { RecordedPlan } from './recorded-plan.js';
import { compareFencingTokens } from './token.js';
import type { DRCluster } from './types.js';

/**
 * Whether a DRCluster is fenced at its current generation. A cluster that is being unfenced may write at any moment.
 */
export const isFencedNow = ({ metadata, spec, status }: DRCluster): boolean =>
  (spec.clusterFence === 'Fenced' || spec.clusterFence === 'ManuallyFenced') &&
  (status?.conditions ?? []).some(
    ({ type, status: is, observedGeneration }) =>
      type === 'Fenced' && is === 'True' && observedGeneration === metadata.generation,
  );

/** Whether a failover away from this cluster has not completed its cleanup. */
export const isLeftUnclean = (plan: RecordedPlan | undefined, cluster: string): boolean =>
  plan?.action === 'Failover' &&
  !plan.dryRun &&
  !plan.keepsCopy &&
  plan.target !== cluster &&
  plan.clusters.includes(cluster) &&
  (plan.done === undefined || plan.done === 'Abandoned');

/** What the hub knows about an application on the cluster that such a failover leaves. */
export interface WriterEvidence {
  /** The cluster still has the unretained decision, so the failover has promoted nothing. */
  isPlaced: boolean;
  manifestToken: string | undefined;
  vrg:
    | {
        replicationState: string;
        state: string;
        generation: number;
        observedGeneration: number;
        token?: string;
      }
    | undefined;
}

/** A dropped decision only asks the workload to stop. Its VRG becomes Secondary once it has stopped (P23.5). */
export function mayBeSecondWriter({ isPlaced, manifestToken, vrg }: WriterEvidence): boolean {
  const hasStopped =
    vrg?.replicationState === 'secondary' &&
    vrg.state === 'Secondary' &&
    vrg.observedGeneration === vrg.generation &&
    compareFencingTokens(vrg.token, manifestToken) >= 0;
  return !isPlaced && !hasStopped;
}
