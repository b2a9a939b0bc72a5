/** Tasks that apply what was added to a tenant's spec after its creation. */
import { randomBytes } from 'node:crypto';
import { builders, Secret } from 'drover/operator';
import { canLogIn, ensurePassword, ensureUser } from '../database/users.js';
import { OBTenant } from '../kinds/tenant.js';
import { generatedStandbySecretOf } from './credentials.js';
import { sourceTenantName } from './desired.js';
import { ensureLogSource, STANDBY_USER } from './log-source.js';
import { findTenant, rootSecretOf } from './lookup.js';
import { compareReplay } from './replay.js';

const { task } = builders(OBTenant);

/** It never replaces a password, because clients may be using that. */
export const setFirstPassword = task('set first root password', {
  async run(c) {
    const { db, row } = await findTenant(c, c.name);
    const secret = c.spec.credentials?.root;
    const withoutPassword = await db.as('root', row.name, undefined);
    if (secret && row.role === 'PRIMARY' && (await canLogIn(withoutPassword)))
      await ensurePassword(c, withoutPassword, { user: 'root', tenant: row.name, secret });
  },
});

export const createStandbyUser = task('create standby user', {
  async run(c) {
    const { db, row } = await findTenant(c, c.name);
    if (row.role !== 'PRIMARY') return;
    const secret = c.spec.credentials?.standbyRo || generatedStandbySecretOf(c.object);
    // The copies of this tenant need the Secret after it is deleted.
    if (!c.spec.credentials?.standbyRo && (await c.get(Secret, secret)) === undefined)
      await c.ensure(
        Secret,
        { metadata: { name: secret }, stringData: { password: randomBytes(18).toString('base64url') } },
        { outlives: true },
      );
    const root = await db.as('root', row.name, rootSecretOf(c.object));
    await ensureUser(c, root, { user: STANDBY_USER, secret, grant: 'views' });
  },
});

export const applyReplay = task('apply log replay', {
  async run(c) {
    const standby = await findTenant(c, c.name);
    const replay = compareReplay(c.spec, standby.row);
    if (replay.kind !== 'differs') return;
    const source = sourceTenantName(c.spec);
    if (source !== '') await ensureLogSource(c, standby, await findTenant(c, source));
    await standby.db.run(c, 'recover standby', { name: standby.row.name, until: replay.until });
  },
});
