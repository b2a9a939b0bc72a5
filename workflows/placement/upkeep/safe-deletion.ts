/** The settings without which deleting a primary VRG hangs, or deletes its claims (P12.5). */
import { reportAndWait } from '../context.js';
import { writePlacementObject } from '../writes.js';
import type { PlacementContext, PlacementWait } from '../context-types.js';
import type { PlacementMutation } from '../contract/activities.js';
import type { DeletionFacts, PlacementObservation, WorkFacts } from '../contract/observation.js';
import { clusterAnswerOf, describeClusterAnswer } from '../facts.js';
import type { PlacementState } from '../state.js';

type Cause = Pick<PlacementWait, 'reason' | 'seen'>;
type Preparation = { write: PlacementMutation } | Cause;

/** The S3 profiles that a VRG or its manifest should no longer list. It always keeps one. */
export function findLostStores({ hub }: PlacementObservation, { stores = [] }: DeletionFacts = {}): string[] {
  const lost = stores.filter((store) => hub.liveStores?.includes(store) === false);
  return lost.length < stores.length ? lost : [];
}

/** What must happen before the primary's ManifestWork is deleted, if anything. */
export function findUnsafeDeletion(
  state: PlacementState,
  obs: PlacementObservation,
  { cluster, work }: { cluster: string; work: WorkFacts },
): Preparation | undefined {
  const answer = clusterAnswerOf(obs, cluster);
  // After a forced deletion, nothing can be written, and no user could end the wait.
  if (
    work.stores === undefined ||
    obs.hub.drpc === undefined ||
    answer.kind === 'Absent' ||
    state.abandoned.includes(cluster)
  )
    return undefined;
  const keepsClaims = state.volSync !== undefined;
  const isUnsafe = (facts: DeletionFacts): boolean =>
    findLostStores(obs, facts).length > 0 || (keepsClaims && facts.keepsClaims !== true);
  if (isUnsafe(work))
    return { write: { kind: 'vrgSettings', cluster, lostStores: findLostStores(obs, work), keepsClaims } };
  const seen = work.notApplied ?? describeClusterAnswer(answer);
  if (answer.kind === 'Unknown') return { reason: 'ClusterUnreachable', seen };
  return isUnsafe(answer.vrg) ? { reason: 'WorkNotApplied', seen } : undefined;
}

/** Makes the write, or waits once. */
export async function prepareDeletion(
  placement: PlacementContext,
  preparation: Preparation,
  wait: Pick<PlacementWait, 'cluster' | 'since' | 'step' | 'plan'>,
): Promise<void> {
  const awaited = `the VolumeReplicationGroup on ${wait.cluster} can be deleted safely`;
  const report = (cause: Cause): Promise<void> =>
    reportAndWait(placement, { ...wait, ...cause, awaited, bound: 'delete' });
  if (!('write' in preparation)) return report(preparation);
  const result = await writePlacementObject(
    placement,
    preparation.write,
    `${wait.step} prepare ${wait.cluster}`,
  );
  if (result.kind === 'failed') await report({ reason: result.reason, seen: result.message });
  if (result.kind === 'adopt')
    await report({ reason: 'WorkConflict', seen: 'another controller has written its ManifestWork' });
}

/** A relocation deletes the claims with the workload. From then on, only the VRGs keep the volumes (P12.7). */
export const holdsStoppedVolumes = ({ last, decision }: PlacementState): boolean =>
  decision?.current === null &&
  decision.retained.length === 0 &&
  // A decision without a token was never written, or was lost with the hub.
  (last?.done === 'Abandoned' || decision.token !== '');
