import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { KubeClient } from '../../../../kube/client.js';
import { KubeError } from '../../../../kube/error.js';
import { isLivePod } from '../../../../api/core/pod-status.js';
import { createSecretRedactor } from '../../../../api/core/redact.js';
import { truncateAttemptMessage } from '../../attempt/series.js';
import { explainBlockedPods, explainPodFailure } from './job-diagnosis.js';
import { createPodReader, readPodLog } from '../../../core/pod-diagnosis.js';
import { recordJobPods } from './job-recorder.js';
import { listJobPods } from './job-state.js';
import type { Job } from './job-state.js';
import type { Pod } from '../../../core/pod-diagnosis.js';

const job: Job = { metadata: { name: 'j', namespace: 'shop', uid: 'u' } };
const podOf = (status: Pod['status']): Pod => ({
  metadata: { name: 'j-1', namespace: 'shop' },
  status: status ?? {},
});

/** A mock client that lists the given pods or rejects the list. A fake node cannot produce real kubelet statuses. */
const api = (
  pods: Pod[] | KubeError,
  events: object[] | KubeError = [],
  log: string | KubeError = '',
): KubeClient =>
  ({
    list: ({ kind }: { kind: string }) => {
      const items = kind === 'Pod' ? pods : events;
      return items instanceof KubeError ? Promise.reject(items) : Promise.resolve({ items });
    },
    text: ({ query }: { query: { tailLines: number } }, limit: number) =>
      log instanceof KubeError
        ? Promise.reject(log)
        : Promise.resolve(log.split('\n').slice(-query.tailLines).join('\n').slice(0, limit)),
    now: Date.now,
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

const denied = new KubeError('no', { code: 403, reason: 'Forbidden' });
const podIn = (phase: string, container: object, more: Pod['status'] = {}): Pod =>
  podOf({ phase, containerStatuses: [{ name: 'c', ...container }], ...more });
const exit = (exitCode: number, reason = 'Error') => ({ terminated: { exitCode, reason } });
const running = podIn('Running', { state: { running: {} } });
const creating = podIn('Pending', waiting('ContainerCreating'));
const failedMount = {
  metadata: {},
  reason: 'FailedMount',
  message: 'secret "absent" not found',
  lastTimestamp: '2026-01-01T00:00:05Z',
};

const nth = (number: number, pod: Pod): Pod => ({
  ...pod,
  metadata: { name: `j-${number}`, uid: `${number}`, creationTimestamp: `2026-01-01T00:00:1${number}Z` },
});
const firstTry = nth(1, podIn('Failed', { state: exit(1) }));

describe('the cause of a failure or timeout [S3.28]', () => {
  it.each([
    [creating, /^pod j-2, .*FailedMount.*; pod j-1, container c exited 1/],
    [running, /^pod j-2: Running; pod j-1, container c exited 1/],
  ])('names both a pod that hangs and the one that failed before it (%#)', async (retry, expected) => {
    expect(await explainPodFailure(api([firstTry, nth(2, retry)], [failedMount]), job)).toMatch(expected);
  });

  it('has the log of a container that hangs', async () => {
    expect(await explainPodFailure(api([running], [], 'waiting for a lock'), job)).toBe(
      'pod j-1: Running; last log lines: waiting for a lock',
    );
  });

  it('has the Event of a volume that cannot be mounted, also while waiting', async () => {
    for (const explain of [explainPodFailure, explainBlockedPods])
      expect(await explain(api([creating], [failedMount]), job)).toContain(
        'ContainerCreating; last warning: FailedMount: secret "absent" not found',
      );
  });

  it('is the eviction, and not the exit code that the kubelet makes up', async () => {
    const pod = podIn(
      'Failed',
      { state: exit(137, 'ContainerStatusUnknown') },
      { reason: 'Evicted', message: 'over the limit' },
    );
    expect(await explainPodFailure(api([pod]), job)).toBe('pod j-1: Evicted: over the limit');
  });

  it.each([900, 100_000])('ends with the last line after lines of %i characters', async (length) => {
    const log = `${'0'.repeat(length)}\n`.repeat(30) + 'disk full';
    const message = await explainPodFailure(api([podIn('Failed', { state: exit(1) })], [], log), job);
    expect(truncateAttemptMessage(message)).toMatch(/exited 1 .* disk full$/);
  });

  it('can be redacted wherever a line is cut', async () => {
    const secrets = createSecretRedactor();
    secrets.add('abcdWXYZWXYZ');
    for (let before = 0; before < 800; before += 1) {
      const line = `${'.'.repeat(before)}abcdWXYZWXYZ`;
      expect(
        secrets.redact(await explainPodFailure(api([running], [], `${line}\n${line}`), job)),
      ).not.toMatch(/[W-Z]/);
    }
  });

  it.each([
    ['list on pods', api(denied)],
    ['get on pods/log', api([running], [], denied)],
    ['list on events', api([creating], denied)],
  ])('names the missing permission %s', async (permission, kube) => {
    expect(await explainPodFailure(kube, job)).toContain(
      `could not be read (grant ${permission} in namespace shop)`,
    );
  });
});

describe('a pod that Kubernetes deletes before its Job fails [S3.28]', () => {
  const deleted = (pod: Pod): Pod => ({
    ...pod,
    metadata: { ...pod.metadata, deletionTimestamp: '2026-01-01T00:00:09Z' },
  });
  const killed = deleted(podIn('Failed', { state: exit(137) }));

  it.each([
    ['a deadline', [running, deleted(running), killed], 'exited 137 (Error); last log lines: cause'],
    [
      'a restart',
      [podIn('Running', { state: { running: {} }, lastState: exit(6) }), killed],
      'last exited 6 (Error); last log lines: cause',
    ],
    ['a failed mount of a retry', [firstTry, deleted(nth(2, creating))], 'last warning: FailedMount'],
    ['a failed mount', [deleted(creating), killed], 'last warning: FailedMount'],
  ])('keeps its cause after %s', async (_, versions, expected) => {
    const stop = new AbortController();
    const logs = ['cause'];
    const kube = {
      list: () => Promise.resolve({ items: [], metadata: { resourceVersion: '0' } }),
      text: () => Promise.resolve(logs.shift() ?? 'unable to retrieve container logs for containerd://1'),
      *watch() {
        for (const [index, pod] of versions.entries())
          yield {
            type: 'MODIFIED',
            object: { ...pod, metadata: { ...pod.metadata, resourceVersion: `${index}` } },
          };
        stop.abort();
      },
    } as unknown as KubeClient;
    const getRecordedPod = recordJobPods(kube, job, stop.signal);
    await setImmediate();
    expect(await explainPodFailure(api([], [failedMount]), job, getRecordedPod())).toContain(expected);
  });

  const file = '/var/log/pods/shop_step-q6ftt_006cd9ab-dc98-4001-9382-d90400ad4202/main/0.log';
  it.each([
    [
      `failed to try resolving symlinks in path "${file}": lstat ${file}: no such file or directory`,
      'unread',
    ],
    [`failed to open log file "${file}": open ${file}: no such file or directory`, 'unread'],
    ['failed to open log file "/data/0.log": permission denied', 'read'],
  ])("distinguishes the kubelet's errors from its log: %s", async (text, kind) => {
    const kube = { text: () => Promise.resolve(text) } as unknown as KubeClient;
    expect(await readPodLog(createPodReader(kube, 'shop'), killed)).toMatchObject({ kind });
  });
});
