/**
 * Decides which placements get the hub's time (P11.4, P11.6). In a disaster all requests arrive at once. If they started
 * together, they would slow the hub until calls time out, and no application would recover until nearly all had.
 */
import { findRamenCondition, primaryClusterOf, vrgNamespaceOf } from '../../api/placement/control.js';
import { CROWD_SIZE } from '../../api/placement/crowd.js';
import { viewState } from '../../api/placement/managed-objects.js';
import { moveOf } from '../../api/placement/move.js';
import { vrgViewName } from '../../api/placement/names.js';
import { priorityOf } from '../../api/placement/priority.js';
import { outlineOf } from '../../api/placement/steps.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { getCachedObject, type WatchHandler } from '../core/controller.js';
import { keyOf } from '../core/object-ref.js';
import type { PlacementCaches } from './caches.js';

/** How many requests may be starting at once. */
const WINDOW = 10;
const SLOT_MS = { max: 30_000, unanswered: 3000 };
const MAX_HEAD_START_MS = 120_000;
const TICK_MS = 100;
/** A cluster's view agent writes five views a second (P3.6). */
const VIEW_WRITE_MS = 200;

/** Also a watch handler, which enqueues the objects that are next in line. */
export interface PlacementPacing extends WatchHandler {
  /** Whether the latest spec may be sent to the workflow now. A spec that redirects a running plan always may. */
  admits(control: DRPlacementControl): boolean;
}

type Caches = Pick<PlacementCaches, 'controls' | 'views'>;

interface Admission {
  generation: number | undefined;
  at: number;
  isLeader: boolean;
  /** For how long the request keeps a whole slot, even while it waits for an agent. */
  headStartMs: number;
}

interface SlotHolder {
  control: DRPlacementControl;
  ageMs: number;
  share: number;
}

/** The part of a slot that a request takes. One that waits for an agent costs nothing yet, but answers come in bursts. */
function shareOf(ageMs: number, isUnanswered: boolean): number {
  if (ageMs >= SLOT_MS.max) return 0;
  return isUnanswered && ageMs >= SLOT_MS.unanswered ? 1 / 3 : 1;
}

/**
 * A failover whose view is refreshed just before its volumes are ready waits until the agent has been through all other
 * views. With a shorter head start than that, later failovers overtake it.
 */
function headStartOf({ views }: Caches, control: DRPlacementControl): number {
  const { cluster } = moveOf(control.spec);
  const count = views.list().filter(({ metadata }) => metadata.namespace === cluster).length;
  return Math.min(Math.max(count * VIEW_WRITE_MS, SLOT_MS.max), MAX_HEAD_START_MS);
}

export function createPlacementPacing(caches: Caches): PlacementPacing {
  /** In order of arrival. */
  const queued = new Set<string>();
  const admitted = new Map<string, Admission>();
  /** How many failovers have started since the hub was last quiet. */
  let starts = 0;
  let enqueue: ((key: string) => void) | undefined;
  let timer: NodeJS.Timeout | undefined;

  const needsSlot = (control: DRPlacementControl): boolean =>
    hasNewRequest(control) && admitted.get(keyOf(control))?.generation !== control.metadata.generation;

  const listHolders = (): SlotHolder[] =>
    [...admitted].flatMap(([key, { at, isLeader, headStartMs }]) => {
      const control = getCachedObject(caches.controls, key);
      if (
        control === undefined ||
        !(isStarting(control) || (isLeader && isFailingOver(control) && isMoving(control)))
      ) {
        admitted.delete(key);
        return [];
      }
      const ageMs = Date.now() - at;
      return {
        control,
        ageMs,
        share: ageMs < headStartMs ? 1 : shareOf(ageMs, awaitsAgent(caches, control)),
      };
    });

  /** The queue comes from the cache, so that a bridge that has just started also begins with the most urgent. */
  function fillWindow(): void {
    const holders = listHolders();
    if (timer === undefined && holders.every(({ share }) => share === 0)) starts = 0;
    const due = new Map(
      caches.controls
        .list()
        .filter(needsSlot)
        .map((one) => [keyOf(one), one]),
    );
    for (const key of queued) if (!due.has(key)) queued.delete(key);
    for (const key of due.keys()) queued.add(key);
    for (const control of [...queued].flatMap((key) => due.get(key) ?? []).sort(byUrgency)) {
      const rivals = holders.filter((one) => mustWaitFor(control, one));
      if (rivals.reduce((used, { share }) => used + share, 0) >= WINDOW) break;
      const key = keyOf(control);
      holders.push({ control, ageMs: 0, share: 1 });
      queued.delete(key);
      const isLeader = isFailingOver(control) && starts < WINDOW;
      admitted.set(key, {
        generation: control.metadata.generation,
        at: Date.now(),
        isLeader,
        headStartMs: isLeader && priorityOf(control) > 0 ? headStartOf(caches, control) : 0,
      });
      if (isFailingOver(control)) starts += 1;
      enqueue?.(key);
    }
    timer = queued.size === 0 ? undefined : setTimeout(fillWindow, TICK_MS).unref();
  }

  return {
    connect(queue) {
      enqueue = (key) => queue.add(key);
    },
    admits(control) {
      if (!needsSlot(control)) return true;
      queued.add(keyOf(control));
      if (timer === undefined) fillWindow();
      return !needsSlot(control);
    },
  };
}

/**
 * An application that is down never waits for one that is not. The first failovers keep their slots from lower
 * priorities until they are decided, so that they are not overtaken in the view agent's queue.
 */
const mustWaitFor = (request: DRPlacementControl, { control: holder, ageMs }: SlotHolder): boolean =>
  (!isFailingOver(request) || isFailingOver(holder)) &&
  ((isStarting(holder) && ageMs < SLOT_MS.max) || priorityOf(holder) > priorityOf(request));

export const progressOf = (control: DRPlacementControl): string | undefined =>
  findRamenCondition(control, 'Progressing')?.reason;

/** Whether the workflow has yet to report on the latest spec of an idle placement. */
export const hasNewRequest = (control: DRPlacementControl): boolean =>
  ['Idle', 'Drift'].includes(progressOf(control) ?? '') &&
  (control.status?.observedGeneration ?? 0) < (control.metadata.generation ?? 0);

/** A failover reports its next phase with its first wait, which normally follows the promotion. */
const isStarting = (control: DRPlacementControl): boolean =>
  hasNewRequest(control) || (control.status?.phase === 'Initiating' && !isStuck(control));

const isStuck = (control: DRPlacementControl): boolean =>
  findRamenCondition(control, 'Stuck')?.status === 'True';

function awaitsAgent({ views }: Caches, control: DRPlacementControl): boolean {
  const view = views.get(
    moveOf(control.spec).cluster,
    vrgViewName(control.metadata.name, vrgNamespaceOf(control)),
  );
  return view !== undefined && viewState(view) === 'processing';
}

const isFailingOver = (control: DRPlacementControl): boolean => {
  const { action, cluster, dryRun } = moveOf(control.spec);
  return action === 'Failover' && !dryRun && cluster !== primaryClusterOf(control);
};

/** Applications that are down come first. The sort is stable, so equal requests keep their order of arrival. */
const byUrgency = (a: DRPlacementControl, b: DRPlacementControl): number =>
  Number(isFailingOver(b)) - Number(isFailingOver(a)) || priorityOf(b) - priorityOf(a);

/** A move that only waits, for a user or a lost cluster, costs nothing. */
const isMoving = (control: DRPlacementControl): boolean =>
  hasNewRequest(control) || (/^[FRS]\d/.test(progressOf(control) ?? '') && !isStuck(control));

export const isHubCrowded = ({ controls }: Pick<Caches, 'controls'>): boolean =>
  controls.list().filter(isMoving).length >= CROWD_SIZE;

/** Whether this placement is about to clean up after its failover, while many applications are still down. */
export const mustYieldCleanup = ({ controls }: Pick<Caches, 'controls'>, key: string): boolean => {
  const control = getCachedObject(controls, key);
  return (
    control !== undefined &&
    outlineOf(progressOf(control)).cleansOldPrimary === 'demote' &&
    !isFailingOver(control) &&
    controls.list().filter((one) => isMoving(one) && isFailingOver(one)).length >= CROWD_SIZE
  );
};
