/** Logins and privileges. */
import { createSession, findClusterOf } from './context.js';
import type { Context, Session, SimulatorState } from './context.js';
import { rejectUnless } from './errors.js';
import type { ObserverPod, RedoLog, Tenant, User } from './model.js';

export interface Credentials {
  /** `user@tenant`, or `user` for the sys tenant. */
  user: string;
  /** The password, or a function that checks the client's proof against the stored password. */
  password: string | ((stored: string) => boolean);
  database?: string;
}

export const DATABASES = ['oceanbase', 'mysql', 'information_schema', 'test'];

/** The part of the real list that the simulator knows. As in MySQL, `ALL` does not include `GRANT OPTION`. */
export const ALL_PRIVILEGES = ['ALTER SYSTEM', 'CREATE USER', 'SELECT', 'INSERT', 'UPDATE', 'DELETE'];

/** A new tenant has one user, root, whose password is empty. */
export function createRedoLog(): RedoLog {
  const root: User = { password: '', grants: new Map([['*', [...ALL_PRIVILEGES, 'GRANT OPTION']]]) };
  return [{ scn: 0n, users: new Map([['root', root]]) }];
}

export const usersOf = ({ redoLog, recoveryUntilScn }: Tenant): ReadonlyMap<string, User> =>
  redoLog.findLast(({ scn }) => scn <= recoveryUntilScn)?.users ?? new Map<string, User>();

export function privilegesOf(tenant: Tenant, user: string, database = '*'): string[] {
  const grants = usersOf(tenant).get(user)?.grants;
  return ['*', database].flatMap((scope) => grants?.get(scope) ?? []);
}

export function requirePrivilege({ tenant, session }: Context, privilege: string, database?: string): void {
  rejectUnless(
    privilegesOf(tenant, session.user, database).includes(privilege),
    'MissingPrivilege',
    `Access denied; you need (at least one of) the ${privilege} privilege(s) for this operation`,
  );
}

function findPassword(tenant: Tenant | undefined, user: string): string | undefined {
  return tenant?.status === 'NORMAL' && !tenant.inRecycleBin
    ? usersOf(tenant).get(user)?.password
    : undefined;
}

function checkDatabase(tenant: Tenant | undefined, user: string, database: string): void {
  rejectUnless(
    tenant !== undefined && DATABASES.includes(database),
    'UnknownDatabase',
    `Unknown database '${database}'`,
  );
  rejectUnless(
    privilegesOf(tenant, user, database).length > 0,
    'DatabaseAccessDenied',
    `Access denied for user '${user}'@'%' to database '${database}'`,
  );
}

/** An observer outside a bootstrapped cluster accepts only root, with an empty password and no database. */
export function authenticate(state: SimulatorState, pod: ObserverPod, credentials: Credentials): Session {
  const { password, database } = credentials;
  const [, user = credentials.user, tenantName = 'sys'] = /^(.*)@(.*)$/s.exec(credentials.user) ?? [];
  const cluster = findClusterOf(state, pod);
  const tenant = cluster?.tenants.get(tenantName);
  const isInitialRoot = cluster === undefined && user === 'root' && tenantName === 'sys';
  const stored = isInitialRoot ? '' : findPassword(tenant, user);
  const matches = typeof password === 'string' ? (other: string) => other === password : password;
  rejectUnless(
    stored !== undefined && matches(stored),
    'AccessDenied',
    `Access denied for user '${user}'@'xxx.xxx.xxx.xxx' (using password: ${matches('') ? 'NO' : 'YES'})`,
  );
  if (database !== undefined) checkDatabase(tenant, user, database);
  return createSession({ pod, tenant: tenantName, user, database });
}
