/**
 * The one check before an object is deleted or a StatefulSet is scaled down (S16.1 to S16.4). Actions, undos,
 * clean-ups and previews all call it, and decide only how to report its result.
 */
import { DECISION_NEEDED } from '../../../../../api/plan/reasons/properties.js';
import { isObject } from '../../../../../api/core/json.js';
import { formatTruncatedList } from '../../../../../api/core/text.js';
import { formatRisk, parseRisk } from '../../../../../api/plan/consent.js';
import { hasContents } from '../../../../../api/plan/undo/contents.js';
import type { KubeClient } from '../../../../../kube/client.js';
import { describeKey } from '../../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../../kube/object.js';
import { findDoomedClaims, type ClaimName } from './claims.js';
import { findForeignContents, type RunRecords } from './contents.js';
import { holdClaims } from './claim-holds.js';
import { describeEdits, findPolicyController, isPolicyOverridden } from './edits.js';
import { detachClaims, setRetain } from './retention.js';
import { deletesWhenScaled, isStatefulSet, listScaledAwayClaims } from './stateful-set.js';

export interface LossCheck {
  kube: KubeClient;
  signal: AbortSignal;
  accepted: ReadonlySet<string>;
  /** `keepClaims: false`. */
  dropsClaims: boolean;
  /** Whether a drill has created the object, so that it and the claims that it caused have no real data. */
  isDrills?: (object: KubeObject) => boolean;
  /** Set for an undo or a clean-up, which also spares the edits and objects of others. */
  undo?: (RunRecords & { overwrites: boolean }) | undefined;
  /** The object has only the name of the one that the run created. */
  isReplacement?: boolean;
  isEmergency?: boolean;
  /** Without it, the check changes nothing, and only tries whether it could set a policy. */
  beforeEffect?: (() => void) | undefined;
  /** The claims of each namespace, if several objects share one list. */
  claimLists?: Map<string | undefined, KubeObject[] | 'forbidden'>;
}

export interface Loss {
  /** `unseen`: nothing was found, but a permission is missing to be sure. */
  kind: 'claim' | 'edit' | 'contents' | 'replacement' | 'unseen' | 'survivor';
  /** The entry of `accept` that consents to it. */
  entry: string;
  /** Follows "because". */
  cause: string;
  /** An Emergency run may not just leave the step out. */
  needsDecision?: boolean;
}

/** The change may be made if there are no losses. */
export interface Clearance {
  losses: Loss[];
  /** What the check has done to keep the claims. */
  note?: string | undefined;
  /** The write must set `whenScaled` to Retain itself. */
  mustRetain?: true;
}

export const CLEAR: Clearance = { losses: [] };

const MAX_NAMED = 5;

export const formatClaimRisk = ({ namespace, name }: ClaimName): string =>
  formatRisk('DeletesData', `${namespace}/${name}`);

const formatObjectRisk = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  formatRisk('DeletesObject', [kind, namespace, name].filter(Boolean).join('/'));

export const toReplacementLoss = (object: KubeObject): Loss => ({
  kind: 'replacement',
  entry: formatObjectRisk(object),
  cause: 'another client has deleted it and created it again',
});

const nameObject = ({ kind = '', metadata }: KubeObject): string => describeKey({ kind, ...metadata });

const toClaimLoss = (claim: ClaimName, cause?: string): Loss => ({
  kind: 'claim',
  entry: formatClaimRisk(claim),
  cause: cause ?? `the data of claim ${claim.namespace}/${claim.name} would be lost`,
});

const withoutAccepted = (losses: readonly Loss[], { accepted, dropsClaims }: LossCheck): Loss[] =>
  losses.filter(({ kind, entry }) => !accepted.has(entry) && !(dropsClaims && kind === 'claim'));

/**
 * @param object the live object
 * @throws KubeError if a request fails for another cause than a missing permission
 */
export async function checkDeletion(object: KubeObject, check: LossCheck): Promise<Clearance> {
  if (object.metadata.deletionTimestamp !== undefined) return CLEAR;
  const doomed = check.dropsClaims ? [] : await findDoomedClaims(object, check);
  const cause = 'the account may not list the claims that would go with it';
  const claims = withoutAccepted(
    doomed === 'unseen'
      ? [{ kind: 'unseen', entry: formatObjectRisk(object), cause }]
      : doomed.map((claim) => toClaimLoss(claim)),
    check,
  );
  // A claim's data covers its other content.
  const isOfClaim = object.kind === 'PersistentVolumeClaim' && doomed.length > 0;
  const others = isOfClaim ? [] : withoutAccepted(await findLossesOfOthers(object, check), check);
  if (!isStatefulSet(object) || doomed === 'unseen' || claims.length === 0)
    return { losses: [...claims, ...others] };
  const now = others.length === 0 ? check : { ...check, beforeEffect: undefined };
  const refusal = await detachClaims(object, now);
  if (refusal !== undefined) return { losses: [...withRefusal(claims, refusal), ...others] };
  return { losses: others, note: describeRetain(object, 'whenDeleted', now) };
}

async function findLossesOfOthers(object: KubeObject, check: LossCheck): Promise<Loss[]> {
  const { undo } = check;
  if (undo === undefined) return [];
  if (check.isReplacement === true) return [toReplacementLoss(object)];
  const findEdit = (one: KubeObject): Loss[] => {
    const edits = undo.overwrites && one === object ? undefined : describeEdits(one);
    const cause = `${edits}${one === object ? '' : ` of ${nameObject(one)}`}`;
    return edits === undefined ? [] : [{ kind: 'edit', entry: formatObjectRisk(one), cause }];
  };
  if (!hasContents(object)) return findEdit(object);
  const entry = formatObjectRisk(object);
  const { foreign, own, unlisted } = await findForeignContents(object, { ...check, ...undo });
  const losses = [...findEdit(object), ...own.flatMap(findEdit)];
  if (foreign.length > 0)
    losses.push({ kind: 'contents', entry, cause: `it contains ${formatTruncatedList(foreign, MAX_NAMED)}` });
  else if (unlisted.length > 0) {
    const cause = `the account cannot list ${formatTruncatedList(unlisted, MAX_NAMED)}`;
    losses.push({ kind: 'unseen', entry, cause });
  }
  return losses;
}

/**
 * Holds the claims of the pods that a write stops, unless the StatefulSet's own manifest retains them. A Retain from
 * any other source proves nothing, because it lasts only until the next sync.
 *
 * @param change.next the StatefulSet as the write would leave it
 * @param change.setsPolicy the write has the retention policy, so no earlier write could change it
 * @param change.existing for the clean-up of a drill: the names of the claims that the drill did not cause
 */
export async function checkScaleDown(
  current: KubeObject,
  change: { next: KubeObject; setsPolicy: boolean; existing?: readonly string[] | undefined },
  check: LossCheck,
): Promise<Clearance> {
  const { next, setsPolicy, existing } = change;
  if (!deletesWhenScaled(current) && !deletesWhenScaled(next) && !isPolicyOverridden(current)) return CLEAR;
  const doomed = listScaledAwayClaims(current, next).filter(({ name }) => existing?.includes(name) !== false);
  const losses = withoutAccepted(
    doomed.map((claim) => toClaimLoss(claim)),
    check,
  );
  if (losses.length === 0) return CLEAR;
  const kept = doomed.filter((claim) => losses.some(({ entry }) => entry === formatClaimRisk(claim)));
  const isHeld = await holdClaims(current, kept, check);
  const unheld = 'the account may not list and patch its claims';
  const controller = isHeld || check.isEmergency === true ? undefined : findPolicyController(current);
  if (controller !== undefined)
    return { losses: withRefusal(losses, `"${controller}" may put whenScaled: Delete back and ${unheld}`) };
  const doubt = isHeld
    ? ''
    : `, but ${unheld}, so they are lost if Delete is put back before its pods have ended`;
  if (!deletesWhenScaled(next)) {
    const held = isHeld
      ? `, so its claims ${check.beforeEffect === undefined ? 'would be' : 'are'} held`
      : doubt;
    return { losses: [], note: `the next sync of ${nameObject(current)} may set whenScaled: Delete${held}` };
  }
  const note = describeRetain(current, 'whenScaled', check) + doubt;
  if (setsPolicy) return { losses: [], note, mustRetain: true };
  const refusal = await setRetain(current, 'whenScaled', check);
  return refusal === undefined ? { losses: [], note } : { losses: withRefusal(losses, refusal) };
}

const withRefusal = (losses: readonly Loss[], refusal: string): Loss[] =>
  losses.map((loss, index) => (index === 0 ? { ...loss, cause: `${refusal}, so ${loss.cause}` } : loss));

const describeRetain = (object: KubeObject, field: string, { beforeEffect }: LossCheck): string =>
  `persistentVolumeClaimRetentionPolicy.${field} of ${nameObject(object)} ${beforeEffect === undefined ? 'would be' : 'was'} set to Retain, to keep its claims`;

export const describeCauses = (losses: readonly Loss[]): string =>
  formatTruncatedList([...new Set(losses.map(({ cause }) => cause))], MAX_NAMED);

export const describeKept = (
  key: Pick<ObjectKey, 'kind' | 'name' | 'namespace'>,
  losses: readonly Loss[],
): string => `${describeKey(key)} is left as it is, because ${describeCauses(losses)}`;

export const listEntries = (losses: readonly Loss[]): string[] => [
  ...new Set(losses.map(({ entry }) => entry)),
];

/** The reason of a step that fails for these losses. */
export const findLossReason = (losses: readonly Loss[]): string =>
  losses.some(({ needsDecision }) => needsDecision)
    ? DECISION_NEEDED
    : parseRisk((losses.find(({ kind }) => kind === 'claim') ?? losses[0])?.entry ?? '').reason;

const DATA_KINDS = new Set([
  'ConfigMap',
  'Secret',
  'PersistentVolumeClaim',
  'PersistentVolume',
  'ServiceAccount',
  'ResourceQuota',
  'LimitRange',
]);

/** An undo may go past such an object. Past any other, it could lift a fence beside a running writer. */
export const onlyHoldsData = ({ apiVersion = '', kind = '' }: Partial<ObjectKey>): boolean =>
  apiVersion === 'v1' ? DATA_KINDS.has(kind) : apiVersion.startsWith('rbac.authorization.k8s.io/');

/** Whether an object that has taken the name of a created one may go on with that one's work. */
export function mayKeepRunning(object: KubeObject): boolean {
  if (onlyHoldsData(object) || hasContents(object)) return false;
  const { kind, spec, status } = object;
  const now = isObject(status) ? status : {};
  if (kind === 'Pod') return now.phase !== 'Succeeded' && now.phase !== 'Failed';
  if (kind === 'Job') {
    const { conditions = [] } = now as { conditions?: { type: string; status: string }[] };
    return !conditions.some((one) => ['Complete', 'Failed'].includes(one.type) && one.status === 'True');
  }
  const pods = Number(now.replicas ?? 0) + Number(now.terminatingReplicas ?? 0);
  return !isObject(spec) || spec.replicas !== 0 || pods > 0;
}

/**
 * What an automatic undo does about the losses of a deletion. `stay` leaves a Namespace or CRD in which nothing was
 * found, which does not make the undo incomplete.
 */
export function decideUndo(object: KubeObject, losses: readonly Loss[]): 'stay' | 'leave' | 'conflict' {
  if (hasContents(object)) return losses.every(({ kind }) => kind === 'unseen') ? 'stay' : 'leave';
  return onlyHoldsData(object) ? 'leave' : 'conflict';
}
