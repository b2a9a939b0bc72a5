import { Pod, unreachable } from 'drover/operator';
import { expect, it, vi } from 'vitest';
import { connectToCluster } from '../database/session.js';
import { addServer, waitActive, waitPodDeleted, waitReady } from './tasks.js';

vi.mock('../database/session.js', () => ({
  connectToCluster: vi.fn<() => unknown>(),
  noneBeforeBootstrap: (rows: unknown) => rows,
}));

const minutesAgo = (minutes: number): string => new Date(Date.now() - minutes * 60_000).toISOString();
const metadata = { name: 's', uid: 'u', labels: { 'ref-obcluster': 'db' } };

function setDatabase(state: 'up' | 'down'): void {
  const read = (): Promise<unknown> =>
    state === 'up' ? Promise.resolve([]) : Promise.reject(unreachable('no quorum'));
  vi.mocked(connectToCluster).mockResolvedValue({ read } as never);
}

const onCalico = (pod: object): never =>
  ({
    name: 's',
    object: { metadata, status: { cni: 'calico', podIp: '192.0.2.1' } },
    get: () => Promise.resolve(pod),
    children: () => Promise.resolve([pod]),
  }) as never;

it.each([
  ['gets no IP', waitReady, { metadata: { creationTimestamp: minutesAgo(11) } }],
  ['gets another IP', waitReady, { metadata: {}, status: { podIP: '192.0.2.2' } }],
  ['stays on a dead node', waitPodDeleted, { metadata: { deletionTimestamp: minutesAgo(11) } }],
])('[F7.21] a server whose Pod %s is given up only while the database responds', async (_, wait, pod) => {
  setDatabase('down');
  await expect(wait.until(onCalico(pod))).rejects.toThrow('no quorum');
  setDatabase('up');
  expect(await wait.until(onCalico(pod))).toMatchObject({
    status: 'observer unrecoverable',
    reason: 'AddressLost',
  });
});

it.each([
  { metadata: { creationTimestamp: minutesAgo(9) } },
  { metadata: { creationTimestamp: minutesAgo(11) }, status: { podIP: '192.0.2.1' } },
])('[F7.21] a Pod that is young or has its IP is awaited', async (pod) => {
  setDatabase('up');
  expect(await waitReady.until(onCalico(pod))).toMatchObject({ kind: 'pending' });
});

it('[F7.20] a recovery that an earlier release left waiting labels its Pod without the database', async () => {
  setDatabase('down');
  const selector = { 'oceanbase.oceanbase.com/observer-uid': 'u' };
  const patch = vi.fn<() => void>();
  const c = {
    object: { metadata: { ...metadata, annotations: { 'oceanbase.oceanbase.com/mode': 'service' } } },
    get: (type: unknown) =>
      Promise.resolve(type === Pod ? { metadata } : { spec: { selector, clusterIP: '192.0.2.1' } }),
    patch,
  } as never;
  await expect(waitActive.until(c)).rejects.toMatchObject({ reason: 'PodNotSelected' });
  await expect(addServer.run(c)).rejects.toThrow('no quorum');
  expect(patch.mock.calls).toMatchObject([[Pod, { name: 's' }, { metadata: { labels: selector } }]]);
});
