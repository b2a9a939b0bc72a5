/** Creates users and gives them their passwords and grants. A password cannot be read, so a login tests it. */
import type { Attempt } from 'drover/operator';
import { ignoreFailures } from '../failures.js';
import { readPassword } from './login.js';
import type { Session } from './session.js';
import type { GRANTS } from './statements/cluster.js';

export type Grant = keyof typeof GRANTS;

interface Account {
  user: string;
  tenant: string;
  secret: string | undefined;
}

/** Whether a login is accepted. */
export const canLogIn = async (db: Session): Promise<boolean> =>
  (await ignoreFailures(['AccessDenied'], db.read('login'))) ?? false;

export async function hasGrant(db: Session, user: string, grant: Grant): Promise<boolean> {
  return (await db.read('grants', user)).some(
    ({ privileges, on }) =>
      (on === '*.*' || (grant === 'views' && on === 'oceanbase.*')) &&
      (privileges.includes('ALL PRIVILEGES') || (grant !== 'all' && privileges.includes('SELECT'))),
  );
}

/** Sets the password in the Secret unless the user has it already, in which case `admin` need not be able to log in. */
export async function ensurePassword(c: Attempt, admin: Session, account: Account): Promise<void> {
  const { user, tenant, secret } = account;
  const own = await admin.as(user, tenant, secret);
  if (await canLogIn(own)) return;
  try {
    await admin.run(c, 'set password', { user, password: await readPassword(c, secret) });
  } catch (error) {
    // A lost attempt's statement may have arrived just before this one.
    if (!(await canLogIn(own))) throw error;
  }
}

/** Creates a user and its grant, unless they exist. An existing user keeps its password. */
export async function ensureUser(
  c: Attempt,
  admin: Session,
  { user, secret, grant }: { user: string; secret: string; grant: Grant },
): Promise<void> {
  if (!(await admin.read('users')).includes(user))
    await admin.run(c, 'create user', { user, password: await readPassword(c, secret) });
  if (!(await hasGrant(admin, user, grant))) await admin.run(c, 'grant', { user, grant });
}
