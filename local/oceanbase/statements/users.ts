/** Statements for users and their privileges. */
import { ALL_PRIVILEGES, requirePrivilege, usersOf } from '../access.js';
import type { Context } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import type { User } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { Grammar, ResultSet } from '../sql/statement.js';
import { timeToScn } from '../sql/values.js';
import { defineStatement } from './define.js';

interface Grant {
  user: string;
  database: string;
  privileges: string[];
}

function checkWritable({ tenant }: Context): void {
  rejectUnless(tenant.role === 'PRIMARY', 'ReadOnly', 'standby tenant is read only');
}

function saveUser({ tenant, now }: Context, name: string, user: User): void {
  tenant.redoLog.push({ scn: timeToScn(now), users: new Map(usersOf(tenant)).set(name, user) });
}

export function createUser(c: Context, name: string, user: User, mayExist = false): void {
  requirePrivilege(c, 'CREATE USER');
  checkWritable(c);
  if (!usersOf(c.tenant).has(name)) saveUser(c, name, user);
  else rejectUnless(mayExist, 'UserOperationFailed', `Operation CREATE USER failed for '${name}'@'%'`);
}

export function setPassword(c: Context, { user, password }: { user: string; password: string }): void {
  if (user !== c.session.user) requirePrivilege(c, 'CREATE USER');
  checkWritable(c);
  const { grants } =
    usersOf(c.tenant).get(user) ??
    reject('UserOperationFailed', `Operation ALTER USER failed for '${user}'@'%'`);
  saveUser(c, user, { password, grants });
}

function checkGrantor(c: Context, { database, privileges }: Grant): void {
  for (const privilege of ['GRANT OPTION', ...privileges]) requirePrivilege(c, privilege, database);
  checkWritable(c);
}

const rejectMissingGrant = (user: string): never =>
  reject('NoSuchGrant', `There is no such grant defined for user '${user}' on host '%'`);

function grant(c: Context, args: Grant): void {
  checkGrantor(c, args);
  const user =
    usersOf(c.tenant).get(args.user) ??
    reject('GranteeNotFound', 'You are not allowed to create a user with GRANT');
  const privileges = new Set([...(user.grants.get(args.database) ?? []), ...args.privileges]);
  saveUser(c, args.user, { ...user, grants: new Map(user.grants).set(args.database, [...privileges]) });
}

function revoke(c: Context, args: Grant): void {
  checkGrantor(c, args);
  const user = usersOf(c.tenant).get(args.user) ?? rejectMissingGrant(args.user);
  const remaining = (user.grants.get(args.database) ?? []).filter((held) => !args.privileges.includes(held));
  saveUser(c, args.user, { ...user, grants: new Map(user.grants).set(args.database, remaining) });
}

function formatGrant({ user, database, privileges }: Grant): string {
  const held = ALL_PRIVILEGES.filter((privilege) => privileges.includes(privilege));
  const list = held.length === ALL_PRIVILEGES.length ? 'ALL PRIVILEGES' : held.join(', ') || 'USAGE';
  const scope = database === '*' ? '*' : `\`${database}\``;
  return `GRANT ${list} ON ${scope}.* TO '${user}'${privileges.includes('GRANT OPTION') ? ' WITH GRANT OPTION' : ''}`;
}

function showGrants(c: Context, { user }: { user: string }): ResultSet {
  if (user !== c.session.user) requirePrivilege(c, 'SELECT', 'mysql');
  const { grants } = usersOf(c.tenant).get(user) ?? rejectMissingGrant(user);
  const name = `Grants for ${user}@%`;
  const rows = [...new Map<string, string[]>([['*', []], ...grants])]
    .filter(([database, privileges]) => database === '*' || privileges.length > 0)
    .map(([database, privileges]) => ({ [name]: formatGrant({ user, database, privileges }) }));
  return { columns: [{ name, type: 'text' }], rows };
}

function readUser(sql: SqlReader): string {
  const user = sql.name();
  if (sql.accept('@'))
    rejectUnless(sql.name() === '%', 'NotSupported', "a host other than '%' not supported");
  return user;
}

function readGrant(sql: SqlReader, preposition: 'TO' | 'FROM'): Grant {
  const isAll = sql.accept('ALL PRIVILEGES') || sql.accept('ALL');
  const privileges = isAll
    ? [...ALL_PRIVILEGES]
    : sql.list(() => sql.expect(...ALL_PRIVILEGES, 'GRANT OPTION'));
  sql.expect('ON');
  const database = sql.accept('*') ? '*' : sql.identifier().toLowerCase();
  sql.expect(`. * ${preposition}`);
  const user = readUser(sql);
  if (preposition === 'TO' && sql.accept('WITH GRANT OPTION')) privileges.push('GRANT OPTION');
  return { user, database, privileges };
}

export const USER_GRAMMAR: Grammar = {
  'CREATE USER'(sql) {
    const mayExist = sql.accept('IF NOT EXISTS');
    const user = readUser(sql);
    const password = sql.accept('IDENTIFIED BY') ? sql.secret() : '';
    return defineStatement('create user', { user }, (c) =>
      createUser(c, user, { password, grants: new Map() }, mayExist),
    );
  },
  'ALTER USER'(sql) {
    const user = readUser(sql);
    sql.expect('IDENTIFIED BY');
    const password = sql.secret();
    return defineStatement('set password', { user }, (c) => setPassword(c, { user, password }));
  },
  GRANT: (sql) => defineStatement('grant', readGrant(sql, 'TO'), grant),
  REVOKE: (sql) => defineStatement('revoke', readGrant(sql, 'FROM'), revoke),
  'SHOW GRANTS': (sql, session) =>
    defineStatement('list users', { user: sql.accept('FOR') ? readUser(sql) : session.user }, showGrants),
};
