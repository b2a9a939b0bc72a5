import { conditionOf, recordOf } from './run-record.js';
import type { Migration } from './schema.js';
import { isEndPhase, isPending, STAGES, type ClusterResults, type Stage } from './stages.js';

/** The only reason for ignoring a request that is not an error. */
export const NOTHING_LEFT = 'nothing is left to do';

/** Returns the reason why a request does not start another epoch (M6.4), or undefined if it does. */
export function whyIgnored(
  request: string | undefined,
  migration: Migration,
  results: ClusterResults,
): string | undefined {
  const phase = migration.status?.phase ?? 'Pending';
  if (request !== 'rollback' && request !== 'clean') return 'the allowed values are "rollback" and "clean"';
  if (!isEndPhase(phase)) return `the migration is ${phase}; cancel it or wait for it to finish`;
  if (recordOf(migration) === undefined) return 'Drover has not run this migration';
  if (request === 'rollback' && phase === 'Completed')
    return 'the migration is Completed; to move the clusters back, create a new one';
  const hasFailed = (stage: Stage): boolean => conditionOf(migration, STAGES[stage].type)?.status === 'False';
  const clusters = Object.values(results);
  if (hasFailed('Cleaning') || clusters.some(({ result }) => result === 'CleanupPending')) return undefined;
  const wasCutShort =
    /^Run(Terminated|Lost)/.test(conditionOf(migration, 'Succeeded')?.message ?? '') &&
    conditionOf(migration, STAGES.Rollbacking.type) === undefined;
  return request === 'rollback' && (wasCutShort || hasFailed('Rollbacking') || clusters.some(isPending))
    ? undefined
    : NOTHING_LEFT;
}
