import {
  connectWithMysql,
  dialThroughSimulator,
} from '../../../components/task-flow/oceanbase/database/connection.js';
import { OBServer } from '../../../components/task-flow/oceanbase/kinds/cluster.js';
import { serverAddress } from '../../../components/task-flow/oceanbase/relations.js';
import { PASSWORD } from '../../../scripts/task-flow/oceanbase.js';
import type { OperatorTestNamespace } from '../../../scripts/task-flow/test-namespace.js';

/** Runs a statement in a cluster of the simulator, as a client would. */
export async function runSql(
  space: OperatorTestNamespace,
  cluster: string,
  text: string,
  { user = 'root', password = PASSWORD } = {},
) {
  const server = (await space.list(OBServer)).find(
    ({ metadata, status }) => metadata.labels?.['ref-obcluster'] === cluster && status?.ready === true,
  );
  if (server === undefined) throw new Error(`${cluster} has no ready server`);
  const closing = new AbortController();
  const connect = connectWithMysql(dialThroughSimulator(space.environment.simulatorUrl));
  try {
    const connection = await connect(serverAddress(server), { user, password }, closing.signal);
    return await connection.query({ text, secrets: [] });
  } finally {
    closing.abort();
  }
}

export const acceptsLogin = (space: OperatorTestNamespace, cluster: string, user: string, password: string) =>
  runSql(space, cluster, 'SELECT 1', { user, password }).then(
    () => true,
    (error: Error) => (error.message.includes('1045') ? false : Promise.reject(error)),
  );

/** Users are the only data of a simulated tenant. */
export const acceptsWrite = (space: OperatorTestNamespace, cluster: string, tenant: string, row: string) =>
  runSql(space, cluster, `CREATE USER ${row}`, { user: `root@${tenant}` }).then(
    () => true,
    (error: Error) => (error.message.includes('read only') ? false : Promise.reject(error)),
  );

/** The names of a cluster's own tenants, including those in the recycle bin. */
export const listTenantNames = async (space: OperatorTestNamespace, cluster: string) =>
  (
    await runSql(
      space,
      cluster,
      "SELECT tenant_name FROM oceanbase.DBA_OB_TENANTS WHERE tenant_type = 'USER'",
    )
  ).map((row) => row.tenant_name);

export const readTenantColumn = async (
  space: OperatorTestNamespace,
  cluster: string,
  tenant: string,
  column: string,
) =>
  (
    await runSql(
      space,
      cluster,
      `SELECT ${column} FROM oceanbase.DBA_OB_TENANTS WHERE tenant_name = '${tenant}'`,
    )
  )[0]?.[column];

/** The `recovery_until_scn` of a replay that does not stop. */
export const NO_END = String(2n ** 62n - 1n);
