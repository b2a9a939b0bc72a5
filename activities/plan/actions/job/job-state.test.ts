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
const api = (pods: Pod[] | KubeError): KubeClient =>
  ({
    list: () => (pods instanceof KubeError ? Promise.reject(pods) : Promise.resolve({ items: pods })),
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
