import { API_VERSION } from '../../api/core/group.js';
import { drKindsPeer, buildBenchPlan } from './dr-objects.js';
import { hasKind } from './peer.js';
import type { Peer } from './peer.js';

/** The adapter for bcs-drplan-controller, which the DR kinds come from, or any compatible controller. */
export function createBcsPeer(): Peer {
  return {
    ...drKindsPeer,
    name: 'bcs',
    title: 'bcs-drplan-controller',
    async missing(kube) {
      const [hasDrCrds, hasDrover] = await Promise.all([
        hasKind(kube, API_VERSION, 'DRPlanExecution'),
        hasKind(kube, API_VERSION, 'DRPolicy'),
      ]);
      return [
        ...(hasDrCrds ? [] : ['its CRDs are not installed: apply the CRDs that it ships with']),
        ...(hasDrover
          ? ['Drover is installed in this cluster and would run its executions: use a separate cluster']
          : []),
      ];
    },
    plan: (run) => [buildBenchPlan(run)],
  };
}
