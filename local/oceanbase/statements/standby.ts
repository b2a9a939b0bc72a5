/** Statements for standby tenants and role changes. */
import type { Context, Session } from '../context.js';
import { rejectUnless } from '../errors.js';
import type { Tenant } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar, Parser, StatementLabel } from '../sql/statement.js';
import { parseTimeAsScn, timeToScn, UNLIMITED_SCN } from '../sql/values.js';
import { defineSysStatement, defineTenantStatement, readTenantClause } from './define.js';
import { connectToLogSource, describeLogSource, resolveLogSource } from './log-source.js';
import { resolvePlacement } from './placement.js';
import { addTenant, checkTenantIsNew, listCopies, readTenantOptions, standbySettings } from './tenants.js';

/** The SCN up to which a tenant has the log. */
export function syncScnOf({ recoveryUntilScn }: Tenant, now: number): bigint {
  const current = timeToScn(now);
  return recoveryUntilScn < current ? recoveryUntilScn : current;
}

function checkNotSwitching(c: Context, { name }: Tenant): void {
  rejectUnless(
    !c.hasFault('stuck', c.cluster.id, name),
    'SwitchInProgress',
    `tenant ${name} is already switching, operation not allowed`,
  );
}

export function checkRole(c: Context, tenant: Tenant, role: Tenant['role']): void {
  checkNotSwitching(c, tenant);
  rejectUnless(
    tenant.role === role,
    'WrongRole',
    `tenant ${tenant.name} is ${tenant.role}, operation not allowed`,
  );
}

function promote({ now }: Context, tenant: Tenant): void {
  tenant.role = 'PRIMARY';
  tenant.roleChangedAt = now;
  tenant.recoveryUntilScn = UNLIMITED_SCN;
  delete tenant.source;
}

export function switchToStandby(c: Context, tenant: Tenant): void {
  checkRole(c, tenant, 'PRIMARY');
  tenant.role = 'STANDBY';
  tenant.roleChangedAt = c.now;
}

export function switchToPrimary(c: Context, tenant: Tenant): void {
  const { name } = tenant;
  checkRole(c, tenant, 'STANDBY');
  rejectUnless(
    tenant.recoveryUntilScn === UNLIMITED_SCN && !c.hasFault('lag', c.cluster.id, name),
    'LogNotSynced',
    `tenant ${name} lags behind its primary, switchover to primary not allowed`,
  );
  // Refusing the statement would hide the operator's mistake from the tests.
  if (listCopies(c, tenant).some(({ role }) => role === 'PRIMARY'))
    c.violations.push({
      cluster: c.cluster.id,
      what: `two primaries: ${name} was promoted while another primary existed`,
    });
  promote(c, tenant);
}

/** A failover forks the redo log, so the tenant is no longer a copy of its former primary. */
export function activateStandby(c: Context, tenant: Tenant): void {
  checkRole(c, tenant, 'STANDBY');
  tenant.redoLog = tenant.redoLog.filter(({ scn }) => scn <= tenant.recoveryUntilScn);
  promote(c, tenant);
}

function recoverStandby(c: Context, tenant: Tenant, scn: bigint): void {
  checkRole(c, tenant, 'STANDBY');
  rejectUnless(scn >= syncScnOf(tenant, c.now), 'NotAllowed', 'recover before tenant sync_scn not allowed');
  tenant.recoveryUntilScn = scn;
}

/** Reads `TIME = '…'`, in the session's time zone, or `SCN = n`. */
export const readPointInTime = (sql: SqlReader, { utcOffsetMinutes }: Session): bigint =>
  sql.expect('TIME =', 'SCN =') === 'SCN =' ? sql.integer() : parseTimeAsScn(sql.string(), utcOffsetMinutes);

const parseRoleChange =
  (label: StatementLabel, change: (c: Context, tenant: Tenant) => void): Parser =>
  (sql, session) =>
    defineTenantStatement(label, { name: readTenantClause(sql, session) }, change);

const parseCreateStandby: Parser = (sql) => {
  const mayExist = sql.accept('IF NOT EXISTS');
  const name = sql.identifier();
  sql.expect('LOG_RESTORE_SOURCE =', 'LOG_RESTORE_SOURCE');
  const text = sql.secret();
  sql.accept(',');
  const options = readTenantOptions(sql);
  return defineSysStatement('create tenant', { name, ...options, source: describeLogSource(text) }, (c) => {
    if (mayExist && c.cluster.tenants.has(name)) return;
    checkTenantIsNew(c, name);
    rejectUnless(
      (options.charset ?? options.collate) === undefined,
      'NotSupported',
      'charset of a standby tenant not supported',
    );
    const placement = resolvePlacement(c.cluster, options);
    const source = connectToLogSource(c, text);
    addTenant(c, { ...options, ...standbySettings(source.tenant), ...placement, name, source });
  });
};

export const STANDBY_GRAMMAR: Grammar = {
  'CREATE STANDBY TENANT': parseCreateStandby,
  'ALTER SYSTEM SWITCHOVER TO STANDBY': parseRoleChange('switchover to standby', switchToStandby),
  'ALTER SYSTEM SWITCHOVER TO PRIMARY': parseRoleChange('switchover to primary', switchToPrimary),
  'ALTER SYSTEM ACTIVATE STANDBY': parseRoleChange('activate standby', activateStandby),
  'ALTER SYSTEM SET LOG_RESTORE_SOURCE ='(sql, session) {
    const text = sql.secret();
    const args = { name: readTenantClause(sql, session), source: describeLogSource(text) };
    return defineTenantStatement('set log source', args, (c, tenant) => {
      checkRole(c, tenant, 'STANDBY');
      tenant.source = resolveLogSource(c, tenant, text);
    });
  },
  'ALTER SYSTEM RECOVER STANDBY'(sql, session) {
    const name = readTenantClause(sql, session);
    sql.expect('UNTIL');
    const scn = sql.accept('UNLIMITED') ? UNLIMITED_SCN : readPointInTime(sql, session);
    return defineTenantStatement('recover standby', { name, untilScn: String(scn) }, (c, tenant) =>
      recoverStandby(c, tenant, scn),
    );
  },
};
