/** Seals for the new run what a continuation takes from its predecessor's status, as a revert does. */
import type { Sealer } from '../../../api/core/seal.js';
import type { ActionAddress, StageInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, StageStatus } from '../../../api/plan/types.js';
import { buildClusterUndoRecord, extractEffectTrace } from '../../../api/plan/undo/trace.js';
import type { RunInput, StageSeals } from '../../../workflows/plan/contract.js';
import { createSealStore } from '../../../workflows/plan/seals/seal-store.js';
import { isEmptyEffect, sealedCluster, sealedEffect } from '../../../workflows/plan/seals/sealed.js';

export const sealCarriedStages = (
  stages: readonly StageInput[],
  uid: string,
  sealer: Pick<Sealer, 'seal'>,
): RunInput['vouchers'] =>
  Object.fromEntries(
    stages.map(({ index: stage, carried }) => [
      stage,
      carried && sealCarriedEffects(carried, { uid, stage }, sealer),
    ]),
  );

function sealCarriedEffects(
  { workflowExecutions = [] }: StageStatus,
  { uid, stage }: { uid: string; stage: number },
  sealer: Pick<Sealer, 'seal'>,
): StageSeals | undefined {
  const store = createSealStore();
  const addEffect = (at: ActionAddress, { outputs }: ActionStatus): void => {
    const trace = extractEffectTrace(outputs) ?? {};
    if (isEmptyEffect(trace)) return;
    const seal = sealer.seal('effect', sealedEffect({ uid, at, trace }));
    store.addEffectSeal(at, { phase: 'Succeeded', outputs, seal, round: 0, retryCount: 0 });
  };
  for (const [workflow, { actionStatuses = [] }] of workflowExecutions.entries())
    for (const [action, status] of actionStatuses.entries()) {
      const at = { stage, workflow, action };
      addEffect(at, status);
      for (const part of status.clusterStatuses ?? []) {
        const target = { cluster: part.cluster, clusterId: part.clusterID };
        store.addClusterSeals(at, [
          { ...target, seal: sealer.seal('cluster', sealedCluster({ uid, at, target })) },
        ]);
        addEffect({ ...at, cluster: part.cluster }, buildClusterUndoRecord(status, part));
      }
    }
  return store.all();
}
