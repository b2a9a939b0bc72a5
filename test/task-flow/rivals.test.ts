/** Objects that reference resources owned by another object, and requests that would cause damage. */
import { RawValue } from '@temporalio/common';
import { describe, test } from 'vitest';
import { oceanbaseOperator } from '../../local/operator.js';
import {
  OBCluster,
  OBParameter,
  OBServer,
  OBZone,
} from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { createCluster, poolsOf, rolesOf, tenantSpec } from '../../scripts/task-flow/oceanbase.js';
import { Space } from '../../scripts/task-flow/space.js';
import { workflowIdOf } from '../../scripts/task-flow/stand.js';
import { PATIENT, SHORT_WAITS, useStand } from './support/stand.js';

const OF_DB = { labels: { 'ref-obcluster': 'db' } };

describe.concurrent('a cluster with a tenant', { ...PATIENT, tags: ['nightly'] }, async () => {
  const stand = useStand(oceanbase, await oceanbaseOperator(SHORT_WAITS));
  const statements = async ({ namespace }: Space) =>
    (await stand.simulator.log(namespace)).map(({ statement }) => statement);

  async function withTenant(): Promise<Space> {
    const space = await Space.open(stand);
    await createCluster(space, 'db');
    await space.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'db') });
    await space.ready(OBTenant, 'shop');
    return space;
  }

  test('[F7.4] the OBTenant of a former database neither changes nor drops a new tenant with the same name and ID', async ({
    expect,
  }) => {
    const space = await withTenant();
    await space.remove(OBCluster, 'db');
    await space.gone(OBZone, 'db-1-zone1');
    await eventually('the servers to be deleted', async () => (await space.list(OBServer)).length === 0);
    await createCluster(space, 'db');
    await space.create(OBTenant, 'fresh', { spec: tenantSpec('shop', 'db', { pools: poolsOf(2) }) });
    await space.ready(OBTenant, 'fresh');
    await space.rescue('reset', OBTenant, 'shop', { targetStatus: 'maintaining unit config' });
    expect(await space.says(OBTenant, 'shop', 'BackingOff')).toContain('belongs to OBTenant "fresh"');
    await space.remove(OBTenant, 'shop');
    await space.gone(OBTenant, 'shop');
    expect((await statements(space)).filter((one) => /^(drop|alter)/.test(one))).toEqual([]);
  });

  test('[F7.4] a zone is not stopped when its copy is deleted or while it has a pool, and a duplicate parameter reports a conflict', async ({
    expect,
  }) => {
    const space = await withTenant();
    const { spec } = await space.ready(OBParameter, 'db-1-datafile-next');
    await space.create(OBParameter, 'copy', {
      metadata: OF_DB,
      spec: { ...spec, parameter: { ...spec.parameter, value: '1G' } },
    });
    expect(await space.says(OBParameter, 'copy', 'ParameterConflict')).toContain('"db-1-datafile-next"');
    await space.create(OBZone, 'copy', {
      metadata: OF_DB,
      spec: (await space.ready(OBZone, 'db-1-zone1')).spec,
    });
    await space.ready(OBZone, 'copy');
    await space.remove(OBZone, 'copy');
    await space.gone(OBZone, 'copy');
    await space.remove(OBZone, 'db-1-zone1');
    expect(await space.says(OBZone, 'db-1-zone1', 'ZoneInUse')).toContain('pool_shop_zone1');
    expect(await statements(space)).not.toContain('stop zone');
  });

  test('[F8.8] [F6.6] [F2.6] rejects an empty password, never creates a standby as a primary, and reports a stalled workflow', async ({
    expect,
  }) => {
    const space = await withTenant();
    for (const [name, secretRef] of Object.entries({ empty: '', path: '../../kube-system/secrets/x' })) {
      await space.create(OBTenantOperation, name, {
        spec: { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'shop', secretRef } },
      });
      expect(await space.says(OBTenantOperation, name, 'SecretNotFound')).toContain('spec.changePwd');
    }
    const standby = (maxCPU: number) => ({
      spec: tenantSpec('s', 'db', {
        tenantRole: 'STANDBY',
        source: { tenant: 'shop' },
        pools: poolsOf(maxCPU),
      }),
    });
    await expect(space.create(OBTenant, 's', standby(-1))).rejects.toThrow(
      'spec.pools[0].resource.maxCPU: is -1',
    );
    await space.create(OBTenant, 's', standby(99));
    expect(await space.says(OBTenant, 's', 'Failed')).toContain('spec.pools[0]');
    await space.patch(OBTenant, 's', standby(1));
    await space.rescue('reset', OBTenant, 's', { targetStatus: 'creating' });
    const handle = stand.temporal.workflow.getHandle(workflowIdOf(await space.ready(OBTenant, 's')));
    expect(await rolesOf(space, ['s'])).toEqual(['STANDBY']);

    await handle.signal('rescue', RawValue.fromPayload({ metadata: { encoding: Buffer.from('bogus') } }));
    await space.remove(OBTenant, 's');
    expect(await space.says(OBTenant, 's', 'WorkflowStandsStill')).toContain(
      `terminate -w '${handle.workflowId}'`,
    );
    await handle.terminate();
    await space.gone(OBTenant, 's');
  });
});
