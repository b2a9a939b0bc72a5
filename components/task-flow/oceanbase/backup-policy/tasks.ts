import { builders, pending, refOf } from 'drover/operator';
import type { Attempt, Pending, Task } from 'drover/operator';
import { locationOf } from '../backup/destination.js';
import { connectToCluster, noneBeforeBootstrap } from '../database/session.js';
import { waitOnFailure, withSpecPath } from '../failures.js';
import { OBTenantBackup, OBTenantBackupPolicy } from '../kinds/backup.js';
import { hasJobEnded } from '../kinds/jobs.js';
import { API } from '../kinds/shared.js';
import { DUE_AT, findExpiredBackups } from './schedule.js';
import {
  desiredRecoveryWindow,
  findArchiveProblem,
  findDueBackup,
  findSettingChanges,
  listDataBackups,
  readPolicyState,
  withPasswordCheck,
} from './state.js';
import type { PolicyState } from './state.js';
import { findOlderPolicy, findTenantName } from './target.js';

type Context = Attempt<typeof OBTenantBackupPolicy>;
const { task } = builders(OBTenantBackupPolicy);

/** A task that has nothing to do once the policy is suspended, so that it cannot hold up the suspension. */
const activeTask = (
  name: string,
  run: (c: Context, state: PolicyState) => Promise<Pending | void>,
): Task<typeof OBTenantBackupPolicy> =>
  task(name, {
    deadline: '24h',
    run: waitOnFailure(async (c: Context) => (c.spec.suspend ? undefined : run(c, await readPolicyState(c)))),
  });

async function setRetention(
  c: Context,
  { db, settings: { retention } }: PolicyState,
  window?: string,
): Promise<void> {
  if (retention?.window === window) return;
  if (retention !== undefined) await db.run(c, 'drop retention', retention.name);
  if (window !== undefined) await withSpecPath('spec.dataClean', db.run(c, 'add retention', window));
}

export const configure = activeTask('configure server for backup', async (c, state) => {
  const { db, settings, jobs } = state;
  if (jobs.archive?.status === 'STOPPING') return findArchiveProblem(jobs);
  const { archive, data, concurrency } = await findSettingChanges(c, state);
  if (archive !== undefined && !settings.isArchiving)
    await withSpecPath('spec.logArchive.destination', db.run(c, 'set archive destination', archive));
  if (data !== undefined)
    await withSpecPath('spec.dataBackup.destination', db.run(c, 'set backup destination', data));
  if (concurrency !== undefined)
    await db.run(c, 'set parameter', { name: 'log_archive_concurrency', value: String(concurrency) });
  // A policy that never starts must leave nothing behind that deletes backups.
  return settings.isArchiving ? setRetention(c, state, desiredRecoveryWindow(c.spec)) : undefined;
});

async function startArchiving(c: Context, state: PolicyState): Promise<Pending | undefined> {
  const { db, settings } = state;
  if (settings.archive.isDeferred) await db.run(c, 'set archive state', 'ENABLE');
  if (!settings.isArchiving) await withSpecPath('spec.logArchive.destination', db.run(c, 'start archiving'));
  await setRetention(c, state, desiredRecoveryWindow(c.spec));
  return findArchiveProblem(state.jobs);
}

export const start = activeTask('start backup', startArchiving);

export const resume = activeTask('resume backup', async (c, state) =>
  // A policy that was created suspended has no destinations yet. `select` prepares it next.
  state.settings.isArchiving ? startArchiving(c, state) : undefined,
);

export const spawnBackup = activeTask('check and spawn jobs', async (c, state) => {
  const due = findDueBackup(c.spec, await withPasswordCheck(c, state), Date.now());
  if (due === undefined) return;
  const { obClusterName, dataBackup } = c.spec;
  const time = new Date(due.at).toISOString();
  await c.ensure(OBTenantBackup, {
    metadata: {
      name: `${c.name}-${due.type.toLowerCase()}-${time.replaceAll(/\..*|\D/g, '')}`,
      labels: {
        'ref-obcluster': obClusterName,
        'ref-backuppolicy': c.name,
        [`${API.group}/backup-type`]: due.type,
      },
      annotations: { [DUE_AT]: time },
    },
    spec: {
      type: due.type,
      obClusterName,
      tenantName: state.name,
      tenantSecret: state.secret ?? '',
      path: locationOf(dataBackup.destination),
      encryptionSecret: dataBackup.encryptionSecret,
    },
  });
});

export const deleteExpired = task('clean old backup jobs', {
  async run(c) {
    for (const backup of findExpiredBackups(c.spec, await listDataBackups(c), Date.now()))
      await c.remove(OBTenantBackup, refOf(backup));
  },
});

/** Without new backups, retention must not go on deleting old ones. */
async function stopJobs(c: Context, state: PolicyState): Promise<void> {
  const { db, jobs } = state;
  const isActive = (job: { status: string } | undefined): boolean =>
    job !== undefined && !hasJobEnded(job) && job.status !== 'CANCELING';
  await setRetention(c, state, undefined);
  if (isActive(jobs.running)) await db.run(c, 'cancel backup');
  if (isActive(jobs.clean)) await db.run(c, 'cancel cleanup');
}

export const pause = task('pause backup', {
  run: waitOnFailure(async (c: Context) => {
    const state = await readPolicyState(c);
    const { db, settings, jobs } = state;
    await stopJobs(c, state);
    if (!settings.isArchiving) return undefined;
    if (!settings.archive.isDeferred) await db.run(c, 'set archive state', 'DEFER');
    const isStill = ['SUSPEND', 'INTERRUPTED', 'STOP'].includes(jobs.archive?.status ?? 'STOP');
    return isStill ? undefined : pending('log archiving is not suspended yet');
  }),
});

export const stop = task('stop backup', {
  async run(c) {
    // Through `sys`, so that a policy that never started can be deleted without a login to its tenant.
    const name = await findTenantName(c, c.spec);
    const tenants = await noneBeforeBootstrap(
      (await connectToCluster(c, c.spec.obClusterName)).read('tenants'),
    );
    const row = tenants.find((one) => one.name === name);
    const hasStarted = row?.isArchiving === true || c.object.status?.latestArchiveLogJob !== undefined;
    if (row === undefined || !hasStarted || (await findOlderPolicy(c, row.name)) !== undefined) return;
    const state = await readPolicyState(c);
    await stopJobs(c, state);
    if (state.settings.isArchiving) await state.db.run(c, 'stop archiving');
  },
});
