/**
 * Finds the Secret with a tenant's root password. Only a login can test a password, and failed logins can lock the
 * account, so they must not recur on every sweep (F7.23).
 */
import { createHash } from 'node:crypto';
import type { ReadContext } from 'drover/operator';
import { LRUCache } from 'lru-cache';
import { readPassword } from '../database/login.js';
import { canLogIn } from '../database/users.js';
import { ignoreFailures } from '../failures.js';
import { OBTenant } from '../kinds/tenant.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { sourceTenantName } from './desired.js';
import { rootSecretOf } from './lookup.js';
import type { FoundTenant } from './lookup.js';

type Context = ReadContext<typeof OBTenant>;

interface Candidate {
  /** Undefined stands for the empty password. */
  secret: string | undefined;
  password: string;
}

/** The results of searches that cost a failed login, by a digest of the tenant and its candidates. */
const costlySearches = new LRUCache<string, { acceptedIndex: number }>({ max: 10_000, ttl: 600_000 });

/**
 * CHANGE_PASSWORD names its Secret in an annotation, and a user may name one in the spec. Either takes effect once the
 * database accepts its password (F8.8). Passwords are replicated, so the Secret of the source tenant comes next.
 */
export async function findRootSecret(c: Context, tenant: FoundTenant): Promise<string | undefined> {
  const current = rootSecretOf(c.object);
  const named = getOceanbaseAnnotation(c.object, 'root-secret') ?? c.spec.credentials?.root;
  const source = await c.get(OBTenant, sourceTenantName(c.spec));
  const secrets = source === undefined ? [named] : [named, rootSecretOf(source)];
  if (secrets.every((secret) => secret === current)) return current;
  const [known, preferred] = await Promise.all([readCandidates(c, [current]), readCandidates(c, secrets)]);
  // Root has one password. While the current one works, the others can be compared with it instead of being tried.
  const accepted = await findAccepted(tenant, [...known, ...preferred]);
  const match = preferred.find(({ password }) => password === accepted?.password);
  return match === undefined ? current : match.secret;
}

async function readCandidates(c: Context, secrets: readonly Candidate['secret'][]): Promise<Candidate[]> {
  const candidates: Candidate[] = [];
  for (const secret of secrets) {
    const password = await ignoreFailures(['SecretNotFound'], readPassword(c, secret));
    if (password !== undefined) candidates.push({ secret, password });
  }
  return candidates;
}

async function findAccepted(
  tenant: FoundTenant,
  candidates: readonly Candidate[],
): Promise<Candidate | undefined> {
  const key = createHash('sha256')
    .update(JSON.stringify([tenant.object.metadata.uid, candidates]))
    .digest('hex');
  const earlier = costlySearches.get(key);
  if (earlier !== undefined) return candidates[earlier.acceptedIndex];
  const acceptedIndex = await tryPasswords(tenant, candidates);
  if (acceptedIndex !== 0) costlySearches.set(key, { acceptedIndex });
  return candidates[acceptedIndex];
}

/** Returns the index of the first candidate that can log in, or -1. */
async function tryPasswords({ db, row }: FoundTenant, candidates: readonly Candidate[]): Promise<number> {
  const denied = new Set<string>();
  for (const [index, { secret, password }] of candidates.entries()) {
    if (denied.has(password)) continue;
    const login = db.as('root', row.name, secret).then(canLogIn);
    if (await ignoreFailures(['SecretNotFound', 'MissingGrant'], login)) return index;
    denied.add(password);
  }
  return -1;
}
