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
import {
  createCluster,
  deleteWithData,
  poolsOf,
  readTenantRoles,
  tenantSpec,
} from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { workflowIdOf } from '../../scripts/task-flow/test-environment.js';
import { LONG_TIMEOUT, SHORT_WAITS, useOperatorTestEnvironment } from './support/environment.js';

const OF_DB = { labels: { 'ref-obcluster': 'db' } };

describe.concurrent('a cluster with a tenant', LONG_TIMEOUT, async () => {
  const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));
  const statements = async ({ namespace }: OperatorTestNamespace) =>
    (await environment.simulator.log(namespace)).map(({ statement }) => statement);

  async function withTenant(): Promise<OperatorTestNamespace> {
    const testNamespace = await OperatorTestNamespace.open(environment);
    await createCluster(testNamespace, 'db');
    await testNamespace.create(OBTenant, 'shop', { spec: tenantSpec('shop', 'db') });
    await testNamespace.ready(OBTenant, 'shop');
    return testNamespace;
  }

  test('[F7.4] the OBTenant of a former database neither changes nor drops a new tenant with the same name and ID', async ({
    expect,
  }) => {
    const testNamespace = await withTenant();
    await deleteWithData(testNamespace, OBCluster, 'db');
    await testNamespace.gone(OBZone, 'db-1-zone1');
    await eventually(
      'the servers to be deleted',
      async () => (await testNamespace.list(OBServer)).length === 0,
    );
    await createCluster(testNamespace, 'db');
    await testNamespace.create(OBTenant, 'fresh', { spec: tenantSpec('shop', 'db', { pools: poolsOf(2) }) });
    await testNamespace.ready(OBTenant, 'fresh');
    await testNamespace.rescue('reset', OBTenant, 'shop', { targetStatus: 'maintaining unit config' });
    expect(await testNamespace.waitForReason(OBTenant, 'shop', 'BackingOff')).toContain(
      'belongs to OBTenant "fresh"',
    );
    await deleteWithData(testNamespace, OBTenant, 'shop');
    expect((await statements(testNamespace)).filter((one) => /^(drop|alter)/.test(one))).toEqual([]);
  });

  test('[F7.4] a zone is not stopped when its copy is deleted or while it has a pool, and a duplicate parameter reports a conflict', async ({
    expect,
  }) => {
    const testNamespace = await withTenant();
    const { spec } = await testNamespace.ready(OBParameter, 'db-1-datafile-next');
    await testNamespace.create(OBParameter, 'copy', {
      metadata: OF_DB,
      spec: { ...spec, parameter: { ...spec.parameter, value: '1G' } },
    });
    expect(await testNamespace.waitForReason(OBParameter, 'copy', 'ParameterConflict')).toContain(
      '"db-1-datafile-next"',
    );
    await testNamespace.create(OBZone, 'copy', {
      metadata: OF_DB,
      spec: (await testNamespace.ready(OBZone, 'db-1-zone1')).spec,
    });
    await testNamespace.ready(OBZone, 'copy');
    await testNamespace.remove(OBZone, 'copy');
    await testNamespace.gone(OBZone, 'copy');
    await testNamespace.annotate(OBZone, 'db-1-zone1', 'ignore-deletion', 'false');
    await testNamespace.remove(OBZone, 'db-1-zone1');
    expect(await testNamespace.waitForReason(OBZone, 'db-1-zone1', 'ZoneInUse')).toContain('pool_shop_zone1');
    expect(await statements(testNamespace)).not.toContain('stop zone');
  });

  test('[F8.8] [F6.6] [F2.6] rejects an empty password, never creates a standby as a primary, and reports a stalled workflow', async ({
    expect,
  }) => {
    const testNamespace = await withTenant();
    for (const [name, secretRef] of Object.entries({ empty: '', path: '../../kube-system/secrets/x' })) {
      await testNamespace.create(OBTenantOperation, name, {
        spec: { type: 'CHANGE_PASSWORD', changePwd: { tenant: 'shop', secretRef } },
      });
      expect(await testNamespace.waitForReason(OBTenantOperation, name, 'SecretNotFound')).toContain(
        'spec.changePwd',
      );
    }
    const standby = (maxCPU: number) => ({
      spec: tenantSpec('s', 'db', {
        tenantRole: 'STANDBY',
        source: { tenant: 'shop' },
        pools: poolsOf(maxCPU),
      }),
    });
    await expect(testNamespace.create(OBTenant, 's', standby(-1))).rejects.toThrow(
      'spec.pools[0].resource.maxCPU: is -1',
    );
    await testNamespace.create(OBTenant, 's', standby(99));
    expect(await testNamespace.waitForReason(OBTenant, 's', 'Failed')).toContain('spec.pools[0]');
    await testNamespace.patch(OBTenant, 's', standby(1));
    const handle = environment.temporal.workflow.getHandle(
      workflowIdOf(await testNamespace.ready(OBTenant, 's')),
    );
    expect(await readTenantRoles(testNamespace, ['s'])).toEqual(['STANDBY']);

    await handle.signal('rescue', RawValue.fromPayload({ metadata: { encoding: Buffer.from('bogus') } }));
    await testNamespace.remove(OBTenant, 's');
    expect(await testNamespace.waitForReason(OBTenant, 's', 'WorkflowStandsStill')).toContain(
      `terminate -w '${handle.workflowId}'`,
    );
    await handle.terminate();
    await testNamespace.gone(OBTenant, 's');
  });
});
