/**
 * Makes a superseded primary read-only, by demoting it to a standby without a source (F8.11). Locking the tenant would
 * leave its open sessions writing, and would keep users from saving its data.
 */
import { builders, pending } from 'drover/operator';
import type { Attempt } from 'drover/operator';
import { SLOW_STATEMENT } from '../database/session.js';
import { isDefiniteFailure, ignoreFailures, waitOnFailure } from '../failures.js';
import { OBTenant } from '../kinds/tenant.js';
import { findSuccessor, isFenceLifted } from './lineage.js';
import { findTenant } from './lookup.js';

type Context = Attempt<typeof OBTenant>;
const { task } = builders(OBTenant);

/** Undefined if the database does not show it. A successor that is down still has the later writes. */
const readRole = (c: Context, name: string): Promise<string | undefined> =>
  ignoreFailures(['PeerUnreachable'], findTenant(c, name)).then(
    (found) => found?.row.role,
    (error: unknown) => (isDefiniteFailure(error) ? undefined : Promise.reject(error as Error)),
  );

export const fence = task('demote superseded primary', {
  ...SLOW_STATEMENT,
  run: waitOnFailure(async (c: Context) => {
    const { object, db, row } = await findTenant(c, c.name);
    // A demotion that was interrupted stays halfway until it is sent again.
    if (row.switchoverStatus === 'NORMAL') {
      const successor = findSuccessor(object, await c.list(OBTenant));
      if (row.role !== 'PRIMARY' || successor === undefined) return undefined;
      if ((await readRole(c, successor)) === 'STANDBY')
        return pending(`the status of OBTenant "${successor}" does not show yet that it is a standby`);
    }
    return db.run(c, 'switchover to standby', { name: row.name });
  }),
});

export const unfence = task('promote fenced tenant', {
  ...SLOW_STATEMENT,
  run: waitOnFailure(async (c: Context) => {
    const { object, db, row } = await findTenant(c, c.name);
    const isDue =
      row.switchoverStatus !== 'NORMAL' ||
      (row.role === 'STANDBY' && isFenceLifted(object, await c.list(OBTenant)));
    if (isDue) await db.run(c, 'switchover to primary', { name: row.name });
  }),
});
