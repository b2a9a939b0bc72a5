/**
 * Finds the Secret with a user's password. Only a login can test a password, and failed logins can lock the account, so
 * they must not recur on every sweep (F7.23).
 */
import { createHash } from 'node:crypto';
import type { ReadContext } from 'drover/operator';
import { LRUCache } from 'lru-cache';
import { ignoreFailures } from '../failures.js';
import { readPassword } from './login.js';
import type { Session } from './session.js';
import { canLogIn } from './users.js';

interface Account {
  db: Session;
  user: string;
  tenant: string;
}

export type PasswordCheck =
  /** `secrets` are all candidates with the password that the database accepts. */
  | { kind: 'accepted'; secrets: (string | undefined)[] }
  | { kind: 'denied' }
  | { kind: 'noSecret' }
  /** The database refuses the operator's address. */
  | { kind: 'unknown' };

export const RECHECK_MINUTES = 10;

/** Every flow and operation changes the object's resourceVersion, which is part of the key. */
const recentLogins = new LRUCache<string, { isAccepted: boolean | undefined }>({
  max: 50_000,
  ttl: RECHECK_MINUTES * 60_000,
});

/** @param secrets in the order in which they are tried. Undefined stands for the empty password. */
export async function checkPasswords(
  c: ReadContext,
  { db, user, tenant }: Account,
  secrets: readonly (string | undefined)[],
): Promise<PasswordCheck> {
  const candidates = await readCandidates(c, secrets);
  const { uid, resourceVersion } = c.object.metadata;
  // While the Secrets differ, a change from one to the other is expected, and is followed at once.
  const isSettled =
    new Set(candidates.filter(({ secret }) => secret).map(({ password }) => password)).size < 2;
  for (const { secret, password } of candidates) {
    const key = createHash('sha256')
      .update(JSON.stringify([uid, resourceVersion, user, password]))
      .digest('hex');
    let login = recentLogins.get(key);
    if (login === undefined || (login.isAccepted === true && !isSettled)) {
      const isAccepted = await ignoreFailures(['MissingGrant'], db.as(user, tenant, secret).then(canLogIn));
      recentLogins.set(key, (login = { isAccepted }));
    }
    if (login.isAccepted === undefined) return { kind: 'unknown' };
    if (login.isAccepted)
      return {
        kind: 'accepted',
        secrets: candidates.flatMap((one) => (one.password === password ? [one.secret] : [])),
      };
  }
  return { kind: candidates.some(({ secret }) => secret) ? 'denied' : 'noSecret' };
}

async function readCandidates(
  c: ReadContext,
  secrets: readonly (string | undefined)[],
): Promise<{ secret: string | undefined; password: string }[]> {
  const candidates = [];
  for (const secret of new Set(secrets)) {
    const password = await ignoreFailures(['SecretNotFound'], readPassword(c, secret));
    if (password !== undefined) candidates.push({ secret, password });
  }
  return candidates;
}
