/** Helpers for clusters, tenants and operations in a test environment. */
import { Secret } from '../../api/task-flow/built-in.js';
import type { SpecOf } from '../../api/task-flow/kind.js';
import type { FaultOptions } from '../../local/oceanbase/faults.js';
import { OBCluster } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import { OBTenant, OBTenantOperation } from '../../components/task-flow/oceanbase/kinds/tenant.js';
import { eventually } from './eventually.js';
import type { OperatorTestNamespace } from './test-namespace.js';

/** Has the characters that need quoting. */
export const PASSWORD = 'a\'"`;\\密码?-that-is-shown-nowhere';

/** Zones `zone1`, `zone2` and so on, with the given number of servers each. */
export const topologyOf = (...replicas: number[]): { zone: string; replica: number }[] =>
  replicas.map((replica, index) => ({ zone: `zone${index + 1}`, replica }));

export const clusterSpec = (name: string, replicas = [1]): SpecOf<typeof OBCluster> =>
  OBCluster.spec.parse({
    clusterName: name,
    clusterId: 1,
    userSecrets: { root: 'root' },
    topology: topologyOf(...replicas),
    observer: {
      image: 'oceanbase/oceanbase-cloud-native:4.3.5.0',
      resource: { cpu: '100m', memory: '8Gi' },
      storage: {
        dataStorage: { size: '50Gi' },
        redoLogStorage: { size: '50Gi' },
        logStorage: { size: '20Gi' },
      },
    },
  });

export const poolsOf = (maxCPU: number, zones = ['zone1']): object[] =>
  zones.map((zone) => ({ zone, resource: { maxCPU, memorySize: '2Gi' } }));

export const tenantSpec = (name: string, obcluster: string, more: object = {}): object => ({
  obcluster,
  tenantName: name,
  unitNum: 1,
  pools: poolsOf(1),
  credentials: { root: 'root', standbyRo: 'root' },
  ...more,
});

/** The mode `normal` needs no Service addresses, of which a test environment has few. `''` omits the annotation. */
export async function createCluster(
  testNamespace: OperatorTestNamespace,
  name: string,
  { replicas = [1], mode = 'normal' } = {},
): Promise<void> {
  await testNamespace.create(Secret, 'root', { stringData: { password: PASSWORD } });
  await testNamespace.create(OBCluster, name, {
    metadata: { annotations: mode === '' ? {} : { [`${OBCluster.group}/mode`]: mode } },
    spec: clusterSpec(name, replicas),
  });
}

/**
 * Creates a primary `<name>p` in cluster `east` and its standby `<name>s` in `west`, and waits until both are ready.
 * @returns the spec for their switchover
 */
export async function createTenantPair(
  testNamespace: OperatorTestNamespace,
  name: string,
): Promise<{ primaryTenant: string; standbyTenant: string }> {
  const [primaryTenant, standbyTenant] = [`${name}p`, `${name}s`];
  await testNamespace.create(OBTenant, primaryTenant, { spec: tenantSpec(primaryTenant, 'east') });
  await testNamespace.create(OBTenant, standbyTenant, {
    spec: tenantSpec(standbyTenant, 'west', { tenantRole: 'STANDBY', source: { tenant: primaryTenant } }),
  });
  await testNamespace.ready(OBTenant, standbyTenant);
  return { primaryTenant, standbyTenant };
}

/** Deletes a tenant or a cluster with consent to lose its data, and waits until it is gone. */
export async function deleteWithData(
  testNamespace: OperatorTestNamespace,
  kind: typeof OBTenant | typeof OBCluster,
  name: string,
): Promise<void> {
  await testNamespace.annotate(kind, name, 'ignore-deletion', 'false');
  await testNamespace.remove(kind, name);
  await testNamespace.gone(kind, name);
}

/**
 * Waits for an operation to finish.
 * @returns the statuses that it went through
 */
export async function waitForOperation(
  testNamespace: OperatorTestNamespace,
  name: string,
): Promise<string[]> {
  await testNamespace.until(
    OBTenantOperation,
    name,
    ({ status }) => status?.status === 'SUCCESSFUL' || status?.status === 'FAILED',
  );
  return testNamespace.trace(OBTenantOperation, name);
}

/** Returns the roles of tenants as the database reports them. */
export async function readTenantRoles(
  { environment, namespace }: OperatorTestNamespace,
  tenants: object,
): Promise<(string | undefined)[]> {
  const all = (await environment.simulator.clusters(namespace)).flatMap((cluster) =>
    Object.values(cluster.tenants),
  );
  return Object.values(tenants).map((name) => all.find((tenant) => tenant.name === name)?.role);
}

/** Returns the statements that reached a database more than once, whether or not they were rejected. */
export async function findRepeatedStatements({
  environment,
  namespace,
}: OperatorTestNamespace): Promise<string[]> {
  const lines = (await environment.simulator.log(namespace)).map(
    ({ cluster, tenant, statement, args }) => `${cluster} ${tenant} ${statement} ${JSON.stringify(args)}`,
  );
  return lines.filter((line, index) => lines.indexOf(line) < index);
}

/** Adds a fault for all clusters in the namespace, or only for the one that `cluster` names. */
export async function injectDatabaseFault(
  { environment: { simulator }, namespace }: OperatorTestNamespace,
  fault: FaultOptions,
): Promise<{ hit(): Promise<unknown>; clear(): Promise<unknown> }> {
  const { id } = await simulator.addFault({
    ...fault,
    cluster: fault.cluster === undefined ? namespace : `${namespace}/${fault.cluster}`,
  });
  return {
    hit: () =>
      eventually(`a hit of ${JSON.stringify(fault)}`, async () =>
        (await simulator.faults()).some((one) => one.id === id && one.hits > 0),
      ),
    clear: () => simulator.clear(id),
  };
}
