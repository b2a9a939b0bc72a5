/** Rules for writing an outcome to status, shared by everything that has side effects in any kind of run. */

/** Why an item was skipped or interrupted: a stable CamelCase reason and a user-facing message. */
export interface Cause {
  reason: string;
  message: string;
}

/** Whether a side effect happened, did not happen or may have happened. */
export type Effect = 'Done' | 'None' | 'Unknown';

/** The progress fields of an item's status. */
export interface ItemStatus {
  phase: string;
  reason?: string | undefined;
  message?: string | undefined;
  completionTime?: string | undefined;
}

/** The status of an item that has a side effect. */
export interface EffectStatus extends ItemStatus {
  round?: number | undefined;
  retryCount?: number | undefined;
  effect?: Effect | undefined;
}

/** The outcome of an item that has a side effect. */
export type EffectOutcome = { message?: string; round: number; retryCount: number } & (
  | { phase: 'Succeeded'; reason?: string }
  | { phase: 'Skipped'; reason: string }
  | { phase: 'Failed'; reason: string; effect: Effect }
);

/** The time of the current workflow task, in RFC 3339 with milliseconds. */
export const now = (): string => new Date().toISOString();

export function markSkipped(item: ItemStatus, { reason, message }: Cause): void {
  item.phase = 'Skipped';
  item.reason = reason;
  item.message = message;
  item.completionTime = now();
}

/** Writes an outcome to a status, clearing the previous reason and message. */
export function writeOutcome(status: EffectStatus, outcome: EffectOutcome): void {
  status.phase = outcome.phase;
  status.completionTime = now();
  status.round = outcome.round;
  if (outcome.retryCount > 0) status.retryCount = outcome.retryCount;
  delete status.reason;
  delete status.message;
  if (outcome.message !== undefined) status.message = outcome.message;
  switch (outcome.phase) {
    case 'Succeeded':
      status.effect = 'Done';
      if (outcome.reason !== undefined) status.reason = outcome.reason;
      return;
    case 'Skipped':
      status.reason = outcome.reason;
      return;
    case 'Failed':
      status.reason = outcome.reason;
      // An earlier round may have had an effect even if this one had none.
      status.effect = combineEffects([status.effect ?? 'None', outcome.effect]);
  }
}

/** Combines effects: Done outranks Unknown, which outranks None. An empty list gives None. */
export function combineEffects(effects: readonly Effect[]): Effect {
  if (effects.includes('Done')) return 'Done';
  return effects.includes('Unknown') ? 'Unknown' : 'None';
}
