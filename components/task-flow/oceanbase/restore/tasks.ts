import { builders, failed, goTo, pending } from 'drover/operator';
import type { Attempt, GoTo, ReadContext } from 'drover/operator';
import { readRestorePasswords } from '../backup/passwords.js';
import { connectToCluster, SLOW_STATEMENT } from '../database/session.js';
import type { Session } from '../database/session.js';
import type { LogPosition } from '../database/statements/backup.js';
import { MAX_SCN } from '../database/views/tenant.js';
import type { TenantRow } from '../database/views/tenant.js';
import { ignoreFailures, isDefiniteFailure, waitOnFailure } from '../failures.js';
import { describeJobFailure, isRestoreFor } from '../kinds/jobs.js';
import type { RestoreJob } from '../kinds/jobs.js';
import { OBTenantRestore } from '../kinds/restore.js';
import type { RestorePoint } from '../kinds/restore.js';
import { ensureLogSource } from '../tenant/log-source.js';
import { findTenant } from '../tenant/lookup.js';
import { parseRestorePoint, resolveRestoreSource } from './source.js';

type Context = Attempt<typeof OBTenantRestore>;
const { task } = builders(OBTenantRestore);

const CANCELED = goTo('CANCELED', { reason: 'RestoreCanceled', message: 'spec.source.cancel is set' });

interface RestoreState {
  db: Session;
  job?: RestoreJob;
  /** The tenant that the job created. */
  row?: TenantRow;
}

export async function readRestore(c: ReadContext<typeof OBTenantRestore>): Promise<RestoreState> {
  const db = await connectToCluster(c, c.spec.targetCluster);
  // A job that ob-operator started has only its ID in status.
  const job = (await db.read('restore jobs', c.spec.targetTenant)).find(
    (one) => isRestoreFor(one, c.object) || one.job_id === c.object.status?.restoreProgress?.job_id,
  );
  return { db, job, row: job && (await db.read('tenants')).find(({ id }) => id === job.restore_tenant_id) };
}

async function requireRestoredTenant(c: Context): Promise<Required<RestoreState>> {
  const { db, job, row } = await readRestore(c);
  if (job !== undefined && row !== undefined) return { db, job, row };
  throw failed('TenantNotFound', `the restored tenant ${c.spec.targetTenant} was dropped; restore it again`);
}

function requirePosition(point: RestorePoint | undefined): LogPosition {
  const position = parseRestorePoint(point);
  if (position === undefined) throw failed('Invalid', `${JSON.stringify(point)} is not a point in the log`);
  return position;
}

/** The condition of a terminal status has the reason `Failed`, so the message repeats the real one. */
const failRestore = (reason: string, message: string): GoTo<'FAILED'> =>
  goTo('FAILED', { reason, message: `${reason}: ${message}` });

/** The format that `isRestoreFor` reads. */
function describeRestore({ object: { metadata }, spec }: Context): string {
  const uids = [metadata, ...(metadata.ownerReferences ?? [])].map(({ uid }) => uid);
  return `${uids.join('/')} ${spec.source.description ?? ''}`.trim();
}

async function sendRestore(c: Context, db: Session): Promise<void> {
  const { targetCluster, targetTenant: name, restoreOption: option, source } = c.spec;
  if ((await db.read('tenants')).some((row) => row.name === name))
    throw failed(
      'TenantExists',
      `OBCluster "${targetCluster}" already has a tenant ${name}; restore under another name`,
    );
  await db.run(c, 'restore', {
    name,
    option,
    from: await resolveRestoreSource(c, targetCluster, source),
    until: requirePosition(source.until),
    passwords: await readRestorePasswords(c, source.bakEncryptionSecret),
    description: describeRestore(c),
  });
}

export const startRestore = task('start restore job in ob', {
  ...SLOW_STATEMENT,
  run: waitOnFailure(async (c: Context) => {
    const { db, job } = await readRestore(c);
    if (job !== undefined) return undefined;
    if (c.spec.source.cancel) return CANCELED;
    try {
      return await sendRestore(c, db);
    } catch (error) {
      if (!isDefiniteFailure(error)) throw error;
      // A lost attempt's statement may have arrived just before this one.
      return (await readRestore(c)).job === undefined ? failRestore(error.reason, error.message) : undefined;
    }
  }),
});

export const awaitRestore = task('wait restore job finished', {
  ...SLOW_STATEMENT,
  deadline: '720h',
  skippable: false,
  run: waitOnFailure(async (c: Context) => {
    const { db, job, row } = await readRestore(c);
    const { cancel } = c.spec.source;
    if (job === undefined)
      return failRestore('JobNotFound', 'the database has no job for this object; restore again');
    if (job.status === 'SUCCESS') return undefined;
    if (job.status.startsWith('FAIL')) {
      // The database keeps the unusable tenant, whose name and pools the next restore needs.
      if (row?.status === 'RESTORE') await db.run(c, 'drop tenant', { name: row.name, force: true });
      return cancel ? CANCELED : failRestore('RestoreFailed', describeJobFailure(job));
    }
    if (cancel && row?.status === 'RESTORE') await db.run(c, 'cancel restore', row.name);
    const progress =
      job.total_bytes > 0 ? `, with ${job.finish_bytes_display} of ${job.total_bytes_display}` : '';
    return pending(`the restore to ${job.restore_scn_display} is at ${job.status}${progress}`);
  }),
});

export const activate = task('activate standby', {
  ...SLOW_STATEMENT,
  skippable: false,
  run: waitOnFailure(async (c: Context) => {
    const { db, row } = await requireRestoredTenant(c);
    if (row.role !== 'PRIMARY') await db.run(c, 'activate standby', { name: row.name });
  }),
});

export const replayLog = task('start log replay', {
  run: waitOnFailure(async (c: Context) => {
    const { db, job, row } = await requireRestoredTenant(c);
    const { primaryTenant, source } = c.spec;
    // A restore that has not asked for a replay must not wait for a lost primary. It reads the archive instead.
    const lost =
      source.replayEnabled === true ? [] : ['PeerUnreachable', 'ClusterNotFound', 'TenantNotFound'];
    const primary = primaryTenant ? await ignoreFailures(lost, findTenant(c, primaryTenant)) : undefined;
    if (primary !== undefined) await ensureLogSource(c, { db, row }, primary);
    const until = requirePosition(source.replayLogUntil ?? { unlimited: true });
    // Only the database can convert its local time, so any limit beyond the restored point counts as that time.
    const isSet =
      until.kind === 'time'
        ? row.replaysUntil < MAX_SCN && row.replaysUntil > BigInt(job.restore_scn) + 1_000_000n
        : row.replaysUntil === (until.kind === 'scn' ? until.scn : MAX_SCN);
    if (!isSet) await db.run(c, 'recover standby', { name: row.name, until });
  }),
});
