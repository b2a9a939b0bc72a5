import type { Surroundings } from './agent.js';
import { DRIVER } from './claims.js';
import type { ProtectedPvc, Vrg } from './kinds.js';
import { protect, restore, selectedBy, unprotect, type Selected } from './protect.js';
import { saidBefore, type Finding, type Looking } from './look.js';

const UNIT_MS: Record<string, number> = { m: 60_000, h: 3_600_000, d: 86_400_000 };
const BUSY_MS = 100;
/** Claims of this storage class require a maintenance mode during a failover. */
const MODE_CLASS = 'regional-mode';

/** Converts an interval such as `5m` to milliseconds. */
const intervalOf = (text = '5m'): number =>
  Number.parseInt(text, 10) * (UNIT_MS[text.at(-1) ?? 'm'] ?? 60_000);

/** Reconciles a VRG whose desired state is primary. */
export async function lookAsPrimary(looking: Looking, vrg: Vrg): Promise<Finding> {
  const { at, delays } = looking;
  const { uid, generation } = vrg.metadata;
  const before = vrg.status ?? {};
  const flags = flagsOf(looking, vrg);
  // Restore only once for as long as the VRG stays primary.
  if (!saidBefore(vrg, 'ClusterDataReady', 'Restored')) {
    const left = delays.left(`restore/${uid}/${generation}`, at.knobs.now.restoreDelay);
    const restored = left > 0 ? undefined : await restore(at, vrg);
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
        status: { ...kept(before), ...flags, state: 'Unknown' },
        again: left > 0 ? left : BUSY_MS * 5,
      };
    }
  }
  const selected = await selectedBy(at, vrg);
  const problems: string[] = [];
  const failures: string[] = [];
  for (const one of selected) {
    const outcome = await lookAtClaim(looking, vrg, one);
    if (outcome.problem !== undefined) problems.push(outcome.problem);
    if (outcome.failure !== undefined) failures.push(outcome.failure);
  }
  const images = selected.flatMap(({ image }) => (image === undefined ? [] : [at.storage.get(image)]));
  const syncs = images.map((image) => image?.lastSync ?? undefined);
  const isReady = problems.length === 0;
  const oldest =
    syncs.length > 0 && syncs.every((sync) => sync !== undefined) ? syncs.toSorted()[0] : undefined;
  return {
    conditions: [
      { type: 'ClusterDataReady', status: 'True', reason: 'Restored', message: 'Restored PVs and PVCs' },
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
      failures.length === 0
        ? {
            type: 'ClusterDataProtected',
            status: 'True',
            reason: 'Uploaded',
            message: 'Cluster data of all PVs are protected',
          }
        : {
            type: 'ClusterDataProtected',
            status: 'False',
            reason: 'UploadError',
            message: failures.join('; '),
          },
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
      protectedPVCs: selected.map((one) => protectedPvc(at, vrg, one)),
      ...(oldest !== undefined && { lastGroupSyncTime: oldest, lastGroupSyncDuration: '0s' }),
      ...(oldest !== undefined && {
        lastGroupSyncBytes: images.reduce((sum, image) => sum + (image?.lastSyncBytes ?? 0), 0),
      }),
    },
    again: isReady && failures.length === 0 && allFlagsDone(vrg, flags) ? at.knobs.now.vrgAgain : BUSY_MS,
  };
}

const kept = ({ protectedPVCs, lastGroupSyncTime }: NonNullable<Vrg['status']>) => ({
  ...(protectedPVCs !== undefined && { protectedPVCs }),
  ...(lastGroupSyncTime !== undefined && { lastGroupSyncTime }),
});

/** For replicated volumes, both flags complete immediately. They are reset only when the VRG becomes secondary. */
function flagsOf(
  { at, delays }: Looking,
  vrg: Vrg,
): { prepareForFinalSyncComplete: boolean; finalSyncComplete: boolean } {
  const { uid, generation } = vrg.metadata;
  const { prepareForFinalSync, runFinalSync } = vrg.spec;
  const { prepareDelay, finalSyncDelay } = at.knobs.now;
  const isOver = (what: string, delay: number): boolean =>
    delays.left(`${what}/${uid}/${generation}`, delay) === 0;
  return {
    prepareForFinalSyncComplete:
      vrg.status?.prepareForFinalSyncComplete === true ||
      (prepareForFinalSync === true && isOver('prepare', prepareDelay)),
    finalSyncComplete:
      vrg.status?.finalSyncComplete === true || (runFinalSync === true && isOver('final', finalSyncDelay)),
  };
}

const allFlagsDone = (
  { spec }: Vrg,
  flags: { prepareForFinalSyncComplete: boolean; finalSyncComplete: boolean },
): boolean =>
  (spec.prepareForFinalSync !== true || flags.prepareForFinalSyncComplete) &&
  (spec.runFinalSync !== true || flags.finalSyncComplete);

/** Promotes and protects a claim. A terminating claim is held for a final sync, or else unprotected. */
async function lookAtClaim(
  { at, delays }: Looking,
  vrg: Vrg,
  selected: Selected,
): Promise<{ problem?: string; failure?: string }> {
  const { claim, image } = selected;
  const { name, uid, deletionTimestamp } = claim.metadata;
  const { prepareForFinalSync, runFinalSync, action, dryRun, async: regional } = vrg.spec;
  if (deletionTimestamp !== undefined && prepareForFinalSync !== true && runFinalSync !== true) {
    await unprotect(at, vrg, selected);
    return { problem: `PVC ${name} is being deleted` };
  }
  if (image === undefined || claim.status?.phase !== 'Bound') return { problem: `PVC ${name} is not bound` };
  const left = delays.left(
    `promote/${uid}/${vrg.metadata.generation}`,
    at.storage.get(image)?.role === 'primary' ? 0 : at.knobs.now.promoteDelay,
  );
  if (left > 0) return { problem: `PVC ${name} is being promoted` };
  const problem = await at.storage.promote(image, action === 'Failover' || dryRun === true);
  if (problem !== undefined) return { problem };
  if (regional !== undefined && dryRun !== true)
    await at.storage.mirror(image, intervalOf(regional.schedulingInterval));
  const failure = deletionTimestamp === undefined ? await protect(at, vrg, selected) : undefined;
  return failure === undefined ? {} : { failure };
}

/** Builds a claim's entry in the VRG's status. */
export function protectedPvc(
  { storage, cluster }: Surroundings,
  vrg: Vrg,
  { claim, image }: Selected,
): ProtectedPvc {
  const { name, namespace = '' } = claim.metadata;
  const { storageClassName } = claim.spec;
  const hasMode = storageClassName === MODE_CLASS;
  const lastSync = image === undefined ? undefined : storage.get(image)?.lastSync;
  return {
    name,
    namespace,
    protectedByVolSync: false,
    csiProvisioner: DRIVER,
    storageID: { id: vrg.spec.sync === undefined ? `storage-${cluster}` : 'storage-shared' },
    replicationID: { id: 'replication-simulated', ...(hasMode && { modes: ['Failover'] }) },
    ...(storageClassName !== undefined && { storageClassName }),
    conditions: [],
    ...(lastSync !== null && lastSync !== undefined && { lastSyncTime: lastSync }),
  };
}
