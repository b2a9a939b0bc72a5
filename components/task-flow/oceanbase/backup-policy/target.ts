/** Finds the tenant of a backup policy. */
import { failed, TaskError } from 'drover/operator';
import type { ReadContext, ObjectOf, SpecOf } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import type { Session } from '../database/session.js';
import { OBTenantBackupPolicy } from '../kinds/backup.js';
import { OBTenant } from '../kinds/tenant.js';
import { oldestFirst } from '../relations.js';
import { hasHadRow, rootSecretOf } from '../tenant/lookup.js';

type Spec = SpecOf<typeof OBTenantBackupPolicy>;

export interface PolicyTenant {
  name: string;
  secret: string | undefined;
  /** A session as the tenant's root. */
  db: Session;
}

async function identifyTenant(c: ReadContext, spec: Spec): Promise<Omit<PolicyTenant, 'db'>> {
  const { obClusterName, tenantCRName, tenantName = '', tenantSecret } = spec;
  if (!tenantCRName) return { name: tenantName, secret: tenantSecret };
  const tenant = await c.get(OBTenant, tenantCRName);
  if (tenant === undefined)
    throw failed(
      'TenantNotFound',
      `spec.tenantCRName is "${tenantCRName}"; create that OBTenant in this namespace`,
    );
  const { obcluster, tenantName: name } = tenant.spec;
  if (obcluster !== obClusterName || (tenantName || name) !== name)
    throw failed(
      'TenantMismatch',
      `OBTenant "${tenantCRName}" is the tenant ${name} of OBCluster "${obcluster}"; correct spec.obClusterName or spec.tenantName`,
    );
  if (!hasHadRow(tenant) || ['creating', 'restoring'].includes(tenant.status?.status ?? ''))
    throw new TaskError('pending', 'Waiting', `OBTenant "${tenantCRName}" is not running yet`);
  return { name, secret: tenantSecret || rootSecretOf(tenant) };
}

export async function connectToPolicyTenant(c: ReadContext, spec: Spec): Promise<PolicyTenant> {
  const { name, secret } = await identifyTenant(c, spec);
  return { name, secret, db: await (await connectToCluster(c, spec.obClusterName)).as('root', name, secret) };
}

/** Returns the name that a policy's tenant has in the database, if it is known. */
export const findTenantName = async (
  c: ReadContext,
  { tenantCRName, tenantName }: Spec,
): Promise<string | undefined> =>
  tenantCRName ? (await c.get(OBTenant, tenantCRName))?.spec.tenantName : tenantName;

/** A tenant has one set of backup settings, which belongs to its oldest policy. */
export async function findPolicyOf(
  c: ReadContext,
  cluster: string,
  tenant: string,
): Promise<ObjectOf<typeof OBTenantBackupPolicy> | undefined> {
  for (const policy of (await c.list(OBTenantBackupPolicy)).toSorted(oldestFirst))
    if (policy.spec.obClusterName === cluster && (await findTenantName(c, policy.spec)) === tenant)
      return policy;
  return undefined;
}

/** Returns the name of the tenant's policy if that is another one. */
export async function findOlderPolicy(
  c: ReadContext<typeof OBTenantBackupPolicy>,
  tenant: string,
): Promise<string | undefined> {
  const name = (await findPolicyOf(c, c.spec.obClusterName, tenant))?.metadata.name;
  return name === c.name ? undefined : name;
}
