/**
 * Deletes the claims that Kubernetes has created because a drill started a StatefulSet (S16.7). They have no marks and
 * outlive it, so a real run would start on the drill's data.
 */
import { LABELS } from '../../../../api/core/group.js';
import { formatTruncatedList } from '../../../../api/core/text.js';
import { keyOf } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { timeLeftToWait, waitUntilGone } from '../../objects/object-wait.js';
import { getObjectIfServed, keyFromReference } from '../../objects/objects.js';
import type { PriorDocument } from '../../objects/prior.js';
import { deleteUnlessReplaced } from './drill-claim.js';
import { formatClaimRisk, type LossCheck } from './losses/check.js';
import { isBound, isCreatedAfter, listClaims, type Reader } from './losses/claims.js';
import {
  findOrdinal,
  isStatefulSet,
  listClaimPrefixes,
  readReplicas,
  usesOrdinal,
} from './losses/stateful-set.js';
import { buildLossCheck } from './losses/tasks.js';

const MAX_NAMED = 5;
/** No new pod can mount a terminating claim, so the wait only makes the result tidy. */
const GONE_WAIT_MS = 30_000;

interface StartedSet {
  set: KubeObject;
  /** For one that the drill has scaled up: the claims that it had before, if they could be listed. */
  scaled?: { existing: readonly string[] | undefined };
}

interface Sweep {
  deleted: KubeObject[];
  /** Why claims may be left. */
  problem?: string | undefined;
  unaccepted?: string[];
}

const scalesUp = (set: KubeObject, intent: KubeObject): boolean =>
  listClaimPrefixes(set).length > 0 &&
  Number((intent.spec as { replicas?: number } | undefined)?.replicas) > readReplicas(set);

/** What a drill records before it writes `intent`. */
export async function listExistingClaims(
  set: KubeObject,
  intent: KubeObject,
  reader: Reader,
): Promise<Pick<PriorDocument, 'claims'>> {
  const claims = scalesUp(set, intent) ? await listClaims(set.metadata.namespace, reader) : undefined;
  if (claims === undefined || claims === 'forbidden') return {};
  return {
    claims: claims.filter((one) => findOrdinal(set, one) !== undefined).map(({ metadata }) => metadata.name),
  };
}

/** @param live the StatefulSet, if it stays. The claims of its replicas stay with it. */
export async function deleteCausedClaims(
  { set, scaled }: StartedSet,
  attempt: Attempt,
  live?: KubeObject,
): Promise<Sweep> {
  if (listClaimPrefixes(set).length === 0) return { deleted: [] };
  const left = `the claims that the drill caused for ${describeKey(keyOf(set))} are left`;
  const claims = await listClaims(set.metadata.namespace, attempt);
  if (claims === 'forbidden' || (scaled !== undefined && scaled.existing === undefined))
    return { deleted: [], problem: `${left}, because ${attempt.identity} could not list claims` };
  const caused = claims.filter((claim) => isCaused(claim, { set, scaled }, live));
  const kept = scaled === undefined ? [] : caused.filter((claim) => mayHaveRealData(claim, attempt));
  const deleted = caused.filter((claim) => !kept.includes(claim));
  try {
    for (const claim of deleted) await deleteUnlessReplaced(claim, attempt);
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return { deleted: [], problem: `${left}, because ${attempt.identity} may not delete claims` };
  }
  if (kept.length === 0) return { deleted };
  const unaccepted = kept.map(({ metadata }) => formatClaimRisk(metadata));
  return { deleted, unaccepted, problem: `${left}, because a real run may have used them since` };
}

/** Before a user reverts a drill, a real run may have scaled up the same StatefulSet. */
const isRevertByUser = ({ task: { run } }: Attempt): boolean =>
  run.operation === 'Revert' && run.nesting === undefined;

/** The claims that a drill did not cause, if all others are sure to have only its data. */
export const listClaimsBeforeDrill = ({ claims }: PriorDocument, attempt: Attempt): string[] | undefined =>
  claims === undefined || isRevertByUser(attempt) ? undefined : claims;

function mayHaveRealData(claim: KubeObject, attempt: Attempt): boolean {
  if (!isRevertByUser(attempt) || !isBound(claim)) return false;
  const { accepted, dropsClaims } = buildLossCheck(attempt);
  return !dropsClaims && !accepted.has(formatClaimRisk(claim.metadata));
}

/** The entries without which a user's revert of a drill keeps the claims of a StatefulSet that the drill scaled up. */
export async function listDrillClaimRisks(
  { object: set, claims: existing }: PriorDocument,
  check: LossCheck,
): Promise<string[]> {
  if (set === null || existing === undefined || check.dropsClaims) return [];
  const claims = await listClaims(set.metadata.namespace, check);
  return (claims === 'forbidden' ? [] : claims)
    .filter((claim) => isBound(claim) && isCaused(claim, { set, scaled: { existing } }, set))
    .map(({ metadata }) => formatClaimRisk(metadata))
    .filter((entry) => !check.accepted.has(entry));
}

function isCaused(claim: KubeObject, { set, scaled }: StartedSet, live: KubeObject | undefined): boolean {
  const { name, labels } = claim.metadata;
  const ordinal = findOrdinal(set, claim);
  if (ordinal === undefined || labels?.[LABELS.execution] !== undefined) return false;
  if (live !== undefined && usesOrdinal(live, ordinal)) return false;
  return scaled === undefined ? isCreatedAfter(claim, set) : scaled.existing?.includes(name) === false;
}

/**
 * Runs the undo or the custom rollback of an action, and in a drill then deletes the claims that it has freed.
 *
 * @throws KubeError
 */
export async function withoutDrillClaims(
  attempt: Attempt,
  loadDocuments: () => Promise<readonly PriorDocument[]>,
  undo: () => Promise<AttemptResult>,
): Promise<AttemptResult> {
  const { kube, signal, task } = attempt;
  if (task.run.fence === undefined || task.direction !== 'undo') return undo();
  const started = await listStartedSets(await loadDocuments(), attempt);
  const result = await undo();
  if (result.kind !== 'succeeded' && result.kind !== 'skipped') return result;
  const sweeps: Sweep[] = [];
  for (const one of started) {
    const live = await getObjectIfServed(kube, keyOf(one.set), signal);
    // A real run has replaced it, and the claims are now that run's.
    if (live !== undefined && live.metadata.uid !== one.set.metadata.uid) continue;
    sweeps.push(await deleteCausedClaims(one, attempt, live));
  }
  const deleted = sweeps.flatMap((sweep) => sweep.deleted);
  const until = Date.now() + Math.min(GONE_WAIT_MS, timeLeftToWait(attempt) / 2);
  for (const claim of deleted) {
    const gone = { key: keyOf(claim), uid: claim.metadata.uid ?? '' };
    await waitUntilGone(kube, gone, { signal, timeoutMs: until - Date.now() }).catch(ignoring(isForbidden));
  }
  const names = deleted.map(({ metadata }) => metadata.name);
  const note = names.length > 0 && `the drill's claims deleted: ${formatTruncatedList(names, MAX_NAMED)}`;
  const problems = sweeps.flatMap(({ problem }) => problem ?? []);
  const message = [...problems, result.message, note].filter(Boolean).join('; ');
  if (problems.length === 0) return message === '' ? result : { ...result, message };
  const unaccepted = [result.outputs, ...sweeps].flatMap((one) => one?.unaccepted ?? []);
  return {
    kind: 'skipped',
    reason: 'LeftInUse',
    message,
    ...(unaccepted.length > 0 && { outputs: { unaccepted } }),
  };
}

async function listStartedSets(
  documents: readonly PriorDocument[],
  { kube, signal, task }: Attempt,
): Promise<StartedSet[]> {
  const started = documents.flatMap(({ object, intent, claims }): StartedSet[] =>
    object !== null && scalesUp(object, intent) ? [{ set: object, scaled: { existing: claims } }] : [],
  );
  for (const reference of (task.forward?.outputs?.created ?? []).filter(isStatefulSet)) {
    const key = keyFromReference(reference);
    const set = key && (await getObjectIfServed(kube, key, signal));
    if (set !== undefined && set.metadata.uid === reference.uid) started.push({ set });
  }
  return started;
}
