/** Keeps the claims of a StatefulSet whose retention policy would delete them, so that it can still be stopped. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FIELD_MANAGER } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { keyOf } from '../../../../../kube/client.js';
import { isConflict, isNotFound, KubeError } from '../../../../../kube/error.js';
import type { KubeObject } from '../../../../../kube/object.js';
import { isBound, listClaims, type Reader } from './claims.js';
import { readPolicy, type RetentionField } from './stateful-set.js';

/** Without `beforeEffect`, every write is a dry run. */
export type Writer = Reader & { beforeEffect?: (() => void) | undefined };

/** How long the StatefulSet controller gets to see a new policy and to release the claims. */
const RELEASE_WAIT_MS = 5_000;
const POLL_MS = 200;

/** @returns the object as it is stored, or `refused` if RBAC or admission rejects the patch */
export async function patchIfAllowed(
  object: KubeObject,
  patch: object,
  { kube, signal, beforeEffect }: Writer,
  kind: 'merge' | 'strategic' = 'merge',
): Promise<KubeObject | 'refused' | 'gone'> {
  beforeEffect?.();
  const options = { fieldManager: FIELD_MANAGER, dryRun: beforeEffect === undefined, signal };
  try {
    return await kube.patch(keyOf(object), patch, { kind, ...options });
  } catch (error) {
    if (isNotFound(error)) return 'gone';
    if (error instanceof KubeError && [400, 403, 422].includes(error.code)) return 'refused';
    throw error;
  }
}

/** @returns why the policy cannot be set, if so */
export async function setRetain(
  set: KubeObject,
  field: RetentionField,
  writer: Writer,
): Promise<string | undefined> {
  if (readPolicy(set, field) !== 'Delete') return undefined;
  const spec = { persistentVolumeClaimRetentionPolicy: { [field]: 'Retain' } };
  const stored = await patchIfAllowed(set, { metadata: { uid: set.metadata.uid }, spec }, writer);
  // A mutating webhook can put the policy back.
  return stored === 'gone' || (stored !== 'refused' && readPolicy(stored, field) !== 'Delete')
    ? undefined
    : `the account may not patch it to set persistentVolumeClaimRetentionPolicy.${field} to Retain`;
}

/**
 * Sets `whenDeleted` to Retain, and returns when the StatefulSet owns no bound claim. The garbage collector goes by
 * owner references, which the controller removes later, and only from the claims of pods that it gets to.
 *
 * @returns why a claim would still be deleted, if so
 */
export async function detachClaims(set: KubeObject, writer: Writer): Promise<string | undefined> {
  const refusal = await setRetain(set, 'whenDeleted', writer);
  if (refusal !== undefined || writer.beforeEffect === undefined) return refusal;
  const { kube, signal } = writer;
  const { namespace, uid } = set.metadata;
  const deadline = Date.now() + RELEASE_WAIT_MS;
  for (;;) {
    const isLate = Date.now() >= deadline;
    // Until it has seen the policy, the controller would put a reference back.
    const isObserved = hasObservedSpec(await kube.get(keyOf(set), { signal }));
    const claims = await listClaims(namespace, writer);
    if (claims === 'forbidden') return 'the account may not list its claims';
    const owned = claims.filter(
      (claim) => isBound(claim) && claim.metadata.ownerReferences?.some((owner) => owner.uid === uid),
    );
    if (isObserved || isLate) {
      const released = await Promise.all(owned.map((claim) => removeOwner(claim, uid, writer)));
      if (released.every((result) => result === 'released')) return undefined;
      if (isLate && released.includes('forbidden'))
        return 'it still owns a claim that the account may not patch';
    }
    await sleep(POLL_MS, undefined, { signal });
  }
}

const hasObservedSpec = (set: KubeObject | undefined): boolean =>
  set === undefined ||
  (isObject(set.status) && Number(set.status.observedGeneration) >= (set.metadata.generation ?? 0));

export async function removeOwner(
  claim: KubeObject,
  uid: string | undefined,
  writer: Writer,
): Promise<'released' | 'forbidden' | 'changed'> {
  const { resourceVersion, ownerReferences = [] } = claim.metadata;
  const metadata = { resourceVersion, ownerReferences: ownerReferences.filter((one) => one.uid !== uid) };
  try {
    return (await patchIfAllowed(claim, { metadata }, writer)) === 'refused' ? 'forbidden' : 'released';
  } catch (error) {
    if (isConflict(error)) return 'changed';
    throw error;
  }
}
