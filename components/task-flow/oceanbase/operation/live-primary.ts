/** Keeps a failover from creating a second primary (F8.7). */
import { failed } from 'drover/operator';
import type { ReadContext, TaskError } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import { ignoreFailures } from '../failures.js';
import { OBTenant } from '../kinds/tenant.js';
import type { OBTenantOperation } from '../kinds/tenant.js';
import { isStandby, sourceTenantName } from '../tenant/desired.js';
import { findSourceClusters } from '../tenant/log-source.js';
import { findTenant } from '../tenant/lookup.js';
import type { FoundTenant } from '../tenant/lookup.js';

const NOT_SERVING = [
  'PeerUnreachable',
  'ClusterNotFound',
  'NotBootstrapped',
  'TenantNotFound',
  'TenantExists',
];

const primaryAlive = (tenant: string, cluster: string): TaskError =>
  failed(
    'PrimaryAlive',
    `tenant ${tenant} of OBCluster "${cluster}" is still responding as the primary; use SWITCHOVER, or set spec.force`,
  );

/** Checks the source that the database reports, which need not have an OBTenant. */
async function checkLogSource(c: ReadContext, { db, row }: FoundTenant): Promise<void> {
  const source = await db.read('log source', row.id);
  if (source === undefined) return;
  const checkCluster = async (cluster: string): Promise<void> => {
    const reading = connectToCluster(c, cluster).then((other) => other.read('tenants'));
    const tenants = (await ignoreFailures(NOT_SERVING, reading)) ?? [];
    if (tenants.some(({ id, role }) => id === source.tenantId && role === 'PRIMARY'))
      throw primaryAlive(source.tenant, cluster);
  };
  await Promise.all((await findSourceClusters(c, source)).map(checkCluster));
}

/** Checks every other copy of the same tenant, because another standby may have become the primary. */
async function checkCopies(c: ReadContext, { object }: FoundTenant): Promise<void> {
  const specs = new Map((await c.list(OBTenant)).map(({ metadata, spec }) => [metadata.name, spec]));
  const originOf = (name: string, seen: string[] = []): string => {
    const spec = specs.get(name);
    const source = spec && isStandby(spec) && sourceTenantName(spec);
    return source && !seen.includes(source) ? originOf(source, [...seen, name]) : name;
  };
  const own = object.metadata.name;
  const checkCopy = async (name: string): Promise<void> => {
    const copy = await ignoreFailures(NOT_SERVING, findTenant(c, name));
    if (copy?.row.role === 'PRIMARY') throw primaryAlive(copy.row.name, copy.db.login.cluster);
  };
  await Promise.all(
    [...specs.keys()].filter((name) => name !== own && originOf(name) === originOf(own)).map(checkCopy),
  );
}

/** The checks run together, because each waits for a timeout if its cluster is lost. */
export async function checkPrimaryIsDown(
  c: ReadContext<typeof OBTenantOperation>,
  standby: FoundTenant,
): Promise<void> {
  if (c.spec.force === true || standby.row.role === 'PRIMARY') return;
  await Promise.all([checkLogSource(c, standby), checkCopies(c, standby)]);
}
