/** Takes back a request that has not begun when its action is cancelled or times out (P15.3). */
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { isDrpcPaused, primaryClusterOf } from '../../../../api/placement/control.js';
import {
  buildMovePatch,
  hasMoveBegun,
  moveInEffectOf,
  requestsMove,
  type PlacementMove,
} from '../../../../api/placement/move.js';
import { DRPC, PLACEMENT_ANNOTATIONS } from '../../../../api/placement/names.js';
import type { DRPlacementControl } from '../../../../api/placement/types.js';
import { isConflict } from '../../../../kube/error.js';
import { sleepUnlessAborted } from '../../../../runtime/poll.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import { isMarkedBy } from '../../objects/marks.js';

export function canWithdraw(
  { key, task }: Attempt,
  control: DRPlacementControl,
  move: PlacementMove,
): boolean {
  const { annotations, generation } = control.metadata;
  const isWantedByEmergency =
    annotations?.[PLACEMENT_ANNOTATIONS.emergency] === String(generation) && task.run.runMode !== 'Emergency';
  return (
    task.direction === 'forward' &&
    isMarkedBy(control, key) &&
    requestsMove(control.spec, move) &&
    !hasMoveBegun(control, move) &&
    !isWantedByEmergency &&
    !isDrpcPaused(control) &&
    primaryClusterOf(control) !== undefined
  );
}

/** Restores the move that is in effect. Returns whether it did. */
export async function withdrawMove(
  attempt: Attempt,
  listed: DRPlacementControl,
  move: PlacementMove,
): Promise<boolean> {
  const { kube, signal } = attempt;
  const key = { ...DRPC, namespace: listed.metadata.namespace, name: listed.metadata.name };
  let control: DRPlacementControl | undefined = listed;
  while (control !== undefined && canWithdraw(attempt, control, move)) {
    const kept = moveInEffectOf(control);
    const patch = {
      // The workflow records a plan before its first effect, which causes a conflict here.
      metadata: {
        resourceVersion: control.metadata.resourceVersion,
        annotations: { [ANNOTATIONS.key]: null },
      },
      spec: {
        ...(move.action === 'Relocate' && { preferredCluster: primaryClusterOf(control) }),
        ...buildMovePatch(kept),
      },
    };
    try {
      await kube.patch(key, patch, { kind: 'merge', signal });
      return true;
    } catch (error) {
      if (!isConflict(error)) throw error;
      control = await kube.get<DRPlacementControl>(key, { signal });
    }
  }
  return false;
}

/** An attempt has no time left after its timeout, so it leaves the withdrawal to `settle`. */
export async function leaveToSettle({ signal, task }: Attempt, message: string): Promise<AttemptResult> {
  await sleepUnlessAborted(task.timeoutMs, signal);
  return { kind: 'interrupted', effect: 'Unknown', message, unsettled: true, isFinal: true };
}
