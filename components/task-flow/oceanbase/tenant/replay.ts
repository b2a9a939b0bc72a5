/** Compares the log replay of a restored standby with its spec (F7.28). Pure. */
import type { SpecOf } from 'drover/operator';
import type { LogPosition } from '../database/statements/backup.js';
import { MAX_SCN, type TenantRow } from '../database/views/tenant.js';
import type { OBTenant } from '../kinds/tenant.js';
import { isReplayEnabled, parseRestorePoint } from '../restore/source.js';

export type ReplayState =
  | { kind: 'matches' }
  /** Only the database can convert its local time, and a replay cannot go back. */
  | { kind: 'unknown' }
  | { kind: 'differs'; until: LogPosition };

export function compareReplay({ source, tenantRole }: SpecOf<typeof OBTenant>, row: TenantRow): ReplayState {
  if (source?.restore === undefined || row.role !== 'STANDBY') return { kind: 'matches' };
  const { replayLogUntil = { unlimited: true } } = source.restore;
  if (!isReplayEnabled(source.restore, tenantRole))
    return { kind: row.replaysUntil < MAX_SCN ? 'matches' : 'unknown' };
  const until = parseRestorePoint(replayLogUntil);
  if (until === undefined || until.kind === 'time') return { kind: 'unknown' };
  const scn = until.kind === 'scn' ? until.scn : MAX_SCN;
  if (scn === row.replaysUntil) return { kind: 'matches' };
  return Number(scn) / 1e6 > row.syncedAt ? { kind: 'differs', until } : { kind: 'unknown' };
}

/** An earlier release, or ob-operator, started no replay unless the spec asked for one (F7.32). */
export const describeMissingReplay = (spec: SpecOf<typeof OBTenant>, row: TenantRow): string | undefined =>
  spec.source?.restore?.replayEnabled === undefined && compareReplay(spec, row).kind === 'differs'
    ? `tenant ${row.name} follows no primary, so a failover to it loses the writes after ${new Date(row.syncedAt).toISOString()}; set spec.source.restore.replayEnabled to true, or to false to keep that state`
    : undefined;
