/** The next move of a switchover, from what was just read of both sides (F8.4, F8.5). Pure. */

/** `switching`: it answers, and is between two roles. */
export type Reading = 'PRIMARY' | 'STANDBY' | 'switching' | 'silent';

export interface Situation {
  /** The tenant that is to be demoted. */
  primary: Reading;
  /** The tenant that is to be promoted. */
  standby: Reading;
  /** Whether a statement to that side may have taken effect, or still may. */
  sent: { primary: boolean; standby: boolean };
  /** Whether the time that a switchover waits for a side has passed. */
  isOverdue: boolean;
}

export type Move =
  | 'demote'
  | 'promote'
  /** Promote the old primary again. */
  | 'restore'
  | 'wait'
  | 'switched'
  | 'revert'
  /** All is as it was before. */
  | 'unchanged'
  | 'two primaries';

/** On the way to the new roles. The standby is promoted only when the primary has just been read as a standby. */
export function forward({ primary, standby, sent, isOverdue }: Situation): Move {
  if (standby === 'PRIMARY') return afterPromotion(primary);
  if (primary === 'PRIMARY' && standby === 'silent')
    return isOverdue && !sent.primary && !sent.standby ? 'unchanged' : 'wait';
  // The standby may have writes that the primary cannot get: once its promotion is sent, there is no way back.
  if (isOverdue && !sent.standby && primary !== 'silent' && standby !== 'switching') return 'revert';
  if (standby !== 'STANDBY') return 'wait';
  return primary === 'PRIMARY' ? 'demote' : primary === 'STANDBY' ? 'promote' : 'wait';
}

/** On the way back. It never ends while neither side is primary, nor while a statement may still change that. */
export function backward({ primary, standby, sent }: Situation): Move {
  if (standby === 'PRIMARY') return afterPromotion(primary);
  if (standby === 'switching' || sent.standby) return 'wait';
  if (primary === 'PRIMARY') return sent.primary ? 'wait' : 'unchanged';
  return primary === 'STANDBY' ? 'restore' : 'wait';
}

const afterPromotion = (primary: Reading): Move =>
  primary === 'PRIMARY' ? 'two primaries' : primary === 'switching' ? 'wait' : 'switched';
