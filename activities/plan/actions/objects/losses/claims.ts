/** Finds the bound claims that a deletion would take with it. It only reads. */
import { GROUP } from '../../../../../api/core/group.js';
import { isObject } from '../../../../../api/core/json.js';
import { isCrd, isNamespace } from '../../../../../api/plan/undo/contents.js';
import { isRequestKind } from '../../../../../api/plan/undo/job-work.js';
import type { KubeClient } from '../../../../../kube/client.js';
import { isForbidden } from '../../../../../kube/error.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { listPages } from '../../../../../kube/pages.js';
import { getObjectIfServed } from '../../../objects/objects.js';
import { isControlPlane } from './edits.js';
import { deletesClaimsWithSet, findOrdinal, isStatefulSet } from './stateful-set.js';

export const CLAIM = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' } as const;

/** Ends a cycle of owner references. */
const MAX_OWNERS = 5;

export interface ClaimName {
  namespace?: string | undefined;
  name: string;
}

export interface Reader {
  kube: KubeClient;
  signal: AbortSignal;
}

interface ClaimSearch extends Reader {
  isDrills?: (object: KubeObject) => boolean;
  claimLists?: Map<string | undefined, KubeObject[] | 'forbidden'>;
}

type Typed = Pick<KubeObject, 'apiVersion' | 'kind'>;

export const isClaim = ({ apiVersion, kind }: Typed): boolean =>
  apiVersion === CLAIM.apiVersion && kind === CLAIM.kind;

export const isBound = ({ status }: KubeObject): boolean => isObject(status) && status.phase === 'Bound';

/** Leaves out the reference with which a claim is held. */
export const listOtherOwners = ({
  metadata,
}: KubeObject): NonNullable<KubeObject['metadata']['ownerReferences']> =>
  (metadata.ownerReferences ?? []).filter(({ uid }) => uid !== metadata.uid);

export const groupOf = ({ apiVersion = '' }: Typed): string => apiVersion.split('/').at(-2) ?? '';

/**
 * A pod's own claims are ephemeral, a request such as a Velero Restore does not own what it makes, and the volumes of
 * Clusternet's and Drover's kinds are in other clusters.
 */
export const ownsNoClaims = (type: Typed): boolean =>
  type.kind === 'Pod' ||
  (isRequestKind(type) && type.kind !== 'Job') ||
  groupOf(type) === GROUP ||
  groupOf(type).endsWith('.clusternet.io');

/** The kinds for which Kubernetes or an operator deletes claims. Any other owns one only if a user has arranged that. */
export const usuallyOwnsClaims = (type: Typed): boolean =>
  isNamespace(type) || isCrd(type) || isStatefulSet(type) || isOperatorKind(type);

/** A custom resource for which an operator may run pods in the same cluster. */
export const isOperatorKind = (type: Typed): boolean =>
  groupOf(type).includes('.') && !groupOf(type).endsWith('.k8s.io') && !ownsNoClaims(type);

export async function listClaims(
  namespace: string | undefined,
  { kube, signal }: Reader,
): Promise<KubeObject[] | 'forbidden'> {
  const claims: KubeObject[] = [];
  try {
    for await (const { items } of listPages<KubeObject>(kube, CLAIM, { namespace, signal }))
      claims.push(...items.map((item) => ({ ...item, ...CLAIM })));
    return claims;
  } catch (error) {
    if (isForbidden(error)) return 'forbidden';
    throw error;
  }
}

export const readIfAllowed = (
  key: ObjectKey,
  { kube, signal }: Reader,
): Promise<KubeObject | 'forbidden' | undefined> =>
  getObjectIfServed(kube, key, signal).catch((error: unknown) => {
    if (isForbidden(error)) return 'forbidden' as const;
    throw error;
  });

/** @returns `unseen` if the object may well own claims, and the account may not read them */
export async function findDoomedClaims(
  object: KubeObject,
  search: ClaimSearch,
): Promise<ClaimName[] | 'unseen'> {
  const isOfDrill = search.isDrills?.(object) === true;
  if (isClaim(object)) return isBound(object) && !isOfDrill ? [object.metadata] : [];
  if (object.kind === 'PersistentVolume') return findClaimOfVolume(object, search);
  if (ownsNoClaims(object)) return [];
  const namespace = isNamespace(object) ? object.metadata.name : object.metadata.namespace;
  const claims = search.claimLists?.get(namespace) ?? (await listClaims(namespace, search));
  search.claimLists?.set(namespace, claims);
  const mustSee = isStatefulSet(object)
    ? deletesClaimsWithSet(object)
    : usuallyOwnsClaims(object) && !isOfDrill && (namespace !== undefined || isCrd(object));
  if (claims === 'forbidden') return mustSee ? 'unseen' : [];
  const doomed: ClaimName[] = [];
  for (const claim of claims.filter(hasLastingData)) {
    if (search.isDrills?.(claim) === true || (isOfDrill && isCreatedAfter(claim, object))) continue;
    // The controller adds its owner reference only some time after the policy has been set.
    const isPromised = deletesClaimsWithSet(object) && findOrdinal(object, claim) !== undefined;
    const goes = isNamespace(object) || isPromised || (await isCollectedWith(claim, object, search));
    if (goes === 'unseen' && mustSee) return 'unseen';
    if (goes === true) doomed.push(claim.metadata);
  }
  return doomed;
}

function hasLastingData(claim: KubeObject): boolean {
  const { name, deletionTimestamp, ownerReferences = [] } = claim.metadata;
  const isEphemeral = ownerReferences.some((one) => one.kind === 'Pod' && name.startsWith(`${one.name}-`));
  return isBound(claim) && deletionTimestamp === undefined && !isEphemeral;
}

/** Timestamps have whole seconds. Within one, a StatefulSet has caused only what the control plane has created. */
export function isCreatedAfter({ metadata }: KubeObject, cause: KubeObject): boolean {
  const [time = '', since = ''] = [metadata.creationTimestamp, cause.metadata.creationTimestamp];
  if (time !== since || !isStatefulSet(cause)) return time >= since;
  return (metadata.managedFields ?? []).some(({ manager, fieldsV1 }) => {
    const spec = fieldsV1?.['f:spec'];
    return isControlPlane(manager) && isObject(spec) && 'f:accessModes' in spec;
  });
}

async function findClaimOfVolume(volume: KubeObject, reader: Reader): Promise<ClaimName[]> {
  const { claimRef } = volume.spec as { claimRef?: ClaimName };
  if (claimRef === undefined || !isBound(volume)) return [];
  const { namespace, name } = claimRef;
  // The volume's phase lags behind the deletion of its claim.
  const claim = await readIfAllowed({ ...CLAIM, namespace, name }, reader);
  return claim === undefined ? [] : [{ namespace, name }];
}

/** The garbage collector deletes an object when all of its owners are gone. */
async function isCollectedWith(
  { metadata: { namespace, ownerReferences = [] } }: KubeObject,
  deleted: KubeObject,
  reader: Reader,
  depth = 0,
): Promise<boolean | 'unseen'> {
  if (ownerReferences.length === 0 || depth >= MAX_OWNERS) return false;
  for (const { apiVersion, kind, name, uid } of ownerReferences) {
    if (uid === deleted.metadata.uid || defines(deleted, { apiVersion, kind })) continue;
    // Only an operator's objects are in a longer chain, and the owners of unrelated claims need not be readable.
    if (isStatefulSet(deleted)) return false;
    const owner = await readIfAllowed({ apiVersion, kind, name, namespace }, reader);
    if (owner === 'forbidden') return isStatefulSet({ apiVersion, kind }) && 'unseen';
    const goes = owner?.metadata.uid === uid && (await isCollectedWith(owner, deleted, reader, depth + 1));
    if (goes !== true) return goes;
  }
  return true;
}

const defines = (crd: KubeObject, type: Typed): boolean =>
  isCrd(crd) &&
  isObject(crd.spec) &&
  crd.spec.group === groupOf(type) &&
  isObject(crd.spec.names) &&
  crd.spec.names.kind === type.kind;
