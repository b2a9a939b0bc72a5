/** Statements for data backups. */
import type { Context } from '../context.js';
import { rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { Backup, Tenant } from '../model.js';
import type { Grammar } from '../sql/statement.js';
import { claimDirectory, listBackupSets, parseDestination, STORAGE_DOWN } from '../storage.js';
import { defineTenantStatement, readDescription, readTenantClause } from './define.js';
import { scheduleCleanup } from './retention.js';

const ARCHIVE_NOT_RUNNING = { errno: 9029, message: 'log archive is not running' };

const findRunningBackup = ({ backups }: Tenant): Backup | undefined =>
  backups.find(({ endedAt }) => endedAt === undefined);

const isArchiving = ({ archive }: Tenant): boolean => archive.round?.status === 'DOING';

function checkNoBackupRuns(tenant: Tenant): void {
  rejectUnless(findRunningBackup(tenant) === undefined, 'BackupInProgress', 'Backup is in progress');
}

function finishBackup(c: Context, tenant: Tenant, backup: Backup, isStorageDown: boolean): void {
  backup.endedAt = c.now;
  if (backup.status === 'CANCELING') {
    backup.status = 'CANCELED';
  } else if (isStorageDown || !isArchiving(tenant)) {
    backup.status = 'FAILED';
    backup.error = isStorageDown ? STORAGE_DOWN : ARCHIVE_NOT_RUNNING;
  } else {
    backup.status = 'COMPLETED';
    scheduleCleanup(c, tenant, backup);
  }
}

function startBackup(
  c: Context,
  tenant: Tenant,
  { type, description }: Pick<Backup, 'type' | 'description'>,
): void {
  const path = tenant.backupDestination?.path;
  rejectUnless(
    path !== undefined,
    'CannotStartBackup',
    'backup can not start, because data_backup_dest is not set',
  );
  rejectUnless(
    isArchiving(tenant),
    'CannotStartBackup',
    'backup can not start, because log archive is not doing',
  );
  checkNoBackupRuns(tenant);
  const backup: Backup = {
    id: tenant.backups.length + 1,
    // OceanBase turns an incremental backup without a base into a full one.
    type: listBackupSets(tenant, path).length === 0 ? 'FULL' : type,
    status: 'DOING',
    startedAt: c.now,
    path,
    description,
    password: c.session.encryptionPassword,
    isDeleted: false,
  };
  tenant.backups.push(backup);
  scheduleJob(c, { tenant: tenant.name, usesStorage: true }, ({ now, isStorageDown }) =>
    finishBackup({ ...c, now }, tenant, backup, isStorageDown),
  );
}

export const BACKUP_GRAMMAR: Grammar = {
  'ALTER SYSTEM SET DATA_BACKUP_DEST ='(sql, session) {
    const destination = parseDestination(sql.secret());
    const args = { name: readTenantClause(sql, session), path: destination.path };
    return defineTenantStatement('set backup destination', args, (c, tenant) => {
      checkNoBackupRuns(tenant);
      claimDirectory(c, tenant, 'data', destination);
      tenant.backupDestination = destination;
    });
  },
  'ALTER SYSTEM BACKUP'(sql, session) {
    const type: Backup['type'] = sql.accept('INCREMENTAL') ? 'INC' : 'FULL';
    const name = sql.expect('DATABASE', 'TENANT =', 'TENANT') === 'DATABASE' ? session.tenant : sql.name();
    return defineTenantStatement(
      'backup',
      { name, type, description: readDescription(sql) ?? '' },
      startBackup,
    );
  },
  'ALTER SYSTEM CANCEL BACKUP': (sql, session) =>
    defineTenantStatement('cancel backup', { name: readTenantClause(sql, session) }, (_, tenant) => {
      const backup = findRunningBackup(tenant);
      if (backup !== undefined) backup.status = 'CANCELING';
    }),
};
