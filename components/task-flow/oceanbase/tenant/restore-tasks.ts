/** Tasks that create a tenant from a backup, through an OBTenantRestore. */
import { builders, failed, goTo, refOf } from 'drover/operator';
import type { Attempt, ReadContext, ObjectOf, Pending, Ref } from 'drover/operator';
import { connectToCluster } from '../database/session.js';
import { OBTenantRestore } from '../kinds/restore.js';
import { OBTenant } from '../kinds/tenant.js';
import { describeChild } from '../relations.js';
import { planCreation } from './creation-tasks.js';
import type { Creation } from './creation-tasks.js';
import { desiredPlacement, isStandby, sourceTenantName } from './desired.js';
import { dropFreePools, ensurePools } from './pools.js';

type Restore = ObjectOf<typeof OBTenantRestore>;
/** Records the OBTenantRestore of an earlier try, which a repeated attempt could not tell from its own. */
type RestorePlan = Creation & { previous: Ref[] };
const { task, wait } = builders(OBTenant);

const statusOf = ({ status }: Restore): string => status?.status || 'STARTING';
const hasFailed = (restore: Restore): boolean => ['FAILED', 'Failed', 'CANCELED'].includes(statusOf(restore));
const isCancelable = (restore: Restore): boolean => ['STARTING', 'RUNNING'].includes(statusOf(restore));

export const planRestore = async (c: ReadContext<typeof OBTenant>): Promise<RestorePlan> => ({
  ...(await planCreation(c)),
  previous: (await c.children(OBTenantRestore)).filter(hasFailed).map(refOf),
});

export const createRestore = task<RestorePlan>('create tenant restore job cr', {
  async run(c) {
    const { obcluster, tenantName, source } = c.spec;
    if (source?.restore === undefined)
      throw failed('Invalid', 'spec.source.restore is missing; set it again');
    for (const restore of c.plan.previous) await c.remove(OBTenantRestore, restore);
    const pools = await ensurePools(c);
    const { primaryZone, locality } = desiredPlacement(c.spec);
    await c.ensure(OBTenantRestore, {
      metadata: { name: `${c.name}-restore`, labels: { 'ref-obcluster': obcluster } },
      spec: {
        targetCluster: obcluster,
        targetTenant: tenantName,
        restoreRole: isStandby(c.spec) ? 'STANDBY' : 'PRIMARY',
        restoreOption: `pool_list=${pools.join()}&primary_zone=${primaryZone}&locality=${locality}`,
        primaryTenant: sourceTenantName(c.spec) || undefined,
        source: source.restore,
      },
    });
  },
});

export const watchRestore = wait('watch restore job to finish', {
  deadline: '720h',
  async until(c) {
    const [restore] = await c.children(OBTenantRestore);
    if (restore === undefined)
      throw failed(
        'RestoreNotFound',
        `OBTenantRestore "${c.name}-restore" was deleted; delete this OBTenant too`,
      );
    if (statusOf(restore) === 'SUCCESSFUL') return true;
    if (
      statusOf(restore) === 'CANCELED' ||
      (c.spec.source?.restore?.cancel === true && isCancelable(restore))
    )
      return goTo('canceling restore', { reason: 'RestoreCanceled', message: 'a user canceled the restore' });
    const state = describeChild(OBTenantRestore, restore);
    return hasFailed(restore)
      ? goTo('restore failed', {
          reason: 'RestoreFailed',
          message: `${state.message}. To try again, change the spec or reset the status to restoring`,
        })
      : state;
  },
});

/** Asks the tenant's OBTenantRestore to stop. Returns undefined once it can no longer create a tenant. */
export async function stopRestore(c: Attempt<typeof OBTenant>): Promise<Pending | undefined> {
  const restore = (await c.children(OBTenantRestore)).find(isCancelable);
  if (restore === undefined) return undefined;
  if (restore.spec.source.cancel !== true)
    await c.patch(OBTenantRestore, refOf(restore), { spec: { source: { cancel: true } } });
  return describeChild(OBTenantRestore, restore);
}

export const cancelRestore = task('cancel tenant restore job', {
  async run(c) {
    const restoring = await stopRestore(c);
    if (restoring !== undefined) return restoring;
    if (!(await c.children(OBTenantRestore)).every(hasFailed))
      return goTo('restoring', { reason: 'TooLateToCancel', message: 'the restore had already finished' });
    await dropFreePools(c, await connectToCluster(c, c.spec.obcluster));
    return undefined;
  },
});
