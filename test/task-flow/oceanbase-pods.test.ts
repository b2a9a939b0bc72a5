/** The Pods, Services and claims of clusters that were written for ob-operator, or taken over from it. */
import { join } from 'node:path';
import { PersistentVolumeClaim, Pod, Service } from 'drover/operator';
import type { ObjectOf } from 'drover/operator';
import { describe, test } from 'vitest';
import { OBCluster, OBServer, OBZone } from '../../components/task-flow/oceanbase/kinds/cluster.js';
import oceanbase from '../../components/task-flow/oceanbase/operator.js';
import { readObjectsFile } from '../../local/apply.js';
import { oceanbaseOperator } from '../../local/operator.js';
import { eventually } from '../../scripts/task-flow/eventually.js';
import { injectDatabaseFault } from '../../scripts/task-flow/oceanbase.js';
import { OperatorTestNamespace } from '../../scripts/task-flow/test-namespace.js';
import { LONG_TIMEOUT, SHORT_WAITS, useOperatorTestEnvironment } from './support/environment.js';

type ServerPod = ObjectOf<typeof Pod>;

const environment = useOperatorTestEnvironment(oceanbase, await oceanbaseOperator(SHORT_WAITS));
const UID_LABEL = 'oceanbase.oceanbase.com/observer-uid';

async function applyInput(input: string): Promise<OperatorTestNamespace> {
  const space = await OperatorTestNamespace.open(environment);
  for (const object of await readObjectsFile(join(import.meta.dirname, 'inputs', `${input}.yaml`)))
    await environment.kube.create({
      ...object,
      metadata: { ...object.metadata, namespace: space.namespace },
    });
  return space;
}

async function startServer(input: string): Promise<{
  space: OperatorTestNamespace;
  name: string;
  server: ObjectOf<typeof OBServer>;
  pod: ServerPod;
}> {
  const space = await applyInput(input);
  await space.ready(OBCluster, 'one');
  const name = (await space.list(OBServer))[0]?.metadata.name ?? '';
  const server = await space.ready(OBServer, name);
  return { space, name, server, pod: await eventually('the Pod', () => space.get(Pod, name)) };
}

/** Returns the server's Pod after the recovery that `disturb` causes. */
async function recoverFrom(
  space: OperatorTestNamespace,
  name: string,
  disturb: () => Promise<void>,
): Promise<ServerPod> {
  const { length } = space.trace(OBServer, name);
  await disturb();
  const statuses = (): string => space.trace(OBServer, name).slice(length).join();
  await eventually(
    () => `a recovery: ${statuses()}`,
    () => statuses() === 'recover observer,running',
  );
  await space.ready(OBServer, name);
  return eventually('the Pod', () => space.get(Pod, name));
}

describe.concurrent('Pods as ob-operator creates them', LONG_TIMEOUT, () => {
  test("[F7.20] ob-operator's Service selects a new Pod, and a Pod without its label is repaired in place", async ({
    expect,
  }) => {
    const { space, name, server } = await startServer('takeover-service-loses-pod');
    const selector = { [UID_LABEL]: server.metadata.uid };
    await space.patch(Service, name, { spec: { selector: { 'ref-observer': null, ...selector } } });
    const { metadata } = await recoverFrom(space, name, () => space.remove(Pod, name));
    expect(metadata.labels).toMatchObject(selector);

    await space.annotate(OBServer, name, 'pause-reconciling', 'true');
    await space.patch(Pod, name, { metadata: { labels: { [UID_LABEL]: null } } });
    await space.waitForReason(OBZone, 'one-1-z1', 'PeerUnreachable');
    const repaired = await recoverFrom(space, name, () =>
      space.annotate(OBServer, name, 'pause-reconciling', null),
    );
    expect(repaired.metadata).toMatchObject({ uid: metadata.uid, labels: selector });
    expect((await space.get(Service, name))?.spec.selector).toEqual(selector);
  });

  test("[F7.20] a Service that selects the OBServer's own labels gets a selector that matches", async ({
    expect,
  }) => {
    const { space, name, server, pod } = await startServer('takeover-service-loses-pod');
    const selector = { ...server.metadata.labels, 'ref-observer': null };
    const repaired = await recoverFrom(space, name, () => space.patch(Service, name, { spec: { selector } }));
    expect(repaired.metadata.uid).toBe(pod.metadata.uid);
    expect((await space.get(Service, name))?.spec).toMatchObject({
      clusterIP: server.status?.serviceIp,
      selector: { 'ref-observer': name },
    });
  });

  test('[F7.21] on Calico, the only server keeps its IP when the IP changes and when two Pods in a row are lost', async ({
    expect,
  }) => {
    const { space, name, pod } = await startServer('calico-pod-is-unrecoverable');
    const status = { podIP: '192.0.2.77', podIPs: [{ ip: '192.0.2.77' }] };
    const second = await recoverFrom(space, name, () => space.patch(Pod, name, { status }));
    expect(second.status?.podIP).toBe(pod.status?.podIP);
    const last = await recoverFrom(space, name, async () => {
      const slow = await injectDatabaseFault(space, { mode: 'never-ready' });
      await space.remove(Pod, name);
      await space.until(OBServer, name, (server) => server.status?.podPhase === 'Pending');
      await space.remove(Pod, name);
      await slow.clear();
    });
    expect(last.status?.podIP).toBe(pod.status?.podIP);
    expect(await space.list(OBServer)).toHaveLength(1);
  });

  test('[F7.22] [F7.21] the host name is that of the OBServer, and a Pod on Kube-OVN returns with its IP', async ({
    expect,
  }) => {
    const { space, name, pod } = await startServer('pod-variables-are-not-expanded');
    expect(pod.spec.hostname).toBe(name);
    const annotations = { 'ovn.kubernetes.io/ip_address': pod.status?.podIP };
    await space.patch(Pod, name, { metadata: { annotations } });
    await space.until(OBServer, name, ({ status }) => status?.cni === 'kube-ovn');
    const { metadata } = await recoverFrom(space, name, () => space.remove(Pod, name));
    expect(metadata.annotations).toMatchObject(annotations);
  });

  test('[F7.24] the storage check claims the size of the redo log volume', async ({ expect }) => {
    const space = await applyInput('check-claim-is-too-small');
    const claim = await eventually('the claim', async () =>
      (await space.list(PersistentVolumeClaim)).find(({ metadata }) =>
        metadata.name.startsWith('one-check-'),
      ),
    );
    expect(claim.spec.resources).toEqual({ requests: { storage: '50Gi' } });
  });

  test("the example's image tags have a build number, as the published ones do", async ({ expect }) => {
    const objects = await readObjectsFile('examples/oceanbase/clusters.yaml');
    for (const { spec } of objects.filter(({ kind }) => kind === OBCluster.kind))
      expect(OBCluster.spec.parse(spec).observer.image).toMatch(/:[\d.]+-\d{18}$/);
  });
});
