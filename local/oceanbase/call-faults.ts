/** Applies the faults that delay, drop or reject a single call. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SqlError } from './errors.js';
import type { Faults } from './faults.js';
import type { LogEntry } from './records.js';
import { isWriteStatement } from './sql/statement.js';

const MODES = ['dead', 'slow', 'error', 'refuse', 'lost', 'late', 'hold-before', 'hold-after'] as const;

/** Resolves to undefined if the connection must be closed without a response. */
export async function runWithFaults<T>(
  faults: Faults,
  { cluster, statement, args }: Pick<LogEntry, 'cluster' | 'statement' | 'args'>,
  run: () => T,
): Promise<T | SqlError | undefined> {
  const statements = isWriteStatement(statement) ? [statement, 'writes'] : [statement];
  const fault = faults.hit(MODES, { cluster, statements, name: args.name });
  if (fault?.mode === 'dead') return undefined;
  if (fault?.mode === 'error') return new SqlError('NotMaster', 'The observer or zone is not the master');
  if (fault?.mode === 'refuse') return new SqlError('NotAllowed', `refused by fault ${fault.id}`);
  if (fault?.mode === 'late') {
    fault.cleared.then(run).catch(() => undefined);
    return undefined;
  }
  if (fault?.mode === 'slow') await sleep(fault.ms ?? 1000);
  if (fault?.mode === 'hold-before') await fault.cleared;
  const result = run();
  if (fault?.mode === 'hold-after') await fault.cleared;
  return fault?.mode === 'lost' ? undefined : result;
}
