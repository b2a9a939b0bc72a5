/** Tasks that activate a standby, and report what that may have lost (F8.7, F8.9). */
import { builders, getSupersedingRun, goTo, isRequestTooOld, pending } from 'drover/operator';
import type { GoTo, ObjectOf, ReadContext } from 'drover/operator';
import { SLOW_STATEMENT } from '../database/session.js';
import type { TenantRow } from '../database/views/tenant.js';
import { isDefiniteFailure } from '../failures.js';
import { OBTenantOperation } from '../kinds/tenant.js';
import type { FoundTenant } from '../tenant/lookup.js';
import { findTarget } from './checks.js';
import { checkPrimaryIsDown } from './live-primary.js';

type Context = ReadContext<typeof OBTenantOperation>;
type Operation = ObjectOf<typeof OBTenantOperation>;
const { task, wait } = builders(OBTenantOperation);

/** A switchover that is paused does not end, and must not hold up the result. */
const MAX_REPORT_WAIT_MS = 30_000;

interface Notes {
  /** Recorded before the activation, after which the tenant's log moves on. */
  logEndsAt?: string;
  waitingSince?: number;
}

export const logEndOf = ({ role, syncedAt }: TenantRow): string | undefined =>
  role === 'STANDBY' && syncedAt > 0 ? new Date(syncedAt).toISOString() : undefined;

const listSuperseded = async (c: Context): Promise<Operation[]> =>
  (await c.list(OBTenantOperation)).filter(
    (other) => getSupersedingRun(OBTenantOperation, other)?.uid === c.object.metadata.uid,
  );

/** A failover can wait hours for its standby. By then, the primary that it was to replace may be healthy again. */
async function refuseLateForce(c: Context, standby: FoundTenant): Promise<GoTo<'FAILED'> | undefined> {
  if (c.spec.force !== true || c.inherited || !isRequestTooOld(OBTenantOperation, c.object, Date.now()))
    return undefined;
  if ((await listSuperseded(c)).length > 0) return undefined;
  try {
    await checkPrimaryIsDown(c, standby, false);
    return undefined;
  } catch (error) {
    if (!isDefiniteFailure(error) || error.reason !== 'PrimaryAlive') return undefined;
    return goTo('FAILED', {
      reason: 'RequestTooOld',
      message:
        'the standby did not respond in time, and the primary is serving now; create a new operation if you still want it',
    });
  }
}

export const activateStandby = task('activate standby tenant', {
  ...SLOW_STATEMENT,
  skippable: false,
  async run(c) {
    const tenant = await findTarget(c);
    const { db, row } = tenant;
    if (row.role === 'PRIMARY') return undefined;
    if (c.notes === undefined)
      return (
        (await refuseLateForce(c, tenant)) ??
        pending('recording the end of the log', { notes: { logEndsAt: logEndOf(row) } satisfies Notes })
      );
    // ACTIVATE is refused while the promotion of a switchover is being prepared.
    const statement = row.switchoverStatus.endsWith('SWITCHING TO PRIMARY')
      ? 'switchover to primary'
      : 'activate standby';
    try {
      await checkPrimaryIsDown(c, tenant);
      return await db.run(c, statement, { name: row.name });
    } catch (error) {
      // FAILED implies that nothing has changed, which cannot be known once an attempt has been lost.
      if (!isDefiniteFailure(error) || c.interrupted || c.inherited) throw error;
      if ((await listSuperseded(c)).length > 0) throw error;
      return goTo('FAILED', { reason: error.reason, message: error.message });
    }
  },
});

const hasEnded = ({ status }: Operation): boolean => ['SUCCESSFUL', 'FAILED'].includes(status?.status ?? '');

function describeSuperseded({ metadata, status }: Operation): string {
  const outcome = status?.conditions?.find(
    ({ type, reason }) => type === 'Succeeded' && reason === 'Superseded',
  );
  const doubt =
    outcome?.message.split('; ').slice(1).join('; ') || 'any of its statements may have taken effect';
  return `it ended the switchover "${metadata.name}": ${doubt}`;
}

export const reportFailover = wait('report failover', {
  async until(c) {
    const notes: Notes = c.notes ?? {};
    const superseded = await listSuperseded(c);
    const { waitingSince = Date.now() } = notes;
    if (!superseded.every(hasEnded) && Date.now() - waitingSince < MAX_REPORT_WAIT_MS)
      return pending('the tenant is the primary; the switchover has not ended yet', {
        notes: { ...notes, waitingSince },
      });
    const logEndsAt = notes.logEndsAt ?? c.object.status?.logEndsAt;
    const loss = logEndsAt
      ? `the standby had the log up to ${logEndsAt}, and later writes are lost`
      : 'the tenant was already the primary';
    return goTo('SUCCESSFUL', {
      reason: 'Successful',
      message: [loss, ...superseded.map(describeSuperseded)].join('; '),
    });
  },
});
