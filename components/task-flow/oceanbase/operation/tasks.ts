/** Tasks that change the users of a tenant. */
import { builders, pending, refOf } from 'drover/operator';
import type { Attempt } from 'drover/operator';
import { canLogIn, ensurePassword, ensureUser, hasGrant } from '../database/users.js';
import { ignoreFailures, waitOnFailure } from '../failures.js';
import { getOceanbaseAnnotation } from '../relations.js';
import { API } from '../kinds/shared.js';
import { OBTenant, OBTenantOperation } from '../kinds/tenant.js';
import { STANDBY_USER } from '../tenant/log-source.js';
import { rootSecretOf } from '../tenant/lookup.js';
import { findTarget, requireNewPasswordSecret } from './checks.js';

const { task } = builders(OBTenantOperation);

/** The failover has happened, so a wrong Secret must not delay its result. The tenant reports it (F7.27). */
export const createUsers = task('create users for activated standby', {
  run: waitOnFailure(async (c: Attempt<typeof OBTenantOperation>) => {
    await ignoreFailures(['SecretNotFound', 'AccessDenied'], ensureStandbyUser(c));
  }),
});

async function ensureStandbyUser(c: Attempt<typeof OBTenantOperation>): Promise<void> {
  const { object, db, row } = await findTarget(c);
  const secret = object.spec.credentials?.standbyRo;
  if (!secret) return;
  const own = await db.as(STANDBY_USER, row.name, secret);
  if ((await canLogIn(own)) && (await hasGrant(own, STANDBY_USER, 'views'))) return;
  const root = await db.as('root', row.name, rootSecretOf(object));
  await ensureUser(c, root, { user: STANDBY_USER, secret, grant: 'views' });
}

export const changePassword = task('change tenant root password', {
  async run(c) {
    const secret = requireNewPasswordSecret(c.spec);
    const { object, db, row } = await findTarget(c);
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
