/** Pure functions that choose the next move of a switchover from the roles just read on both sides (F8.4, F8.5). */

/**
 * `silent`: the role cannot be read. `demoting`, `promoting`: the tenant is between roles. If its statement was
 * interrupted, the database leaves it there until it receives that statement again.
 */
export type ObservedRole = 'PRIMARY' | 'STANDBY' | 'demoting' | 'promoting' | 'silent';

export const isSwitching = (role: ObservedRole): boolean => role === 'demoting' || role === 'promoting';

export interface SwitchoverState {
  /** The tenant to demote. */
  primary: ObservedRole;
  /** The tenant to promote. */
  standby: ObservedRole;
  /** Whether a statement to that side may have taken effect, or still may. */
  sent: { primary: boolean; standby: boolean };
  /** Whether the switchover's timeout for waiting on a side has expired. */
  isOverdue: boolean;
}

export type SwitchoverMove =
  | 'demote'
  | 'promote'
  /** Promote the old primary again. */
  | 'restore'
  | 'wait'
  | 'switched'
  | 'revert'
  /** Both tenants have their original roles. */
  | 'unchanged'
  | 'two primaries';

/**
 * Chooses the next move toward the new roles. The standby is promoted only if the old primary was just read as a
 * standby.
 */
export function nextSwitchoverMove({ primary, standby, sent, isOverdue }: SwitchoverState): SwitchoverMove {
  if (standby === 'PRIMARY') return afterPromotion(primary);
  if (primary === 'PRIMARY' && standby === 'silent')
    return isOverdue && !sent.primary && !sent.standby ? 'unchanged' : 'wait';
  // Once the promotion is sent, the switchover cannot be reverted: the standby may have writes that the primary cannot
  // receive.
  if (isOverdue && !sent.standby && primary !== 'silent' && !isSwitching(standby)) return 'revert';
  if (standby === 'STANDBY' && (primary === 'PRIMARY' || primary === 'demoting')) return 'demote';
  if (standby !== 'STANDBY' && standby !== 'promoting') return 'wait';
  return primary === 'STANDBY' ? 'promote' : 'wait';
}

/**
 * Chooses the next move of a revert. A revert never ends while neither side is primary, or while a statement could
 * still change the roles.
 */
export function nextRevertMove({ primary, standby, sent }: SwitchoverState): SwitchoverMove {
  if (standby === 'PRIMARY') return afterPromotion(primary);
  if (isSwitching(standby) || sent.standby) return 'wait';
  if (primary === 'PRIMARY') return sent.primary ? 'wait' : 'unchanged';
  if (primary === 'demoting') return 'demote';
  return primary === 'silent' ? 'wait' : 'restore';
}

const afterPromotion = (primary: ObservedRole): SwitchoverMove =>
  primary === 'PRIMARY' ? 'two primaries' : isSwitching(primary) ? 'wait' : 'switched';
