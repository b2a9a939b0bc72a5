/** Compares the log replay of a restored standby with its spec (F7.28). Pure. */
import type { SpecOf } from 'drover/operator';
import type { LogPosition } from '../database/statements/backup.js';
import { MAX_SCN, type TenantRow } from '../database/views/tenant.js';
import type { OBTenant } from '../kinds/tenant.js';
import { parseRestorePoint } from '../restore/source.js';

export type ReplayState =
  | { kind: 'matches' }
  /** Only the database can convert its local time, and a replay cannot go back. */
  | { kind: 'unknown' }
  | { kind: 'differs'; until: LogPosition };

export function compareReplay({ source }: SpecOf<typeof OBTenant>, row: TenantRow): ReplayState {
  if (source?.restore === undefined || row.role !== 'STANDBY') return { kind: 'matches' };
  const { replayEnabled, replayLogUntil = { unlimited: true } } = source.restore;
  if (replayEnabled !== true) return { kind: row.replaysUntil < MAX_SCN ? 'matches' : 'unknown' };
  const until = parseRestorePoint(replayLogUntil);
  if (until === undefined || until.kind === 'time') return { kind: 'unknown' };
  const scn = until.kind === 'scn' ? until.scn : MAX_SCN;
  if (scn === row.replaysUntil) return { kind: 'matches' };
  return Number(scn) / 1e6 > row.syncedAt ? { kind: 'differs', until } : { kind: 'unknown' };
}
