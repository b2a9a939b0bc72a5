/**
 * Keeps the claims of a StatefulSet that is scaled down, whatever becomes of its retention policy (S16.2). While a
 * condemned pod exists, `whenScaled: Delete` makes it the owner of its claims, and on a dead node that can be for days.
 * The garbage collector spares an object that has another owner, and the StatefulSet controller leaves other owners in
 * place. A held claim is its own owner, because any other owner would take it along when that is deleted.
 */
import { KubeError } from '../../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { CLAIM, isBound, listClaims, listOtherOwners, type ClaimName } from './claims.js';
import { patchIfAllowed, removeOwner, type Writer } from './retention.js';
import { findOrdinal, isStatefulSet, listClaimPrefixes, usesOrdinal } from './stateful-set.js';

const isHeld = ({ metadata }: KubeObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid) === true;

/** @returns false if a permission is missing */
export async function holdClaims(
  set: KubeObject,
  names: readonly ClaimName[],
  writer: Writer,
): Promise<boolean> {
  const claims = await listClaims(set.metadata.namespace, writer);
  if (claims === 'forbidden') return false;
  const wanted = new Set(names.map(({ name }) => name));
  for (const claim of claims.filter((one) => wanted.has(one.metadata.name) && isBound(one) && !isHeld(one))) {
    const { name, uid } = claim.metadata;
    const patch = { metadata: { uid, ownerReferences: [{ ...CLAIM, name, uid }] } };
    if ((await patchIfAllowed(claim, patch, writer, 'strategic')) === 'refused') return false;
  }
  return true;
}

/**
 * Returns the claims that a StatefulSet uses again to its policy. A hold that stays loses nothing, so a failed request
 * must not fail the step that has started the StatefulSet.
 */
export async function releaseClaims(key: ObjectKey, writer: Writer): Promise<void> {
  if (!isStatefulSet(key)) return;
  try {
    const set = await writer.kube.get(key, { signal: writer.signal });
    if (set === undefined || listClaimPrefixes(set).length === 0) return;
    const claims = await listClaims(key.namespace, writer);
    for (const claim of claims === 'forbidden' ? [] : claims.filter(isHeld)) {
      const ordinal = findOrdinal(set, claim);
      const isCondemned = listOtherOwners(claim).some(({ kind }) => kind === 'Pod');
      if (ordinal !== undefined && usesOrdinal(set, ordinal) && !isCondemned)
        await removeOwner(claim, claim.metadata.uid, writer);
    }
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
  }
}
