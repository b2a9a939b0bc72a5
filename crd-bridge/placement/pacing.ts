/**
 * Lets new requests begin one after another, as fast as the hub answers (P11.4). In a disaster all come at once. Begun together,
 * they slow the hub until answers time out and are asked for again, and no application is back before nearly all are.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { conditionOf } from '../../api/placement/control.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { keyOf } from '../core/object-ref.js';
import type { Wake } from '../core/row.js';

/** The pause between two, in reads of the hub. An action makes some hundred requests in a row, so about ten are at work. */
const PAUSE_IN_READS = 12;
/**
 * However slow the hub is, or if it does not answer. Well above what a small hub needs for one action: where this bound sets the
 * pace, nothing holds requests back any more.
 */
const MAX_PAUSE_MS = 3000;

/** As a wake, it brings up the object whose turn has come. */
export interface Pacing extends Wake {
  /** Whether its newest spec may be passed on now. One that changes the course of a running plan always may. */
  admits(control: DRPlacementControl): boolean;
}

/** @param probe reads something small from the hub */
export function createPacing(probe: () => Promise<unknown>): Pacing {
  const waiting = new Set<string>();
  const admitted = new Set<string>();
  let isPausing = false;
  let wake: ((key: string) => void) | undefined;

  async function admit(key: string): Promise<void> {
    isPausing = true;
    waiting.delete(key);
    admitted.add(key);
    const began = performance.now();
    const pause = (ms: number): Promise<void> => sleep(ms, undefined, { ref: false });
    const paced = (): Promise<void> => pause(PAUSE_IN_READS * (performance.now() - began));
    await Promise.race([probe().then(paced, paced), pause(MAX_PAUSE_MS)]);
    isPausing = false;
    const [next] = waiting;
    if (next === undefined) return;
    void admit(next);
    wake?.(next);
  }

  return {
    connect(queue) {
      wake = (key) => queue.add(key);
    },
    admits(control) {
      const key = keyOf(control);
      if (!hasNewRequest(control)) {
        admitted.delete(key);
        waiting.delete(key);
        return true;
      }
      if (admitted.has(key)) return true;
      if (isPausing) waiting.add(key);
      else void admit(key);
      return admitted.has(key);
    },
  };
}

const hasNewRequest = (control: DRPlacementControl): boolean =>
  conditionOf(control, 'Progressing')?.reason === 'Idle' &&
  (control.status?.observedGeneration ?? 0) < (control.metadata.generation ?? 0);
