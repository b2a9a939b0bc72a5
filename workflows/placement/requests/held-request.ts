/** A request that waits for its gate or for the running plan (P9.3, P19.9). */
import type { PlacementContext } from '../context-types.js';
import type { RequestGateResult } from './request-gates.js';
import type { PlacementIntent } from '../state.js';

/** Records the waiting request for status. */
export function noteHeldRequest(
  placement: PlacementContext,
  { generation, action, to, dryRun }: PlacementIntent,
  { reason, cluster, seen, claims, isSkippable }: RequestGateResult & { ok: false },
): NonNullable<PlacementContext['request']> {
  const { effects, state, name, request } = placement;
  const same = request?.generation === generation ? request : undefined;
  if (isSkippable === true && state.volSync !== undefined) state.volSync.held = { generation };
  placement.request = {
    generation,
    action: dryRun ? 'Test' : action,
    target: to,
    until: seen,
    reason,
    cluster,
    claims,
    since: same?.since ?? effects.now(),
    ...(same?.told !== undefined && { told: same.told }),
    ...(isSkippable === true && {
      advice: `wait for the next sync if the other cluster is running; otherwise \`drover placement resolve ${name.name} ${state.plan}/F1/skip -n ${name.namespace}\` restores every claim that has a snapshot on ${to}, and starts the application with the others empty or incomplete`,
    }),
  };
  return placement.request;
}
