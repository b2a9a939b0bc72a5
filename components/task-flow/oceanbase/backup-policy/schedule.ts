/** Pure functions that decide when a backup is due and when its object expires (F7.16). Times are Unix milliseconds. */
import { Cron } from 'croner';
import type { ObjectOf, SpecOf } from 'drover/operator';
import { isSameLocation, locationOf } from '../backup/destination.js';
import type { LatestJobs } from '../database/views/backup.js';
import type { OBTenantBackup, OBTenantBackupPolicy } from '../kinds/backup.js';
import { API } from '../kinds/shared.js';

type Spec = SpecOf<typeof OBTenantBackupPolicy>;
type Backup = ObjectOf<typeof OBTenantBackup>;

export const DUE_AT = `${API.group}/due-at`;
export const RETRY_MINUTES = 15;
const RETRY_MS = RETRY_MINUTES * 60_000;
const DAY_MS = 86_400_000;
const MAX_FAILED_KEPT = 3;

export interface PolicyJobs extends LatestJobs {
  /** Whether a restore of the latest point would need another password than the policy has. */
  hasOtherPassword?: boolean;
}

/** Infinity stands for never. */
export type DueTimes = Record<'FULL' | 'INC', number>;

/** @throws Error if the schedule is not valid */
export function nextOccurrence(schedule: string | undefined, after: number): number {
  if (!schedule) return Infinity;
  const [, timezone = 'UTC', pattern = ''] = /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/.exec(schedule.trim()) ?? [];
  // croner would also accept a date, or a field for seconds.
  if (!/^(@\w+|([^\s:]+\s+){4}[^\s:]+)$/.test(pattern)) throw new Error('it does not have five fields');
  return new Cron(pattern, { timezone, sloppyRanges: true }).nextRun(new Date(after))?.getTime() ?? Infinity;
}

const parseTime = (text: string | undefined): number => Date.parse(text ?? '') || 0;

/** The API server's clock may be behind the one that found the backup due. */
const attemptedAt = ({ metadata }: Backup): number =>
  Math.max(parseTime(metadata.creationTimestamp), parseTime(metadata.annotations?.[DUE_AT]));

const hasFailed = ({ status }: Backup): boolean => ['FAILED', 'Failed'].includes(status?.status ?? '');

export const isUnfinished = ({ status }: Backup): boolean =>
  ['', 'INITIALIZING', 'RUNNING'].includes(status?.status ?? '');

/**
 * Whether a restore is possible: a full backup with the policy's password is at the destination, and the archive has no
 * gap since then.
 */
export const hasBaseBackup = (
  { dataBackup }: Spec,
  { base, archive, hasOtherPassword }: PolicyJobs,
): boolean =>
  hasOtherPassword !== true &&
  isSameLocation(base?.path, locationOf(dataBackup.destination)) &&
  parseTime(base?.start_timestamp) >= parseTime(archive?.start_scn_display);

/** Each time follows from the last attempt and not from the clock, so a repeated task names the same backup. */
export function computeDueTimes(spec: Spec, jobs: PolicyJobs, backups: readonly Backup[]): DueTimes {
  const { fullCrontab, incrementalCrontab, destination } = spec.dataBackup;
  const { archive, full, incremental } = jobs;
  const lastOf = (type: string, job: LatestJobs['full']): number =>
    Math.max(
      parseTime(job?.start_timestamp),
      ...backups.filter((one) => one.spec.type === type).map(attemptedAt),
    );
  const [lastFull, lastIncremental] = [lastOf('FULL', full), lastOf('INC', incremental)];
  if (!hasBaseBackup(spec, jobs)) {
    const roundStart = parseTime(archive?.start_scn_display);
    const lastAttempt = backups.find((one) => one.spec.type === 'FULL' && attemptedAt(one) === lastFull);
    const hasSucceeded = full?.status === 'COMPLETED' && !(lastAttempt && hasFailed(lastAttempt));
    const isRetry =
      !(jobs.hasOtherPassword === true && hasSucceeded) &&
      lastFull >= roundStart &&
      full?.status !== 'CANCELED' &&
      backups.some(
        (one) => one.status?.status !== 'CANCELED' && isSameLocation(one.spec.path, locationOf(destination)),
      );
    return { FULL: Math.max(roundStart, lastFull + (isRetry ? RETRY_MS : 1000)), INC: Infinity };
  }
  const retryAt = (job: LatestJobs['full'], last: number): number =>
    job?.status === 'FAILED' && last >= lastFull ? last + RETRY_MS : Infinity;
  return {
    FULL: Math.min(nextOccurrence(fullCrontab, lastFull), retryAt(full, lastFull)),
    INC: Math.min(
      nextOccurrence(incrementalCrontab, Math.max(lastFull, lastIncremental)),
      retryAt(incremental, lastIncremental),
    ),
  };
}

/** Returns the finished backups whose objects can be deleted. The newest of each type stays. */
export function findExpiredBackups(
  { jobKeepWindow }: Spec,
  backups: readonly Backup[],
  now: number,
): Backup[] {
  const keepMs = jobKeepWindow ? Number.parseInt(jobKeepWindow) * DAY_MS : Infinity;
  const finished = backups
    .filter((one) => !isUnfinished(one))
    .toSorted((a, b) => attemptedAt(b) - attemptedAt(a));
  const surplusFailures = finished.filter(hasFailed).slice(MAX_FAILED_KEPT);
  return finished.filter(
    (one) =>
      one !== finished.find(({ spec }) => spec.type === one.spec.type) &&
      (surplusFailures.includes(one) || now - (parseTime(one.status?.endedAt) || attemptedAt(one)) > keepMs),
  );
}
