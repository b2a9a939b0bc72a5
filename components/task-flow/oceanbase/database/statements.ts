/** The queries and statements that the operator sends to a database. */
import type { Login } from './client.js';

export interface PoolRow {
  name: string;
  zone: string;
  unitNum: number;
  unit: {
    maxCpu: number;
    minCpu: number;
    memory: number;
    logDisk: number;
    maxIops: number;
    minIops: number;
    iopsWeight: number;
  };
}

export interface TenantSettings {
  pools: string[];
  locality: string;
  primaryZone: string;
  whiteList: string;
  charset: string;
}

export interface TenantRow extends TenantSettings {
  name: string;
  id: number;
  /** The uid of the OBTenant that created the tenant. */
  comment: string;
  role: 'PRIMARY' | 'STANDBY';
  switchoverStatus: string;
  source?: Pick<Login, 'cluster' | 'tenant'>;
}

/** The row type of each table that can be listed. */
export interface Tables {
  zones: { name: string; status: 'ACTIVE' | 'INACTIVE' };
  servers: { address: string; zone: string; status: string };
  parameters: { name: string; value: string; zone: string; server: string };
  pools: PoolRow;
  tenants: TenantRow;
  users: string;
}

type Named<T = unknown> = { name: string } & T;

/** The arguments of each write statement. */
export interface Statements {
  bootstrap: { servers: { address: string; zone: string }[] };
  'add zone': { zone: string };
  'start zone': { zone: string };
  'stop zone': { zone: string };
  'delete zone': { zone: string };
  'add server': { address: string; zone: string };
  'delete server': { address: string };
  'set parameter': Named<{ value: string }>;
  'create pool': PoolRow;
  'alter pool': Named<Partial<PoolRow>>;
  'drop pool': Named;
  'create tenant': Named<TenantSettings & { comment: string; collate?: string; source?: Login }>;
  'alter tenant': Named<Partial<TenantSettings>>;
  'drop tenant': Named<{ force: boolean }>;
  'create user': Pick<Login, 'user' | 'password'>;
  'set password': Pick<Login, 'user' | 'password'>;
  'set log source': Named<{ source: Login }>;
  'switchover to standby': Named;
  'switchover to primary': Named;
  'activate standby': Named;
}
