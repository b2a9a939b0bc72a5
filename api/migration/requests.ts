import { conditionOf, recordOf } from './run-record.js';
import type { Migration } from './schema.js';
import { isEndPhase, isPending, STAGES, type ClusterResults, type Stage } from './stages.js';

/** The one reason to ignore a request that is good news. */
export const NOTHING_LEFT = 'nothing is left to do';

/** Why a request begins no further epoch (M6.4); undefined when it does. */
export function whyIgnored(
  request: string | undefined,
  migration: Migration,
  results: ClusterResults,
): string | undefined {
  const phase = migration.status?.phase ?? 'Pending';
  if (request !== 'rollback' && request !== 'clean') return 'allowed are "rollback" and "clean"';
  if (!isEndPhase(phase)) return `the migration is ${phase}; cancel it, or wait for its end`;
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
