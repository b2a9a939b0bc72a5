import type { PlacementContext } from '../context-types.js';
import { clusterAnswerOf, describeClusterAnswer, isVrgPrimary } from '../facts.js';
import type { RunningPlan } from '../state.js';
import { noteHeldRequest } from './held-request.js';

/** The test whose end would discard a promoted copy. A deletion gives up the protection anyway. */
export function findGuardedTest({ state, effects }: PlacementContext): RunningPlan | undefined {
  const { running, written } = state;
  const isPromoted = running !== undefined && written[running.record.target]?.replicationState === 'primary';
  return isPromoted && effects.retiring() === undefined && effects.isPatched('placement-revert-asks-home')
    ? running
    : undefined;
}

/**
 * Whether a test may end now. If its primary cluster is lost, the test copy is the only usable one, and the hub notices
 * that minutes late (P8.3).
 */
export async function passesRevertGate(
  placement: PlacementContext,
  { record: { home, target } }: RunningPlan,
): Promise<boolean> {
  const { effects } = placement;
  const { generation } = effects.desired();
  const task = { clusters: [home], fresh: [home], awaited: {}, pace: 'slow' as const };
  const answer = clusterAnswerOf(await effects.observe(task, `ask ${home} before the test ends`), home);
  // The user may have chosen to keep the copy in the meantime.
  if (effects.desired().generation !== generation) return false;
  if (isVrgPrimary(answer)) return true;
  const seen = `${describeClusterAnswer(answer)}; if ${home} is lost, keep the test copy on ${target} with "drover placement promote"`;
  const intent = { generation, action: 'Failover' as const, to: home, dryRun: false };
  noteHeldRequest(placement, intent, {
    ok: false,
    reason: 'ClusterUnreachable',
    cluster: home,
    seen,
  }).action = 'The return';
  return false;
}
