/** Statements for units, pools, tenants and their roles. */
import type { Statement } from '../driver.js';
import { DONE, RETRY } from '../errors.js';
import { identifier, joinSql, secretLiteral, sql, sqlOption } from '../sql.js';
import type { Sql } from '../sql.js';
import type { UnitSize } from '../views/tenant.js';

type Named<T = unknown> = { name: string } & T;

export interface TenantPlacement {
  pools: readonly string[];
  locality: string;
  primaryZone: string;
}

/** How a standby reaches its primary. */
export interface LogSourceLogin {
  /** Each with its port. */
  addresses: readonly string[];
  user: string;
  password: string;
}

type NewTenant = Named<TenantPlacement & { comment: string }>;

const unitOptions = (size: Partial<UnitSize>): Sql =>
  joinSql([
    sqlOption(sql`MAX_CPU`, size.maxCpu),
    sqlOption(sql`MIN_CPU`, size.minCpu),
    sqlOption(sql`MEMORY_SIZE`, size.memory),
    sqlOption(sql`LOG_DISK_SIZE`, size.logDisk),
    sqlOption(sql`MAX_IOPS`, size.maxIops),
    sqlOption(sql`MIN_IOPS`, size.minIops),
    sqlOption(sql`IOPS_WEIGHT`, size.iopsWeight),
  ]);

const tenantOptions = ({ pools, locality, primaryZone, comment }: Partial<NewTenant>): Sql =>
  joinSql([
    sqlOption(sql`RESOURCE_POOL_LIST`, pools && sql`(${joinSql(pools)})`),
    sqlOption(sql`LOCALITY`, locality),
    sqlOption(sql`PRIMARY_ZONE`, primaryZone),
    sqlOption(sql`COMMENT`, comment),
  ]);

const logSource = ({ addresses, user, password }: LogSourceLogin): Sql =>
  secretLiteral(`SERVICE=${addresses.join(';')} USER=${user} PASSWORD=${password}`, [password]);

/** The tenant exists, or may exist. Only its comment shows whether an earlier attempt created it. */
const CREATION = { timeout: 'tenant', errors: { 4765: RETRY, 5156: RETRY } } as const;

export const TENANT_STATEMENTS = {
  'create unit': ({ name, size }: Named<{ size: Partial<UnitSize> }>): Statement => ({
    sql: sql`CREATE RESOURCE UNIT ${identifier(name)} ${unitOptions(size)}`,
    errors: { 4649: DONE },
  }),
  'alter unit': ({ name, size }: Named<{ size: Partial<UnitSize> }>): Statement => ({
    sql: sql`ALTER RESOURCE UNIT ${identifier(name)} ${unitOptions(size)}`,
  }),
  'drop unit': ({ name }: Named): Statement => ({
    sql: sql`DROP RESOURCE UNIT ${identifier(name)}`,
    errors: { 4648: DONE },
  }),
  'create pool': (pool: Named<{ unit: string; unitNum: number; zone: string }>): Statement => ({
    sql: sql`CREATE RESOURCE POOL ${identifier(pool.name)} UNIT = ${pool.unit}, UNIT_NUM = ${pool.unitNum}, ZONE_LIST = (${pool.zone})`,
    errors: { 4651: DONE },
  }),
  'set pool zones': ({ name, zones }: Named<{ zones: readonly string[] }>): Statement => ({
    sql: sql`ALTER RESOURCE POOL ${identifier(name)} ZONE_LIST = (${joinSql(zones)})`,
  }),
  'drop pool': ({ name }: Named): Statement => ({
    sql: sql`DROP RESOURCE POOL ${identifier(name)}`,
    errors: { 4650: DONE },
  }),
  'set unit number': ({ name, unitNum }: Named<{ unitNum: number }>): Statement => ({
    sql: sql`ALTER RESOURCE TENANT ${identifier(name)} UNIT_NUM = ${unitNum}`,
    timeout: 'tenant',
  }),
  'create tenant': (
    tenant: NewTenant & { charset: string; collate?: string; whiteList: string },
  ): Statement => ({
    ...CREATION,
    sql: sql`CREATE TENANT ${identifier(tenant.name)} ${joinSql([
      sqlOption(sql`CHARSET`, tenant.charset),
      sqlOption(sql`COLLATE`, tenant.collate),
      tenantOptions(tenant),
    ])} SET VARIABLES ob_tcp_invited_nodes = ${tenant.whiteList}`,
  }),
  'create standby tenant': (tenant: NewTenant & { source: LogSourceLogin }): Statement => ({
    ...CREATION,
    sql: sql`CREATE STANDBY TENANT ${identifier(tenant.name)} LOG_RESTORE_SOURCE = ${logSource(tenant.source)} ${tenantOptions(tenant)}`,
  }),
  'alter tenant': (change: Named<Partial<TenantPlacement>>): Statement => ({
    sql: sql`ALTER TENANT ${identifier(change.name)} ${tenantOptions(change)}`,
  }),
  'set white list': ({ name, whiteList }: Named<{ whiteList: string }>): Statement => ({
    sql: sql`ALTER TENANT ${identifier(name)} VARIABLES ob_tcp_invited_nodes = ${whiteList}`,
  }),
  'drop tenant': ({ name, force }: Named<{ force: boolean }>): Statement => ({
    sql: sql`DROP TENANT ${identifier(name)}${force ? sql` FORCE` : sql``}`,
    // The recycle bin is off by default, and the tenant would then be gone at once.
    before: force ? undefined : sql`SET recyclebin = ON`,
    timeout: 'tenant',
    errors: { 5157: DONE },
  }),
  'set log source': ({ name, source }: Named<{ source: LogSourceLogin }>): Statement => ({
    sql: sql`ALTER SYSTEM SET LOG_RESTORE_SOURCE = ${logSource(source)} TENANT = ${name}`,
  }),
  'switchover to standby': ({ name }: Named): Statement => ({
    sql: sql`ALTER SYSTEM SWITCHOVER TO STANDBY TENANT = ${identifier(name)}`,
    timeout: 'role',
  }),
  'switchover to primary': ({ name }: Named): Statement => ({
    sql: sql`ALTER SYSTEM SWITCHOVER TO PRIMARY TENANT = ${identifier(name)}`,
    timeout: 'role',
  }),
  'activate standby': ({ name }: Named): Statement => ({
    sql: sql`ALTER SYSTEM ACTIVATE STANDBY TENANT = ${identifier(name)}`,
    timeout: 'role',
  }),
};
