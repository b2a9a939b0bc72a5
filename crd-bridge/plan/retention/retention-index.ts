import { ANNOTATIONS } from '../../../api/core/group.js';
import { readNesting } from '../../../api/plan/order/nesting.js';
import { findParentReference } from '../../../api/plan/related-executions.js';
import type { Informer } from '../../../kube/informer.js';
import { planKeyOf } from './retention.js';
import type { RetentionView } from './retention.js';
import type { CachedExecution } from '../types.js';

/** Executions indexed by plan and by parent execution. */
export interface RetentionIndex extends Pick<RetentionView, 'ofPlan' | 'nestedIn' | 'withUid'> {
  /** Keys of all plans that have executions. */
  plans(): string[];
}

/**
 * Creates an index that is updated incrementally from the cache, because a sweep can make thousands of lookups in a
 * row.
 */
export function createRetentionIndex(cache: Pick<Informer<CachedExecution>, 'onChange'>): RetentionIndex {
  const byPlan = createGroups();
  const byParent = createGroups();
  const byUid = new Map<string | undefined, CachedExecution>();
  cache.onChange((change) => {
    const before = change.kind === 'gone' ? change.object : change.previous;
    if (before !== undefined) {
      byPlan.remove(planKeyOf(before), before);
      byParent.remove(parentOf(before), before);
      byUid.delete(before.metadata.uid);
    }
    if (change.kind === 'gone') return;
    byPlan.add(planKeyOf(change.object), change.object);
    byParent.add(parentOf(change.object), change.object);
    byUid.set(change.object.metadata.uid, change.object);
  });
  return { plans: byPlan.keys, ofPlan: byPlan.of, nestedIn: byParent.of, withUid: (uid) => byUid.get(uid) };
}

/** In a restored copy, only the owner reference has the parent's new UID. */
const parentOf = ({ metadata }: CachedExecution): string | undefined =>
  findParentReference({ metadata })?.uid ??
  readNesting(metadata.annotations?.[ANNOTATIONS.nestedIn])?.parent.uid;

function createGroups() {
  const groups = new Map<string, Map<string, CachedExecution>>();
  const uidOf = ({ metadata }: CachedExecution): string => metadata.uid ?? '';
  return {
    keys: (): string[] => [...groups.keys()],
    of: (key: string): CachedExecution[] => [...(groups.get(key)?.values() ?? [])],
    add(key: string | undefined, execution: CachedExecution): void {
      if (key === undefined) return;
      const group = groups.get(key) ?? new Map<string, CachedExecution>();
      groups.set(key, group.set(uidOf(execution), execution));
    },
    remove(key: string | undefined, execution: CachedExecution): void {
      if (key === undefined) return;
      const group = groups.get(key);
      group?.delete(uidOf(execution));
      if (group?.size === 0) groups.delete(key);
    },
  };
}
