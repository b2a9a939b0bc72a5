/**
 * Shares a cluster's view agent among the placements that wait for it (P3.6). The agent writes five views a second, so
 * if all of them asked for one second, each would only queue behind the others.
 */
import { LRUCache } from 'lru-cache';
import { CROWD_SIZE, SLOW_VIEW_SECONDS } from '../../../api/placement/crowd.js';

const MAX_FAST_SECONDS = 20;
/** The rest is left to fresh reads and idle placements. */
const REFRESHES_PER_SECOND = 3;
/** Longer than a poll interval. Another worker may have slowed a view that this one has not seen since. */
const FORGET_MS = 90_000;
/** An interval within this factor of the ideal one is not worth a write. */
const TOLERANCE = 4;

/** For so long, a request counts toward a crowd, an answer shows that the agent is alive, and a count of views holds. */
const RECENT_MS = { request: 30_000, answer: 15_000, count: 10_000 };

export interface ViewBudget {
  /** Notes whether a view is awaited, and returns the interval that it should have. */
  intervalFor(view: {
    cluster: string;
    name: string;
    isFast: boolean;
    current?: number;
    idle?: number;
  }): number;
  noteRequest(cluster: string, name: string): void;
  noteAnswer(cluster: string): void;
  hasJustAnswered(cluster: string): boolean;
  /** Counts a cluster's views with `count`, unless that was done recently. */
  countViews(cluster: string, count: () => Promise<number>): Promise<number>;
  forget(cluster: string, name: string): void;
  /** Whether one of these clusters has many new requests, or so many awaited views that they are slowed down. */
  isCrowded(clusters: readonly string[]): boolean;
}

export function createViewBudget(): ViewBudget {
  const awaited = new LRUCache<string, string>({ max: 10_000, ttl: FORGET_MS });
  const requests = new LRUCache<string, string>({ max: 10_000, ttl: RECENT_MS.request });
  const answers = new LRUCache<string, true>({ max: 10_000, ttl: RECENT_MS.answer });
  const counts = new LRUCache<string, number>({ max: 10_000, ttl: RECENT_MS.count });
  const countOn = (cache: LRUCache<string, string>, cluster: string): number =>
    [...cache.values()].filter((each) => each === cluster).length;
  const secondsOn = (cluster: string): number => {
    const count = countOn(awaited, cluster);
    return count < CROWD_SIZE ? 1 : Math.min(Math.floor(count / REFRESHES_PER_SECOND), MAX_FAST_SECONDS);
  };
  return {
    intervalFor({ cluster, name, isFast, current = SLOW_VIEW_SECONDS, idle = SLOW_VIEW_SECONDS }) {
      const key = `${cluster}/${name}`;
      if (!isFast) {
        awaited.delete(key);
        // The number of views changes with every application.
        return current >= SLOW_VIEW_SECONDS && Math.abs(current - idle) <= idle / 4 ? current : idle;
      }
      awaited.set(key, cluster);
      const ideal = secondsOn(cluster);
      const isClose = Math.max(current / ideal, ideal / current) <= TOLERANCE;
      return ideal > 1 && current <= MAX_FAST_SECONDS && isClose ? current : ideal;
    },
    forget: (cluster, name) => void awaited.delete(`${cluster}/${name}`),
    noteRequest: (cluster, name) => void requests.set(`${cluster}/${name}`, cluster),
    noteAnswer: (cluster) => void answers.set(cluster, true),
    hasJustAnswered: (cluster) => answers.has(cluster),
    async countViews(cluster, count) {
      const known = counts.get(cluster);
      if (known !== undefined) return known;
      const counted = await count();
      counts.set(cluster, counted);
      return counted;
    },
    isCrowded: (clusters) =>
      clusters.some((cluster) => secondsOn(cluster) > 1 || countOn(requests, cluster) >= CROWD_SIZE),
  };
}
