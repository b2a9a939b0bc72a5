/** Moves the replicas of a tenant, which the database does in the background (F7.15). */
import { failed, pending } from 'drover/operator';
import type { Attempt, Pending } from 'drover/operator';
import { SLOW_STATEMENT } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { TenantRow } from '../database/views/tenant.js';
import { endsWithTwoToOne, nextReplicaChange, TWO_TO_ONE } from './locality.js';

type Tenant = { db: Session; row: TenantRow };

/** For a task that waits while the database copies a tenant's data. */
export const MOVES_DATA = { ...SLOW_STATEMENT, deadline: '24h' } as const;

/** Returns what to wait for if the database is still working on an earlier change to the tenant. */
export async function findTenantJob({ db, row }: Tenant): Promise<Pending | undefined> {
  const [job] = row.isChangingLocality ? ['ALTER_TENANT_LOCALITY'] : await db.read('tenant jobs', row.id);
  return job === undefined ? undefined : pending(`the job ${job} of tenant ${row.name} is in progress`);
}

/** Makes one change. Returns undefined once the replicas and the leaders are in place. */
export async function moveReplicas(
  c: Attempt,
  tenant: Tenant,
  wanted: Parameters<typeof nextReplicaChange>[1],
): Promise<Pending | undefined> {
  const { db, row } = tenant;
  if (endsWithTwoToOne(row.locality, wanted.locality))
    throw failed('LocalityRefused', `tenant ${row.name}: ${TWO_TO_ONE}`);
  const job = await findTenantJob(tenant);
  const change = nextReplicaChange(row, wanted);
  if (job !== undefined || change === undefined) return job;
  await db.run(c, 'alter tenant', { name: row.name, ...change });
  // New notes start the next attempt at once.
  return pending(`verifying the placement of tenant ${row.name}`, { notes: change });
}
