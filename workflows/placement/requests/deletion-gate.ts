/**
 * A deletion removes the peer's copy, so it begins only once the primary is known to have the data (P12.6). Until then it
 * is not in effect, and the application can still be failed over.
 */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { clusterAnswerOf, describeClusterAnswer, otherClusterOf, vrgWorkOf } from '../facts.js';
import type { PlacementState } from '../state.js';
import { conflictRowOf, PLAN_CONFLICTS } from './conflicts.js';

export const isDeletionInEffect = ({ effects, heldDeletion }: PlacementContext): boolean =>
  effects.retiring() !== undefined && heldDeletion === undefined;

/** Otherwise the deletion waits for the running plan anyway. */
const mayBeginNow = ({ running, paused }: PlacementState): boolean =>
  running === undefined
    ? paused === undefined
    : running.record.action === 'Failover' &&
      PLAN_CONFLICTS[conflictRowOf(running, false)].delete !== 'after';

/** Asks the primary, because the hub notices its loss minutes late. */
export async function findHeldDeletion(placement: PlacementContext): Promise<PlacementWait | undefined> {
  const { state, effects, heldDeletion } = placement;
  const { home, clusters, abandoned } = state;
  if (effects.retiring() === undefined || home === undefined || clusters === undefined) return undefined;
  if (abandoned.length > 0 || !mayBeginNow(state) || !effects.isPatched('placement-deletion-asks-home'))
    return undefined;
  const task = { clusters: [home], fresh: [home], awaited: {}, pace: 'slow' as const };
  const obs = await effects.observe(task, `ask ${home} before the deletion`);
  const peer = otherClusterOf(clusters, home);
  const answer = clusterAnswerOf(obs, home);
  const hasCopy = vrgWorkOf(obs, peer)?.deleting === false;
  // After a forced deletion, no user could end the wait.
  if (answer.kind !== 'Unknown' || !hasCopy || obs.hub.drpc === undefined) return undefined;
  return {
    reason: 'ClusterUnreachable',
    cluster: home,
    since: heldDeletion?.since ?? effects.now(),
    step: 'X1',
    plan: state.plan,
    awaited: `${home} responds, because the copy on ${peer} may be the only one left`,
    seen: describeClusterAnswer(answer),
    bound: 'answer',
    isFinal: answer.reason === 'NotAvailable' || answer.reason === 'NoManagedCluster',
    advice: adviseOnLostPrimary(placement, home, peer),
  };
}

function adviseOnLostPrimary({ state, name }: PlacementContext, home: string, peer: string): string {
  const drover = (command: string): string => `\`drover placement ${command} -n ${name.namespace}\``;
  const keep = state.running?.sequence === 'test' ? `promote ${name.name}` : `failover ${name.name} ${peer}`;
  return `restore ${home}, and the deletion resumes. If it is lost, ${drover(keep)} keeps the data, and ${drover(`abandon ${name.name} ${home}`)} deletes the copy on ${peer} too`;
}
