/** Reads everything that the decisions of a backup policy depend on. */
import { failed, isTerminating, pending } from 'drover/operator';
import type { ReadContext, ObjectOf, Pending, SpecOf } from 'drover/operator';
import { isDataBackup } from '../backup/definition.js';
import { isSameLocation, resolveDestination } from '../backup/destination.js';
import type { StorageUri } from '../database/statements/backup.js';
import type { BackupSettings, LatestJobs } from '../database/views/backup.js';
import { withSpecPath } from '../failures.js';
import { OBTenantBackup } from '../kinds/backup.js';
import type { OBTenantBackupPolicy } from '../kinds/backup.js';
import { describeJobFailure } from '../kinds/jobs.js';
import { computeDueTimes, isUnfinished, type PolicyJobs } from './schedule.js';
import { connectToPolicyTenant, findOlderPolicy } from './target.js';
import type { PolicyTenant } from './target.js';
import { isOtherPassword, readBackupPassword } from '../backup/passwords.js';

type Context = ReadContext<typeof OBTenantBackupPolicy>;
type Spec = SpecOf<typeof OBTenantBackupPolicy>;

export interface PolicyState extends PolicyTenant {
  settings: BackupSettings;
  jobs: LatestJobs;
  backups: ObjectOf<typeof OBTenantBackup>[];
}

/** The settings that differ from the spec, with their desired values. */
export interface SettingChanges {
  archive?: StorageUri & { binding: string; pieceInterval: string };
  data?: StorageUri;
  concurrency?: number;
}

/** A policy that takes backups. Suspending or deleting it must not depend on the Secret of their password. */
export interface ActivePolicyState extends PolicyState {
  jobs: PolicyJobs;
}

export async function withPasswordCheck(c: Context, state: PolicyState): Promise<ActivePolicyState> {
  const password = await withSpecPath(
    'spec.dataBackup.encryptionSecret',
    readBackupPassword(c, c.spec.dataBackup.encryptionSecret),
  );
  const hasOtherPassword = state.jobs.passwordHashes.some((hash) => isOtherPassword(hash, password));
  return { ...state, jobs: { ...state.jobs, hasOtherPassword } };
}

export const listDataBackups = async (c: Context): Promise<PolicyState['backups']> =>
  (await c.children(OBTenantBackup)).filter((one) => isDataBackup(one.spec) && !isTerminating(one));

export async function readPolicyState(c: Context): Promise<PolicyState> {
  const tenant = await connectToPolicyTenant(c, c.spec);
  const { db, name } = tenant;
  const older = await findOlderPolicy(c, name);
  if (older !== undefined)
    throw failed(
      'PolicyConflict',
      `OBTenantBackupPolicy "${older}" already backs up tenant ${name}; delete one of the two`,
    );
  // In this order, the job of every finished backup is among the jobs.
  const backups = await listDataBackups(c);
  const [settings, jobs] = await Promise.all([db.read('backup settings', name), db.read('latest jobs')]);
  return { ...tenant, settings, jobs, backups };
}

export async function findSettingChanges(
  c: Context,
  { settings, jobs }: PolicyState,
): Promise<SettingChanges> {
  const resolve = (section: 'logArchive' | 'dataBackup'): Promise<StorageUri> =>
    withSpecPath(
      `spec.${section}.destination`,
      resolveDestination(c, c.spec.obClusterName, c.spec[section].destination),
    );
  const [archive, data] = [await resolve('logArchive'), await resolve('dataBackup')];
  const { binding, switchPieceInterval: pieceInterval, concurrency } = c.spec.logArchive;
  // An access key cannot be read back, so the destinations of an archive that was stopped are always set again.
  const isStale = !settings.isArchiving && jobs.archive !== undefined;
  const hasData = !isStale && isSameLocation(settings.dataPath, data.uri);
  const hasArchive =
    !isStale &&
    isSameLocation(settings.archive.path, archive.uri) &&
    settings.archive.binding?.toUpperCase() === binding.toUpperCase() &&
    settings.archive.pieceInterval === pieceInterval;
  return {
    archive: hasArchive ? undefined : { ...archive, binding, pieceInterval },
    // The destination of a running backup cannot be changed.
    data: jobs.running !== undefined || hasData ? undefined : data,
    concurrency: concurrency === settings.concurrency ? undefined : concurrency,
  };
}

export const desiredRecoveryWindow = ({ dataClean }: Spec): string | undefined =>
  dataClean?.disabled === 'true' ? undefined : dataClean?.recoveryWindow || undefined;

/** Returns the backup to create now, if any. A tenant runs one at a time, and a full one takes precedence. */
export function findDueBackup(
  spec: Spec,
  { jobs, backups }: ActivePolicyState,
  now: number,
): { type: 'FULL' | 'INC'; at: number } | undefined {
  if (jobs.archive?.status !== 'DOING' || jobs.running !== undefined || backups.some(isUnfinished))
    return undefined;
  const due = computeDueTimes(spec, jobs, backups);
  const type = (['FULL', 'INC'] as const).find((one) => due[one] <= now);
  return type && { type, at: due[type] };
}

/** Returns why the log is not being archived, if it is not. */
export function findArchiveProblem({ archive }: LatestJobs): Pending | undefined {
  if (archive?.status === 'DOING') return undefined;
  if (archive?.status !== 'INTERRUPTED') return pending(`log archiving is ${archive?.status ?? 'starting'}`);
  return pending(
    `spec.logArchive: ${describeJobFailure(archive)}, then delete the policy and create it again to start a new archive`,
    { reason: 'ArchiveInterrupted' },
  );
}
