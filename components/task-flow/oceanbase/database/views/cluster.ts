/** Reads zones, servers, parameters and users. */
import { sql } from '../sql.js';
import { listView, SYS_TENANT_ID } from './view.js';
import type { View } from './view.js';

export interface ServerRow {
  address: string;
  zone: string;
  status: string;
  isServing: boolean;
}

export const CLUSTER_VIEWS = {
  login: (): View<true> => ({ queries: [sql`SELECT 1`], parse: () => true }),
  zones: (): View<{ name: string; status: string }[]> =>
    listView(sql`SELECT zone, status FROM oceanbase.DBA_OB_ZONES`, ({ zone = '', status = '' }) => ({
      name: zone,
      status: status.toUpperCase(),
    })),
  servers: (): View<ServerRow[]> =>
    listView(sql`SELECT svr_ip, zone, status, start_service_time FROM oceanbase.DBA_OB_SERVERS`, (row) => ({
      address: row.svr_ip ?? '',
      zone: row.zone ?? '',
      status: row.status?.toUpperCase() ?? '',
      isServing: row.start_service_time !== undefined,
    })),
  /** One row for each server. `ALTER SYSTEM SET` in `sys` does not change the rows of other tenants. */
  parameters: (name: string): View<{ name: string; value: string; zone: string; server: string }[]> => ({
    queries: [
      sql`SELECT svr_ip, zone, tenant_id, value FROM oceanbase.GV$OB_PARAMETERS WHERE name = ${name}`,
    ],
    parse: (rows) =>
      rows
        .filter((row) => Number(row.tenant_id ?? 0) <= SYS_TENANT_ID)
        .map(({ value = '', zone = '', svr_ip: server = '' }) => ({ name, value, zone, server }))
        .toSorted((a, b) => a.server.localeCompare(b.server)),
  }),
  users: (): View<string[]> =>
    listView(sql`SELECT user FROM mysql.user WHERE host = '%'`, ({ user = '' }) => user),
  grants: (user: string): View<{ privileges: string[]; on: string }[]> =>
    listView(sql`SHOW GRANTS FOR ${user}`, (row) => {
      const [, privileges = '', on = ''] =
        /^GRANT (.+?) ON (\S+) TO /.exec(Object.values(row)[0] ?? '') ?? [];
      return { privileges: privileges.split(/, ?/), on: on.replaceAll('`', '') };
    }),
};
