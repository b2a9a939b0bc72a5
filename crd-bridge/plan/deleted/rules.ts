/** Decides which deleted runs are kept (S5.68). Pure. */
import { isRealRun } from '../../../api/plan/effects/recorded.js';
import { byNewestStart, isOpenRun } from '../../../api/plan/runs/links.js';
import { followChain, listNestingLevels } from '../../../api/plan/runs/relations.js';
import { isRevertedOrReversed } from '../../../api/plan/runs/reversal.js';
import { findExecutionInEffect } from '../lock/plan-state.js';
import {
  findExecutionsInEffect,
  isPartlyUndone,
  planKeyOf,
  type RetentionView,
} from '../retention/retention.js';
import type { CachedExecution } from '../types.js';
import { isKeptCopy } from './copies.js';

/** Each upgrade builds on the one before, so a Helm hook would add a copy for ever. The oldest is kept besides these. */
export const MAX_RECENT_COPIES = 10;

/** With `overLimit`, the run is in effect, but the plan has enough newer copies. */
export type KeepDecision = 'keep' | 'ended' | 'overLimit';

/** @param run as the cache has it */
export function decideKeep(
  view: RetentionView,
  run: CachedExecution,
  seen = new Set<string>(),
): KeepDecision {
  const { name, namespace } = run.metadata;
  if (!isRealRun(run) || run.stub?.kept === 'Foreign' || seen.has(name)) return 'ended';
  seen.add(name);
  if (isOpenRun(run)) return 'keep';
  // The revert of a chain or of an outer run needs all parts, even those that have no effect any more.
  const { last } = followChain(view.graph, run);
  if (last !== run) return decideKeep(view, last, seen);
  const outer = listNestingLevels(view.graph, run, 'chain')[0]?.outer;
  if (outer !== undefined && decideKeep(view, outer, seen) === 'keep') return 'keep';

  const planKey = planKeyOf(run);
  const inEffect = findExecutionsInEffect(view, planKey);
  const executedBy = findExecutionInEffect(view.plan(planKey)?.status)?.uid;
  const isInEffect = (one: CachedExecution): boolean =>
    !isRevertedOrReversed(one) &&
    (inEffect.has(one.metadata.uid ?? '') || one.metadata.uid === executedBy || isPartlyUndone(one));
  if (!isInEffect(run)) return 'ended';
  const others = view.graph
    .unrevertedOfPlan(namespace, run.spec.planRef)
    .filter((one) => isKeptCopy(one) && isInEffect(one));
  const newer = others.filter((one) => byNewestStart(one, run) < 0).length;
  const isOldest = others.every((one) => byNewestStart(one, run) <= 0);
  return newer < MAX_RECENT_COPIES || isOldest ? 'keep' : 'overLimit';
}

export const describeOverLimit = (name: string): string =>
  `execution "${name}" can no longer be reverted: of a plan's deleted runs, only the oldest and the ${MAX_RECENT_COPIES} newest are kept`;
