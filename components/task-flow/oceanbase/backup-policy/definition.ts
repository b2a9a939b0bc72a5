import { builders, defineResource, pending, Secret } from 'drover/operator';
import type { Pending, ReadContext, ShownOf, SpecOf } from 'drover/operator';
import { OBTenantBackup, OBTenantBackupPolicy } from '../kinds/backup.js';
import { describeJobFailure } from '../kinds/jobs.js';
import { OBTenant } from '../kinds/tenant.js';
import { describeChild, FINALIZERS, MAX_RETRY } from '../relations.js';
import * as admission from './admission.js';
import {
  computeDueTimes,
  findExpiredBackups,
  hasBaseBackup,
  isUnfinished,
  RETRY_MINUTES,
} from './schedule.js';
import {
  desiredRecoveryWindow,
  findArchiveProblem,
  findDueBackup,
  findSettingChanges,
  readPolicyState,
  withPasswordCheck,
} from './state.js';
import type { ActivePolicyState, SettingChanges } from './state.js';
import * as t from './tasks.js';
import { findSuccessor } from '../tenant/lineage.js';
import { edits } from './edits.js';
import { isClusterGone } from '../protection.js';

type Spec = SpecOf<typeof OBTenantBackupPolicy>;
type Facts = ActivePolicyState & { changes: SettingChanges; now: number; successor: string | undefined };
const { flow } = builders(OBTenantBackupPolicy);

/** OceanBase archives at least every two minutes by default, and stays DOING while the storage is unreachable. */
const MAX_ARCHIVE_LAG_MS = 30 * 60_000;

const needsMaintenance = (spec: Spec, facts: Facts): boolean =>
  facts.changes.data !== undefined ||
  facts.changes.concurrency !== undefined ||
  facts.settings.retention?.window !== desiredRecoveryWindow(spec) ||
  findDueBackup(spec, facts, facts.now) !== undefined ||
  findExpiredBackups(spec, facts.backups, facts.now).length > 0;

/** Returns why the tenant is not protected as the spec asks, if it is not (F7.17). */
function findProblem(spec: Spec, { jobs, backups, changes, now, successor }: Facts): Pending | undefined {
  const { archive, full, incremental } = jobs;
  if (successor !== undefined)
    return pending(
      `this policy backs up a former primary, which OBTenant "${successor}" has superseded; create a policy for that tenant`,
      { reason: 'TenantSuperseded' },
    );
  if (archive?.status !== 'DOING') return findArchiveProblem(jobs);
  if (now - Date.parse(archive.checkpoint_scn_display) > MAX_ARCHIVE_LAG_MS)
    return pending(
      `the log archive ends at ${archive.checkpoint_scn_display}; check that every server can reach spec.logArchive.destination`,
      { reason: 'ArchiveLagging' },
    );
  const [running] = backups.filter(isUnfinished).map((one) => describeChild(OBTenantBackup, one));
  if (running !== undefined && running.reason !== 'Waiting') return running;
  const failure = [full, incremental].find(
    (job) => job?.status === 'FAILED' && job.job_id >= (full?.job_id ?? 0),
  );
  if (failure !== undefined)
    return pending(
      `${failure.backup_type} backup: ${describeJobFailure(failure)}. It is tried again every ${RETRY_MINUTES} minutes`,
      { reason: 'BackupFailed' },
    );
  if (changes.archive !== undefined)
    return pending(
      `spec.logArchive or its accessId differs from the running archive at ${archive.path}; revert the change, or delete the policy and create it again`,
      { reason: 'UnsupportedChange' },
    );
  if (jobs.hasOtherPassword === true)
    return pending(
      'the latest backups have another password than spec.dataBackup.encryptionSecret; keep the old one, and wait for the new full backup',
      { reason: 'PasswordChanged' },
    );
  return hasBaseBackup(spec, jobs) ? undefined : pending('no full backup has completed yet');
}

async function findPolicySuccessor(c: ReadContext<typeof OBTenantBackupPolicy>): Promise<string | undefined> {
  const { obClusterName, tenantCRName, tenantName } = c.spec;
  const tenants = await c.list(OBTenant);
  const own = tenants.find(({ metadata, spec }) =>
    tenantCRName
      ? metadata.name === tenantCRName
      : spec.obcluster === obClusterName && spec.tenantName === tenantName,
  );
  return own && (findSuccessor(own, tenants) ?? (own.status?.supersededBy || undefined));
}

async function observe(
  c: ReadContext<typeof OBTenantBackupPolicy>,
): Promise<{ facts: Facts; status: ShownOf<typeof OBTenantBackupPolicy> }> {
  const found = await readPolicyState(c);
  const state: ActivePolicyState = c.spec.suspend ? found : await withPasswordCheck(c, found);
  const { jobs, backups } = state;
  const due = computeDueTimes(c.spec, jobs, backups);
  const format = (ms: number): string =>
    jobs.archive?.status !== 'DOING' || ms === Infinity
      ? ''
      : new Date(ms).toISOString().replace(/\.\d+/, '');
  return {
    facts: {
      ...state,
      changes: c.spec.suspend ? {} : await findSettingChanges(c, state),
      now: Date.now(),
      successor: await findPolicySuccessor(c),
    },
    status: {
      tenantName: state.name,
      nextFull: format(due.FULL),
      nextIncremental: format(due.INC),
      ...(jobs.full && { latestFullBackupJob: jobs.full }),
      ...(jobs.incremental && { latestIncrementalJob: jobs.incremental }),
      ...(jobs.archive && { latestArchiveLogJob: jobs.archive }),
      ...(jobs.clean && { latestBackupCleanJob: jobs.clean }),
    },
  };
}

export const backupPolicy = defineResource(OBTenantBackupPolicy, {
  initial: 'PREPARING',
  idle: ['RUNNING', 'PAUSED'],
  terminal: ['FAILED', 'STOPPED'],
  startOver: ['FAILED'],
  owns: [OBTenantBackup],
  reads: [Secret],
  watch: [{ type: OBTenant, concerns: ({ metadata }, { spec }) => metadata.name === spec.tenantCRName }],
  lane: ({ spec }) => spec.obClusterName,
  maxRetry: MAX_RETRY,
  admission,
  edits,
  observe,
  select({ status, spec, facts }) {
    const { isArchiving, archive } = facts.settings;
    if (spec.suspend)
      return status === 'PAUSED' && (archive.isDeferred || !isArchiving) ? 'PAUSED' : 'PAUSING';
    if (!isArchiving) return 'PREPARING';
    if (status === 'PAUSED' || archive.isDeferred) return 'RESUMING';
    return needsMaintenance(spec, facts) ? 'MAINTAINING' : (findProblem(spec, facts) ?? 'RUNNING');
  },
  flows: [
    flow('prepare backup policy', { on: 'PREPARING', to: 'PREPARED', tasks: [t.configure] }),
    flow('start backup job', { on: 'PREPARED', tasks: [t.start] }),
    flow('maintain running policy', {
      on: 'MAINTAINING',
      tasks: [t.configure, t.deleteExpired, t.spawnBackup],
    }),
    flow('pause backup', { on: 'PAUSING', to: 'PAUSED', tasks: [t.pause] }),
    flow('resume backup', { on: 'RESUMING', tasks: [t.resume] }),
    flow('stop backup policy', { on: 'DELETING', to: 'STOPPED', tasks: [t.stop] }),
  ],
  deletion: {
    finalizer: FINALIZERS.backupPolicy,
    status: 'DELETING',
    skip: (c) => isClusterGone(c, c.spec.obClusterName),
  },
});
