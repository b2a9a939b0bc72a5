/** The policy that deletes obsolete backup sets. */
import type { Context } from '../context.js';
import { rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { Backup, Cleanup, Tenant } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { parseDuration } from '../sql/values.js';
import { listBackupSets, selectBackupChain, STORAGE_DOWN } from '../storage.js';
import { defineTenantStatement, readTenantClause } from './define.js';

/** Without a policy, or with a window of 0, nothing expires. */
const recoveryWindowMs = ({ retention = '0' }: Tenant): number => parseDuration(retention) || Infinity;

/** A set is obsolete if a later full backup can restore the start of the recovery window. */
function listObsoleteSets(tenant: Tenant, expiredAt: number): Backup[] {
  const sets = listBackupSets(tenant, tenant.backupDestination?.path);
  const [base] = selectBackupChain(sets, expiredAt);
  const beingDeleted = tenant.cleanups.flatMap((cleanup) => (cleanup.status === 'DOING' ? cleanup.sets : []));
  return sets.filter((set) => set.id < (base?.id ?? 0) && !beingDeleted.includes(set));
}

function startCleanup(c: Context, tenant: Tenant): void {
  const expiredAt = c.now - recoveryWindowMs(tenant);
  const sets = listObsoleteSets(tenant, expiredAt);
  if (sets.length === 0) return;
  const cleanup: Cleanup = {
    id: tenant.cleanups.length + 1,
    status: 'DOING',
    startedAt: c.now,
    expiredAt,
    sets,
  };
  tenant.cleanups.push(cleanup);
  scheduleJob(c, { tenant: tenant.name, usesStorage: true }, ({ now, isStorageDown }) => {
    if (cleanup.status !== 'DOING') return;
    cleanup.endedAt = now;
    cleanup.status = isStorageDown ? 'FAILED' : 'COMPLETED';
    if (isStorageDown) cleanup.error = STORAGE_DOWN;
    else for (const set of sets) set.isDeleted = true;
  });
}

/** Schedules a cleanup for when a full backup leaves the recovery window, which makes the earlier sets obsolete. */
export function scheduleCleanup(c: Context, tenant: Tenant, { type, endedAt = c.now }: Backup): void {
  const dueAt = Math.max(c.now, endedAt + recoveryWindowMs(tenant));
  if (type === 'FULL' && dueAt < Infinity)
    scheduleJob(c, { tenant: tenant.name, dueAt }, ({ now }) => startCleanup({ ...c, now }, tenant));
}

function addPolicy(
  c: Context,
  tenant: Tenant,
  { policy, recoveryWindow }: { policy: string; recoveryWindow: string },
): void {
  rejectUnless(
    policy === 'default',
    'InvalidArgument',
    "Incorrect arguments to policy name, which must be 'default'",
  );
  rejectUnless(
    parseDuration(recoveryWindow) >= 0,
    'InvalidArgument',
    'Incorrect arguments to recovery_window',
  );
  rejectUnless(tenant.retention === undefined, 'AlreadyExists', 'the delete backup policy already exists');
  tenant.retention = recoveryWindow;
  for (const set of listBackupSets(tenant, tenant.backupDestination?.path)) scheduleCleanup(c, tenant, set);
}

function dropPolicy(_: Context, tenant: Tenant, { policy }: { policy: string }): void {
  rejectUnless(
    policy === 'default' && tenant.retention !== undefined,
    'NotFound',
    'the delete backup policy does not exist',
  );
  delete tenant.retention;
}

function cancelCleanups({ now }: Context, { cleanups }: Tenant): void {
  for (const cleanup of cleanups.filter(({ status }) => status === 'DOING')) {
    cleanup.status = 'CANCELED';
    cleanup.endedAt = now;
  }
}

function readPolicyName(sql: SqlReader): string {
  sql.expect('POLICY =', 'POLICY');
  return sql.string();
}

export const RETENTION_GRAMMAR: Grammar = {
  'ALTER SYSTEM ADD DELETE BACKUP'(sql, session) {
    const policy = readPolicyName(sql);
    const recoveryWindow = sql.acceptOption('RECOVERY_WINDOW') ? sql.string() : '0';
    const args = { name: readTenantClause(sql, session), policy, recoveryWindow };
    return defineTenantStatement('add retention', args, addPolicy);
  },
  'ALTER SYSTEM DROP DELETE BACKUP'(sql, session) {
    const args = { policy: readPolicyName(sql), name: readTenantClause(sql, session) };
    return defineTenantStatement('drop retention', args, dropPolicy);
  },
  'ALTER SYSTEM CANCEL DELETE BACKUP': (sql, session) =>
    defineTenantStatement('cancel cleanup', { name: readTenantClause(sql, session) }, cancelCleanups),
};
