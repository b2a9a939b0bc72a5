/** A primary and its standby in the simulator's database. */
import { devNull } from 'node:os';
import type { Row } from '../../../components/task-flow/oceanbase/database/connection.js';
import { ServerError } from '../../../components/task-flow/oceanbase/database/errors.js';
import { openSimulatedDatabase } from '../../../local/oceanbase/database.js';
import type { Connection } from '../../../local/oceanbase/database.js';
import { SqlError } from '../../../local/oceanbase/errors.js';

export const SIDES = ['p', 's'];
export const addressOf = (side: string | undefined) => `192.0.2.${SIDES.indexOf(side ?? '') + 1}`;

export function unwrap<T>(result: T | SqlError): T {
  if (result instanceof SqlError) throw new ServerError(result.errno, result.message);
  return result;
}

/** Tenant `p` in cluster `p`, and its standby `s` in cluster `s`. Both clusters have the same ID. */
export function openPair() {
  const database = openSimulatedDatabase({
    journal: devNull,
    findPod: (address) => ({ cluster: `n/${address}/u`, addresses: [address], env: { CLUSTER_ID: '1' } }),
  });
  const run = (side: string, sql: string, user = 'root') =>
    unwrap(unwrap(database.logIn({ address: addressOf(side), user, password: '' })).query(sql));
  for (const side of SIDES) {
    run(side, `ALTER SYSTEM BOOTSTRAP ZONE 'z' SERVER '${addressOf(side)}:2882'`);
    run(side, "CREATE USER operator IDENTIFIED BY 'secret'");
    run(side, 'GRANT ALL ON *.* TO operator');
    run(side, "CREATE RESOURCE UNIT u MAX_CPU = 1, MEMORY_SIZE = '5G'");
    run(side, "CREATE RESOURCE POOL pool UNIT = 'u', UNIT_NUM = 1, ZONE_LIST = ('z')");
  }
  const options = "RESOURCE_POOL_LIST = ('pool'), COMMENT = 'u'";
  run('p', `CREATE TENANT p ${options}`);
  run('p', "CREATE USER standbyro IDENTIFIED BY 'secret'", 'root@p');
  run('p', 'GRANT SELECT ON oceanbase.* TO standbyro', 'root@p');
  const source = `SERVICE=${addressOf('p')}:2881 USER=standbyro@p PASSWORD=secret`;
  run('s', `CREATE STANDBY TENANT s LOG_RESTORE_SOURCE = '${source}' ${options}`);
  return {
    database,
    run,
    roles: () => SIDES.map((side, index) => database.clusters()[index]?.tenants[side]?.role).join(),
  };
}

/** Runs a statement, and returns every value as text, as the driver does. */
export const queryAsText = (connection: Connection, sql: string): Row[] =>
  unwrap(connection.query(sql)).rows.map((row) =>
    Object.fromEntries(Object.entries(row).map(([column, value]) => [column, value?.toString()])),
  );
