/** Checks that run before an operation has any side effect (F8.1). */
import { failed } from 'drover/operator';
import type { ReadContext, SpecOf } from 'drover/operator';
import { readPassword } from '../database/login.js';
import { MAX_SCN } from '../database/views/tenant.js';
import { ignoreFailures, withSpecPath } from '../failures.js';
import { OBTenant, type OBTenantOperation } from '../kinds/tenant.js';
import { findSuccessor } from '../tenant/lineage.js';
import { buildLogSourceLogin, describeLag, isStandbyOf } from '../tenant/log-source.js';
import { findTenant } from '../tenant/lookup.js';
import type { FoundTenant } from '../tenant/lookup.js';
import { checkPrimaryIsDown, checkSwitchoverIsStranded } from './live-primary.js';

type Operation = typeof OBTenantOperation;

/** The OBTenants that an operation works on. */
export function operationTenants({ type, switchover, failover, changePwd }: SpecOf<Operation>): string[] {
  if (type === 'SWITCHOVER' && switchover !== undefined)
    return [switchover.primaryTenant, switchover.standbyTenant];
  if (type === 'FAILOVER' && failover !== undefined) return [failover.standbyTenant];
  return type === 'CHANGE_PASSWORD' && changePwd !== undefined ? [changePwd.tenant] : [];
}

/** The only tenant of a failover or a password change. */
export const findTarget = (c: ReadContext<Operation>): Promise<FoundTenant> =>
  findTenant(c, operationTenants(c.spec)[0] ?? '');

/**
 * Returns the name of the Secret with the new password.
 * @throws `SecretNotFound` if the name is empty, which would otherwise mean an empty password
 */
export function requireNewPasswordSecret({ changePwd }: SpecOf<Operation>): string {
  if (changePwd?.secretRef) return changePwd.secretRef;
  throw failed(
    'SecretNotFound',
    'spec.changePwd.secretRef is ""; it must name a Secret with the key "password"',
  );
}

function requireRole(tenant: FoundTenant | undefined, role: string): void {
  if (tenant !== undefined && tenant.row.role !== role)
    throw failed(
      'WrongRole',
      `OBTenant "${tenant.object.metadata.name}" is ${tenant.row.role}; it must be ${role}`,
    );
}

/** A primary that a failover has left behind lacks all later writes, so no operation may treat it as current (F8.10). */
async function requireCurrent(c: ReadContext, name: string | undefined): Promise<void> {
  const all = await c.list(OBTenant);
  const primary = all.find(({ metadata }) => metadata.name === name);
  const successor = primary && findSuccessor(primary, all);
  if (successor !== undefined)
    throw failed(
      'TenantSuperseded',
      `OBTenant "${name}" was left behind when "${successor}" became the primary, and lacks its writes; to return, create it again as a standby and switch over. If "${successor}" is lost for good, abandon that OBTenant first`,
    );
}

const SECTIONS: Record<string, string> = {
  SWITCHOVER: 'switchover',
  FAILOVER: 'failover',
  CHANGE_PASSWORD: 'changePwd',
};

/** @throws the failure that the operation ends with */
export async function checkOperation(c: ReadContext<Operation>): Promise<void> {
  const { type } = c.spec;
  const names = operationTenants(c.spec);
  if (names.length === 0)
    throw failed(
      'UnsupportedType',
      `spec.type is "${type}"; allowed: SWITCHOVER with spec.switchover, FAILOVER with spec.failover, CHANGE_PASSWORD with spec.changePwd`,
    );
  if (type === 'CHANGE_PASSWORD') requireNewPasswordSecret(c.spec);
  await withSpecPath(`spec.${SECTIONS[type]}`, checkTenants(c, names));
}

async function checkTenants(c: ReadContext<Operation>, names: readonly string[]): Promise<void> {
  const { type, changePwd } = c.spec;
  // The flow decides how to handle an unreachable side.
  const [first, second] = await Promise.all(
    names.map((name) => ignoreFailures(['PeerUnreachable'], findTenant(c, name))),
  );
  await requireCurrent(c, names[0]);
  if (type === 'FAILOVER' && first !== undefined) {
    await checkSwitchoverIsStranded(c, first);
    await checkPrimaryIsDown(c, first);
  }
  if (type === 'FAILOVER') return;
  requireRole(first, 'PRIMARY');
  requireRole(second, 'STANDBY');
  if (first !== undefined && second !== undefined) {
    await checkStandbyPair(c, first, second);
    // The demoted tenant needs this login to follow its successor, and users are replicated.
    await buildLogSourceLogin(c, first, second.object);
  }
  if (changePwd?.secretRef && (await readPassword(c, changePwd.secretRef)) === '')
    throw failed(
      'InvalidSecret',
      `the password in Secret "${changePwd.secretRef}" is empty, which would let anyone log in as root; set one`,
    );
}

/**
 * Promoting the standby of a different tenant would leave that tenant with two primaries. With a standby that cannot
 * catch up, the demotion would stop writes for nothing.
 */
export async function checkStandbyPair(
  c: ReadContext,
  primary: FoundTenant,
  standby: FoundTenant,
): Promise<void> {
  if (!(await isStandbyOf(c, standby, primary)))
    throw failed(
      'WrongRole',
      `OBTenant "${standby.object.metadata.name}" is not a standby of "${primary.object.metadata.name}"`,
    );
  const lag =
    standby.row.replaysUntil < MAX_SCN
      ? `tenant ${standby.row.name} replays the log only up to a fixed point; set source.restore.replayEnabled, without replayLogUntil`
      : describeLag(standby.row, primary.row.syncedAt);
  if (lag !== undefined) throw failed('StandbyLagging', lag);
}
