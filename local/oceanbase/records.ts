/** The records of the journal, and how each one is replayed. */
import type { Session, SimulatorState, World } from './context.js';
import { catchRejection, SqlError } from './errors.js';
import type { JobOutcome } from './jobs.js';
import { redactLegacyArgs, runLegacyCall } from './legacy.js';
import type { LegacyCall } from './legacy.js';
import type { ObserverPod } from './model.js';
import { parseStatement } from './sql/parse.js';

/** A write statement, without its secrets. */
export interface LogEntry {
  at: string;
  /** `<namespace>/<name>/<uid>` of the OBCluster. */
  cluster: string;
  tenant: string;
  user: string;
  statement: string;
  args: Record<string, unknown>;
  /** Absent for a JSON call (see legacy.ts). */
  sql?: string;
  key?: string;
  /** The name of the error. Absent if the statement succeeded. */
  refused?: string;
  errno?: number;
}

interface StatementRecord {
  entry: LogEntry;
  text: string;
  session: Session;
  /** The Pods that the statement found, by address. They may be gone when it is replayed. */
  pods: Record<string, ObserverPod | undefined>;
}

type JobRecord = JobOutcome & { job: number };
type LegacyRecord = LegacyCall & Pick<LogEntry, 'at' | 'refused'>;

export type JournalRecord = StatementRecord | JobRecord | LegacyRecord;

export function toLogEntries(record: JournalRecord): LogEntry[] {
  if ('job' in record) return [];
  if ('entry' in record) return [record.entry];
  const { password: _, args, ...entry } = record;
  return [{ ...entry, args: redactLegacyArgs(args) }];
}

/** A fault can only make a statement fail, so the statements that succeeded are replayed without faults. */
const worldAt = (state: SimulatorState, at: string, findPod: World['findPod']): World => ({
  ...state,
  now: Date.parse(at),
  findPod,
  hasFault: () => false,
});

function replayStatement(state: SimulatorState, { entry, text, session, pods }: StatementRecord): void {
  if (entry.refused !== undefined) return;
  const world = worldAt(state, entry.at, (address) => pods[address]);
  parseStatement(text, session).run(world, session);
}

function replayLegacyCall(state: SimulatorState, record: LegacyRecord): void {
  const { at, cluster, statement, refused } = record;
  if (refused !== undefined) return;
  const world = worldAt(state, at, (address) => ({ cluster, addresses: [address], env: {} }));
  const result = catchRejection(() => runLegacyCall(world, record));
  if (result instanceof SqlError) throw new Error(`cannot replay "${statement}" of ${at}: ${result.message}`);
}

export function replayRecord(state: SimulatorState, record: JournalRecord): void {
  if ('job' in record) state.jobs.finish(record.job, record);
  else if ('entry' in record) replayStatement(state, record);
  else replayLegacyCall(state, record);
}
