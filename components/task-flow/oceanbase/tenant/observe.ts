import type { Look, ShownOf } from 'drover/operator';
import { canLogIn, ignoreFailures } from '../database/session.js';
import type { PoolRow, TenantRow } from '../database/statements.js';
import { getOceanbaseAnnotation } from '../relations.js';
import type { OBTenant } from '../kinds/tenant.js';
import { connectToTenant, hasHadRow, lookUpTenant, rejectForeignRow, rootSecretOf } from './lookup.js';
import type { FoundTenant } from './lookup.js';

type TenantStatus = ShownOf<typeof OBTenant>;

/**
 * Reads a tenant's state from the database. In status `running`, the object adopts an existing row unless it has had
 * one before.
 */
export async function observe(
  c: Look<typeof OBTenant>,
): Promise<{ facts: { row: TenantRow; pools: PoolRow[] } | undefined; status?: TenantStatus }> {
  const found = await lookUpTenant(c, c.object);
  const { object, db, row, isOwn } = found;
  const adopts = c.status === 'running' && !hasHadRow(object);
  if (row === undefined || !(adopts || isOwn)) return { facts: undefined };
  rejectForeignRow(found);
  const pools = (await db.list('pools')).filter(({ name }) => row.pools.includes(name));
  const { id, primaryZone, locality, whiteList, charset } = row;
  return {
    facts: { row, pools },
    status: {
      tenantRole: row.role,
      tenantRecordInfo: {
        tenantID: id,
        primaryZone,
        locality,
        poolList: row.pools.join(),
        connectWhiteList: whiteList,
        charset,
      },
      resourcePool: pools.map((pool) => poolStatus(pool, locality)),
      credentials: { ...c.spec.credentials, root: await currentRootSecret(c, { object, db, row }) },
    },
  };
}

function poolStatus(
  { zone, unitNum, unit }: PoolRow,
  locality: string,
): TenantStatus['resourcePool'][number] {
  const [name, replica = '0'] =
    locality
      .split(',')
      .find((part) => part.endsWith(`@${zone}`))
      ?.split(/[{}]/) ?? [];
  return {
    zoneList: zone,
    unitNum,
    units: [],
    type: { name: name ?? '', replica: Number(replica), isActive: name !== undefined },
    unitConfig: { maxCPU: String(unit.maxCpu), minCPU: String(unit.minCpu), memorySize: String(unit.memory) },
  };
}

/**
 * CHANGE_PASSWORD names its Secret in an annotation, and a user may name one in the spec. Either takes effect once the
 * database accepts its password (F8.8).
 */
async function currentRootSecret(c: Look<typeof OBTenant>, tenant: FoundTenant): Promise<string | undefined> {
  const current = rootSecretOf(c.object);
  const named = getOceanbaseAnnotation(c.object, 'root-secret') ?? c.spec.credentials?.root;
  if (named === current) return current;
  return (await ignoreFailures(['SecretNotFound'], connectToTenant(c, tenant, named).then(canLogIn))) === true
    ? named
    : current;
}
