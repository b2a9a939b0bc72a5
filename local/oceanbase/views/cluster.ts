/** Views of zones, servers, parameters and resources. */
import { isServerAlive } from '../context.js';
import type { Context } from '../context.js';
import { listAccessPoints } from '../statements/log-source.js';
import { PARAMETERS } from '../statements/parameters.js';
import { findPoolOwner } from '../statements/placement.js';
import { UNLIMITED_IOPS } from '../statements/units.js';
import { listVisibleTenants } from './tenant.js';
import { defineView } from './view.js';
import type { View } from './view.js';

const zones = defineView({
  name: 'oceanbase.DBA_OB_ZONES',
  label: 'list zones',
  items: ({ cluster }) => cluster.zones,
  columns: {
    ZONE: ([name]) => name,
    STATUS: ([, status]) => status,
    IDC: '',
    REGION: 'default_region',
    TYPE: 'ReadWrite',
  },
});

const servers = defineView({
  name: 'oceanbase.DBA_OB_SERVERS',
  label: 'list servers',
  items: (c) =>
    [...c.cluster.servers].map(([address, server]) => ({
      ...server,
      address,
      isAlive: isServerAlive(c, address),
    })),
  columns: {
    SVR_IP: ({ address }) => address,
    SVR_PORT: 2882,
    SQL_PORT: 2881,
    ID: ({ id }) => id,
    ZONE: ({ zone }) => zone,
    STATUS({ isDeleting, isAlive }) {
      if (isDeleting) return 'DELETING';
      return isAlive ? 'ACTIVE' : 'INACTIVE';
    },
    START_SERVICE_TIME: ({ isAlive }, { cluster }) => (isAlive ? new Date(cluster.createdAt) : null),
    STOP_TIME: null,
    BUILD_VERSION: '4.3.1.0',
  },
});

/** Each live server reports the cluster's parameters and those of the tenants that it hosts. */
function listParameters(c: Context): { address: string; name: string; value: string; tenantId?: number }[] {
  const { cluster } = c;
  const alive = [...cluster.servers.keys()].filter((address) => isServerAlive(c, address));
  const scopes = [
    { tenantId: undefined, values: cluster.parameters, hosts: alive },
    ...listVisibleTenants(c).map((tenant) => ({
      tenantId: tenant.id,
      values: tenant.parameters,
      hosts: listAccessPoints(cluster, tenant).filter((address) => alive.includes(address)),
    })),
  ];
  return scopes.flatMap(({ tenantId, values, hosts }) =>
    hosts.flatMap((address) => [...values].map(([name, value]) => ({ address, name, value, tenantId }))),
  );
}

const parameters = defineView({
  name: 'oceanbase.GV$OB_PARAMETERS',
  label: 'list parameters',
  inEveryTenant: true,
  items: listParameters,
  columns: {
    SVR_IP: ({ address }) => address,
    SVR_PORT: 2882,
    ZONE: ({ address }, { cluster }) => cluster.servers.get(address)?.zone,
    SCOPE: ({ name }) => PARAMETERS.get(name)?.scope,
    TENANT_ID: ({ tenantId }) => tenantId,
    NAME: ({ name }) => name,
    DATA_TYPE: ({ name }) => PARAMETERS.get(name)?.type,
    VALUE: ({ value }) => value,
    EDIT_LEVEL: 'DYNAMIC_EFFECTIVE',
  },
});

const exactIops = (iops: number): number | bigint => (iops >= UNLIMITED_IOPS ? 2n ** 63n - 1n : iops);

const units = defineView({
  name: 'oceanbase.DBA_OB_UNIT_CONFIGS',
  label: 'list pools',
  items: ({ cluster }) => cluster.units.values(),
  columns: {
    UNIT_CONFIG_ID: ({ id }) => id,
    NAME: ({ name }) => name,
    MAX_CPU: ({ maxCpu }) => maxCpu,
    MIN_CPU: ({ minCpu }) => minCpu,
    MEMORY_SIZE: ({ memory }) => memory,
    LOG_DISK_SIZE: ({ logDisk }) => logDisk,
    MAX_IOPS: ({ maxIops }) => exactIops(maxIops),
    MIN_IOPS: ({ minIops }) => exactIops(minIops),
    IOPS_WEIGHT: ({ iopsWeight }) => iopsWeight,
  },
});

const pools = defineView({
  name: 'oceanbase.DBA_OB_RESOURCE_POOLS',
  label: 'list pools',
  items: ({ cluster }) => cluster.pools.values(),
  columns: {
    RESOURCE_POOL_ID: ({ id }) => id,
    NAME: ({ name }) => name,
    TENANT_ID: ({ name }, { cluster }) => findPoolOwner(cluster, name)?.id,
    UNIT_COUNT: ({ unitNum }) => unitNum,
    UNIT_CONFIG_ID: ({ unit }) => unit.id,
    ZONE_LIST: (pool) => pool.zones.join(';'),
    REPLICA_TYPE: 'FULL',
  },
});

export const CLUSTER_VIEWS: View[] = [zones, servers, parameters, units, pools];
