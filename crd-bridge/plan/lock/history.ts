import { MAX_HISTORY } from '../../../api/plan/schema/plan.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ExecutionRecord } from '../../../api/plan/types.js';

/** A history entry to write, identified by its `uid`. */
export type HistoryEntry = ExecutionRecord & { uid: string };

/**
 * Whether `candidate` is the entry that bcs-drplan-controller wrote for this execution. That controller recorded no
 * UID. An entry that is still open, or has the same start time, belongs to this execution and not to another one with
 * the same name.
 */
function isLegacyEntry(candidate: ExecutionRecord, entry: HistoryEntry): boolean {
  if (candidate.uid !== undefined || candidate.name !== entry.name || !isTerminalExecution(entry.phase))
    return false;
  const isSameStart = entry.startTime !== undefined && candidate.startTime === entry.startTime;
  return !isTerminalExecution(candidate.phase) || isSameStart;
}

/**
 * Adds or updates an entry in a plan's history: newest first, at most ten, one per UID (S5.23). An existing entry keeps
 * its position and start time. A terminal entry is never reopened.
 */
export function upsertHistoryEntry(
  history: readonly ExecutionRecord[] | undefined,
  entry: HistoryEntry,
): ExecutionRecord[] {
  const entries = history ?? [];
  const known =
    entries.find((candidate) => candidate.uid === entry.uid) ??
    entries.find((candidate) => isLegacyEntry(candidate, entry));
  if (known === undefined) return [entry, ...entries].slice(0, MAX_HISTORY);
  if (isTerminalExecution(known.phase) && !isTerminalExecution(entry.phase)) return [...entries];
  const startTime = known.startTime ?? entry.startTime;
  const merged = { ...known, ...entry, ...(startTime !== undefined && { startTime }) };
  return entries.map((candidate) => (candidate === known ? merged : candidate));
}

export function findHistoryEntry(
  history: readonly ExecutionRecord[] | undefined,
  uid: string,
): ExecutionRecord | undefined {
  return history?.find((entry) => entry.uid === uid);
}
