import { API_VERSION } from '../../api/core/group.js';
import { drKindsPeer, buildBenchExecution, buildBenchPlan } from './dr-objects.js';
import { hasKind } from './peer.js';
import type { Peer } from './peer.js';

/** The adapter for Drover. */
export function createDroverPeer(options: { serviceAccount?: string }): Peer {
  const { serviceAccount } = options;
  return {
    ...drKindsPeer,
    name: 'drover',
    title: 'Drover',
    async missing(kube) {
      return (await hasKind(kube, API_VERSION, 'DRPolicy'))
        ? []
        : ['its CRDs are not installed: kubectl apply -f deploy/crds'];
    },
    run: (run) => buildBenchExecution(run, run.plan === undefined ? {} : { rerun: 'Allowed' }),
    plan: (run) => [
      buildBenchPlan(run, serviceAccount === undefined ? {} : { serviceAccountName: serviceAccount }),
    ],
  };
}
