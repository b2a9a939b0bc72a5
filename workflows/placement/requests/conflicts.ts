/** The table that decides what happens when the spec changes while a plan is running (P9). */
import { outlineOf } from '../../../api/placement/steps.js';
import { stepAt } from '../moves/steps.js';
import type { RunningPlan } from '../state.js';
import type { PlacementStepName } from '../moves/steps.js';

/** The position of the running plan. */
export type ConflictRow =
  | 'D1–D4'
  | 'F1–F3'
  | 'F4–F9'
  | 'F9–F10'
  | 'FH'
  | 'R1–R2'
  | 'R2 with VolSync'
  | 'R3–R5'
  | 'R3–R5 with VolSync'
  | 'R3–R5 turned'
  | 'R6'
  | 'R7–R8'
  | 'RH'
  | 'Test F1–F3'
  | 'Test F4–F7'
  | 'Test'
  | 'Revert';

/** The new request, relative to the running plan: to its target or to the other cluster. */
export type ConflictColumn =
  | 'failoverTarget'
  | 'failoverOther'
  | 'relocateTarget'
  | 'relocateOther'
  | 'test'
  | 'revert'
  | 'delete';

/** How the new request is handled. */
export type ConflictResolution =
  /** The plan is already doing it. */
  | 'same'
  /** A new plan begins once the F1 gate passes. */
  | 'gate'
  /** Like `gate`, but a decision that was just written is read back first. */
  | 'gateReadBack'
  /** Like `gate`, with the running plan's target as the source cluster. */
  | 'gateExchanged'
  | 'dropped'
  /** The relocate finishes R5, then runs R6 to R8 with the source cluster as its target. */
  | 'turn'
  /**
   * F8 and F9 are held and the source's manifest is made primary again. Once the source responds, a plan starts at F1
   * with the roles swapped.
   */
  | 'back'
  /** The request waits until the plan ends. */
  | 'after'
  /** Like `after`, and an Event points out that a Failover would be faster. */
  | 'afterEvent'
  | 'promote'
  | 'revert'
  | 'refused';

const cells = (
  failoverTarget: ConflictResolution,
  failoverOther: ConflictResolution,
  relocateTarget: ConflictResolution,
  relocateOther: ConflictResolution,
  others: Partial<Record<'test' | 'revert' | 'delete', ConflictResolution>> = {},
): Record<ConflictColumn, ConflictResolution> => ({
  failoverTarget,
  failoverOther,
  relocateTarget,
  relocateOther,
  test: 'after',
  revert: 'after',
  delete: 'after',
  ...others,
});
const DROPS = { delete: 'dropped' } as const;

export const PLAN_CONFLICTS: Record<ConflictRow, Record<ConflictColumn, ConflictResolution>> = {
  // The target of a deploy is the primary cluster. In this row, the contract's "target" means the peer.
  'D1–D4': cells('after', 'gateReadBack', 'after', 'after', DROPS),
  'F1–F3': cells('same', 'dropped', 'after', 'dropped', DROPS),
  'F4–F9': cells('same', 'back', 'after', 'afterEvent'),
  'F9–F10': cells('same', 'gate', 'after', 'after'),
  FH: cells('same', 'gate', 'after', 'after'),
  'R1–R2': cells('gate', 'dropped', 'same', 'dropped', DROPS),
  // R2 stops VolSync's schedule for good, so only a Failover, as the way out of an emergency, drops the plan (P19.11).
  'R2 with VolSync': cells('gate', 'dropped', 'same', 'after', DROPS),
  'R3–R5': cells('gate', 'turn', 'same', 'turn'),
  // The source has no snapshot from which its deleted claims could be restored.
  'R3–R5 with VolSync': cells('gate', 'after', 'same', 'after'),
  'R3–R5 turned': cells('after', 'gate', 'same', 'after'),
  R6: cells('after', 'gateExchanged', 'same', 'afterEvent'),
  'R7–R8': cells('after', 'gateReadBack', 'same', 'after'),
  RH: cells('after', 'gate', 'same', 'after', DROPS),
  'Test F1–F3': cells('gate', 'refused', 'refused', 'refused', {
    test: 'same',
    revert: 'dropped',
    delete: 'dropped',
  }),
  'Test F4–F7': cells('after', 'refused', 'refused', 'refused', {
    test: 'same',
    revert: 'revert',
    delete: 'revert',
  }),
  Test: cells('promote', 'refused', 'refused', 'refused', {
    test: 'same',
    revert: 'revert',
    delete: 'revert',
  }),
  Revert: cells('after', 'after', 'after', 'after'),
};

const DROPPABLE: ReadonlySet<PlacementStepName> = new Set(['F2', 'F3']);

/**
 * Returns the table row for a running plan.
 *
 * @param cleared whether R3 has removed the decision: the write succeeded, or the decision was observed to be gone
 */
export function conflictRowOf(plan: RunningPlan, cleared: boolean): ConflictRow {
  const row = commonRowOf(plan, cleared);
  if (plan.record.volSync !== true) return row;
  if (row === 'R3–R5') return 'R3–R5 with VolSync';
  const hasWrittenNothing = plan.index === 0 && plan.part === 'write' && plan.write < 2;
  return row === 'R1–R2' && !hasWrittenNothing ? 'R2 with VolSync' : row;
}

function commonRowOf(plan: RunningPlan, cleared: boolean): ConflictRow {
  const name = stepAt(plan.record, plan.index);
  const { home, target } = plan.record;
  switch (plan.sequence) {
    case 'deploy':
      return 'D1–D4';
    case 'failoverHome':
      return 'FH';
    case 'relocateHome':
      return 'RH';
    case 'revert':
      return 'Revert';
    case 'test':
      if (outlineOf(name).holdsTest) return 'Test';
      return isBeforeRetaining(plan, name) ? 'Test F1–F3' : 'Test F4–F7';
    case 'promote':
    case 'failover':
      if (isBeforeRetaining(plan, name)) return 'F1–F3';
      return isReleasing(plan, name) ? 'F9–F10' : 'F4–F9';
    case 'relocate':
      switch (name) {
        case 'R2':
          return cleared ? 'R3–R5' : 'R1–R2';
        case 'R3':
          return cleared || home === target ? (home === target ? 'R3–R5 turned' : 'R3–R5') : 'R1–R2';
        case 'R4':
        case 'R5':
          return home === target ? 'R3–R5 turned' : 'R3–R5';
        case 'R6':
          // Before the write of R6, the state is the same as right after the proof of R5.
          return plan.part === 'after' ? 'R7–R8' : 'R6';
        default:
          return 'R7–R8';
      }
  }
}

const isBeforeRetaining = ({ part, isPromoted }: RunningPlan, name: PlacementStepName | undefined): boolean =>
  name !== undefined &&
  (DROPPABLE.has(name) || (outlineOf(name).failsOver === 'retain' && part === 'write' && !isPromoted));

/** Whether the retained decision may already have been removed. */
const isReleasing = ({ part }: RunningPlan, name: PlacementStepName | undefined): boolean =>
  outlineOf(name).makesPeerReady ||
  name === undefined ||
  (outlineOf(name).cleansOldPrimary === 'release' && part !== 'gate');
