import { MAX_HISTORY } from '../../../api/plan/schema/plan.js';
import { isTerminalExecution } from '../../../api/core/phase.js';
import type { ExecutionRecord } from '../../../api/plan/types.js';

/** A history entry to write, identified by its `uid`. */
export type HistoryRow = ExecutionRecord & { uid: string };

/**
 * Whether `candidate` is the entry that bcs-drplan-controller wrote for this execution. That controller recorded no
 * UID. An entry that is still open, or has the same start time, belongs to this execution and not to another one with
 * the same name.
 */
function isInheritedRow(candidate: ExecutionRecord, row: HistoryRow): boolean {
  if (candidate.uid !== undefined || candidate.name !== row.name || !isTerminalExecution(row.phase))
    return false;
  const isSameStart = row.startTime !== undefined && candidate.startTime === row.startTime;
  return !isTerminalExecution(candidate.phase) || isSameStart;
}

/**
 * Adds or updates an entry in a plan's history: newest first, at most ten, one per UID (S5.23). An existing entry keeps
 * its position and start time. A terminal entry is never reopened.
 */
export function recordRow(
  history: readonly ExecutionRecord[] | undefined,
  row: HistoryRow,
): ExecutionRecord[] {
  const rows = history ?? [];
  const known =
    rows.find((candidate) => candidate.uid === row.uid) ??
    rows.find((candidate) => isInheritedRow(candidate, row));
  if (known === undefined) return [row, ...rows].slice(0, MAX_HISTORY);
  if (isTerminalExecution(known.phase) && !isTerminalExecution(row.phase)) return [...rows];
  const startTime = known.startTime ?? row.startTime;
  const merged = { ...known, ...row, ...(startTime !== undefined && { startTime }) };
  return rows.map((candidate) => (candidate === known ? merged : candidate));
}

export function rowOf(
  history: readonly ExecutionRecord[] | undefined,
  uid: string,
): ExecutionRecord | undefined {
  return history?.find((row) => row.uid === uid);
}
