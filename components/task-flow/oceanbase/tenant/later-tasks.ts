/** Tasks that apply what was added to a tenant's spec after its creation. */
import { builders } from 'drover/operator';
import { canLogIn, ensurePassword, ensureUser } from '../database/users.js';
import { ignoreFailures } from '../failures.js';
import { OBTenant } from '../kinds/tenant.js';
import { ensureGeneratedSecret, generatedSecretOf } from './credentials.js';
import { sourceTenantName } from './desired.js';
import { ensureLogSource, STANDBY_USER } from './log-source.js';
import { findTenant, rootSecretOf } from './lookup.js';
import { compareReplay } from './replay.js';

const { task } = builders(OBTenant);

/** It replaces no password that a user has chosen, because clients may be using that. */
export const setFirstPassword = task('set first root password', {
  async run(c) {
    const { db, row } = await findTenant(c, c.name);
    const secret = c.spec.credentials?.root;
    if (!secret || row.role !== 'PRIMARY') return;
    for (const first of [generatedSecretOf(c.object, 'root'), undefined]) {
      const root = await ignoreFailures(['SecretNotFound'], db.as('root', row.name, first));
      if (root === undefined || !(await canLogIn(root))) continue;
      await ensurePassword(c, root, { user: 'root', tenant: row.name, secret });
      return;
    }
  },
});

export const createStandbyUser = task('create standby user', {
  async run(c) {
    const { db, row } = await findTenant(c, c.name);
    if (row.role !== 'PRIMARY') return;
    const secret = c.spec.credentials?.standbyRo || (await ensureGeneratedSecret(c, STANDBY_USER));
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
