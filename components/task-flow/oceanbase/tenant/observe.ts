import type { ObjectOf, ReadContext, ShownOf } from 'drover/operator';
import type { PoolRow, TenantRow } from '../database/views/tenant.js';
import { OBTenant } from '../kinds/tenant.js';
import { normalizeLocality, parseLocality } from './locality.js';
import { describeLag, findSourceClusters } from './log-source.js';
import { hasHadRow, lookUpTenant, rejectForeignRow, rootSecretOf, type FoundTenant } from './lookup.js';
import { findArchiveWriter } from './archive-writer.js';
import { listPoolsOf } from './pools.js';
import { observeRoot, observeStandbyUser, type UserFacts } from './credentials.js';
import {
  findSuccessor,
  findSuccessorOfStandby,
  isFenceLifted,
  listOtherCopies,
  nextOriginOf,
  type Followed,
} from './lineage.js';
import { compareReplay, describeMissingReplay, type ReplayState } from './replay.js';
import { describeOutage } from './serving.js';
import { OBTenantRestore, type RestoreSource } from '../kinds/restore.js';

type TenantStatus = ShownOf<typeof OBTenant>;

export interface TenantFacts {
  row: TenantRow;
  pools: PoolRow[];
  whiteList: string;
  charset?: string;
  lag?: string;
  outage?: string;
  /** The OBTenant that a failover has made the primary in this one's place. */
  successor?: string;
  fencedBy?: string;
  isFenceLifted: boolean;
  /** The OBTenants that the log source refers to. Read only after a change of roles. */
  follows: string[];
  root: UserFacts;
  standbyUser: UserFacts;
  replay: ReplayState;
  isReplayRequested: boolean;
  restoredFrom?: RestoreSource;
}

export const REPLAY_FIELDS = ['spec.source.restore.replayEnabled', 'spec.source.restore.replayLogUntil'];

/** In these statuses, the users are not set up yet, and each login would fail. */
const CREATING = ['creating', 'creating empty standby', 'restoring'];

/**
 * Reads a tenant's state from the database. In status `running`, the object adopts an existing row unless it has had
 * one before.
 */
export async function observe(
  c: ReadContext<typeof OBTenant>,
): Promise<{ facts: TenantFacts | undefined; status?: TenantStatus }> {
  const found = await lookUpTenant(c, c.object);
  const { object, db, row, isOwn } = found;
  const adopts = c.status === 'running' && !hasHadRow(object);
  if (row?.status !== 'NORMAL' || !(adopts || isOwn)) return { facts: undefined };
  rejectForeignRow(found);
  const [pools, { whiteList, charset }, outage, all, [restore]] = await Promise.all([
    listPoolsOf({ db, row }),
    db.read('variables', row.id),
    describeOutage({ db, row }),
    c.list(OBTenant),
    c.spec.source?.restore === undefined ? [] : c.children(OBTenantRestore),
  ]);
  const role = {
    tenantRole: row.role,
    roleChangedAt: row.roleChangedAt > 0 ? new Date(row.roleChangedAt).toISOString() : '',
  };
  const isAlone = listOtherCopies(object, all).length === 0;
  const writer = isAlone ? await findArchiveWriter(c, { object, db, row }) : undefined;
  const origin =
    writer?.object?.status?.origin ?? nextOriginOf({ ...object, status: { ...object.status, ...role } }, all);
  const seen = { ...object, status: { ...object.status, ...role, origin } };
  const followed = await readFollowed(c, { object: seen, db, row }, all);
  // The status has the successor before the fence is set, and keeps it until the tenant has another role or a source.
  const keptFence = (followed === 'nothing' && object.status?.fencedBy) || undefined;
  const successor =
    followed === undefined || keptFence !== undefined
      ? findSuccessor(seen, all)
      : findSuccessorOfStandby(seen, followed, all);
  const fencedBy = row.role === 'PRIMARY' ? successor : keptFence;
  const canLogIn = outage === undefined && !CREATING.includes(c.status);
  const users = canLogIn ? await observeUsers(c, { object: seen, db, row }, all) : undefined;
  const locality = normalizeLocality(row.locality);
  return {
    facts: {
      row,
      pools,
      whiteList,
      charset,
      outage,
      ...(users ?? { root: { secret: rootSecretOf(object) }, standbyUser: { secret: undefined } }),
      lag: describeLag(row, Date.now()) ?? describeMissingReplay(c.spec, row),
      successor,
      fencedBy,
      isFenceLifted: keptFence !== undefined && isFenceLifted(seen, all),
      follows: typeof followed === 'object' ? followed.map(({ metadata }) => metadata.name) : [],
      replay: compareReplay(c.spec, row),
      isReplayRequested: REPLAY_FIELDS.some(c.isRequested),
      restoredFrom: restore?.spec.source,
    },
    status: {
      ...role,
      origin,
      supersededBy: successor ?? '',
      fencedBy: fencedBy ?? '',
      tenantRecordInfo: {
        tenantID: row.id,
        primaryZone: row.primaryZone,
        locality,
        poolList: pools.map(({ name }) => name).join(),
        connectWhiteList: whiteList,
        charset,
      },
      resourcePool: pools.map((pool) => poolStatus(pool, locality)),
      ...(users && { credentials: { root: users.root.secret, standbyRo: users.standbyUser.secret } }),
    },
  };
}

/** Undefined for a primary, and while no copy has ever changed its role. */
async function readFollowed(
  c: ReadContext,
  { object, db, row }: FoundTenant,
  all: readonly ObjectOf<typeof OBTenant>[],
): Promise<Followed | undefined> {
  const copies = listOtherCopies(object, all);
  if (row.role !== 'STANDBY' || ![object, ...copies].some(({ status }) => status?.roleChangedAt))
    return undefined;
  const source = await db.read('log source', row.id);
  if (source === undefined) return 'nothing';
  const clusters = await findSourceClusters(c, source);
  return copies.filter(
    ({ spec, status }) =>
      clusters.includes(spec.obcluster) && status?.tenantRecordInfo?.tenantID === source.tenantId,
  );
}

async function observeUsers(
  c: ReadContext<typeof OBTenant>,
  tenant: FoundTenant,
  all: readonly ObjectOf<typeof OBTenant>[],
): Promise<Pick<TenantFacts, 'root' | 'standbyUser'>> {
  const copies = listOtherCopies(tenant.object, all).filter(hasHadRow);
  const root = await observeRoot(c, tenant, copies);
  return { root, standbyUser: await observeStandbyUser(c, tenant, { root, all, copies }) };
}

function poolStatus(
  { zones, unitNum, unit: { size } }: PoolRow,
  locality: string,
): TenantStatus['resourcePool'][number] {
  const replica = parseLocality(locality).find(({ zone }) => zones.includes(zone));
  return {
    zoneList: zones.join(';'),
    unitNum,
    units: [],
    type: { name: replica?.type ?? '', replica: replica?.count ?? 0, isActive: replica !== undefined },
    unitConfig: { maxCPU: String(size.maxCpu), minCPU: String(size.minCpu), memorySize: String(size.memory) },
  };
}
