/** Statements that create, alter and drop tenants. */
import { createRedoLog } from '../access.js';
import { requireTenant } from '../context.js';
import type { Context } from '../context.js';
import { rejectUnless } from '../errors.js';
import type { Tenant } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar } from '../sql/statement.js';
import { UNLIMITED_SCN } from '../sql/values.js';
import { defineSysStatement, requireNormalTenant } from './define.js';
import { defaultParameters } from './parameters.js';
import { changePlacement, resolvePlacement } from './placement.js';
import type { Placement } from './placement.js';

type TenantOptions = Partial<
  Placement & Pick<Tenant, 'comment' | 'charset' | 'whiteList'> & { collate: string }
>;
type TenantArgs = TenantOptions & { name: string };
type NewTenant = Partial<Tenant> & Placement & { name: string };

/** Collations by character set. */
const CHARSETS = new Map([
  ['utf8mb4', ['utf8mb4_general_ci', 'utf8mb4_bin', 'utf8mb4_unicode_ci']],
  ['gbk', ['gbk_chinese_ci', 'gbk_bin']],
  ['binary', ['binary']],
]);

export const buildTenant = (id: number, createdAt: number, settings: NewTenant): Tenant => ({
  id,
  createdAt,
  comment: '',
  role: 'PRIMARY',
  status: 'NORMAL',
  inRecycleBin: false,
  whiteList: '127.0.0.1,::1',
  charset: 'utf8mb4',
  parameters: defaultParameters('TENANT'),
  redoLog: createRedoLog(),
  recoveryUntilScn: UNLIMITED_SCN,
  archive: { state: 'ENABLE', logMode: 'NOARCHIVELOG' },
  backups: [],
  cleanups: [],
  ...settings,
});

/** What a standby or a restored tenant takes from the tenant that it copies. */
export const standbySettings = ({ redoLog, charset, whiteList }: Tenant): Partial<Tenant> => ({
  role: 'STANDBY',
  redoLog,
  charset,
  whiteList,
});

/** All tenants in any cluster that share a tenant's redo log, including the tenant itself. */
export const listCopies = ({ clusters }: Context, { redoLog }: Tenant): Tenant[] =>
  [...clusters.values()]
    .flatMap(({ tenants }) => [...tenants.values()])
    .filter((other) => other.redoLog === redoLog);

export function checkTenantIsNew({ cluster }: Context, name: string): void {
  rejectUnless(!cluster.tenants.has(name), 'TenantExists', `tenant '${name}' already exist`);
}

export function checkCharset({ charset = 'utf8mb4', collate }: TenantOptions): void {
  const collations = CHARSETS.get(charset);
  rejectUnless(collations !== undefined, 'UnknownCharset', `Unknown character set: '${charset}'`);
  if (collate !== undefined)
    rejectUnless(collations.includes(collate), 'UnknownCollation', `Unknown collation: '${collate}'`);
}

export function addTenant({ cluster, now }: Context, settings: NewTenant): Tenant {
  // The odd id in between belongs to the meta tenant.
  cluster.lastIds.tenant += 2;
  const tenant = buildTenant(cluster.lastIds.tenant, now, settings);
  cluster.tenants.set(tenant.name, tenant);
  return tenant;
}

function createTenant(c: Context, args: TenantArgs): void {
  checkTenantIsNew(c, args.name);
  checkCharset(args);
  addTenant(c, { ...args, ...resolvePlacement(c.cluster, args) });
}

function alterTenant(
  c: Context,
  { name, charset, collate, whiteList, comment, ...placement }: TenantArgs,
): void {
  const tenant = requireNormalTenant(c, name);
  rejectUnless(
    (charset ?? collate) === undefined,
    'NotSupported',
    'alter tenant charset or collation not supported',
  );
  rejectUnless(
    whiteList === undefined || tenant.role === 'PRIMARY',
    'ReadOnly',
    'standby tenant is read only',
  );
  if (Object.keys(placement).length > 0) changePlacement(c, tenant, placement);
  tenant.comment = comment ?? tenant.comment;
  if (whiteList === undefined) return;
  for (const copy of listCopies(c, tenant))
    if (copy.recoveryUntilScn === UNLIMITED_SCN) copy.whiteList = whiteList;
}

export function dropTenant({ cluster, now }: Context, { name }: { name: string }): Tenant {
  const tenant = requireTenant(cluster, name);
  rejectUnless(name !== 'sys', 'NotSupported', 'drop sys tenant not supported');
  cluster.tenants.delete(name);
  const { round } = tenant.archive;
  if (round !== undefined) {
    round.status = 'STOP';
    round.checkpointAt ??= now;
  }
  delete tenant.retention;
  return tenant;
}

/** A tenant in the recycle bin gives up its name but keeps its pools. */
function recycleTenant(c: Context, args: { name: string }): void {
  requireNormalTenant(c, args.name);
  const tenant = dropTenant(c, args);
  const name = `__recycle_$_${tenant.id}_${c.now * 1000}`;
  c.cluster.tenants.set(name, { ...tenant, name, inRecycleBin: true, redoLog: [...tenant.redoLog] });
}

export function readTenantOptions(sql: SqlReader): TenantOptions {
  const readCharset = (): TenantOptions => ({
    charset: sql
      .name()
      .toLowerCase()
      .replace(/^utf8$/, 'utf8mb4'),
  });
  return sql.options<TenantOptions>({
    RESOURCE_POOL_LIST: () => ({ pools: sql.stringList() }),
    LOCALITY: () => ({ locality: sql.string() }),
    PRIMARY_ZONE: () => ({ primaryZone: sql.name() }),
    COMMENT: () => ({ comment: sql.string() }),
    CHARSET: readCharset,
    'CHARACTER SET': readCharset,
    COLLATE: () => ({ collate: sql.name().toLowerCase() }),
  });
}

function readVariables(sql: SqlReader): TenantOptions {
  const name = sql.identifier().toLowerCase();
  rejectUnless(name === 'ob_tcp_invited_nodes', 'UnknownVariable', `Unknown system variable '${name}'`);
  sql.expect('=', 'TO');
  return { whiteList: sql.string() };
}

export const TENANT_GRAMMAR: Grammar = {
  'CREATE TENANT'(sql) {
    const mayExist = sql.accept('IF NOT EXISTS');
    const args = { name: sql.identifier(), ...readTenantOptions(sql) };
    if (['SET VARIABLES', 'SET', 'VARIABLES'].some((phrase) => sql.accept(phrase)))
      Object.assign(args, readVariables(sql));
    return defineSysStatement('create tenant', args, (c) => {
      if (!mayExist || !c.cluster.tenants.has(args.name)) createTenant(c, args);
    });
  },
  'ALTER TENANT'(sql) {
    const name = sql.identifier();
    sql.accept('SET');
    const args = { name, ...readTenantOptions(sql), ...(sql.accept('VARIABLES') && readVariables(sql)) };
    return defineSysStatement('alter tenant', args, alterTenant);
  },
  'DROP TENANT'(sql, { usesRecycleBin }) {
    const mayBeMissing = sql.accept('IF EXISTS');
    const args = { name: sql.identifier(), force: sql.accept('FORCE') };
    const skipsRecycleBin = args.force || sql.accept('PURGE');
    return defineSysStatement('drop tenant', args, (c) => {
      if (mayBeMissing && !c.cluster.tenants.has(args.name)) return;
      if (!skipsRecycleBin && (usesRecycleBin ?? c.cluster.usesRecycleBin)) recycleTenant(c, args);
      else dropTenant(c, args);
    });
  },
  'SET GLOBAL RECYCLEBIN =': (sql) =>
    defineSysStatement(
      'set parameter',
      { name: 'recyclebin', value: sql.expect('ON', 'OFF') },
      ({ cluster }, { value }) => {
        cluster.usesRecycleBin = value === 'ON';
      },
    ),
  'PURGE TENANT': (sql) =>
    defineSysStatement('drop tenant', { name: sql.identifier() }, (c, args) => {
      rejectUnless(
        requireTenant(c.cluster, args.name).inRecycleBin,
        'NotFound',
        'the tenant is not in the recycle bin',
      );
      dropTenant(c, args);
    }),
};
