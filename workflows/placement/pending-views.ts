/**
 * Remembers the views of a fresh read that got no answer in time (P3.4). Their late answers are still newer than the
 * query. If every poll replaced them, an agent that is always a little too slow would block the placement for ever.
 */
import type { PlacementObservation } from './contract/observation.js';

/** How long after a view was last seen unanswered its answer is accepted. */
const MAX_AGE_MS = 120_000;

export interface PendingViews {
  /** The UIDs of the views that the next fresh read keeps, by cluster. */
  list: (generation: number) => Record<string, string>;
  /** An answered view stays in the list, because a decision may need several reads, and both clusters at once. */
  note: (obs: Pick<PlacementObservation, 'pendingViews'>) => void;
  /** Call it before a write, after which only a later view proves anything. */
  forget: () => void;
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
    note({ pendingViews = {} }) {
      for (const [cluster, uid] of Object.entries(pendingViews)) views.set(cluster, { uid, seenAt: now() });
    },
    forget: () => views.clear(),
  };
}
