/** Tasks for FAILOVER and CHANGE_PASSWORD. */
import { builders, goTo, pending, refOf, TaskError } from 'drover/operator';
import type { Look } from 'drover/operator';
import { canLogIn, ensureUser } from '../database/session.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { API } from '../kinds/shared.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { connectToTenant, findTenant, rootSecretOf, STANDBY_USER } from '../tenant/lookup.js';
import { checkPrimaryIsDown, requireNewPasswordSecret, operationTenants } from './checks.js';

const { task } = builders(OBTenantOperation);
const targetOf = (c: Look<typeof OBTenantOperation>) => findTenant(c, operationTenants(c.spec)[0] ?? '');

export const activateStandby = task('activate standby tenant', {
  skippable: false,
  async run(c) {
    const tenant = await targetOf(c);
    if (tenant.row.role === 'PRIMARY') return undefined;
    try {
      await checkPrimaryIsDown(c, tenant);
      return await tenant.db.run(c, 'activate standby', { name: tenant.row.name });
    } catch (error) {
      // FAILED implies that nothing has changed, which cannot be known once an attempt has been lost.
      if (!(error instanceof TaskError) || error.kind !== 'failed' || c.interrupted || c.takenUp) throw error;
      return goTo('FAILED', { reason: error.reason, message: error.message });
    }
  },
});

export const createUsers = task('create users for activated standby', {
  async run(c) {
    const tenant = await targetOf(c);
    const secret = tenant.object.spec.credentials?.standbyRo;
    if (!secret || (await canLogIn(await connectToTenant(c, tenant, secret, STANDBY_USER)))) return;
    await ensureUser(c, await connectToTenant(c, tenant, rootSecretOf(tenant.object)), STANDBY_USER, secret);
  },
});

export const changePassword = task('change tenant root password', {
  async run(c) {
    const secret = requireNewPasswordSecret(c.spec);
    const tenant = await targetOf(c);
    const { object } = tenant;
    const renewed = await connectToTenant(c, tenant, secret);
    if (!(await canLogIn(renewed))) {
      const old = await connectToTenant(c, tenant, rootSecretOf(object));
      await old
        .run(c, 'set password', { user: 'root', password: renewed.login.password })
        .catch(async (error: unknown) => {
          // A lost attempt's statement may have arrived just before this one.
          if (!(await canLogIn(renewed))) throw error;
        });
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
