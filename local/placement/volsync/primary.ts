/** The VolSync claims of a simulated primary VRG: restore, scheduled syncs and the final sync. */
import { findSimCondition, setSimCondition, type SimProtectedPvc, type SimVrg } from '../kinds.js';
import type { ClaimName } from './mover.js';
import type { SelectedClaim } from '../vrg/protect.js';
import {
  claimNameOf,
  deleteClaim,
  dropClaim,
  findClaim,
  findEntry,
  hasSubmariner,
  holdClaim,
  isHeld,
  isSameClaim,
  mergeConditions,
  readVolSyncKey,
  VOLSYNC_BUSY_MS,
} from './volsync.js';
import {
  hasTrueCondition,
  parseInterval,
  type VrgReconcileContext,
  type VrgReconcileResult,
} from '../vrg/reconcile.js';

const RESTORED = 'PVsRestored';
const SOURCE = 'ReplicationSourceSetup';
const VOLSYNC_ENTRY = { protectedByVolSync: true, storageID: { id: '' }, replicationID: { id: '' } };
/** The longest wait before a claim that has never synced is tried again. */
const FIRST_SYNC_RETRY_MS = 1000;

/**
 * Restores exactly the claims in `rdSpec`.
 *
 * @returns every claim's entry for the status if one could not be restored, or undefined on success
 */
export async function restoreVolSyncClaims(
  deps: VrgReconcileContext,
  vrg: SimVrg,
): Promise<SimProtectedPvc[] | undefined> {
  const entries: SimProtectedPvc[] = [];
  let hasFailed = false;
  for (const { protectedPVC } of vrg.spec.volSync?.rdSpec ?? []) {
    const name = claimNameOf(protectedPVC);
    const problem = await restoreClaim(deps, vrg, name);
    hasFailed ||= problem !== undefined;
    const before = vrg.status?.protectedPVCs?.find((one) => isSameClaim(name, one));
    const conditions = setSimCondition(before?.conditions ?? [], {
      type: RESTORED,
      status: problem === undefined ? 'True' : 'False',
      reason: problem === undefined ? 'Restored' : 'Error',
      message: problem ?? 'PVC restored',
      observedGeneration: vrg.metadata.generation,
    });
    entries.push({ ...VOLSYNC_ENTRY, ...protectedPVC, ...name, conditions });
  }
  return hasFailed ? entries : undefined;
}

/** A failover rolls the claim back to its snapshot, and a relocate uses it as it is. @returns the error message */
async function restoreClaim(
  { context, usage }: VrgReconcileContext,
  { spec }: SimVrg,
  name: ClaimName,
): Promise<string | undefined> {
  const image = (await findClaim(context, name))?.image;
  const destination = context.mover.get(name);
  // A hub can recognize this case only by Ramen's text.
  if (destination?.snapshot === undefined)
    return `unable to find LatestImage from ReplicationDestination ${name.name}`;
  if (image === undefined) return `PVC ${name.name} does not exist`;
  if (usage.inUse(name.namespace, name.name)) return `PVC ${name.name} is in use`;
  context.mover.pause(destination);
  if (spec.action === 'Failover')
    await context.storage.overwrite(image, Buffer.from(destination.snapshot.content));
  return undefined;
}

interface SourceProgress {
  /** Absent once the claim is no longer protected. */
  entry?: SimProtectedPvc;
  isPrepared: boolean;
  isFinal: boolean;
}

/** Syncs the VolSync claims, and adds their state to the result for the replicated claims. */
export async function addVolSyncSources(
  deps: VrgReconcileContext,
  vrg: SimVrg,
  claims: SelectedClaim[],
  base: VrgReconcileResult,
): Promise<VrgReconcileResult> {
  const { mover } = deps.context;
  // Until the restore is recorded it may have to be repeated, which needs the snapshots.
  if (hasTrueCondition(vrg, 'ClusterDataReady', 'Restored'))
    for (const destination of mover.listOwnedBy(vrg.metadata.uid)) mover.remove(destination);
  const isFinalDue = vrg.spec.runFinalSync === true && base.status.finalSyncComplete === true;
  const progress: SourceProgress[] = [];
  for (const one of claims) progress.push(await reconcileSource(deps, vrg, one, isFinalDue));
  // A claim that its final sync has deleted stays in the status.
  const deleted = (isFlagged(vrg) ? (vrg.status?.protectedPVCs ?? []) : []).filter(
    (entry) => entry.protectedByVolSync && !claims.some(({ claim }) => isSameClaim(entry, claim.metadata)),
  );
  const entries = [...progress.flatMap(({ entry }) => entry ?? []), ...deleted];
  if (entries.length === 0) return base;
  const conditions = mergeConditions(base.conditions, buildConditions(entries));
  const isReady = conditions.some(({ type, status }) => type === 'DataReady' && status === 'True');
  const protectedPVCs = [...(base.status.protectedPVCs ?? []), ...entries];
  const times = protectedPVCs.map(({ lastSyncTime }) => lastSyncTime);
  const oldest = times.includes(undefined) ? undefined : times.toSorted()[0];
  const isBusy = !isReady || oldest === undefined || isFlagged(vrg);
  return {
    conditions,
    status: {
      ...base.status,
      state: isReady ? 'Primary' : 'Unknown',
      protectedPVCs,
      prepareForFinalSyncComplete:
        base.status.prepareForFinalSyncComplete === true && progress.every(({ isPrepared }) => isPrepared),
      finalSyncComplete: isFinalDue && progress.every(({ isFinal }) => isFinal),
      lastGroupSyncTime: oldest,
      lastGroupSyncDuration: oldest === undefined ? undefined : '0s',
    },
    requeueMs: Math.min(base.requeueMs, isBusy ? VOLSYNC_BUSY_MS : syncIntervalOf(deps, vrg)),
  };
}

const isFlagged = ({ spec }: SimVrg): boolean =>
  spec.prepareForFinalSync === true || spec.runFinalSync === true;

const syncIntervalOf = ({ context }: VrgReconcileContext, { spec }: SimVrg): number =>
  Math.max(parseInterval(spec.async?.schedulingInterval) * context.settings.now.timeScale, VOLSYNC_BUSY_MS);

async function reconcileSource(
  deps: VrgReconcileContext,
  vrg: SimVrg,
  selected: SelectedClaim,
  isFinalDue: boolean,
): Promise<SourceProgress> {
  const { context, usage } = deps;
  const { claim, image } = selected;
  const name = claimNameOf(claim.metadata);
  const isTerminating = claim.metadata.deletionTimestamp !== undefined;
  if (isTerminating && !isFlagged(vrg)) {
    await dropClaim(context, selected);
    return { isPrepared: true, isFinal: false };
  }
  const entry = buildEntry(vrg, selected);
  // Only a complete final sync removes the finalizer under a flag.
  if (isTerminating && !isHeld(claim)) return { entry, isPrepared: true, isFinal: true };
  if (image === undefined) return { entry, isPrepared: false, isFinal: false };
  await holdClaim(context, selected);
  const address = hasSubmariner(vrg)
    ? undefined
    : findEntry(vrg.spec.volSync?.rsSpec, name)?.rsyncTLS?.address;
  const isPrepared = hasSubmariner(vrg) || address !== undefined;
  const key = readVolSyncKey(context, vrg);
  if (!isPrepared || key === undefined) return { entry, isPrepared, isFinal: false };
  const everyMs = Math.min(syncIntervalOf(deps, vrg), entry.lastSyncTime ? Infinity : FIRST_SYNC_RETRY_MS);
  // Either flag stops the schedule.
  const isDue = isFlagged(vrg)
    ? isFinalDue && !usage.inUse(name.namespace, name.name)
    : context.mover.takeTurn(image, everyMs);
  const syncedAt = isDue ? await context.mover.send(name, image, key, address) : undefined;
  const isFinal = isFinalDue && syncedAt !== undefined;
  if (isFinal) await deleteClaim(context, name);
  const conditions = setSimCondition(entry.conditions, {
    type: SOURCE,
    status: 'True',
    reason: 'SourceInitialized',
    message: 'Ready',
    observedGeneration: vrg.metadata.generation,
  });
  const synced = syncedAt === undefined ? {} : { lastSyncTime: syncedAt, lastSyncDuration: '0s' };
  return { entry: { ...entry, conditions, ...synced }, isPrepared, isFinal };
}

/** Builds a claim's entry in the status, with the conditions and the sync time that it had before. */
function buildEntry(vrg: SimVrg, { claim: { metadata, spec } }: SelectedClaim): SimProtectedPvc {
  const name = claimNameOf(metadata);
  const before = vrg.status?.protectedPVCs?.find((one) => one.protectedByVolSync && isSameClaim(name, one));
  const isJustRestored =
    !hasTrueCondition(vrg, 'ClusterDataReady', 'Restored') &&
    findEntry(vrg.spec.volSync?.rdSpec, name) !== undefined;
  const restored = { type: RESTORED, status: 'True', reason: 'Restored', message: 'PVC restored' } as const;
  return {
    ...before,
    ...name,
    ...VOLSYNC_ENTRY,
    storageClassName: spec.storageClassName,
    labels: metadata.labels,
    accessModes: spec['accessModes'],
    resources: spec['resources'],
    volumeMode: spec['volumeMode'],
    conditions: isJustRestored
      ? setSimCondition([], { ...restored, observedGeneration: vrg.metadata.generation })
      : (before?.conditions ?? []),
  };
}

function buildConditions(entries: SimProtectedPvc[]): VrgReconcileResult['conditions'] {
  const allHave = (type: string): boolean =>
    entries.every(({ conditions }) => findSimCondition(conditions, type)?.status === 'True');
  const isProtected = entries.every(({ lastSyncTime }) => lastSyncTime !== undefined);
  const report = (type: string, isTrue: boolean, reason: string, state: string) => ({
    type,
    status: isTrue ? ('True' as const) : ('False' as const),
    reason: isTrue ? reason : 'Progressing',
    message: `${isTrue ? 'All' : 'Not all'} VolSync PVCs are ${state}`,
  });
  return [
    report('DataReady', allHave(RESTORED) || allHave(SOURCE), 'Ready', 'ready'),
    report('DataProtected', isProtected, 'DataProtected', 'protected'),
    report('ClusterDataProtected', isProtected, 'DataProtected', 'protected'),
  ];
}
