import type { SimVrg } from '../kinds.js';
import { listClaimsByMethod, refuseDisabledVolSync } from '../method.js';
import { VRG_CLAIM_FINALIZER, releaseClaim, type SelectedClaim } from './protect.js';
import { addVolSyncDestinations } from '../volsync/secondary.js';
import { retryDelayOf, type VrgReconcileResult, type VrgReconcileContext } from './reconcile.js';
import { buildProtectedPvc } from './primary.js';

const BUSY_MS = 100;
const TEST = 'drplacementcontrol.ramendr.openshift.io/test-failover-dryrun';

interface ClaimProgress {
  isReady: boolean;
  isProtected: boolean;
  message: string;
}

/** Reconciles a VRG whose desired state is secondary. */
export async function reconcileSecondaryVrg(
  deps: VrgReconcileContext,
  vrg: SimVrg,
): Promise<VrgReconcileResult> {
  const claims = await listClaimsByMethod(deps, vrg);
  return (
    refuseDisabledVolSync(vrg, claims) ??
    addVolSyncDestinations(deps, vrg, claims.volSync, await reconcileReplicated(deps, vrg, claims.replicated))
  );
}

/** Reconciles the claims that the storage replicates. */
async function reconcileReplicated(
  deps: VrgReconcileContext,
  vrg: SimVrg,
  selected: SelectedClaim[],
): Promise<VrgReconcileResult> {
  const { context } = deps;
  const { action } = vrg.spec;
  const progress: ClaimProgress[] = [];
  for (const one of selected) progress.push(await reconcileClaim(deps, vrg, one));
  const unready = progress.filter(({ isReady }) => !isReady);
  const unprotected = progress.filter(({ isProtected }) => !isProtected);
  const isSecondary = unready.length === 0 && (action !== 'Relocate' || unprotected.length === 0);
  const joinMessages = (claims: ClaimProgress[]): string => claims.map(({ message }) => message).join('; ');
  const isUnused = selected.length === 0;
  return {
    conditions: [
      { type: 'ClusterDataReady', status: 'True', reason: 'Unused', message: 'Not needed as secondary' },
      { type: 'KubeObjectsReady', status: 'True', reason: 'Unused', message: 'Not needed as secondary' },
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
        : { type: 'DataReady', status: 'False', reason: 'Progressing', message: joinMessages(unready) },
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
            message: joinMessages(unprotected),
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
        return { ...buildProtectedPvc(context, vrg, one), conditions: isReady ? [] : [held] };
      }),
    },
    requeueMs:
      isSecondary && unprotected.length === 0 && selected.length === 0
        ? context.settings.now.vrgAgain
        : busyDelayOf(deps, vrg, selected),
  };
}

async function reconcileClaim(
  { context, usage, delays }: VrgReconcileContext,
  vrg: SimVrg,
  selected: SelectedClaim,
): Promise<ClaimProgress> {
  const { claim, image } = selected;
  const { name, namespace = '', uid, deletionTimestamp } = claim.metadata;
  const isFailover = vrg.spec.action === 'Failover';
  const waiting = (message: string): ClaimProgress => ({ isReady: false, isProtected: false, message });
  if (!isFailover && deletionTimestamp === undefined)
    return waiting(`unable to transition to Secondary as PVC is not deleted (${namespace}/${name})`);
  if (usage.inUse(namespace, name)) return waiting(`PVC ${namespace}/${name} is in use`);
  if (image === undefined) return { isReady: true, isProtected: true, message: '' };
  const resyncs = isFailover || vrg.metadata.annotations?.[TEST] === 'true';
  const isDemoted = context.storage.get(image)?.role === 'secondary';
  const remainingMs = delays.remainingMs(
    `demote/${uid}/${vrg.metadata.generation}`,
    isDemoted ? 0 : context.settings.now.demoteDelay,
  );
  if (remainingMs > 0) return waiting(`PVC ${namespace}/${name} is being demoted`);
  await context.storage.demote(image, resyncs);
  const { inSync, problem } = context.storage.get(image) ?? { inSync: true, problem: null };
  // After a failover, a copy that is still resyncing counts as ready.
  if (
    (isFailover || inSync) &&
    deletionTimestamp !== undefined &&
    (claim.metadata.finalizers ?? []).includes(VRG_CLAIM_FINALIZER)
  )
    await releaseClaim(context, vrg, selected);
  return {
    isReady: true,
    isProtected: inSync,
    message: `PVC ${namespace}/${name}: ${problem ?? 'its copies are not in sync yet'}`,
  };
}

/** The deletion of a claim enqueues its VRG, so waiting for that needs no fast polls. */
const busyDelayOf = (deps: VrgReconcileContext, vrg: SimVrg, selected: SelectedClaim[]): number =>
  selected.length > 0 && selected.every(({ claim }) => claim.metadata.deletionTimestamp === undefined)
    ? retryDelayOf(deps, vrg)
    : BUSY_MS;
