import type { ReadContext, ShownOf } from 'drover/operator';
import type { PoolRow, TenantRow } from '../database/views/tenant.js';
import type { OBTenant } from '../kinds/tenant.js';
import { normalizeLocality, parseLocality } from './locality.js';
import { describeLag } from './log-source.js';
import { hasHadRow, lookUpTenant, rejectForeignRow } from './lookup.js';
import { listPoolsOf } from './pools.js';
import { findRootSecret } from './root-secret.js';

type TenantStatus = ShownOf<typeof OBTenant>;

export interface TenantFacts {
  row: TenantRow;
  pools: PoolRow[];
  whiteList: string;
  charset?: string;
  lag?: string;
}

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
  const [pools, { whiteList, charset }] = await Promise.all([
    listPoolsOf({ db, row }),
    db.read('variables', row.id),
  ]);
  const { id, primaryZone } = row;
  const locality = normalizeLocality(row.locality);
  return {
    facts: { row, pools, whiteList, charset, lag: describeLag(row, Date.now()) },
    status: {
      tenantRole: row.role,
      tenantRecordInfo: {
        tenantID: id,
        primaryZone,
        locality,
        poolList: pools.map(({ name }) => name).join(),
        connectWhiteList: whiteList,
        charset,
      },
      resourcePool: pools.map((pool) => poolStatus(pool, locality)),
      credentials: { ...c.spec.credentials, root: await findRootSecret(c, { object, db, row }) },
    },
  };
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
