import type { SimAgentContext } from '../agent.js';
import { SIM_CSI_DRIVER } from '../classes.js';
import type { SimProtectedPvc, SimVrg } from '../kinds.js';
import { listClaimsByMethod, refuseDisabledVolSync } from '../method.js';
import {
  protectClaim,
  restoreClaims,
  unprotectClaim,
  type ClaimRestoreResult,
  type SelectedClaim,
} from './protect.js';
import { addVolSyncSources, restoreVolSyncClaims } from '../volsync/primary.js';
import {
  hasTrueCondition,
  parseInterval,
  retryDelayOf,
  type VrgReconcileResult,
  type VrgReconcileContext,
} from './reconcile.js';

const BUSY_MS = 100;
/** Claims of this storage class require a maintenance mode during a failover. */
const MODE_CLASS = 'regional-mode';

/** Reconciles a VRG whose desired state is primary. */
export async function reconcilePrimaryVrg(
  deps: VrgReconcileContext,
  vrg: SimVrg,
): Promise<VrgReconcileResult> {
  const { context, delays } = deps;
  const { uid, generation } = vrg.metadata;
  const before = vrg.status ?? {};
  const flags = finalSyncFlags(deps, vrg);
  // Restore only once for as long as the VRG stays primary.
  if (!hasTrueCondition(vrg, 'ClusterDataReady', 'Restored')) {
    const remainingMs = delays.remainingMs(`restore/${uid}/${generation}`, context.settings.now.restoreDelay);
    const restored = remainingMs > 0 ? undefined : await restore(deps, vrg);
    if (restored?.kind !== 'restored') {
      const message =
        restored === undefined ? 'Restoring PV cluster data' : `Failed to restore PVs: ${restored.message}`;
      return {
        conditions: [
          {
            type: 'ClusterDataReady',
            status: 'False',
            reason: restored === undefined ? 'Progressing' : 'Error',
            message,
          },
          {
            type: 'DataReady',
            status: 'False',
            reason: 'Progressing',
            message: 'Initializing VolumeReplicationGroup',
          },
        ],
        status: { ...retainedStatus(before), ...restored?.status, ...flags, state: 'Unknown' },
        requeueMs: remainingMs > 0 ? remainingMs : BUSY_MS * 5,
      };
    }
  }
  const claims = await listClaimsByMethod(deps, vrg);
  return (
    refuseDisabledVolSync(vrg, claims) ??
    addVolSyncSources(deps, vrg, claims.volSync, await reconcileReplicated(deps, vrg, claims.replicated))
  );
}

async function restore(
  deps: VrgReconcileContext,
  vrg: SimVrg,
): Promise<ClaimRestoreResult & { status?: { protectedPVCs: SimProtectedPvc[] } }> {
  const protectedPVCs = await restoreVolSyncClaims(deps, vrg);
  if (protectedPVCs === undefined) return restoreClaims(deps.context, vrg);
  return { kind: 'failed', message: 'not every PVC in rdSpec is restored', status: { protectedPVCs } };
}

/** Reconciles the claims that the storage replicates. */
async function reconcileReplicated(
  deps: VrgReconcileContext,
  vrg: SimVrg,
  selected: SelectedClaim[],
): Promise<VrgReconcileResult> {
  const { context } = deps;
  const flags = finalSyncFlags(deps, vrg);
  const problems: string[] = [];
  const failures: string[] = [];
  for (const one of selected) {
    const outcome = await reconcileClaim(deps, vrg, one);
    if (outcome.problem !== undefined) problems.push(outcome.problem);
    if (outcome.failure !== undefined) failures.push(outcome.failure);
  }
  const images = selected.flatMap(({ image }) => (image === undefined ? [] : [context.storage.get(image)]));
  const syncs = images.map((image) => image?.lastSync ?? undefined);
  const isReady = problems.length === 0;
  const settledMs = failures.length === 0 ? context.settings.now.vrgAgain : retryDelayOf(deps, vrg);
  const oldest =
    syncs.length > 0 && syncs.every((sync) => sync !== undefined) ? syncs.toSorted()[0] : undefined;
  return {
    conditions: [
      { type: 'ClusterDataReady', status: 'True', reason: 'Restored', message: 'Restored PVs and PVCs' },
      {
        type: 'KubeObjectsReady',
        status: 'True',
        reason: 'KubeObjectsRestored',
        message: 'No objects to restore',
      },
      isReady
        ? {
            type: 'DataReady',
            status: 'True',
            reason: selected.length === 0 ? 'Unused' : 'Ready',
            message: 'PVCs in the VolumeReplicationGroup are ready for use',
          }
        : { type: 'DataReady', status: 'False', reason: 'Progressing', message: problems.join('; ') },
      selected.length === 0
        ? {
            type: 'DataProtected',
            status: 'True',
            reason: 'Unused',
            message: 'No PVCs are protected using VolumeReplication',
          }
        : {
            type: 'DataProtected',
            status: 'False',
            reason: 'Replicating',
            message: 'PVCs in the VolumeReplicationGroup are replicating',
          },
      uploadCondition(vrg, failures),
      {
        type: 'NoClusterDataConflict',
        status: 'True',
        reason: 'NoConflictDetected',
        message: 'No PVC conflict detected',
      },
    ],
    status: {
      ...flags,
      state: isReady ? 'Primary' : 'Unknown',
      ...(selected.length > 0 && {
        protectedPVCs: selected.map((one) => buildProtectedPvc(context, vrg, one)),
      }),
      ...(oldest !== undefined && { lastGroupSyncTime: oldest, lastGroupSyncDuration: '0s' }),
      ...(oldest !== undefined && {
        lastGroupSyncBytes: images.reduce((sum, image) => sum + (image?.lastSyncBytes ?? 0), 0),
      }),
    },
    requeueMs: isReady && allFlagsDone(vrg, flags) ? settledMs : BUSY_MS,
  };
}

/** A test copy uploads nothing, so its condition stays False for as long as the test runs. */
function uploadCondition({ spec }: SimVrg, failures: string[]): VrgReconcileResult['conditions'][number] {
  const type = 'ClusterDataProtected';
  if (failures.length > 0)
    return { type, status: 'False', reason: 'UploadError', message: failures.join('; ') };
  return spec.dryRun === true
    ? { type, status: 'False', reason: 'Uploading', message: 'A test copy is not uploaded' }
    : { type, status: 'True', reason: 'Uploaded', message: 'Cluster data of all PVs are protected' };
}

const retainedStatus = ({ protectedPVCs, lastGroupSyncTime }: NonNullable<SimVrg['status']>) => ({
  ...(protectedPVCs !== undefined && { protectedPVCs }),
  ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
});

/** For replicated volumes, both flags complete immediately. They are reset only when the VRG becomes secondary. */
function finalSyncFlags(
  { context, delays }: VrgReconcileContext,
  vrg: SimVrg,
): { prepareForFinalSyncComplete: boolean; finalSyncComplete: boolean } {
  const { uid, generation } = vrg.metadata;
  const { prepareForFinalSync, runFinalSync } = vrg.spec;
  const { prepareDelay, finalSyncDelay } = context.settings.now;
  const isOver = (what: string, delay: number): boolean =>
    delays.remainingMs(`${what}/${uid}/${generation}`, delay) === 0;
  return {
    prepareForFinalSyncComplete:
      vrg.status?.prepareForFinalSyncComplete === true ||
      (prepareForFinalSync === true && isOver('prepare', prepareDelay)),
    finalSyncComplete:
      vrg.status?.finalSyncComplete === true || (runFinalSync === true && isOver('final', finalSyncDelay)),
  };
}

const allFlagsDone = (
  { spec }: SimVrg,
  flags: { prepareForFinalSyncComplete: boolean; finalSyncComplete: boolean },
): boolean =>
  (spec.prepareForFinalSync !== true || flags.prepareForFinalSyncComplete) &&
  (spec.runFinalSync !== true || flags.finalSyncComplete);

/** Promotes and protects a claim. A terminating claim is held for a final sync, or else unprotected. */
async function reconcileClaim(
  { context, delays }: VrgReconcileContext,
  vrg: SimVrg,
  selected: SelectedClaim,
): Promise<{ problem?: string; failure?: string }> {
  const { claim, image } = selected;
  const { name, uid, deletionTimestamp } = claim.metadata;
  const { prepareForFinalSync, runFinalSync, action, dryRun, async: regional } = vrg.spec;
  if (deletionTimestamp !== undefined && prepareForFinalSync !== true && runFinalSync !== true) {
    await unprotectClaim(context, vrg, selected);
    return { problem: `PVC ${name} is being deleted` };
  }
  if (image === undefined || claim.status?.phase !== 'Bound') return { problem: `PVC ${name} is not bound` };
  const remainingMs = delays.remainingMs(
    `promote/${uid}/${vrg.metadata.generation}`,
    context.storage.get(image)?.role === 'primary' ? 0 : context.settings.now.promoteDelay,
  );
  if (remainingMs > 0) return { problem: `PVC ${name} is being promoted` };
  const problem = await context.storage.promote(image, action === 'Failover' || dryRun === true);
  if (problem !== undefined) return { problem };
  if (regional !== undefined && dryRun !== true)
    await context.storage.mirror(image, parseInterval(regional.schedulingInterval));
  const failure = deletionTimestamp === undefined ? await protectClaim(context, vrg, selected) : undefined;
  return failure === undefined ? {} : { failure };
}

/** Builds a claim's entry in the VRG's status. */
export function buildProtectedPvc(
  { storage, cluster }: SimAgentContext,
  vrg: SimVrg,
  { claim, image }: SelectedClaim,
): SimProtectedPvc {
  const { name, namespace = '' } = claim.metadata;
  const { storageClassName } = claim.spec;
  const hasMode = storageClassName === MODE_CLASS;
  const lastSync = image === undefined ? undefined : storage.get(image)?.lastSync;
  return {
    name,
    namespace,
    protectedByVolSync: false,
    csiProvisioner: SIM_CSI_DRIVER,
    storageID: { id: vrg.spec.sync === undefined ? `storage-${cluster}` : 'storage-shared' },
    replicationID: { id: 'replication-simulated', ...(hasMode && { modes: ['Failover'] }) },
    ...(storageClassName !== undefined && { storageClassName }),
    conditions: [],
    ...(lastSync !== null && lastSync !== undefined && { lastSyncTime: lastSync }),
  };
}
