/**
 * Sessions with the database of an OBCluster. Passwords are read here, inside the task, and are never passed anywhere
 * else (F7.9).
 */
import { failed, Secret, TaskError } from 'drover/operator';
import type { Attempt, Look, ObjectOf } from 'drover/operator';
import { OBCluster } from '../kinds/cluster.js';
import { Database } from './client.js';
import type { Login } from './client.js';
import type { Statements, Tables } from './statements.js';

export interface Session {
  login: Login;
  list: <T extends keyof Tables>(table: T) => Promise<Tables[T][]>;
  /** Requires an attempt, so that read-only functions cannot change a database. */
  run: <S extends keyof Statements>(attempt: Attempt, statement: S, args: Statements[S]) => Promise<void>;
}

/** Reads the password from a Secret. Returns an empty string if no Secret is named. */
export async function readPassword(c: Look, secret: string | undefined): Promise<string> {
  if (!secret) return '';
  const password = (await c.get(Secret, secret))?.data?.password;
  if (password === undefined)
    throw failed('SecretNotFound', `Secret "${secret}" with the key "password" not found; create it`);
  return Buffer.from(password, 'base64').toString();
}

/** The identifier of an OBCluster's database. */
export const databaseId = ({ metadata }: ObjectOf<typeof OBCluster>): string =>
  [metadata.namespace, metadata.name, metadata.uid].join('/');

/** Creates a session for the given login. */
export function createSession(c: Look, login: Login): Session {
  const database = c.use(Database);
  return {
    login,
    list: (table) =>
      c.shared(
        JSON.stringify([login, table]),
        () => database.send({ ...login, statement: `list ${table}`, args: {} }, c.signal) as Promise<never>,
      ),
    async run(attempt, statement, args) {
      await attempt.beforeEffect();
      await database.send({ ...login, statement, args, key: attempt.key }, attempt.signal);
    },
  };
}

/** Creates a session as root of the `sys` tenant. */
export async function connectAsSysRoot(c: Look, clusterName: string): Promise<Session> {
  const cluster = await c.get(OBCluster, clusterName);
  if (cluster === undefined)
    throw failed('ClusterNotFound', `OBCluster "${clusterName}" not found in this namespace`);
  return createSession(c, {
    cluster: databaseId(cluster),
    tenant: 'sys',
    user: 'root',
    password: await readPassword(c, cluster.spec.userSecrets.root),
  });
}

/** Resolves to the result, or to undefined if it fails with one of the given reasons. */
export const ignoreFailures = <T>(reasons: readonly string[], result: Promise<T>): Promise<T | undefined> =>
  result.catch((error: unknown) => {
    if (error instanceof TaskError && reasons.includes(error.reason)) return undefined;
    throw error;
  });

/** Lists the rows of a table. Returns no rows before the cluster is bootstrapped. */
export const listRows = async <T extends keyof Tables>(db: Session, table: T): Promise<Tables[T][]> =>
  (await ignoreFailures(['NotBootstrapped'], db.list(table))) ?? [];

/** Whether the database itself reports that it is bootstrapped. */
export const isBootstrapped = async (db: Session): Promise<boolean> =>
  (await listRows(db, 'zones')).length > 0;

/** Whether a login is accepted. */
export const canLogIn = async (db: Session): Promise<boolean> =>
  (await ignoreFailures(['AccessDenied'], db.list('users'))) !== undefined;

/** Creates a user unless it exists. */
export async function ensureUser(
  c: Attempt,
  db: Session,
  user: string,
  secret: string | undefined,
): Promise<void> {
  if (secret && !(await db.list('users')).includes(user))
    await db.run(c, 'create user', { user, password: await readPassword(c, secret) });
}
