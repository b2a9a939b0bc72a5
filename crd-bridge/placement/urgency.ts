/** What a placement is doing, as far as that decides when it gets the hub's time (P11.4, P11.6). Pure. */
import { findRamenCondition, primaryClusterOf, vrgNamespaceOf } from '../../api/placement/control.js';
import { CROWD_SIZE } from '../../api/placement/crowd.js';
import { moveOf } from '../../api/placement/move.js';
import { priorityOf } from '../../api/placement/priority.js';
import { outlineOf } from '../../api/placement/steps.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import type { PlacementCaches } from './caches.js';
import { vrgInView, vrgInWork } from '../../api/placement/managed-objects.js';
import { vrgViewName, vrgWorkName } from '../../api/placement/names.js';
import { evaluateVrgProtection } from '../../api/placement/protected.js';

export const progressOf = (control: DRPlacementControl): string | undefined =>
  findRamenCondition(control, 'Progressing')?.reason;

/** Whether the workflow has yet to report on the latest spec of an idle placement. */
export const hasNewRequest = (control: DRPlacementControl): boolean =>
  ['Idle', 'Drift'].includes(progressOf(control) ?? '') &&
  (control.status?.observedGeneration ?? 0) < (control.metadata.generation ?? 0);

export const isFailingOver = (control: DRPlacementControl): boolean => {
  const { action, cluster, dryRun } = moveOf(control.spec);
  return action === 'Failover' && !dryRun && cluster !== primaryClusterOf(control);
};

/** A move that only waits, for a user or a lost cluster, costs nothing. */
const isMoving = (control: DRPlacementControl): boolean =>
  hasNewRequest(control) ||
  (/^[FRS]\d/.test(progressOf(control) ?? '') && findRamenCondition(control, 'Stuck')?.status !== 'True');

export const isHubCrowded = ({ controls }: Pick<PlacementCaches, 'controls'>): boolean =>
  controls.list().filter(isMoving).length >= CROWD_SIZE;

/** Whether the target of a failover has been promoted, and is neither Ready nor failing yet. */
export function isOnlyRestoring(
  { views, works }: Pick<PlacementCaches, 'views' | 'works'>,
  control: DRPlacementControl,
): boolean {
  const [name, namespace] = [control.metadata.name, vrgNamespaceOf(control)];
  const { cluster } = moveOf(control.spec);
  const manifest = vrgInWork(works.get(cluster, vrgWorkName(name, namespace)));
  const vrg = vrgInView(views.get(cluster, vrgViewName(name, namespace)));
  if (!isFailingOver(control) || manifest?.spec.replicationState !== 'primary' || vrg === undefined)
    return false;
  return (
    vrg.spec.replicationState !== 'primary' ||
    (evaluateVrgProtection(vrg, { isAsync: false }).reason !== 'Error' &&
      (vrg.status?.state !== 'Primary' || vrg.status.observedGeneration !== vrg.metadata.generation))
  );
}

/** Whether so many applications are down that cleanup and upkeep must wait. */
export const isEvacuating = ({ controls }: Pick<PlacementCaches, 'controls'>): boolean =>
  controls.list().filter((control) => isFailingOver(control) && isMoving(control)).length >= CROWD_SIZE;

export const isUpkeep = (control: DRPlacementControl): boolean => classOf(control) === 2;

/** An application that is down comes first, then one that is moving, and then cleanup and upkeep. */
function classOf(control: DRPlacementControl): number {
  if (isFailingOver(control)) return 0;
  const isPlaced = outlineOf(progressOf(control)).followsPlacing === true;
  return isMoving(control) && !isPlaced ? 1 : 2;
}

/** The whole queue is sorted for each turn, while few of its objects have changed. */
const ranks = new WeakMap<DRPlacementControl, readonly number[]>();

/** Lower sorts first. Within a priority, what has begun is finished before more begins. */
export function rankOf(control: DRPlacementControl): readonly number[] {
  const rank = ranks.get(control) ?? [classOf(control), -priorityOf(control), Number(hasNewRequest(control))];
  ranks.set(control, rank);
  return rank;
}
