/** How the tests start, write and read each database. */
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { startServer } from './recipe.js';

export const PASSWORD = String.raw`it's a "pass\word"`;

/** The strings are shell commands for a server's pod, except the parameters. */
interface Database {
  name: string;
  start: (server: string, id: number, options?: string) => Promise<void>;
  params: string;
  /** Parameters with which the data check fails. */
  missingData: string;
  follow: (primary: string) => string;
  /** Adds an order as an application does. */
  write: string;
  count: string;
  /** Makes the server refuse writes as a primary without a replica. */
  needReplica?: string;
  /** Commands for both servers that make the fence fail, and that repair it. */
  fault: { begin: [string, string]; end: [string, string] };
}

export const VALKEY: Database = {
  name: 'valkey',
  start: (server, _id, options = '--appendonly yes') =>
    startServer(server, {
      script: `exec valkey-server ${options} --repl-diskless-sync-delay 0 --requirepass "$REDISCLI_AUTH" --primaryauth "$REDISCLI_AUTH"`,
      ports: [6379],
      env: { REDISCLI_AUTH: PASSWORD },
    }),
  params: '',
  missingData: '-p checkKey=missing',
  follow: (primary) => `valkey-cli -e REPLICAOF ${primary} 6379`,
  write: 'valkey-cli -e INCR orders',
  count: 'valkey-cli -e GET orders',
  fault: {
    begin: ['valkey-cli -e CONFIG SET min-replicas-max-lag 0', 'true'],
    end: ['valkey-cli -e CONFIG SET min-replicas-max-lag 10', 'true'],
  },
  needReplica: 'valkey-cli -e CONFIG SET min-replicas-to-write 1',
};

const SQL_PASSWORD = JSON.stringify(PASSWORD);
const MARIADB_SETUP = `SET sql_log_bin = 0;
CREATE DATABASE IF NOT EXISTS shop;
CREATE TABLE IF NOT EXISTS shop.orders (id SERIAL);
CREATE TABLE IF NOT EXISTS shop.countries AS SELECT 'NL' AS code;
GRANT SELECT, INSERT ON shop.* TO app@'%' IDENTIFIED BY 'app';
GRANT READ_ONLY ADMIN, REPLICATION SLAVE ADMIN, REPLICATION SLAVE, SLAVE MONITOR, RELOAD, SUPER ON *.* TO dr@'%' IDENTIFIED BY ${SQL_PASSWORD};
GRANT SELECT ON shop.* TO dr@'%';
`;
const AS_APP = 'mariadb -h 127.0.0.1 -u app -papp -Ne';

const asRoot = (sql: string) => `mariadb -S /tmp/socket -u root -e 'SET sql_log_bin = 0; ${sql}'`;

export const MARIADB: Database = {
  name: 'mariadb',
  start: (server, id, options = '--gtid-strict-mode') =>
    startServer(server, {
      script: `printf %s "$SETUP" > setup.sql
        [ -d data ] || mariadb-install-db --no-defaults --datadir=/tmp/data --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal
        exec mariadbd --no-defaults --datadir=/tmp/data --socket=/tmp/socket --init-file=/tmp/setup.sql \\
          --skip-name-resolve --server-id=${id} --log-bin=log --log-slave-updates ${options}`,
      ports: [3306],
      env: { SETUP: MARIADB_SETUP },
    }),
  params: `-p image=${PRODUCTS_IMAGE}`,
  missingData: '-p checkTable=shop.missing',
  follow: (primary) => `mariadb -S /tmp/socket -u root <<'SQL'
    SET GLOBAL read_only = 1;
    SET GLOBAL gtid_slave_pos = @@gtid_current_pos;
    CHANGE MASTER TO MASTER_HOST = '${primary}', MASTER_USER = 'dr', MASTER_PASSWORD = ${SQL_PASSWORD},
      MASTER_USE_GTID = slave_pos, MASTER_CONNECT_RETRY = 1;
    START SLAVE;\nSQL`,
  fault: {
    begin: ['true', asRoot('SET GLOBAL read_only = 0; INSERT INTO shop.orders VALUES (9999)')],
    end: ['true', asRoot('DELETE FROM shop.orders WHERE id = 9999; SET GLOBAL read_only = 1')],
  },
  write: `${AS_APP} 'INSERT INTO shop.orders VALUES ()'`,
  count: `${AS_APP} 'SELECT COUNT(*) FROM shop.orders'`,
};
