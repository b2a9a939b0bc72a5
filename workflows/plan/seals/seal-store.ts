import type { ActionAddress } from '../../../api/plan/snapshot/run.js';
import { extractEffectTrace } from '../../../api/plan/undo/trace.js';
import type { StageSeals } from '../contract.js';
import type { ActionOutcome, ClusterTarget, TaskSeals } from '../contract/tasks.js';

/**
 * Stores the seals that workers return in a stage: for its clusters, and for the effects that a rollback within the run
 * undoes.
 */
export interface SealStore {
  /** Stores the seals of an action's clusters. */
  addClusterSeals(at: ActionAddress, clusters: readonly ClusterTarget[]): void;
  /** Stores the seal of an action's effect, either overall or in one cluster. */
  addEffectSeal(at: ActionAddress, outcome: ActionOutcome): void;
  clusterSeal(at: ActionAddress): string | undefined;
  /** Returns the seals that a rollback within the run needs for an action. */
  undoSeals(at: ActionAddress): Pick<TaskSeals, 'cluster' | 'effects'>;
  /** Returns all seals, or undefined if there are none. */
  all(): StageSeals | undefined;
}

/** @param known the seals that a stage passed to its rollback */
export function createSealStore(known: StageSeals = { effects: {}, clusters: {} }): SealStore {
  const effects = { ...known.effects };
  const clusters = { ...known.clusters };
  return {
    addClusterSeals: (at, targets) => {
      for (const { cluster, seal } of targets)
        if (seal !== undefined) clusters[keyOf({ ...at, cluster })] = seal;
    },
    addEffectSeal: (at, outcome) => {
      if (outcome.phase === 'Skipped' || outcome.outputs === undefined) return;
      const { seal, outputs } = outcome;
      const key = keyOf(at);
      // An action's outputs are replaced entirely, but a cluster keeps the objects that earlier rounds created.
      if (at.cluster === undefined) effects[key] = seal === undefined ? [] : [{ seal }];
      else if (seal !== undefined)
        effects[key] = [...(effects[key] ?? []), { seal, trace: extractEffectTrace(outputs) ?? {} }];
    },
    clusterSeal: (at) => clusters[keyOf(at)],
    undoSeals: (at) => {
      const [cluster, list = []] = [clusters[keyOf(at)], effects[keyOf(at)]];
      return { ...(cluster !== undefined && { cluster }), ...(list.length > 0 && { effects: list }) };
    },
    all: () => {
      const kept = Object.fromEntries(Object.entries(effects).filter(([, list]) => list.length > 0));
      const isEmpty = Object.keys(kept).length + Object.keys(clusters).length === 0;
      return isEmpty ? undefined : { effects: kept, clusters };
    },
  };
}

const keyOf = ({ workflow, action, cluster }: ActionAddress): string =>
  cluster === undefined ? `${workflow}/${action}` : `${workflow}/${action}@${cluster}`;
