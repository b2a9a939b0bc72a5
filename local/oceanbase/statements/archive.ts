/** Statements for log archiving. */
import type { Context } from '../context.js';
import { rejectUnless } from '../errors.js';
import { scheduleJob } from '../jobs.js';
import type { ArchiveRound, Tenant } from '../model.js';
import type { Grammar } from '../sql/statement.js';
import { DAY_MS, parseDuration } from '../sql/values.js';
import { claimDirectory, findDirectory, parseDestination } from '../storage.js';
import { defineTenantStatement, readDescription, readTenantClause } from './define.js';

/** The status in which each transitional status ends. */
const TRANSITIONS = { BEGINNING: 'DOING', SUSPENDING: 'SUSPEND', STOPPING: 'STOP' } as const;

function startTransition(
  c: Context,
  { name, archive: { round } }: Tenant,
  status: keyof typeof TRANSITIONS,
): void {
  if (round === undefined) return;
  round.status = status;
  round.checkpointAt ??= c.now;
  scheduleJob(c, { tenant: name }, () => {
    if (round.status !== status) return;
    round.status = TRANSITIONS[status];
    // A resumed round catches up, so a suspension leaves no gap.
    if (round.status === 'DOING') delete round.checkpointAt;
  });
}

function checkStopped({ archive }: Tenant, action: string): void {
  rejectUnless(
    (archive.round?.status ?? 'STOP') === 'STOP',
    'NotAllowed',
    `${action} before the archive has stopped not allowed`,
  );
}

function parseArchiveDestination(text: string): {
  uri: string;
  binding: string;
  pieceSwitchInterval: string;
} {
  const attribute = (name: string): string | undefined =>
    new RegExp(`(?:^| )${name}=(\\S*)`, 'i').exec(text)?.[1];
  return {
    uri: attribute('LOCATION') ?? '',
    binding: attribute('BINDING')?.toUpperCase() ?? 'OPTIONAL',
    pieceSwitchInterval: attribute('PIECE_SWITCH_INTERVAL') ?? '1d',
  };
}

function setDestination(c: Context, tenant: Tenant, text: string): void {
  const { uri, ...attributes } = parseArchiveDestination(text);
  const days = parseDuration(attributes.pieceSwitchInterval) / DAY_MS;
  const isWellFormed = text
    .trim()
    .split(/ +/)
    .every((part) => /^(LOCATION|BINDING|PIECE_SWITCH_INTERVAL)=/i.test(part));
  rejectUnless(
    isWellFormed && ['OPTIONAL', 'MANDATORY'].includes(attributes.binding),
    'InvalidArgument',
    'Incorrect arguments to log_archive_dest',
  );
  rejectUnless(
    days >= 1 && days <= 7,
    'InvalidArgument',
    'Incorrect arguments to piece_switch_interval, whose range is [1d, 7d]',
  );
  checkStopped(tenant, 'changing the destination');
  const destination = parseDestination(uri);
  claimDirectory(c, tenant, 'archive', destination);
  tenant.archive.destination = { ...destination, ...attributes };
  tenant.archive.state = 'ENABLE';
}

function setState(c: Context, tenant: Tenant, { state }: { state: string }): void {
  const { archive } = tenant;
  rejectUnless(
    state === 'ENABLE' || state === 'DEFER',
    'InvalidArgument',
    'Incorrect arguments to log_archive_dest_state',
  );
  rejectUnless(
    archive.destination !== undefined,
    'NotAllowed',
    'setting the state without log_archive_dest not allowed',
  );
  if (archive.logMode === 'ARCHIVELOG' && archive.state !== state)
    startTransition(c, tenant, state === 'ENABLE' ? 'BEGINNING' : 'SUSPENDING');
  archive.state = state;
}

function startArchiving(c: Context, tenant: Tenant): void {
  const { archive } = tenant;
  rejectUnless(archive.logMode === 'NOARCHIVELOG', 'AlreadyArchiving', 'Already in ARCHIVELOG mode');
  rejectUnless(
    archive.destination !== undefined,
    'CannotStartArchiving',
    'cannot start log archive backup without log_archive_dest',
  );
  checkStopped(tenant, 'starting a round');
  const { path } = archive.destination;
  const round: ArchiveRound = {
    id: (archive.round?.id ?? 0) + 1,
    path,
    status: 'BEGINNING',
    startedAt: c.now,
  };
  findDirectory(c, path)?.rounds.push(round);
  archive.round = round;
  archive.logMode = 'ARCHIVELOG';
  startTransition(c, tenant, archive.state === 'ENABLE' ? 'BEGINNING' : 'SUSPENDING');
}

function stopArchiving(c: Context, tenant: Tenant): void {
  rejectUnless(tenant.archive.logMode === 'ARCHIVELOG', 'NotArchiving', 'Already in NOARCHIVELOG mode');
  tenant.archive.logMode = 'NOARCHIVELOG';
  startTransition(c, tenant, 'STOPPING');
}

export const ARCHIVE_GRAMMAR: Grammar = {
  'ALTER SYSTEM SET LOG_ARCHIVE_DEST ='(sql, session) {
    const text = sql.secret();
    const { uri, ...attributes } = parseArchiveDestination(text);
    const args = { name: readTenantClause(sql, session), path: parseDestination(uri).path, ...attributes };
    return defineTenantStatement('set archive destination', args, (c, tenant) =>
      setDestination(c, tenant, text),
    );
  },
  'ALTER SYSTEM SET LOG_ARCHIVE_DEST_STATE ='(sql, session) {
    const args = { state: sql.string().toUpperCase(), name: readTenantClause(sql, session) };
    return defineTenantStatement('set archive state', args, setState);
  },
  'ALTER SYSTEM ARCHIVELOG'(sql, session) {
    const args = { name: readTenantClause(sql, session), description: readDescription(sql) };
    return defineTenantStatement('start archiving', args, startArchiving);
  },
  'ALTER SYSTEM NOARCHIVELOG'(sql, session) {
    const args = { name: readTenantClause(sql, session), description: readDescription(sql) };
    return defineTenantStatement('stop archiving', args, stopArchiving);
  },
};
