/**
 * A deletion removes the peer's copy, so it begins only once the primary is known to have the data (P12.6). Until then it
 * is not in effect, and the application can still be failed over.
 */
import type { PlacementContext, PlacementWait } from '../context-types.js';
import { clusterAnswerOf, describeClusterAnswer, otherClusterOf, vrgWorkOf } from '../facts.js';
import type { RunningPlan } from '../state.js';
import { conflictRowOf, PLAN_CONFLICTS } from './conflicts.js';

export const isDeletionInEffect = ({ effects, heldDeletion }: PlacementContext): boolean =>
  effects.retiring() !== undefined && heldDeletion === undefined;

/** Otherwise the deletion waits for the running plan anyway. */
const mayBeginNow = ({ state: { running, paused }, effects }: PlacementContext): boolean =>
  running === undefined
    ? paused === undefined || effects.isPatched('placement-guards-last-copy')
    : running.record.action === 'Failover' && yieldsToDeletion(running);

const yieldsToDeletion = (running: RunningPlan): boolean =>
  PLAN_CONFLICTS[conflictRowOf(running, false)].delete !== 'after';

/** An adoption that pauses, or that resumes a deploy, names no primary, although the application may have data. */
export function findPrimaryCluster({ state, effects, obs }: PlacementContext): string | undefined {
  const { home, clusters = [], written } = state;
  if (home !== undefined || Object.keys(written).length === 0) return home;
  if (!effects.isPatched('placement-guards-last-copy')) return undefined;
  const primaries = clusters.filter(
    (cluster) => written[cluster]?.replicationState === 'primary' && !written[cluster].dryRun,
  );
  // A restored hub has no manifest for a silent cluster.
  const unseen = clusters.filter((cluster) => written[cluster] === undefined);
  const candidates = [primaries, unseen].find(({ length }) => length > 0) ?? clusters;
  return candidates.find((cluster) => cluster === obs?.hub.drpc?.lastCluster) ?? candidates[0];
}

/** Whether abandoning this cluster lets the deletion remove its peer's copy, which may be the last. */
export function releasesLastCopy(placement: PlacementContext, cluster: string): boolean {
  const { state, effects, obs } = placement;
  const { running, clusters, abandoned } = state;
  if (effects.retiring() === undefined || clusters === undefined || abandoned.length > 0) return false;
  const endsOnTarget =
    running?.record.action === 'Failover' &&
    running.sequence !== 'test' &&
    running.sequence !== 'revert' &&
    (running.precedesDeletion === true || !yieldsToDeletion(running));
  if (cluster !== (endsOnTarget ? running.record.target : findPrimaryCluster(placement))) return false;
  return obs === undefined || vrgWorkOf(obs, otherClusterOf(clusters, cluster))?.deleting === false;
}

/** Asks the primary, because the hub notices its loss minutes late. */
export async function findHeldDeletion(placement: PlacementContext): Promise<PlacementWait | undefined> {
  const { state, effects, heldDeletion } = placement;
  const { clusters, abandoned } = state;
  const home = effects.retiring() === undefined ? undefined : findPrimaryCluster(placement);
  if (home === undefined || clusters === undefined) return undefined;
  if (abandoned.length > 0 || !mayBeginNow(placement) || !effects.isPatched('placement-deletion-asks-home'))
    return undefined;
  const task = { clusters: [home], fresh: [home], awaited: {}, pace: 'slow' as const };
  const obs = await effects.observe(task, `ask ${home} before the deletion`);
  const peer = otherClusterOf(clusters, home);
  const answer = clusterAnswerOf(obs, home);
  const hasCopy = vrgWorkOf(obs, peer)?.deleting === false;
  // After a forced deletion, no user could end the wait.
  if (answer.kind !== 'Unknown' || !hasCopy || obs.hub.drpc === undefined) return undefined;
  // The deletion has dropped a resumed deploy, and a failover needs its source.
  if ((state.running ?? state.paused) === undefined) state.home = home;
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
  return `restore ${home}, and the deletion resumes. If it is lost, ${drover(keep)} keeps the data, and ${drover(`abandon ${name.name} ${home} --accept-loss`)} deletes the copy on ${peer} too`;
}
