/**
 * Shares a cluster's view agent among the placements that wait for it (P3.6). The agent writes five views a second, so
 * if all of them asked for one second, each would only queue behind the others.
 */
import { LRUCache } from 'lru-cache';
import { CROWD_SIZE } from '../../../api/placement/crowd.js';

export const SLOW_VIEW_SECONDS = 30;
const MAX_FAST_SECONDS = 20;
/** The rest is left to fresh reads and idle placements. */
const REFRESHES_PER_SECOND = 3;
/** Longer than a poll interval. Another worker may have slowed a view that this one has not seen since. */
const FORGET_MS = 90_000;
/** An interval within this factor of the ideal one is not worth a write. */
const TOLERANCE = 4;

export interface ViewBudget {
  /** Notes whether a view is awaited, and returns the interval that it should have. */
  intervalFor(view: { cluster: string; name: string; isFast: boolean; current?: number }): number;
  forget(cluster: string, name: string): void;
  /** Whether one of these clusters has so many awaited views that they are slowed down. */
  isCrowded(clusters: readonly string[]): boolean;
}

export function createViewBudget(): ViewBudget {
  const awaited = new LRUCache<string, string>({ max: 10_000, ttl: FORGET_MS });
  const secondsOn = (cluster: string): number => {
    const count = [...awaited.values()].filter((each) => each === cluster).length;
    return count < CROWD_SIZE ? 1 : Math.min(Math.floor(count / REFRESHES_PER_SECOND), MAX_FAST_SECONDS);
  };
  return {
    intervalFor({ cluster, name, isFast, current = SLOW_VIEW_SECONDS }) {
      const key = `${cluster}/${name}`;
      if (!isFast) {
        awaited.delete(key);
        return SLOW_VIEW_SECONDS;
      }
      awaited.set(key, cluster);
      const ideal = secondsOn(cluster);
      const isClose = Math.max(current / ideal, ideal / current) <= TOLERANCE;
      return ideal > 1 && current <= MAX_FAST_SECONDS && isClose ? current : ideal;
    },
    forget: (cluster, name) => void awaited.delete(`${cluster}/${name}`),
    isCrowded: (clusters) => clusters.some((cluster) => secondsOn(cluster) > 1),
  };
}
