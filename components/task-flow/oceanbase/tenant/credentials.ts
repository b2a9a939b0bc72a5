/** Compares the users of a tenant with its spec (F7.27). */
import { randomBytes } from 'node:crypto';
import { pending, Secret } from 'drover/operator';
import type { Attempt, ObjectOf, Pending, ReadContext, Resource } from 'drover/operator';
import { checkPasswords, RECHECK_MINUTES, type PasswordCheck } from '../database/password-checks.js';
import type { OBTenant } from '../kinds/tenant.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { isStandby, sourceTenantName } from './desired.js';
import { STANDBY_USER } from './log-source.js';
import { rootSecretOf, type FoundTenant } from './lookup.js';

type Context = ReadContext<typeof OBTenant>;
type Tenant = ObjectOf<typeof OBTenant>;

export interface UserFacts {
  /** The Secret whose password the database accepts, or last did. */
  secret: string | undefined;
  /** Whether the Secret in the spec has that password. Undefined if that is not known, or is not an error. */
  matches?: boolean | undefined;
  /** Whether a flow should create the user or give it its first password. */
  isDue?: boolean;
  problem?: Pending | undefined;
}

export const generatedSecretOf = ({ metadata }: Resource, user: 'root' | typeof STANDBY_USER): string =>
  `${metadata.name}-${user}`;

/** The Secret outlives the tenant, because its copies and backups have the same password. */
export async function ensureGeneratedSecret(c: Attempt, user: 'root' | typeof STANDBY_USER): Promise<string> {
  const name = generatedSecretOf(c.object, user);
  if ((await c.get(Secret, name)) === undefined)
    await c.ensure(
      Secret,
      { metadata: { name }, stringData: { password: randomBytes(18).toString('base64url') } },
      { outlives: true },
    );
  return name;
}

const present = (...names: (string | undefined)[]): string[] => names.flatMap((name) => name || []);

async function findMissingSecret(c: Context, user: 'root' | 'standbyRo'): Promise<Pending | undefined> {
  const name = c.spec.credentials?.[user];
  if (!name || (await c.get(Secret, name))?.data?.password !== undefined) return undefined;
  return pending(`spec.credentials.${user} is "${name}"; create that Secret with the key "password"`, {
    reason: 'SecretNotFound',
  });
}

const denied = (user: string, secret: string | undefined): Pending =>
  pending(
    `the database denies ${user} the password in Secret "${secret}"; put the current one there. Editing a Secret does not change the database, and a denied password is tried every ${RECHECK_MINUTES} minutes`,
    { reason: 'AccessDenied' },
  );

/**
 * CHANGE_PASSWORD names its Secret in an annotation, and a user may name one in the spec. Either takes effect once the
 * database accepts its password (F8.8). Passwords are replicated, so the Secrets of the other copies come next.
 */
export async function observeRoot(
  c: Context,
  { db, row }: FoundTenant,
  copies: readonly Tenant[],
): Promise<UserFacts> {
  const current = rootSecretOf(c.object);
  const wanted = c.spec.credentials?.root || undefined;
  const generated = generatedSecretOf(c.object, 'root');
  const preferred = present(
    getOceanbaseAnnotation(c.object, 'root-secret'),
    wanted,
    ...copies.map(rootSecretOf),
    generated,
  );
  const check = await checkPasswords(c, { db, user: 'root', tenant: row.name }, [
    current,
    ...preferred,
    undefined,
  ]);
  if (check.kind !== 'accepted') {
    const isWrong = check.kind !== 'unknown' && row.role === 'PRIMARY' && wanted !== undefined;
    const missing = isWrong && check.kind === 'noSecret' ? await findMissingSecret(c, 'root') : undefined;
    return {
      secret: current,
      matches: wanted === undefined || undefined,
      problem: isWrong ? (missing ?? denied(`root@${row.name}`, current ?? wanted)) : undefined,
    };
  }
  const secret = [...preferred, current].find((name) => check.secrets.includes(name));
  const isOpen = row.role === 'PRIMARY' && check.secrets.includes(undefined);
  if (wanted === undefined || check.secrets.includes(wanted))
    return { secret, matches: true, problem: isOpen ? describeOpenRoot(wanted) : undefined };
  if (isOpen) return observeEmptyRoot(c);
  // A generated password stands in for a first one, so a Secret that the user adds replaces it.
  if (row.role !== 'PRIMARY' || secret !== generated || !c.isRequested('spec.credentials.root'))
    return { secret };
  const missing = await findMissingSecret(c, 'root');
  return { secret, matches: true, isDue: missing === undefined, problem: missing };
}

function describeOpenRoot(secret: string | undefined): Pending {
  const fix = secret
    ? `Secret "${secret}" has an empty one too, so request CHANGE_PASSWORD with another Secret`
    : 'give its clients a password, and name the Secret with it in spec.credentials.root';
  return pending(`root has an empty password, so anyone can log in; ${fix}`, { reason: 'PasswordNotSet' });
}

/** The spec names a Secret, but root has no password. */
async function observeEmptyRoot(c: Context): Promise<UserFacts> {
  const missing = await findMissingSecret(c, 'root');
  if (c.isRequested('spec.credentials.root'))
    return { secret: undefined, matches: true, isDue: missing === undefined, problem: missing };
  const message = `root has an empty password, although spec.credentials.root is "${c.spec.credentials?.root}"; once its clients have that password, request CHANGE_PASSWORD with that secretRef`;
  return { secret: undefined, matches: false, problem: pending(message, { reason: 'PasswordNotSet' }) };
}

export async function observeStandbyUser(
  c: Context,
  tenant: FoundTenant,
  { root, all, copies }: { root: UserFacts; all: readonly Tenant[]; copies: readonly Tenant[] },
): Promise<UserFacts> {
  const { db, row, object } = tenant;
  const current = object.status?.credentials?.standbyRo;
  const wanted = c.spec.credentials?.standbyRo || undefined;
  const isAwaited = all.some(({ spec }) => isStandby(spec) && sourceTenantName(spec) === c.name);
  const others = copies.flatMap(({ spec, status }) =>
    present(status?.credentials?.standbyRo, spec.credentials?.standbyRo),
  );
  const check = (secrets: string[]): Promise<PasswordCheck> =>
    checkPasswords(c, { db, user: STANDBY_USER, tenant: row.name }, secrets);
  if (present(current, wanted, ...others).length === 0 && !isAwaited)
    return { secret: undefined, matches: true };
  const isKnown = current !== undefined && (await check([current])).kind === 'accepted';
  if (!isKnown && row.role === 'PRIMARY' && (wanted || isAwaited) && (await isUserMissing(c, tenant, root))) {
    if (!isAwaited && !c.isRequested('spec.credentials.standbyRo'))
      return { secret: undefined, matches: false };
    const missing = await findMissingSecret(c, 'standbyRo');
    return { secret: undefined, matches: true, isDue: missing === undefined, problem: missing };
  }
  const result = await check(present(current, wanted, generatedSecretOf(object, STANDBY_USER), ...others));
  if (result.kind === 'accepted') {
    const matches = wanted === undefined || result.secrets.includes(wanted) || undefined;
    return { secret: matches && wanted ? wanted : result.secrets[0], matches };
  }
  if (result.kind === 'unknown' || row.role !== 'PRIMARY' || wanted === undefined) return { secret: current };
  const problem = (await findMissingSecret(c, 'standbyRo')) ?? denied(`${STANDBY_USER}@${row.name}`, wanted);
  return { secret: current, problem };
}

/** False if root cannot log in to find out. */
async function isUserMissing(c: Context, { db, row }: FoundTenant, { secret }: UserFacts): Promise<boolean> {
  const { kind } = await checkPasswords(c, { db, user: 'root', tenant: row.name }, [secret]);
  if (kind !== 'accepted') return false;
  return !(await (await db.as('root', row.name, secret)).read('users')).includes(STANDBY_USER);
}
