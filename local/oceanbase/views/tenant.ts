/** Views of tenants and their users. */
import { usersOf } from '../access.js';
import type { Context } from '../context.js';
import type { ServiceSource, Tenant } from '../model.js';
import { listAccessPoints } from '../statements/log-source.js';
import { syncScnOf } from '../statements/standby.js';
import { buildTenant } from '../statements/tenants.js';
import { defineView, toDate } from './view.js';
import type { Columns, View } from './view.js';

/** The sys tenant sees every tenant, and any other tenant sees itself. */
export const listVisibleTenants = ({ cluster, tenant }: Context): Tenant[] =>
  tenant.name === 'sys' ? [...cluster.tenants.values()] : [tenant];

function typeOf({ id }: Tenant): 'SYS' | 'META' | 'USER' {
  if (id === 1) return 'SYS';
  return id % 2 === 0 ? 'USER' : 'META';
}

function buildMetaTenant({ id, createdAt, pools, locality, previousLocality, primaryZone }: Tenant): Tenant {
  return buildTenant(id - 1, createdAt, {
    name: `META$${id}`,
    pools,
    locality,
    previousLocality,
    primaryZone,
  });
}

const listWithMetaTenants = (c: Context): Tenant[] =>
  listVisibleTenants(c).flatMap((tenant) =>
    tenant === c.tenant ? [tenant] : [buildMetaTenant(tenant), tenant],
  );

function switchoverStatus({ name, role }: Tenant, c: Context): string {
  if (!c.hasFault('stuck', c.cluster.id, name)) return 'NORMAL';
  return role === 'PRIMARY' ? 'SWITCHING TO STANDBY' : 'SWITCHING TO PRIMARY';
}

const syncScn = (tenant: Tenant, { now }: Context): bigint | null =>
  typeOf(tenant) === 'USER' ? syncScnOf(tenant, now) : null;

const COMMON_COLUMNS: Columns<Tenant> = {
  TENANT_ID: ({ id }) => id,
  TENANT_NAME: ({ name }) => name,
  PRIMARY_ZONE: ({ primaryZone }) => primaryZone,
  LOCALITY: ({ locality }) => locality,
  STATUS: ({ status }) => status,
};

const tenants = defineView({
  name: 'oceanbase.DBA_OB_TENANTS',
  label: 'list tenants',
  inEveryTenant: true,
  items: listWithMetaTenants,
  columns: {
    ...COMMON_COLUMNS,
    TENANT_TYPE: typeOf,
    CREATE_TIME: ({ createdAt }) => toDate(createdAt),
    PREVIOUS_LOCALITY: ({ previousLocality }) => previousLocality,
    COMPATIBILITY_MODE: 'MYSQL',
    IN_RECYCLEBIN: ({ inRecycleBin }) => (inRecycleBin ? 'YES' : 'NO'),
    LOCKED: 'NO',
    TENANT_ROLE: ({ status, role }) => (status === 'RESTORE' ? 'RESTORE' : role),
    SWITCHOVER_STATUS: switchoverStatus,
    SWITCHOVER_EPOCH: ({ roleChangedAt = 0 }) => roleChangedAt * 1000,
    SYNC_SCN: syncScn,
    REPLAYABLE_SCN: syncScn,
    READABLE_SCN: syncScn,
    RECOVERY_UNTIL_SCN: (tenant) => (typeOf(tenant) === 'USER' ? tenant.recoveryUntilScn : null),
    LOG_MODE: ({ archive }) => archive.logMode,
    UNIT_NUM: ({ pools }, { cluster }) => cluster.pools.get(pools[0] ?? '')?.unitNum,
    COMPATIBLE: '4.3.1.0',
  },
});

const tenantTable = defineView({
  name: 'oceanbase.__all_tenant',
  label: 'list tenants',
  items: listWithMetaTenants,
  columns: {
    ...COMMON_COLUMNS,
    INFO: ({ comment }) => comment,
    IN_RECYCLEBIN: ({ inRecycleBin }) => Number(inRecycleBin),
  },
});

const jobs = defineView({
  name: 'oceanbase.DBA_OB_TENANT_JOBS',
  label: 'list tenants',
  items: ({ cluster }) => cluster.tenantJobs,
  columns: {
    JOB_ID: ({ id }) => id,
    JOB_TYPE: ({ type }) => type,
    JOB_STATUS: ({ status }) => status,
    RESULT_CODE: ({ status }) => (status === 'SUCCESS' ? 0 : null),
    PROGRESS: ({ status }) => (status === 'SUCCESS' ? 100 : 0),
    START_TIME: ({ startedAt }) => toDate(startedAt),
    MODIFY_TIME: ({ startedAt, endedAt }) => toDate(endedAt ?? startedAt),
    TENANT_ID: ({ tenantId }) => tenantId,
  },
});

/** OceanBase stores a character set variable as the id of a collation. */
const COLLATION_IDS: Record<string, string> = { utf8mb4: '45', gbk: '28', binary: '63' };

const variables = defineView({
  name: 'oceanbase.CDB_OB_SYS_VARIABLES',
  label: 'list tenants',
  items: (c) =>
    listWithMetaTenants(c)
      .filter(({ status }) => status === 'NORMAL')
      .flatMap(({ id, whiteList, charset }) => [
        { id, name: 'ob_tcp_invited_nodes', value: whiteList },
        { id, name: 'character_set_server', value: COLLATION_IDS[charset] },
      ]),
  columns: { TENANT_ID: ({ id }) => id, NAME: ({ name }) => name, VALUE: ({ value }) => value },
});

const accessPoints = defineView({
  name: 'oceanbase.CDB_OB_ACCESS_POINT',
  label: 'list tenants',
  items: (c) =>
    listWithMetaTenants(c).flatMap((tenant) =>
      listAccessPoints(c.cluster, tenant).map((address) => ({ tenant, address })),
    ),
  columns: {
    TENANT_ID: ({ tenant }) => tenant.id,
    TENANT_NAME: ({ tenant }) => tenant.name,
    SVR_IP: ({ address }) => address,
    SQL_PORT: 2881,
  },
});

const formatServiceSource = ({ cluster, tenant, user, addresses }: ServiceSource): string =>
  [
    `IP_LIST=${addresses.map((address) => `${address}:2881`).join(';')}`,
    `USER=${user}@${tenant.name}`,
    'PASSWORD=********',
    `TENANT_ID=${tenant.id}`,
    `CLUSTER_ID=${cluster.parameters.get('cluster_id') ?? ''}`,
    'COMPATIBILITY_MODE=MYSQL',
    'IS_ENCRYPTED=true',
  ].join();

const logSources = defineView({
  name: 'oceanbase.CDB_OB_LOG_RESTORE_SOURCE',
  label: 'list tenants',
  items: (c) =>
    listVisibleTenants(c).flatMap((tenant) => (tenant.source ? [{ tenant, source: tenant.source }] : [])),
  columns: {
    TENANT_ID: ({ tenant }) => tenant.id,
    ID: 1,
    TYPE: ({ source }) => ('location' in source ? 'LOCATION' : 'SERVICE'),
    VALUE: ({ source }) => ('location' in source ? source.location : formatServiceSource(source)),
    RECOVERY_UNTIL_SCN: ({ tenant }) => tenant.recoveryUntilScn,
  },
});

const users = defineView({
  name: 'mysql.user',
  label: 'list users',
  inEveryTenant: true,
  items: ({ tenant }) => usersOf(tenant).keys(),
  columns: { USER: (name) => name, HOST: '%' },
});

export const TENANT_VIEWS: View[] = [tenants, tenantTable, jobs, variables, accessPoints, logSources, users];
