/**
 * Starts new requests one at a time, at a rate that follows the hub's latency (P11.4). In a disaster all requests
 * arrive at once. If they started together, they would slow the hub until calls time out and are retried, and no
 * application would recover until nearly all of them had.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { findRamenCondition, primaryClusterOf } from '../../api/placement/control.js';
import { moveOf } from '../../api/placement/move.js';
import { priorityOf } from '../../api/placement/priority.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { keyOf } from '../core/object-ref.js';
import type { WatchHandler } from '../core/controller.js';

/**
 * The pause between two starts, as a multiple of the hub's read latency. An action makes around a hundred sequential
 * requests, so about ten actions run at a time.
 */
const PAUSE_IN_READS = 12;
/**
 * The longest pause, even if the hub is slow or unresponsive. It is well above the time that a small hub needs for one
 * action, because once this limit sets the rate there is no more backpressure.
 */
const MAX_PAUSE_MS = 3000;

/** Also a watch handler, which enqueues the object that is next in line. */
export interface PlacementPacing extends WatchHandler {
  /** Whether the latest spec may be sent to the workflow now. A spec that redirects a running plan always may. */
  admits(control: DRPlacementControl): boolean;
}

/** @param probe reads a small object from the hub, to measure its latency */
export function createPlacementPacing(probe: () => Promise<unknown>): PlacementPacing {
  const waiting = new Map<string, DRPlacementControl>();
  const admitted = new Set<string>();
  let isPausing = false;
  let enqueue: ((key: string) => void) | undefined;

  async function admit(key: string): Promise<void> {
    isPausing = true;
    waiting.delete(key);
    admitted.add(key);
    const startedAt = performance.now();
    const pause = (ms: number): Promise<void> => sleep(ms, undefined, { ref: false });
    const paced = (): Promise<void> => pause(PAUSE_IN_READS * (performance.now() - startedAt));
    await Promise.race([probe().then(paced, paced), pause(MAX_PAUSE_MS)]);
    isPausing = false;
    const [next] = [...waiting.values()].sort(byUrgency).map(keyOf);
    if (next === undefined) return;
    void admit(next);
    enqueue?.(next);
  }

  return {
    connect(queue) {
      enqueue = (key) => queue.add(key);
    },
    admits(control) {
      const key = keyOf(control);
      if (!hasNewRequest(control)) {
        admitted.delete(key);
        waiting.delete(key);
        return true;
      }
      if (admitted.has(key)) return true;
      if (isPausing) waiting.set(key, control);
      else void admit(key);
      return admitted.has(key);
    },
  };
}

const isFailingOver = (control: DRPlacementControl): boolean => {
  const { action, cluster, dryRun } = moveOf(control.spec);
  return action === 'Failover' && !dryRun && cluster !== primaryClusterOf(control);
};

/** Applications that are down come first. The sort is stable, so equal requests keep their order of arrival. */
const byUrgency = (a: DRPlacementControl, b: DRPlacementControl): number =>
  Number(isFailingOver(b)) - Number(isFailingOver(a)) || priorityOf(b) - priorityOf(a);

const hasNewRequest = (control: DRPlacementControl): boolean =>
  findRamenCondition(control, 'Progressing')?.reason === 'Idle' &&
  (control.status?.observedGeneration ?? 0) < (control.metadata.generation ?? 0);
