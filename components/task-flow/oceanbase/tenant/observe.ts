import type { Look, ShownOf } from 'drover/operator';
import { canLogIn, unless } from '../database/session.js';
import type { PoolRow, TenantRow } from '../database/statements.js';
import { annotationOf } from '../family.js';
import type { OBTenant } from '../kinds/tenant.js';
import { enter, hasHadRow, lookUp, refuseOthersRow, rootSecretOf } from './lookup.js';
import type { Found } from './lookup.js';

type Shown = ShownOf<typeof OBTenant>;

/**
 * Reads a tenant's state from the database. In status `running`, the object adopts an existing row unless it has had
 * one before.
 */
export async function observe(
  c: Look<typeof OBTenant>,
): Promise<{ facts: { row: TenantRow; pools: PoolRow[] } | undefined; status?: Shown }> {
  const found = await lookUp(c, c.object);
  const { object, db, row, isOwn } = found;
  const adopts = c.status === 'running' && !hasHadRow(object);
  if (row === undefined || !(adopts || isOwn)) return { facts: undefined };
  refuseOthersRow(found);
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
      resourcePool: pools.map((pool) => shownPool(pool, locality)),
      credentials: { ...c.spec.credentials, root: await presentRootSecret(c, { object, db, row }) },
    },
  };
}

function shownPool({ zone, unitNum, unit }: PoolRow, locality: string): Shown['resourcePool'][number] {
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
async function presentRootSecret(c: Look<typeof OBTenant>, tenant: Found): Promise<string | undefined> {
  const shown = rootSecretOf(c.object);
  const named = annotationOf(c.object, 'root-secret') ?? c.spec.credentials?.root;
  if (named === shown) return shown;
  return (await unless(['SecretNotFound'], enter(c, tenant, named).then(canLogIn))) === true ? named : shown;
}
