/** OBTenantBackup: starts one backup, and follows its job in the database. */
import { builders, defineResource, failed, goTo, isTerminating, pending, Secret } from 'drover/operator';
import type { Attempt, ReadContext, ObjectOf, ShownOf, StatusOf } from 'drover/operator';
import { connectToPolicyTenant, findPolicyOf } from '../backup-policy/target.js';
import { connectToCluster } from '../database/session.js';
import type { Session } from '../database/session.js';
import { waitOnFailure } from '../failures.js';
import { OBTenantBackup, OBTenantBackupPolicy } from '../kinds/backup.js';
import { describeJobFailure, hasJobEnded } from '../kinds/jobs.js';
import type { BackupJob } from '../kinds/jobs.js';
import { MAX_RETRY } from '../relations.js';
import { isSameLocation } from './destination.js';
import { readBackupPassword } from './passwords.js';
import { sameRule } from '../rules.js';

type Backup = typeof OBTenantBackup;
type Context = ReadContext<Backup>;
type Observation = { facts: { status: string; comment: string } | undefined; status?: ShownOf<Backup> };
const { task, flow } = builders(OBTenantBackup);

/** Every other status of a job counts as RUNNING. */
const STATUS_OF_JOB: Readonly<Record<string, StatusOf<Backup>>> = {
  COMPLETED: 'SUCCESSFUL',
  FAILED: 'FAILED',
  INTERRUPTED: 'FAILED',
  CANCELED: 'CANCELED',
  STOP: 'STOPPED',
  SUSPEND: 'SUSPEND',
};

export const isDataBackup = ({ type }: Context['spec']): boolean => type === 'FULL' || type === 'INC';

const findPolicy = (c: Context): Promise<ObjectOf<typeof OBTenantBackupPolicy> | undefined> =>
  c.get(OBTenantBackupPolicy, c.object.metadata.labels?.['ref-backuppolicy'] ?? '');

/** The policy has the current Secret, even if the password has changed since it created this object. */
async function connect(c: Context): Promise<Session> {
  const policy = await findPolicy(c);
  if (policy !== undefined) return (await connectToPolicyTenant(c, policy.spec)).db;
  const { obClusterName, tenantName, tenantSecret } = c.spec;
  return (await connectToCluster(c, obClusterName)).as('root', tenantName, tenantSecret);
}

/** The job's description is the object's uid (F7.13). A job that ob-operator started has only its ID in status. */
function findJob({ object }: Context, db: Session): Promise<BackupJob | undefined> {
  const id = object.status?.backupJob?.job_id;
  return typeof id === 'number'
    ? db.read('backup job', 'job_id', id)
    : db.read('backup job', 'description', object.metadata.uid ?? '');
}

/** A single backup without the policy's password would let anyone who can read the storage restore the tenant. */
async function findEncryptionSecret(c: Context): Promise<string | undefined> {
  const { obClusterName, tenantName, encryptionSecret } = c.spec;
  const creator = await findPolicy(c);
  if (creator === undefined && encryptionSecret) return encryptionSecret;
  return (creator ?? (await findPolicyOf(c, obClusterName, tenantName)))?.spec.dataBackup.encryptionSecret;
}

const startBackup = task('create backup job in ob', {
  deadline: '24h',
  run: waitOnFailure(async (c: Attempt<Backup>) => {
    if (!isDataBackup(c.spec)) return undefined;
    const { type, tenantName, path } = c.spec;
    const db = await connect(c);
    const { archive, running } = await db.read('latest jobs');
    if ((await findJob(c, db)) !== undefined) return undefined;
    const policy = await findPolicy(c);
    if (policy !== undefined && (policy.spec.suspend === true || isTerminating(policy)))
      return goTo('CANCELED', { reason: 'BackupCanceled', message: 'the policy was suspended or deleted' });
    if (running !== undefined)
      return pending(`the backup job ${running.job_id} of the tenant is still running`);
    if (archive?.status !== 'DOING')
      throw failed(
        'NotArchiving',
        `tenant ${tenantName} is not archiving its log; create or resume its OBTenantBackupPolicy`,
      );
    if (
      policy === undefined &&
      path &&
      !isSameLocation((await db.read('backup settings', tenantName)).dataPath, path)
    )
      throw failed('OtherDestination', "spec.path is not the tenant's backup destination; remove it");
    return db.run(c, 'backup', {
      isIncremental: type === 'INC',
      description: c.object.metadata.uid ?? '',
      password: await readBackupPassword(c, await findEncryptionSecret(c)),
    });
  }),
});

async function observeBackup(c: Context): Promise<Observation> {
  // The record of a finished backup must outlive the database.
  const recorded = c.object.status?.backupJob as BackupJob | undefined;
  if (recorded !== undefined && hasJobEnded(recorded)) return { facts: recorded };
  const job = c.status === 'INITIALIZING' ? undefined : await findJob(c, await connect(c));
  return {
    facts: job,
    status: job && { backupJob: job, startedAt: job.start_timestamp, endedAt: job.end_timestamp },
  };
}

async function observeArchiveOrCleanup(c: Context): Promise<Observation> {
  const { archive, clean } = await (await connect(c)).read('latest jobs');
  if (c.spec.type === 'CLEAN')
    return {
      facts: clean,
      status: { dataCleanJob: clean, startedAt: clean?.start_timestamp, endedAt: clean?.end_timestamp },
    };
  return {
    facts: archive,
    status: {
      archiveLogJob: archive,
      startedAt: archive?.start_scn_display,
      endedAt: archive?.checkpoint_scn_display,
    },
  };
}

export const backup = defineResource(OBTenantBackup, {
  initial: 'INITIALIZING',
  idle: ['RUNNING', 'SUCCESSFUL', 'STOPPED', 'SUSPEND'],
  terminal: ['FAILED', 'CANCELED'],
  reads: [Secret],
  lane: ({ spec }) => spec.obClusterName,
  maxRetry: MAX_RETRY,
  edits: {
    ...sameRule('refused', 'spec.type', 'spec.obClusterName', 'spec.tenantName'),
    ...sameRule(
      { rule: 'atCreation', advice: 'create another backup' },
      'spec.path',
      'spec.encryptionSecret',
    ),
    'spec.tenantSecret': { rule: 'applied', at: 'the next login' },
  },
  observe: (c) => (isDataBackup(c.spec) ? observeBackup(c) : observeArchiveOrCleanup(c)),
  select({ spec, facts: job }) {
    if (job === undefined)
      return isDataBackup(spec)
        ? goTo('FAILED', {
            reason: 'JobNotFound',
            message: 'the database has no job for this object; create another backup',
          })
        : pending('the database has no such job yet');
    const status = STATUS_OF_JOB[job.status] ?? 'RUNNING';
    if (status === 'FAILED')
      return goTo(status, { reason: 'BackupFailed', message: describeJobFailure(job) });
    return status === 'RUNNING' && isDataBackup(spec) ? pending('the backup is in progress') : status;
  },
  flows: [flow('create backup job in ob', { on: 'INITIALIZING', tasks: [startBackup] })],
});
