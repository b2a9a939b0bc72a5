import { Pod, unreachable } from 'drover/operator';
import { expect, it, vi } from 'vitest';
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

it.each([
  ['gets no IP', waitReady, { metadata: { creationTimestamp: minutesAgo(11) } }],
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
  { metadata: { creationTimestamp: minutesAgo(9) } },
  { metadata: { creationTimestamp: minutesAgo(11) }, status: { podIP: '192.0.2.1' } },
])('[F7.21] a Pod that is young or has its IP is awaited', async (pod) => {
  expect(await waitReady.until(onCalico(pod))).toMatchObject({ kind: 'pending' });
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
