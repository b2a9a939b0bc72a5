import type { Vrg } from './kinds.js';
import { CLAIM_FINALIZER, release, selectedBy, type Selected } from './protect.js';
import type { Finding, Looking } from './look.js';
import { protectedPvc } from './vrg-primary.js';

const BUSY_MS = 100;
const TEST = 'drplacementcontrol.ramendr.openshift.io/test-failover-dryrun';

interface Progress {
  isReady: boolean;
  isProtected: boolean;
  message: string;
}

/** Reconciles a VRG whose desired state is secondary. */
export async function lookAsSecondary(looking: Looking, vrg: Vrg): Promise<Finding> {
  const { at } = looking;
  const { action } = vrg.spec;
  const selected = await selectedBy(at, vrg);
  const progress: Progress[] = [];
  for (const one of selected) progress.push(await lookAtClaim(looking, vrg, one));
  const unready = progress.filter(({ isReady }) => !isReady);
  const unprotected = progress.filter(({ isProtected }) => !isProtected);
  const isSecondary = unready.length === 0 && (action !== 'Relocate' || unprotected.length === 0);
  const words = (those: Progress[]): string => those.map(({ message }) => message).join('; ');
  const isUnused = selected.length === 0;
  return {
    conditions: [
      { type: 'ClusterDataReady', status: 'True', reason: 'Unused', message: 'Not needed as secondary' },
      { type: 'ClusterDataProtected', status: 'True', reason: 'Unused', message: 'Not needed as secondary' },
      {
        type: 'NoClusterDataConflict',
        status: 'True',
        reason: 'NoConflictDetected',
        message: 'No PVC conflict detected',
      },
      unready.length === 0
        ? {
            type: 'DataReady',
            status: 'True',
            reason: isUnused ? 'Unused' : 'Replicated',
            message: 'PVCs are secondary',
          }
        : { type: 'DataReady', status: 'False', reason: 'Progressing', message: words(unready) },
      unprotected.length === 0
        ? {
            type: 'DataProtected',
            status: 'True',
            reason: isUnused ? 'Unused' : 'DataProtected',
            message: 'Data is in sync',
          }
        : {
            type: 'DataProtected',
            status: 'False',
            reason: unready.length === 0 ? 'Replicating' : 'Progressing',
            message: words(unprotected),
          },
    ],
    status: {
      state: isSecondary ? 'Secondary' : 'Unknown',
      prepareForFinalSyncComplete: false,
      finalSyncComplete: false,
      protectedPVCs: selected.map((one, index) => {
        const { isReady = true, message = '' } = progress[index] ?? {};
        const lastTransitionTime = vrg.metadata.creationTimestamp ?? '';
        const held = {
          type: 'DataReady',
          status: 'False' as const,
          reason: 'Progressing',
          message,
          lastTransitionTime,
        };
        return { ...protectedPvc(at, vrg, one), conditions: isReady ? [] : [held] };
      }),
    },
    again: isSecondary && unprotected.length === 0 && selected.length === 0 ? at.knobs.now.vrgAgain : BUSY_MS,
  };
}

async function lookAtClaim({ at, usage, delays }: Looking, vrg: Vrg, selected: Selected): Promise<Progress> {
  const { claim, image } = selected;
  const { name, namespace = '', uid, deletionTimestamp } = claim.metadata;
  const isFailover = vrg.spec.action === 'Failover';
  const waits = (message: string): Progress => ({ isReady: false, isProtected: false, message });
  if (!isFailover && deletionTimestamp === undefined)
    return waits(`unable to transition to Secondary as PVC is not deleted (${namespace}/${name})`);
  if (usage.inUse(namespace, name)) return waits(`PVC ${namespace}/${name} is in use`);
  if (image === undefined) return { isReady: true, isProtected: true, message: '' };
  const resyncs = isFailover || vrg.metadata.annotations?.[TEST] === 'true';
  const isDemoted = at.storage.get(image)?.role === 'secondary';
  const left = delays.left(
    `demote/${uid}/${vrg.metadata.generation}`,
    isDemoted ? 0 : at.knobs.now.demoteDelay,
  );
  if (left > 0) return waits(`PVC ${namespace}/${name} is being demoted`);
  await at.storage.demote(image, resyncs);
  const { inSync, problem } = at.storage.get(image) ?? { inSync: true, problem: null };
  // After a failover, a copy that is still resyncing counts as ready.
  if (
    (isFailover || inSync) &&
    deletionTimestamp !== undefined &&
    (claim.metadata.finalizers ?? []).includes(CLAIM_FINALIZER)
  )
    await release(at, vrg, selected);
  return {
    isReady: true,
    isProtected: inSync,
    message: `PVC ${namespace}/${name}: ${problem ?? 'its copies are not in sync yet'}`,
  };
}
