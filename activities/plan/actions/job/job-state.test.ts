import { describe, expect, it } from 'vitest';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { explainPodFailure, isLivePod, listJobPods, explainBlockedPods } from './job-state.js';
import type { Job, Pod } from './job-state.js';

const job: Job = { metadata: { name: 'j', namespace: 'shop', uid: 'u' } };
const podOf = (status: Pod['status']): Pod => ({
  metadata: { name: 'j-1', namespace: 'shop' },
  status: status ?? {},
});

/** A mock client that lists the given pods or rejects the list. A fake node cannot produce real kubelet statuses. */
const api = (pods: Pod[] | KubeError, events: object[] | KubeError = []): KubeClient =>
  ({
    list: ({ kind }: { kind: string }) => {
      const items = kind === 'Pod' ? pods : events;
      return items instanceof KubeError ? Promise.reject(items) : Promise.resolve({ items });
    },
    text: () => Promise.resolve(''),
  }) as unknown as KubeClient;

const waiting = (reason: string, message?: string) => ({
  name: 'c',
  state: { waiting: { reason, ...(message !== undefined && { message }) } },
});

describe('why the pods of a Job are not running [S3.28]', () => {
  it.each<[string, Pod['status'], string]>([
    [
      'the scheduler',
      {
        phase: 'Pending',
        conditions: [
          {
            type: 'PodScheduled',
            status: 'False',
            reason: 'Unschedulable',
            message: '0/3 nodes are available',
          },
        ],
      },
      'pod j-1 is not scheduled (Unschedulable: 0/3 nodes are available)',
    ],
    [
      'the kubelet for an image pull',
      { phase: 'Pending', containerStatuses: [waiting('ErrImagePull', 'no such host')] },
      'pod j-1, container c is waiting: ErrImagePull: no such host',
    ],
    [
      'the kubelet for an init container',
      {
        phase: 'Pending',
        initContainerStatuses: [waiting('CrashLoopBackOff')],
        containerStatuses: [waiting('PodInitializing')],
      },
      'pod j-1, container c is waiting: CrashLoopBackOff',
    ],
  ])('is reported from %s, both while waiting and at the end', async (_source, status, expected) => {
    const kube = api([podOf({ phase: 'Succeeded' }), podOf(status)]);
    expect(await explainBlockedPods(kube, job)).toBe(expected);
    expect(await explainPodFailure(api([podOf(status)]), job)).toBe(expected);
  });

  it('is empty while a pod is starting, and if listing pods is forbidden', async () => {
    const starting = podOf({ phase: 'Pending', containerStatuses: [waiting('ContainerCreating')] });
    expect(await explainBlockedPods(api([starting]), job)).toBe('');
    const forbidden = new KubeError('no', { code: 403, reason: 'Forbidden' });
    expect(await explainBlockedPods(api(forbidden), job)).toBe('');
  });
});

describe('a Job with a sidecar [S3.28]', () => {
  const exited = (name: string, exitCode: number) => ({ name, state: { terminated: { exitCode } } });

  it('names the container that keeps it from finishing', async () => {
    const containerStatuses = [exited('main', 0), { name: 'proxy', state: { running: {} } }];
    const kube = api([podOf({ phase: 'Running', containerStatuses })]);
    const expected = 'pod j-1, container main exited 0, but container proxy is still running;';
    expect(await explainBlockedPods(kube, job)).toContain(expected);
    expect(await explainPodFailure(kube, job)).toContain(expected);
  });

  it.each([
    [143, 2, 'pod j-1, container main exited 2'],
    [1, 2, 'pod j-1, container main exited 2'],
    [143, 0, 'pod j-1: Failed'],
    [1, 0, 'pod j-1, container proxy exited 1'],
  ])(
    'with a native sidecar that exits %i and a main container that exits %i',
    async (proxy, main, expected) => {
      const status = {
        phase: 'Failed',
        initContainerStatuses: [exited('proxy', proxy)],
        containerStatuses: [exited('main', main)],
      };
      const pod = {
        ...podOf(status),
        spec: { initContainers: [{ name: 'proxy', restartPolicy: 'Always' }] },
      };
      expect(await explainPodFailure(api([pod]), job)).toBe(expected);
    },
  );
});

describe('a FailedCreate Event [S3.28]', () => {
  it('is ignored once a later pod exists', async () => {
    const event = { metadata: {}, message: 'exceeded quota', lastTimestamp: '2026-01-01T00:00:05Z' };
    const podAt = (creationTimestamp: string): Pod => ({ metadata: { name: 'j-1', creationTimestamp } });
    expect(await explainBlockedPods(api([podAt('2026-01-01T00:00:01Z')], [event]), job)).toContain('quota');
    expect(await explainBlockedPods(api([podAt('2026-01-01T00:00:09Z')], [event]), job)).toBe('');
  });

  it('needs a permission, which the message names', async () => {
    const forbidden = new KubeError('no', { code: 403, reason: 'Forbidden' });
    expect(await explainPodFailure(api([], forbidden), job)).toContain(
      'grant list on events in namespace shop',
    );
  });
});

it('finds a running pod that is listed after 100 terminated pods', async () => {
  const pods = [
    ...Array.from({ length: 100 }, () => podOf({ phase: 'Succeeded' })),
    podOf({ phase: 'Running' }),
  ];
  const kube = {
    list: (_type: unknown, { limit = Infinity }: { limit?: number }) =>
      Promise.resolve({ items: pods.slice(0, limit) }),
  } as unknown as KubeClient;
  const found = await listJobPods(kube, job, { signal: AbortSignal.timeout(1000) });
  expect(found.filter(isLivePod)).toHaveLength(1);
});
