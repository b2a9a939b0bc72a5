/** What both roles of a simulated VRG need for VolSync claims (vrg_volsync.go, volsync/vshandler.go). */
import type { SimAgentContext } from '../agent.js';
import { removeStorageFinalizer } from '../claims.js';
import { SIM_KINDS, type SimClaim, type SimVolSyncEntry, type SimVrg } from '../kinds.js';
import type { ClaimName } from './mover.js';
import { listSelectedClaims, setRetained, withVolume, type SelectedClaim } from '../vrg/protect.js';
import type { VrgReconcileResult } from '../vrg/reconcile.js';

export const VOLSYNC_FINALIZER = 'volumereplicationgroups.ramendr.openshift.io/pvc-volsync-protection';
export const VOLSYNC_BUSY_MS = 250;
const DO_NOT_DELETE = 'drplacementcontrol.ramendr.openshift.io/do-not-delete-pvc';

export const hasSubmariner = ({ metadata }: SimVrg): boolean =>
  metadata.annotations?.['drplacementcontrol.ramendr.openshift.io/is-submariner-enabled'] !== 'false';

export const readVolSyncKey = ({ operator }: SimAgentContext, { metadata }: SimVrg): string | undefined =>
  operator.readSecret(metadata.namespace, `${metadata.name}-vs-secret`, 'psk.txt');

export const claimNameOf = ({ namespace = '', name }: { namespace?: string; name: string }): ClaimName => ({
  namespace,
  name,
});

export const isSameClaim = (a: ClaimName, b: { namespace?: string; name: string }): boolean =>
  a.namespace === b.namespace && a.name === b.name;

export const findEntry = (
  entries: SimVolSyncEntry[] | undefined,
  claim: ClaimName,
): SimVolSyncEntry | undefined => entries?.find(({ protectedPVC }) => isSameClaim(claim, protectedPVC));

export const isHeld = ({ metadata }: SimClaim): boolean =>
  metadata.finalizers?.includes(VOLSYNC_FINALIZER) === true;

export async function findClaim(
  context: SimAgentContext,
  name: ClaimName,
): Promise<SelectedClaim | undefined> {
  const claim = await context.own.get<SimClaim>({ ...SIM_KINDS.claim, ...claimNameOf(name) });
  return claim && withVolume(context, claim);
}

/** Adds the finalizer to a claim and retains its volume. */
export async function holdClaim(context: SimAgentContext, { claim, volume }: SelectedClaim): Promise<void> {
  const { resourceVersion, finalizers = [] } = claim.metadata;
  if (!isHeld(claim))
    await context.own.patch(
      { ...SIM_KINDS.claim, ...claimNameOf(claim.metadata) },
      { metadata: { resourceVersion, finalizers: [...finalizers, VOLSYNC_FINALIZER] } },
      { kind: 'merge' },
    );
  if (volume !== undefined) await setRetained(context, volume, true);
}

/** Lets a claim be deleted together with its data. */
export async function dropClaim(context: SimAgentContext, { claim, volume }: SelectedClaim): Promise<void> {
  if (volume !== undefined) await setRetained(context, volume, false);
  await removeStorageFinalizer(context.own, claim, VOLSYNC_FINALIZER, SIM_KINDS.claim);
}

/** Deletes a claim and its data. */
export async function deleteClaim(context: SimAgentContext, name: ClaimName): Promise<void> {
  const found = await findClaim(context, name);
  if (found === undefined) return;
  if (found.volume !== undefined) await setRetained(context, found.volume, false);
  await context.own.delete({ ...SIM_KINDS.claim, ...claimNameOf(name) });
  await removeStorageFinalizer(context.own, found.claim, VOLSYNC_FINALIZER, SIM_KINDS.claim);
}

/**
 * Ends the VolSync protection of a deleted VRG. A secondary also deletes its destination claims. As in Ramen v0.1.0
 * (`disownPVCs`), a primary's claims are deleted with their ReplicationSources unless the VRG is annotated.
 */
export async function finalizeVolSync(context: SimAgentContext, vrg: SimVrg): Promise<void> {
  for (const destination of context.mover.listOwnedBy(vrg.metadata.uid)) context.mover.remove(destination);
  if (vrg.spec.replicationState === 'secondary')
    for (const { protectedPVC } of vrg.spec.volSync?.rdSpec ?? [])
      if (protectedPVC.namespace !== undefined) await deleteClaim(context, claimNameOf(protectedPVC));
  const isOwner =
    vrg.spec.replicationState === 'primary' && vrg.metadata.annotations?.[DO_NOT_DELETE] !== 'true';
  for (const one of await listSelectedClaims(context, vrg))
    if (isHeld(one.claim))
      await (isOwner ? deleteClaim(context, claimNameOf(one.claim.metadata)) : dropClaim(context, one));
}

/** Combines the conditions of both methods. An error comes first, then VolSync's problem, then the method in use. */
export function mergeConditions(
  replicated: VrgReconcileResult['conditions'],
  volSync: VrgReconcileResult['conditions'],
): VrgReconcileResult['conditions'] {
  return replicated.map((condition) => {
    const other = volSync.find(({ type }) => type === condition.type);
    if (other === undefined || condition.reason.endsWith('Error')) return condition;
    return other.status === 'False' || condition.reason === 'Unused' ? other : condition;
  });
}
