/** Tells the bridge when a turn ends, and leaves the next poll to it (P11.4). */
import { CancellationScope, condition, defineUpdate, setHandler } from '@temporalio/workflow';
import { isObject } from '../../api/core/json.js';
import type { Entity } from '../core/entity.js';
import { PLACEMENT_TURN_UPDATE, type PlacementTurnEnd } from './contract.js';

/**
 * Covers a bridge that has forgotten the poll. It must outlast the bridge's queue, or all that wait there would go on at
 * once, and then poll by themselves.
 */
const FALLBACK_MS = { least: 600_000, perQueued: 5000, mostForQueue: 6 * 3_600_000 };

const turnUpdate = defineUpdate<PlacementTurnEnd, [unknown]>(PLACEMENT_TURN_UPDATE);

export interface PlacementTurns {
  /** Call it before a wait. Returns the time for the workflow's own timer. */
  beginWait: (ms: number | undefined) => number | undefined;
  endWait: () => void;
  /** Whether the bridge is waiting for a turn to end. */
  isOpen: () => boolean;
  /** An activity that keeps failing holds no turn, and neither does a workflow run that is about to end. */
  setIdle: (isIdle: boolean) => void;
}

export function listenForTurns(
  entity: Pick<Entity<unknown, never, never>, 'hasNews' | 'refresh'>,
): PlacementTurns {
  let open = 0;
  let isIdle = false;
  let queueMs = 0;
  let wait: PlacementTurnEnd | undefined;
  setHandler(turnUpdate, async (turn) => {
    if (isObject(turn) && turn.refresh === true) entity.refresh();
    const queued = isObject(turn) && typeof turn.queued === 'number' ? Math.max(turn.queued, 0) : 0;
    queueMs = Math.min(queued * FALLBACK_MS.perQueued, FALLBACK_MS.mostForQueue);
    open += 1;
    await CancellationScope.nonCancellable(() =>
      condition(() => isIdle || (wait !== undefined && !entity.hasNews())),
    );
    open -= 1;
    return wait ?? {};
  });
  return {
    beginWait(ms) {
      const isHandedOver = open > 0 && ms !== undefined;
      wait = isHandedOver ? { pollMs: ms } : {};
      return isHandedOver ? Math.max(ms, FALLBACK_MS.least) + queueMs : ms;
    },
    endWait() {
      wait = undefined;
    },
    isOpen: () => open > 0,
    setIdle(value) {
      isIdle = value;
    },
  };
}
