/** The database as a peer of the operator, configured from the environment. */
import type { Peer } from 'drover/operator';
import { connectWithMysql, dialDirectly, dialThroughSimulator, SQL_PORT } from './connection.js';
import { createDriver } from './driver.js';
import type { Driver } from './driver.js';

export interface DatabaseClient extends Driver {
  /** How long a switchover waits for either side before it reverts, in milliseconds. */
  switchoverTimeoutMs: number;
  /** How long a change of role can still take effect after it was sent, in milliseconds. */
  statementMs: number;
}

export const Database: Peer<DatabaseClient> = (env) => {
  const url = env.OCEANBASE_URL;
  if (url && !(URL.canParse(url) && new URL(url).protocol === 'http:'))
    throw new Error(
      `OCEANBASE_URL is "${url}"; it must be the http URL of the simulator, or unset for real servers`,
    );
  const ms = (name: string, seconds: number): number => {
    const value = Number(env[name] ?? seconds);
    if (!(value > 0)) throw new Error(`${name} is "${env[name] ?? ''}"; it must be a positive number`);
    return value * 1000;
  };
  const statementMs = ms('OCEANBASE_STATEMENT_SECONDS', 600);
  const dial = url ? dialThroughSimulator(url) : dialDirectly(SQL_PORT);
  return {
    ...createDriver(connectWithMysql(dial), statementMs),
    switchoverTimeoutMs: ms('OCEANBASE_SWITCH_SECONDS', 81),
    statementMs,
  };
};
