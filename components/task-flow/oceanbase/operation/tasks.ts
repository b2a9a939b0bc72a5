/** Tasks for FAILOVER and CHANGE_PASSWORD. */
import { builders, goTo, pending, refOf } from 'drover/operator';
import type { Attempt, ReadContext } from 'drover/operator';
import { SLOW_STATEMENT } from '../database/session.js';
import { canLogIn, ensurePassword, ensureUser, hasGrant } from '../database/users.js';
import { isDefiniteFailure, waitOnFailure } from '../failures.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { API } from '../kinds/shared.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { STANDBY_USER } from '../tenant/log-source.js';
import { findTenant, rootSecretOf } from '../tenant/lookup.js';
import { requireNewPasswordSecret, operationTenants } from './checks.js';
import { checkPrimaryIsDown } from './live-primary.js';

const { task } = builders(OBTenantOperation);
const targetOf = (c: ReadContext<typeof OBTenantOperation>) =>
  findTenant(c, operationTenants(c.spec)[0] ?? '');

export const activateStandby = task('activate standby tenant', {
  ...SLOW_STATEMENT,
  skippable: false,
  async run(c) {
    const tenant = await targetOf(c);
    if (tenant.row.role === 'PRIMARY') return undefined;
    try {
      await checkPrimaryIsDown(c, tenant);
      return await tenant.db.run(c, 'activate standby', { name: tenant.row.name });
    } catch (error) {
      // FAILED implies that nothing has changed, which cannot be known once an attempt has been lost.
      if (!isDefiniteFailure(error) || c.interrupted || c.inherited) throw error;
      return goTo('FAILED', { reason: error.reason, message: error.message });
    }
  },
});

export const createUsers = task('create users for activated standby', {
  run: waitOnFailure(async (c: Attempt<typeof OBTenantOperation>) => {
    const { object, db, row } = await targetOf(c);
    const secret = object.spec.credentials?.standbyRo;
    if (!secret) return;
    const own = await db.as(STANDBY_USER, row.name, secret);
    if ((await canLogIn(own)) && (await hasGrant(own, STANDBY_USER, 'views'))) return;
    const root = await db.as('root', row.name, rootSecretOf(object));
    await ensureUser(c, root, { user: STANDBY_USER, secret, grant: 'views' });
  }),
});

export const changePassword = task('change tenant root password', {
  async run(c) {
    const secret = requireNewPasswordSecret(c.spec);
    const { object, db, row } = await targetOf(c);
    // The old Secret may be gone once the password has changed.
    if (!(await canLogIn(await db.as('root', row.name, secret)))) {
      const old = await db.as('root', row.name, rootSecretOf(object));
      await ensurePassword(c, old, { user: 'root', tenant: row.name, secret });
    }
    if (getOceanbaseAnnotation(object, 'root-secret') !== secret)
      await c.patch(OBTenant, refOf(object), {
        metadata: { annotations: { [`${API.group}/root-secret`]: secret } },
      });
    return object.status?.credentials?.root === secret
      ? undefined
      : pending(`the status of OBTenant ${object.metadata.name} does not show the new Secret yet`);
  },
});
