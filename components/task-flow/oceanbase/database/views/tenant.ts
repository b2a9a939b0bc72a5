/** Reads units, pools and tenants, in the tenant `sys`. */
import { hostAndPort } from '../connection.js';
import type { Row } from '../connection.js';
import { sql } from '../sql.js';
import { listView, valuesByName } from './view.js';
import type { View } from './view.js';

/** Sizes are in bytes. */
export type UnitSize = Record<
  'maxCpu' | 'minCpu' | 'memory' | 'logDisk' | 'maxIops' | 'minIops' | 'iopsWeight',
  number
>;

interface UnitRow {
  name: string;
  size: UnitSize;
}

export interface PoolRow {
  name: string;
  zones: string[];
  unitNum: number;
  unit: UnitRow;
  /** Undefined if no tenant has the pool. */
  tenantId?: number;
}

export interface TenantRow {
  name: string;
  id: number;
  /** The uid of the OBTenant that created the tenant. */
  comment: string;
  /** NORMAL, or CREATING, RESTORE or DROPPING while the tenant cannot be used. */
  status: string;
  isInRecycleBin: boolean;
  /** PRIMARY, STANDBY or RESTORE. */
  role: string;
  switchoverStatus: string;
  /** When the role last changed, in Unix milliseconds, or 0 if it never has. */
  roleChangedAt: number;
  locality: string;
  isChangingLocality: boolean;
  primaryZone: string;
  isArchiving: boolean;
  /** The SCN up to which a standby replays the log. */
  replaysUntil: bigint;
  /** The time up to which the tenant has the log, in Unix milliseconds. */
  syncedAt: number;
}

/** The primary whose log a standby reads over the network. */
export interface LogSource {
  /** Each with its port. */
  addresses: string[];
  clusterId: number;
  tenantId: number;
  tenant: string;
}

/** What `UNTIL UNLIMITED` reads back as. */
export const MAX_SCN = 2n ** 62n - 1n;

const UNITS = sql`SELECT unit_config_id, name, max_cpu, min_cpu, memory_size, log_disk_size, max_iops, min_iops, iops_weight FROM oceanbase.DBA_OB_UNIT_CONFIGS`;

/** `character_set_server` is stored as the ID of a collation. */
const COLLATION_IDS = {
  binary: [63],
  gb18030: [248, 249],
  gbk: [28, 87],
  latin1: [8, 47],
  utf16: [54, 55, 101],
  utf8mb4: [45, 46, 224],
};

const parseCharset = (value = ''): string | undefined =>
  Object.entries(COLLATION_IDS).find(([name, ids]) => name === value || ids.includes(Number(value)))?.[0];

const parseUnit = (row: Row): UnitRow => ({
  name: row.name ?? '',
  size: {
    maxCpu: Number(row.max_cpu),
    minCpu: Number(row.min_cpu),
    memory: Number(row.memory_size),
    logDisk: Number(row.log_disk_size),
    maxIops: Number(row.max_iops),
    minIops: Number(row.min_iops),
    iopsWeight: Number(row.iops_weight),
  },
});

const parsePool = (row: Row, unit: Row): PoolRow => ({
  name: row.name ?? '',
  zones: row.zone_list?.split(';') ?? [],
  unitNum: Number(row.unit_count),
  unit: parseUnit(unit),
  tenantId: Number(row.tenant_id) > 0 ? Number(row.tenant_id) : undefined,
});

const parseTenant = (row: Row, { info = '' }: Row): TenantRow => ({
  name: row.tenant_name ?? '',
  id: Number(row.tenant_id),
  comment: info,
  status: row.status ?? '',
  isInRecycleBin: row.in_recyclebin === 'YES',
  role: row.tenant_role ?? '',
  switchoverStatus: row.switchover_status ?? '',
  roleChangedAt: Math.floor(Number(row.switchover_epoch ?? 0) / 1000),
  locality: row.locality ?? '',
  isChangingLocality: Boolean(row.previous_locality),
  primaryZone: row.primary_zone ?? '',
  isArchiving: row.log_mode === 'ARCHIVELOG',
  replaysUntil: BigInt(row.recovery_until_scn ?? 0),
  syncedAt: Number(row.sync_scn) / 1e6,
});

function parseLogSource({ value = '' }: Row): LogSource {
  const field = (name: string): string => new RegExp(`(?:^|,)${name}=([^,]*)`).exec(value)?.[1] ?? '';
  return {
    addresses: field('IP_LIST').split(';'),
    clusterId: Number(field('CLUSTER_ID')),
    tenantId: Number(field('TENANT_ID')),
    tenant: field('USER').split('@').at(-1) ?? '',
  };
}

/** An inner join of two results. */
const joinOn =
  <T>(column: string, parse: (left: Row, right: Row) => T) =>
  (lefts: Row[], rights: Row[]): T[] =>
    lefts.flatMap((left) =>
      rights.filter((one) => one[column] === left[column]).map((one) => parse(left, one)),
    );

export const TENANT_VIEWS = {
  units: (): View<UnitRow[]> => listView(UNITS, parseUnit),
  pools: (): View<PoolRow[]> => ({
    queries: [
      sql`SELECT name, tenant_id, unit_count, unit_config_id, zone_list FROM oceanbase.DBA_OB_RESOURCE_POOLS`,
      UNITS,
    ],
    parse: joinOn('unit_config_id', parsePool),
  }),
  /** Includes `sys`, meta tenants, and the tenants in the recycle bin under the names that they have there. */
  tenants: (): View<TenantRow[]> => ({
    queries: [
      sql`SELECT tenant_id, tenant_name, status, in_recyclebin, tenant_role, switchover_status, switchover_epoch, locality, previous_locality, primary_zone, log_mode, recovery_until_scn, sync_scn FROM oceanbase.DBA_OB_TENANTS`,
      sql`SELECT tenant_id, info FROM oceanbase.__all_tenant`,
    ],
    parse: joinOn('tenant_id', parseTenant),
  }),
  /** The types of the tenant's jobs that are in progress. */
  'tenant jobs': (id: number): View<string[]> =>
    listView(
      sql`SELECT job_type FROM oceanbase.DBA_OB_TENANT_JOBS WHERE tenant_id = ${id} AND job_status = 'INPROGRESS'`,
      (row) => row.job_type ?? '',
    ),
  variables: (id: number): View<{ whiteList: string; charset?: string }> => ({
    queries: ['ob_tcp_invited_nodes', 'character_set_server'].map(
      (name) =>
        sql`SELECT name, value FROM oceanbase.CDB_OB_SYS_VARIABLES WHERE tenant_id = ${id} AND name = ${name}`,
    ),
    parse(...results) {
      const values = valuesByName(results.flat());
      return {
        whiteList: values.ob_tcp_invited_nodes ?? '',
        charset: parseCharset(values.character_set_server),
      };
    },
  }),
  'access points': (id: number): View<string[]> =>
    listView(sql`SELECT svr_ip, sql_port FROM oceanbase.CDB_OB_ACCESS_POINT WHERE tenant_id = ${id}`, (row) =>
      hostAndPort(row.svr_ip ?? '', row.sql_port ?? ''),
    ),
  'log source': (id: number): View<LogSource | undefined> => ({
    queries: [
      sql`SELECT value FROM oceanbase.CDB_OB_LOG_RESTORE_SOURCE WHERE tenant_id = ${id} AND type = 'SERVICE'`,
    ],
    parse: ([row]) => row && parseLogSource(row),
  }),
};
