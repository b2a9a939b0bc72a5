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
