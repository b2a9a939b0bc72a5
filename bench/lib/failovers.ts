/** Requests and times failovers, using only what both Drover and Ramen report. */
import { decisionFacts } from '../../activities/placement/decision.js';
import { findRamenCondition } from '../../api/placement/control.js';
import { buildMovePatch } from '../../api/placement/move.js';
import { DRPC, PLACEMENT_ANNOTATIONS, placementDecisionName } from '../../api/placement/names.js';
import type { DRPlacementControl, PlacementDecision } from '../../api/placement/types.js';
import type { KubeClient } from '../../kube/client.js';
import { SIM_KINDS } from '../../local/placement/kinds.js';
import { BENCH_NAMESPACE } from './hub.js';
import { watchObjects, type ObjectWatch } from './object-watch.js';

/** The seconds until the decision names the target, until status says so, and until the peer is ready again. */
interface TimedFailover {
  decided: Promise<number>;
  available(): Promise<number>;
  completed(): Promise<number>;
}

export interface Failovers {
  /** @param options.since the `performance.now()` from which times are counted */
  request(
    name: string,
    options: { cluster: string; since: number; priority?: number },
  ): Promise<TimedFailover>;
  close(): Promise<void>;
}

export async function watchFailovers(
  kube: KubeClient,
  controls: ObjectWatch<DRPlacementControl>,
): Promise<Failovers> {
  const decisions = await watchObjects<PlacementDecision>(kube, SIM_KINDS.decision, BENCH_NAMESPACE);
  return {
    async request(name, { cluster, since, priority = 0 }) {
      const { metadata } = await kube.patch<DRPlacementControl>(
        { ...DRPC, namespace: BENCH_NAMESPACE, name },
        {
          metadata: { annotations: { [PLACEMENT_ANNOTATIONS.priority]: String(priority) } },
          spec: buildMovePatch({ action: 'Failover', cluster, dryRun: false }),
        },
        { kind: 'merge' },
      );
      const toSeconds = ({ at }: { at: number }): number => (at - since) / 1000;
      const isTrue = (control: DRPlacementControl, type: string): boolean => {
        const condition = findRamenCondition(control, type);
        return condition?.status === 'True' && condition.observedGeneration === metadata.generation;
      };
      return {
        decided: decisions
          .until(placementDecisionName(name), (one) => decisionFacts([one]).current === cluster)
          .then(toSeconds),
        available: () => controls.until(name, (one) => isTrue(one, 'Available')).then(toSeconds),
        completed: () =>
          controls
            .until(name, (one) => isTrue(one, 'PeerReady') && one.status?.progression === 'Completed')
            .then(toSeconds),
      };
    },
    close: () => decisions.close(),
  };
}
