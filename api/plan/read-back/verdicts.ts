/** Turns readings into conditions (S14.3, S14.4). */
import { countOf, formatTruncatedList } from '../../core/text.js';
import type { Reason } from '../reasons.js';
import { OTHER_WRITES, type OwedStep } from '../runs/owed-steps.js';
import type { ReadBackVerdict, Reading, Readings } from './types.js';

const MAX_NAMED = 3;

function describeReadings(readings: readonly Reading[], total: number): string {
  const named = readings.slice(0, MAX_NAMED).map((one) => {
    const subject =
      one.object === undefined ? `action "${one.name}"` : `${one.object} (action "${one.name}")`;
    return `${subject}: ${one.detail}`;
  });
  return [...named, ...(total > named.length ? [`and ${total - named.length} more`] : [])].join('; ');
}

const describeResult = ({ listed, counts }: Readings, result: Reading['result']): string =>
  describeReadings(
    listed.filter((reading) => reading.result === result),
    counts[result] ?? 0,
  );

export interface HoldFacts {
  readings: Readings;
  /** The number of requests, Jobs and commands. */
  unreadable: number;
  owed: readonly (OwedStep & { command: string })[];
}

/** The reason is that of the worst finding, and the message has all. */
export function decideEffectsHold({ readings, unreadable, owed }: HoldFacts): ReadBackVerdict {
  const { Holds = 0, Undone = 0, Changed = 0, NotChecked = 0 } = readings.counts;
  const conflicts = readings.listed.filter(({ undo }) => undo?.forecast === 'Conflict');
  const message = [
    Undone > 0 && `no longer in effect: ${describeResult(readings, 'Undone')}`,
    owed.length > 0 && describeOwed(owed),
    NotChecked > 0 && `not checked: ${describeResult(readings, 'NotChecked')}`,
    Holds > 0 && `${countOf(Holds, 'write')} ${Holds === 1 ? 'holds' : 'hold'}`,
    Changed > 0 && `changed since: ${describeResult(readings, 'Changed')}`,
    conflicts.length > 0 &&
      `a revert would stop at ${countOf(conflicts.length, 'conflict')}, which "drover revert --dry-run" lists`,
    unreadable > 0 && `${countOf(unreadable, 'step')} of other types cannot be read back`,
  ].filter((part) => part !== false);
  const verdict = (status: ReadBackVerdict['status'], reason: Reason): ReadBackVerdict => ({
    status,
    reason,
    message: message.join('; ') || 'no write of the run is left to compare',
  });
  if (readings.listed.some(({ endsRecovery }) => endsRecovery)) return verdict('False', 'RecoveryUndone');
  if (Undone > 0) return verdict('False', 'EffectsUndone');
  if (owed.length > 0) return verdict('False', 'StepsOwed');
  if (NotChecked > 0) return verdict('Unknown', 'EffectsNotChecked');
  if (Holds + Changed === 0) return verdict('Unknown', 'NothingToCompare');
  return verdict('True', conflicts.length > 0 ? 'RevertWouldConflict' : 'EffectsHold');
}

function describeOwed(owed: HoldFacts['owed']): string {
  const paths = owed.map(({ path }) => path);
  const commands = [...new Set(owed.map(({ command }) => command))];
  return `tolerated and still owed: ${formatTruncatedList(paths, MAX_NAMED)} (${formatTruncatedList(commands, MAX_NAMED)} does the stops; ${OTHER_WRITES})`;
}

/** After an undo, a write that holds contradicts it. */
export function decideUndoHolds(readings: Readings): ReadBackVerdict | undefined {
  const { Holds = 0, NotChecked = 0 } = readings.counts;
  if (Holds > 0) {
    const message = `the targets contradict the undo: ${describeResult(readings, 'Holds')}`;
    return { status: 'False', reason: 'NotFullyReverted', message };
  }
  if (NotChecked === 0) return undefined;
  const message = `not read back: ${describeResult(readings, 'NotChecked')}`;
  return { status: 'Unknown', reason: 'EffectsNotChecked', message };
}
