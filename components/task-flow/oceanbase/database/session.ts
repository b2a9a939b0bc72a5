/**
 * Sessions with the database of an OBCluster. Passwords are read inside the task, and are never passed anywhere else
 * (F7.9).
 */
import type { Attempt, ReadContext } from 'drover/operator';
import { ignoreFailures } from '../failures.js';
import { Database } from './client.js';
import type { Statement } from './driver.js';
import { buildSysLogin, buildUserLogin, requireCluster } from './login.js';
import type { Login } from './login.js';
import { BACKUP_STATEMENTS } from './statements/backup.js';
import { CLUSTER_STATEMENTS } from './statements/cluster.js';
import { TENANT_STATEMENTS } from './statements/tenant.js';
import { BACKUP_VIEWS } from './views/backup.js';
import { CLUSTER_VIEWS } from './views/cluster.js';
import { TENANT_VIEWS } from './views/tenant.js';
import type { View } from './views/view.js';

const VIEWS = { ...CLUSTER_VIEWS, ...TENANT_VIEWS, ...BACKUP_VIEWS };
const STATEMENTS = { ...CLUSTER_STATEMENTS, ...TENANT_STATEMENTS, ...BACKUP_STATEMENTS };
type Views = typeof VIEWS;
type Statements = typeof STATEMENTS;

/** For a task that sends a statement with the timeout `tenant` or `role`, which outlasts the kit's default. */
export const SLOW_STATEMENT = { timeout: '12m' } as const;

export interface Session {
  login: Login;
  read: <V extends keyof Views>(
    view: V,
    ...args: Parameters<Views[V]>
  ) => Promise<ReturnType<ReturnType<Views[V]>['parse']>>;
  /** Requires an attempt, so that read-only functions cannot change a database. */
  run: <S extends keyof Statements>(
    attempt: Attempt,
    statement: S,
    ...args: Parameters<Statements[S]>
  ) => Promise<void>;
  /** Creates a session that uses only one server, and selects no database, which a new server would not have. */
  at: (address: string) => Session;
  /** Creates a session of another user with the same cluster. */
  as: (user: string, tenant: string, secret: string | undefined) => Promise<Session>;
}

function createSession(c: ReadContext, login: Login): Session {
  const database = c.use(Database);
  return {
    login,
    read: (view, ...args) =>
      c.shared(JSON.stringify([login, view, args]), async () => {
        const { queries, parse } = (VIEWS[view] as (...all: unknown[]) => View<never>)(...args);
        return parse(...(await database.read({ label: `read ${view}`, login, signal: c.signal }, queries)));
      }),
    run: ({ key, signal, beforeEffect }, label, ...args) =>
      database.write(
        { label, login, key, signal, beforeEffect },
        (STATEMENTS[label] as (...all: unknown[]) => Statement)(...args),
      ),
    at: (address) =>
      createSession(c, {
        ...login,
        servers: [{ address, isMember: true }],
        credentials: login.credentials.map(({ user, password }) => ({ user, password })),
        mayBeNew: false,
      }),
    as: async (user, tenant, secret) =>
      createSession(c, await buildUserLogin(c, login, { user, tenant, secret })),
  };
}

/** Creates a session in the tenant `sys`. */
export const connectToCluster = async (c: ReadContext, name: string): Promise<Session> =>
  createSession(c, await buildSysLogin(c, await requireCluster(c, name)));

/** Resolves to the rows, or to none if the cluster is not bootstrapped. */
export const noneBeforeBootstrap = async <T>(rows: Promise<T[]>): Promise<T[]> =>
  (await ignoreFailures(['NotBootstrapped'], rows)) ?? [];

/** Whether the database itself reports that it is bootstrapped. */
export const isBootstrapped = async (db: Session): Promise<boolean> =>
  (await noneBeforeBootstrap(db.read('zones'))).length > 0;
