import { Pod, unreachable } from 'drover/operator';
import { expect, it, vi } from 'vitest';
import { server } from './definition.js';
import { addServer, waitActive, waitPodDeleted, waitReady } from './tasks.js';

const minutesAgo = (minutes: number): string => new Date(Date.now() - minutes * 60_000).toISOString();
const metadata = { name: 's', uid: 'u', labels: { 'ref-obcluster': 'db' } };

function createContext(database: 'up' | 'down', objects: Record<string, object>, more: object): never {
  const byKind: Record<string, object> = {
    OBCluster: { metadata: { name: 'db' }, spec: { userSecrets: {} } },
    ...objects,
  };
  return {
    get: ({ kind }: { kind: string }) => Promise.resolve(byKind[kind]),
    list: () => Promise.resolve([]),
    children: () => Promise.resolve([objects.Pod]),
    use: () => undefined,
    shared: () => (database === 'up' ? Promise.resolve([]) : Promise.reject(unreachable('no quorum'))),
    ...more,
  } as never;
}

const onCalico = (pod: object, database: 'up' | 'down' = 'up'): never =>
  createContext(
    database,
    { Pod: pod },
    { object: { metadata, status: { cni: 'calico', podIp: '192.0.2.1' } } },
  );

/** A Pod without an IP, whose condition PodScheduled has had this status for some minutes. */
const waitingPod = (status: 'True' | 'False', minutes: number, age = minutes): object => ({
  metadata: { creationTimestamp: minutesAgo(age) },
  spec: {},
  status: { conditions: [{ type: 'PodScheduled', status, lastTransitionTime: minutesAgo(minutes) }] },
});

it.each([
  ['gets no IP', waitReady, waitingPod('True', 11)],
  ['gets no node', waitReady, waitingPod('False', 121)],
  ['gets another IP', waitReady, { metadata: {}, status: { podIP: '192.0.2.2' } }],
  ['stays on a dead node', waitPodDeleted, { metadata: { deletionTimestamp: minutesAgo(11) } }],
])('[F7.21] a server whose Pod %s is given up only while the database responds', async (_, wait, pod) => {
  await expect(wait.until(onCalico(pod, 'down'))).rejects.toThrow('no quorum');
  expect(await wait.until(onCalico(pod))).toMatchObject({
    status: 'observer unrecoverable',
    reason: 'AddressLost',
  });
});

it.each([
  { metadata: { creationTimestamp: minutesAgo(15) } },
  waitingPod('False', 119),
  waitingPod('True', 9, 125),
  { metadata: { creationTimestamp: minutesAgo(11) }, status: { podIP: '192.0.2.1' } },
])('[F7.21] a Pod that is unscheduled, was just scheduled or has its IP is awaited', async (pod) => {
  expect(await waitReady.until(onCalico(pod))).toMatchObject({ kind: 'pending' });
});

const pinned = { metadata, status: { cni: 'calico', podIp: '192.0.2.1' } };
const calicoPod = {
  metadata: { annotations: { 'cni.projectcalico.org/podIP': '192.0.2.1/32' } },
  spec: {},
  status: { podIP: '192.0.2.1' },
};

function inCluster(cluster: object, more: object, pod?: object): never {
  const OBCluster = { metadata: { name: 'db' }, spec: { userSecrets: {} }, ...cluster };
  const objects: Record<string, object> = { OBCluster, PersistentVolumeClaim: { metadata: {} } };
  if (pod !== undefined) objects.Pod = pod;
  const storage = {
    dataStorage: { size: '1Gi' },
    redoLogStorage: { size: '1Gi' },
    logStorage: { size: '1Gi' },
  };
  return createContext('up', objects, { object: pinned, spec: { observerTemplate: { storage } }, ...more });
}

const optedOut = { metadata: { name: 'db', annotations: { 'oceanbase.oceanbase.com/pin-pod-ip': 'false' } } };

it.each([
  ['recover observer', {}],
  ['observer unrecoverable', optedOut],
])('[F7.21] a lost Pod leads to "%s" in the cluster %j', async (status, cluster) => {
  const c = inCluster(cluster, { status: 'running' });
  expect(await server.observe(c)).toMatchObject({ facts: { afterLoss: status } });
  expect(await addServer.run(c)).toMatchObject({ status });
});

it('[F7.21] opting out ends the wait for an IP, but spares a Pod that has it', async () => {
  const check = (pod: object) => waitReady.until(inCluster(optedOut, { status: 'recover observer' }, pod));
  expect(await check(waitingPod('True', 1))).toMatchObject({ reason: 'AddressLost' });
  expect(await check(calicoPod)).toMatchObject({ kind: 'pending' });
});

it.each([
  ['new', 'new', undefined],
  ['bootstrap ready', 'new', undefined],
  ['bootstrap ready', 'bootstrapped', 'calico'],
  ['running', 'new', 'calico'],
])('[F7.21] a "%s" server of a "%s" cluster records the plugin %s', async (status, ofCluster, cni) => {
  const c = inCluster({ status: { status: ofCluster } }, { status, object: { metadata } }, calicoPod);
  expect(await server.observe(c)).toMatchObject({ status: { cni, podIp: '192.0.2.1' } });
});

it.each([calicoPod, undefined])("[F7.21] ob-operator's pin is dropped before the bootstrap", async (pod) => {
  expect(await server.observe(inCluster({}, { status: 'new' }, pod))).toMatchObject({ status: { cni: '' } });
});

it('[F7.20] a recovery that an earlier release left waiting labels its Pod without the database', async () => {
  const selector = { 'oceanbase.oceanbase.com/observer-uid': 'u' };
  const patch = vi.fn<() => void>();
  const object = { metadata: { ...metadata, annotations: { 'oceanbase.oceanbase.com/mode': 'service' } } };
  const objects = { Pod: { metadata }, Service: { spec: { selector, clusterIP: '192.0.2.1' } } };
  const c = createContext('down', objects, { object, patch });
  await expect(waitActive.until(c)).rejects.toMatchObject({ reason: 'PodNotSelected' });
  await expect(addServer.run(c)).rejects.toThrow('no quorum');
  expect(patch.mock.calls).toMatchObject([[Pod, { name: 's' }, { metadata: { labels: selector } }]]);
});
