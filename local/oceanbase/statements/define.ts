/** Builds statements, and checks which sessions may run them. */
import { requirePrivilege } from '../access.js';
import { createContext, requireTenant } from '../context.js';
import type { Context, Session } from '../context.js';
import { rejectUnless } from '../errors.js';
import type { Tenant } from '../model.js';
import type { SqlReader } from '../sql/reader.js';
import type { ResultSet, Statement, StatementLabel } from '../sql/statement.js';

/** A statement that needs a bootstrapped cluster. */
export const defineStatement = <A extends object>(
  label: StatementLabel,
  args: A,
  run: (c: Context, args: A) => ResultSet | void,
): Statement => ({
  label,
  args: args as Statement['args'],
  run: (world, session) => run(createContext(world, session), args),
});

export function requireSysTenant({ tenant }: Context): void {
  rejectUnless(tenant.name === 'sys', 'MissingPrivilege', 'Access denied; only the sys tenant may do this');
}

/** A statement for an administrator of the sys tenant. */
export const defineSysStatement = <A extends object>(
  label: StatementLabel,
  args: A,
  run: (c: Context, args: A) => void,
): Statement =>
  defineStatement(label, args, (c) => {
    requireSysTenant(c);
    requirePrivilege(c, 'ALTER SYSTEM');
    run(c, args);
  });

/** A statement about the user tenant `args.name`, for an administrator of that tenant or of sys. */
export const defineTenantStatement = <A extends { name: string }>(
  label: StatementLabel,
  args: A,
  run: (c: Context, tenant: Tenant, args: A) => void,
): Statement =>
  defineStatement(label, args, (c) => {
    if (args.name !== c.tenant.name) requireSysTenant(c);
    requirePrivilege(c, 'ALTER SYSTEM');
    rejectUnless(args.name !== 'sys', 'NotAllowed', `${label} for the sys tenant not allowed`);
    run(c, requireNormalTenant(c, args.name), args);
  });

export function requireNormalTenant({ cluster }: Context, name: string): Tenant {
  const tenant = requireTenant(cluster, name);
  rejectUnless(
    tenant.status === 'NORMAL' && !tenant.inRecycleBin,
    'NotAllowed',
    'tenant status is not normal, operation not allowed',
  );
  return tenant;
}

/** Reads `[TENANT [=] name]`, which defaults to the session's tenant. */
export const readTenantClause = (sql: SqlReader, session: Session): string =>
  sql.acceptOption('TENANT') ? sql.name() : session.tenant;

export const readDescription = (sql: SqlReader): string | undefined =>
  sql.acceptOption('DESCRIPTION') ? sql.string() : undefined;
