/** Statements for zones, servers, parameters and users. */
import { hostAndPort, RPC_PORT } from '../connection.js';
import type { Statement } from '../driver.js';
import { DONE, final, RETRY } from '../errors.js';
import { identifier, joinSql, secretLiteral, sql } from '../sql.js';

type Zone = { zone: string };
type Server = Zone & { address: string };
type User = { user: string; password: string };

export const GRANTS = {
  all: sql`ALL PRIVILEGES ON *.*`,
  select: sql`SELECT ON *.*`,
  views: sql`SELECT ON oceanbase.*`,
};

const UNITS_CANNOT_MOVE = final('UnitsCannotMove', 'add a server to the zone, or shrink its tenants');

export const CLUSTER_STATEMENTS = {
  bootstrap: ({ servers }: { servers: readonly Server[] }): Statement => ({
    sql: sql`ALTER SYSTEM BOOTSTRAP ${joinSql(
      servers.map(({ zone, address }) => sql`ZONE ${zone} SERVER ${hostAndPort(address, RPC_PORT)}`),
    )}`,
    timeout: 'bootstrap',
    // The servers are not empty, so the bootstrap of an earlier attempt may still be running.
    errors: { 4005: RETRY, 4015: RETRY },
  }),
  'add zone': ({ zone }: Zone): Statement => ({
    sql: sql`ALTER SYSTEM ADD ZONE ${zone}`,
    errors: { 4017: DONE },
  }),
  'start zone': ({ zone }: Zone): Statement => ({ sql: sql`ALTER SYSTEM START ZONE ${zone}` }),
  'stop zone': ({ zone }: Zone): Statement => ({ sql: sql`ALTER SYSTEM STOP ZONE ${zone}` }),
  'delete zone': ({ zone }: Zone): Statement => ({
    sql: sql`ALTER SYSTEM DELETE ZONE ${zone}`,
    errors: { 4018: RETRY, 4530: DONE, 4668: final('ZoneNotEmpty', 'delete its other servers first') },
  }),
  'add server': ({ address, zone }: Server): Statement => ({
    sql: sql`ALTER SYSTEM ADD SERVER ${hostAndPort(address, RPC_PORT)} ZONE ${zone}`,
    errors: { 4017: DONE },
  }),
  'delete server': ({ address }: Pick<Server, 'address'>): Statement => ({
    sql: sql`ALTER SYSTEM DELETE SERVER ${hostAndPort(address, RPC_PORT)}`,
    errors: {
      4018: RETRY,
      4628: DONE,
      4624: UNITS_CANNOT_MOVE,
      4733: UNITS_CANNOT_MOVE,
      4734: UNITS_CANNOT_MOVE,
      4745: UNITS_CANNOT_MOVE,
    },
  }),
  'set parameter': ({ name, value }: { name: string; value: string }): Statement => ({
    sql: sql`ALTER SYSTEM SET ${identifier(name)} = ${value}`,
  }),
  'create user': ({ user, password }: User): Statement => ({
    sql: sql`CREATE USER ${user} IDENTIFIED BY ${secretLiteral(password)}`,
    // The user exists, but its password is not known.
    errors: { 1396: RETRY },
  }),
  'set password': ({ user, password }: User): Statement => ({
    sql: sql`ALTER USER ${user} IDENTIFIED BY ${secretLiteral(password)}`,
  }),
  grant: ({ user, grant }: { user: string; grant: keyof typeof GRANTS }): Statement => ({
    sql: sql`GRANT ${GRANTS[grant]} TO ${user}`,
  }),
};
