/** Statements that restore a tenant from backup storage. */
import { requireTenant } from '../context.js';
import type { Context } from '../context.js';
import { reject, rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { Destination, Directory, Restore } from '../model.js';
import type { Grammar } from '../sql/statement.js';
import { scnToDate, timeToScn } from '../sql/values.js';
import {
  checkDestination,
  findDirectory,
  listBackupSets,
  parseDestination,
  selectBackupChain,
  STORAGE_DOWN,
} from '../storage.js';
import { defineSysStatement, readDescription } from './define.js';
import { resolvePlacement } from './placement.js';
import type { Placement } from './placement.js';
import { readPointInTime } from './standby.js';
import { addTenant, checkTenantIsNew, dropTenant, standbySettings } from './tenants.js';

type RestoreArgs = Pick<Restore, 'paths' | 'options' | 'description'> & { name: string };
type Sources = Record<Directory['kind'], Directory>;

const OPTIONS = ['pool_list', 'locality', 'primary_zone', 'concurrency'];
const CANCELED = { errno: 4072, message: 'Operation canceled' };
const NOT_ENOUGH_LOG = 'No enough log for restore';

function parseOptions(text: string): Partial<Placement> {
  const options = new Map(
    text.split('&').map((option) => option.split('=', 2) as [string, string | undefined]),
  );
  rejectUnless(
    [...options.keys()].every((name) => OPTIONS.includes(name)),
    'InvalidArgument',
    'Incorrect arguments to restore option',
  );
  return {
    pools: options.get('pool_list')?.split(','),
    locality: options.get('locality'),
    primaryZone: options.get('primary_zone'),
  };
}

function openSources(c: Context, tenant: string, destinations: Destination[]): Sources {
  const directories = destinations.map((destination) => {
    checkDestination(c, tenant, destination);
    return findDirectory(c, destination.path) ?? reject('BackupNotFound', 'cannot find backup file');
  });
  const data =
    directories.find(({ kind }) => kind === 'data') ?? reject('BackupNotFound', 'cannot find backup file');
  const archive = directories.find((other) => other.kind === 'archive' && other.tenant === data.tenant);
  return { data, archive: archive ?? reject('NotFound', NOT_ENOUGH_LOG) };
}

/** One archive round must cover the time from the last backup set to the restore point, which defaults to the archive's end. */
function planRestore(c: Context, { data, archive }: Sources, until?: bigint): Pick<Restore, 'scn' | 'sets'> {
  const scn = until ?? timeToScn(archive.rounds.at(-1)?.checkpointAt ?? c.now);
  const sets = selectBackupChain(listBackupSets(data.tenant, data.path), scnToDate(scn).getTime());
  const last =
    sets.at(-1) ?? reject('NotFound', 'No full backup set can be used to restore to the given time');
  const isCovered = archive.rounds.some(
    ({ startedAt, checkpointAt = c.now }) => startedAt <= last.startedAt && scn <= timeToScn(checkpointAt),
  );
  rejectUnless(isCovered, 'NotFound', NOT_ENOUGH_LOG);
  const canDecrypt = sets.every(
    ({ password }) => password === undefined || c.session.decryptionPasswords.includes(password),
  );
  rejectUnless(canDecrypt, 'WrongBackupPassword', 'invalid password for backup');
  return { scn, sets };
}

/** A failed restore leaves its tenant in the status RESTORE until the tenant is dropped. */
function finishRestore(restore: Restore, now: number, error: Restore['error']): void {
  if (restore.status !== 'RESTORING') return;
  restore.endedAt = now;
  restore.error = error;
  restore.status = error === undefined ? 'SUCCESS' : 'FAILED';
  if (error === undefined) restore.tenant.status = 'NORMAL';
}

function startRestore(
  c: Context,
  { name, ...args }: RestoreArgs,
  destinations: Destination[],
  until?: bigint,
): void {
  const { restores, tenants } = c.cluster;
  checkTenantIsNew(c, name);
  const placement = resolvePlacement(c.cluster, parseOptions(args.options));
  const sources = openSources(c, name, destinations);
  const plan = planRestore(c, sources, until);
  const tenant = addTenant(c, {
    ...standbySettings(sources.data.tenant),
    ...placement,
    name,
    status: 'RESTORE',
    recoveryUntilScn: plan.scn,
    source: { location: sources.archive.path },
  });
  const restore: Restore = {
    ...args,
    ...plan,
    id: restores.length + 1,
    status: 'RESTORING',
    startedAt: c.now,
    tenant,
    origin: sources.data,
  };
  restores.push(restore);
  scheduleJob(c, { tenant: name, usesStorage: true }, ({ now, isStorageDown }) => {
    if (tenants.get(name) !== tenant) finishRestore(restore, now, CANCELED);
    else finishRestore(restore, now, isStorageDown ? STORAGE_DOWN : undefined);
  });
}

function cancelRestore(c: Context, { name }: { name: string }): void {
  const tenant = requireTenant(c.cluster, name);
  const restore = c.cluster.restores.find((job) => job.tenant === tenant && tenant.status === 'RESTORE');
  rejectUnless(
    restore !== undefined,
    'NotAllowed',
    'the tenant is not being restored, cancel restore not allowed',
  );
  finishRestore(restore, c.now, CANCELED);
  dropTenant(c, { name });
}

export const RESTORE_GRAMMAR: Grammar = {
  'ALTER SYSTEM RESTORE'(sql, session) {
    const name = sql.identifier();
    sql.expect('FROM');
    // Splitting at every comma would put the rest of an access key that contains one in the log.
    const destinations = sql
      .secret()
      .split(/, *(?=\w+:\/\/)/)
      .map(parseDestination);
    const until = sql.accept('UNTIL') ? readPointInTime(sql, session) : undefined;
    sql.expect('WITH');
    const args = {
      name,
      paths: destinations.map(({ path }) => path),
      options: sql.string(),
      description: readDescription(sql),
    };
    return defineSysStatement('restore', { ...args, untilScn: until?.toString() }, (c) =>
      startRestore(c, args, destinations, until),
    );
  },
  'ALTER SYSTEM CANCEL RESTORE': (sql) =>
    defineSysStatement('cancel restore', { name: sql.identifier() }, cancelRestore),
};
