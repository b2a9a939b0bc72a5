/** Helpers for backups and restores in a test environment. */
import { Secret } from '../../api/task-flow/built-in.js';
import { OBTenantBackupPolicy } from '../../components/task-flow/oceanbase/kinds/backup.js';
import { tenantSpec } from './oceanbase.js';
import type { OperatorTestNamespace } from './test-namespace.js';

export const ACCESS_KEY = 'a/key+that-is-shown-nowhere';

export const destinationOf = (tenant: string, directory: string): object => ({
  type: 'S3_COMPATIBLE',
  path: `s3://backups/${tenant}/${directory}?host=storage.test`,
  ossAccessSecret: 'storage',
});

/** A policy for an OBTenant of the cluster `east`. Without a schedule, it makes only the first full backup. */
export const policySpec = (tenant: string, dataBackup: object = {}): object => ({
  obClusterName: 'east',
  tenantCRName: tenant,
  logArchive: { destination: destinationOf(tenant, 'log') },
  dataBackup: { destination: destinationOf(tenant, 'data'), ...dataBackup },
  dataClean: { recoveryWindow: '7d' },
});

/** Creates a policy with the name of its OBTenant. */
export async function createBackupPolicy(
  testNamespace: OperatorTestNamespace,
  tenant: string,
  dataBackup?: object,
): Promise<void> {
  await testNamespace.create(Secret, 'storage', { stringData: { accessId: 'id', accessKey: ACCESS_KEY } });
  await testNamespace.create(OBTenantBackupPolicy, tenant, { spec: policySpec(tenant, dataBackup) });
}

/** An OBTenant of the cluster `west` that is restored from the backups of another. A standby then follows that one. */
export const restoredTenantSpec = (
  name: string,
  from: string,
  { isStandby = false, restore = {} } = {},
): object =>
  tenantSpec(name, 'west', {
    tenantRole: isStandby ? 'STANDBY' : 'PRIMARY',
    source: {
      tenant: isStandby ? from : undefined,
      restore: {
        archiveSource: destinationOf(from, 'log'),
        bakDataSource: destinationOf(from, 'data'),
        until: { unlimited: true },
        replayEnabled: isStandby,
        ...restore,
      },
    },
  });
