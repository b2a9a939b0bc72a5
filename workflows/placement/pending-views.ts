/**
 * Remembers the views of a fresh read that got no answer in time (P3.4). Their late answers are still newer than the
 * query. If every poll replaced them, an agent that is always a little too slow would block the placement for ever.
 */
import type { ObserveTask } from './contract/activities.js';
import type { PlacementObservation } from './contract/observation.js';

/** How long after a view was last seen unanswered its answer is accepted. */
const MAX_AGE_MS = 120_000;

export interface PendingViews {
  /** The UIDs of the views that the next fresh read keeps, by cluster. */
  list: (generation: number) => Record<string, string>;
  note: (fresh: ObserveTask['fresh'], obs: PlacementObservation) => void;
  /** Call it before a write, whose effect only a later view can prove. Without a cluster, it forgets all views. */
  forget: (cluster?: string) => void;
}

export function trackPendingViews(now: () => number): PendingViews {
  const views = new Map<string, { uid: string; seenAt: number }>();
  let askedFor = 0;
  return {
    list(generation) {
      if (generation !== askedFor) views.clear();
      askedFor = generation;
      const recent = [...views].filter(([, { seenAt }]) => now() - seenAt <= MAX_AGE_MS);
      return Object.fromEntries(recent.map(([cluster, { uid }]) => [cluster, uid]));
    },
    note(fresh, { clusters, pendingViews = {} }) {
      const pending = Object.entries(pendingViews);
      for (const [cluster, uid] of pending) views.set(cluster, { uid, seenAt: now() });
      // A late answer is kept until the other cluster has answered too, or two slow agents would take turns.
      if (pending.length === 0)
        for (const cluster of fresh === 'both' ? Object.keys(clusters) : fresh) views.delete(cluster);
    },
    forget: (cluster) => (cluster === undefined ? views.clear() : void views.delete(cluster)),
  };
}
