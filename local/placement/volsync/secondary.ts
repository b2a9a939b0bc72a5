/** The VolSync claims of a simulated secondary VRG: one destination for each entry of `rdSpec`. */
import type { SimAgentContext } from '../agent.js';
import { removeStorageFinalizer } from '../claims.js';
import { SIM_APPLICATION_OWNER_LABEL } from '../gitops.js';
import { SIM_KINDS, type SimVolSyncEntry, type SimVrg } from '../kinds.js';
import type { SelectedClaim } from '../vrg/protect.js';
import {
  claimNameOf,
  deleteClaim,
  findClaim,
  findEntry,
  hasSubmariner,
  holdClaim,
  isHeld,
  mergeConditions,
  readVolSyncKey,
  VOLSYNC_BUSY_MS,
  VOLSYNC_FINALIZER,
} from './volsync.js';
import type { VrgReconcileContext, VrgReconcileResult } from '../vrg/reconcile.js';

const IN_USE = {
  type: 'DataReady',
  status: 'False',
  reason: 'Progressing',
  message: 'A VolSync PVC is in use',
} as const;
const CONFLICT = {
  type: 'NoClusterDataConflict',
  status: 'False',
  reason: 'ClusterDataConflictSecondary',
  message: 'A selected PVC is not a replication destination',
} as const;

/**
 * Reconciles the destinations, and adds their state to the result for the replicated claims. Demotion sends nothing,
 * and DataProtected does not depend on any sync.
 */
export async function addVolSyncDestinations(
  deps: VrgReconcileContext,
  vrg: SimVrg,
  claims: SelectedClaim[],
  base: VrgReconcileResult,
): Promise<VrgReconcileResult> {
  const { context, usage } = deps;
  const { mover } = context;
  const rdSpec = vrg.spec.volSync?.rdSpec ?? [];
  const idle = claims.filter(
    ({ claim: { metadata } }) => !usage.inUse(metadata.namespace ?? '', metadata.name),
  );
  for (const one of idle) await releaseIfDeleted(context, one);
  for (const destination of mover.listOwnedBy(vrg.metadata.uid)) {
    if (findEntry(rdSpec, destination) !== undefined) continue;
    await deleteClaim(context, destination);
    mover.remove(destination);
  }
  const open: SimVolSyncEntry[] = [];
  for (const entry of rdSpec) if (await openDestination(deps, vrg, entry)) open.push(entry);
  const rdInfo = open.map(({ protectedPVC }) => ({
    protectedPVC: claimNameOf(protectedPVC),
    rsyncTLS: { address: mover.addressOf(claimNameOf(protectedPVC)) },
  }));
  const isInUse = idle.length < claims.length;
  const hasConflict = claims.some(
    ({ claim }) => findEntry(rdSpec, claimNameOf(claim.metadata)) === undefined,
  );
  const problems = [...(isInUse ? [IN_USE] : []), ...(hasConflict ? [CONFLICT] : [])];
  const isBusy = problems.length > 0 || open.length < rdSpec.length;
  return {
    conditions: mergeConditions(base.conditions, problems),
    status: {
      ...base.status,
      ...(isInUse && { state: 'Unknown' }),
      ...(!hasSubmariner(vrg) && rdInfo.length > 0 && { rdInfo }),
    },
    requeueMs: isBusy ? Math.min(base.requeueMs, VOLSYNC_BUSY_MS) : base.requeueMs,
  };
}

/** Lets a deleted claim go but keeps its volume, which the destination claim of the same name binds again. */
async function releaseIfDeleted({ own }: SimAgentContext, { claim, volume }: SelectedClaim): Promise<void> {
  if (claim.metadata.deletionTimestamp === undefined || !isHeld(claim)) return;
  if (volume !== undefined)
    await own.patch(
      { ...SIM_KINDS.volume, name: volume.metadata.name },
      { spec: { claimRef: { uid: null, resourceVersion: null } } },
      { kind: 'merge' },
    );
  await removeStorageFinalizer(own, claim, VOLSYNC_FINALIZER, SIM_KINDS.claim);
}

/** Creates the entry's claim if it is missing. @returns whether its destination accepts syncs */
async function openDestination(
  { context, usage }: VrgReconcileContext,
  vrg: SimVrg,
  { protectedPVC }: SimVolSyncEntry,
): Promise<boolean> {
  const { protectedByVolSync, storageClassName, accessModes, resources, volumeMode } = protectedPVC;
  const key = readVolSyncKey(context, vrg);
  if (key === undefined || protectedByVolSync !== true) return false;
  const name = claimNameOf(protectedPVC);
  const found = await findClaim(context, name);
  if (found === undefined) {
    // The claim belongs to no application until one is deployed here.
    const { [SIM_APPLICATION_OWNER_LABEL]: _, ...labels } = protectedPVC.labels ?? {};
    const spec = { storageClassName, accessModes, resources, volumeMode };
    await context.own.create({ ...SIM_KINDS.claim, metadata: { ...name, labels }, spec });
    return false;
  }
  const { claim, image } = found;
  if (image === undefined || claim.status?.phase !== 'Bound') return false;
  if (claim.metadata.deletionTimestamp !== undefined || usage.inUse(name.namespace, name.name)) return false;
  await holdClaim(context, found);
  context.mover.open(name, vrg.metadata.uid ?? '', image, key);
  return true;
}
