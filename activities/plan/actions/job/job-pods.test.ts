import { describe, expect, it } from 'vitest';
import { KubeError } from '../../../../kube/error.js';
import { waitForPodsToStop, describeJobFate, gracePeriodMs } from './job-pods.js';
import type { PodsWait, StopCause } from './job-pods.js';
import type { PodsStopState } from '../../attempt/handler.js';
import type { Pod } from '../../../core/pod-diagnosis.js';

const pod = (name: string, phase: string, deletedSecondsAgo?: number): Pod => ({
  metadata: {
    name,
    namespace: 'shop',
    ...(deletedSecondsAgo !== undefined && {
      deletionTimestamp: new Date(Date.now() - deletedSecondsAgo * 1000).toISOString(),
    }),
  },
  spec: { nodeName: 'n1' },
  status: { phase },
});

type PollResult = Pod[] | KubeError;

interface WaitResult {
  end: PodsStopState;
  polls: number;
  messages: string[];
}

/** Waits for pods. Each poll returns the next of the given results, and the last one repeats. */
async function wait(
  polls: PollResult[],
  options: Partial<Omit<PodsWait, 'shown' | 'find' | 'report'>> = {},
): Promise<WaitResult> {
  const messages: string[] = [];
  let taken = 0;
  const end = await waitForPodsToStop({
    shown: 'Job shop/j',
    fate: 'was deleted because its action was cancelled',
    now: Date.now,
    find: () => {
      const poll = polls[Math.min(taken, polls.length - 1)] ?? [];
      taken += 1;
      return poll instanceof KubeError ? Promise.reject(poll) : Promise.resolve(poll);
    },
    stoppedAt: Date.now(),
    graceMs: 30_000,
    waitMs: 300_000,
    report: (message) => {
      messages.push(message);
    },
    signal: AbortSignal.timeout(5_000),
    ...options,
  });
  return { end, polls: taken, messages };
}

const forbidden = new KubeError('pods is forbidden', { code: 403, reason: 'Forbidden' });
const unavailable = new KubeError('away', { code: 503, reason: 'HTTP503' });

describe('waiting for the pods of a stopped Job', () => {
  it('returns immediately if all pods have terminated', async () => {
    expect(await wait([[pod('a', 'Failed', 0), pod('b', 'Succeeded')]])).toMatchObject({
      end: { kind: 'quiet' },
      polls: 1,
    });
  });

  it('polls twice if there are no pods, because a new Job may still create one', async () => {
    expect(await wait([[], [pod('late', 'Running')], []])).toMatchObject({
      end: { kind: 'quiet' },
      polls: 3,
      messages: [expect.stringContaining('pod shop/late on node n1')],
    });
    expect(await wait([[]])).toMatchObject({ end: { kind: 'quiet' }, polls: 2 });
  });

  it('keeps waiting while a pod is Terminating, and reports the pod', async () => {
    const { end, messages } = await wait([[pod('a', 'Running', 0), pod('b', 'Failed')], []]);
    expect(end).toEqual({ kind: 'quiet' });
    expect(messages).toEqual([
      'Job shop/j was deleted because its action was cancelled; waiting for its pods to terminate: pod shop/a on node n1',
    ]);
  });

  it('gives up when the wait after the grace period expires, and lists the pods and nodes [S3.27]', async () => {
    const { end, polls } = await wait([[pod('a', 'Running', 11)]], { waitMs: 10_000 });
    expect(polls).toBe(1);
    expect(end).toMatchObject({
      kind: 'unconfirmed',
      places: ['pod shop/a on node n1'],
      message: expect.stringMatching(/^StopUnconfirmed: .*10s after their grace.*pod shop\/a on node n1/),
    });
  });

  it('counts the grace period from the deletion of the Job if the pod itself was not deleted', async () => {
    const { metadata, status } = pod('a', 'Running');
    const slow: Pod = { metadata, spec: { terminationGracePeriodSeconds: 600 }, status: status ?? {} };
    const signal = AbortSignal.timeout(100);
    const stoppedAt = Date.now() - 120_000;
    expect((await wait([[slow]], { stoppedAt, waitMs: 10_000, signal })).end).toMatchObject({
      kind: 'waiting',
    });
    const quick: Pod = { ...slow, spec: {} };
    expect((await wait([[quick]], { stoppedAt, waitMs: 10_000 })).end).toMatchObject({ kind: 'unconfirmed' });
  });

  it.each([
    ['ahead of', -300_000],
    ['behind', 300_000],
  ])("uses the API server's clock when the worker's clock is five minutes %s it", async (_, ms) => {
    const now = (): number => Date.now() + ms;
    const options = { now, stoppedAt: now(), waitMs: 10_000 };
    const deleted = (secondsAgo: number): Pod[] => [pod('a', 'Running', secondsAgo - ms / 1000)];
    const signal = AbortSignal.timeout(50);
    expect((await wait([deleted(9)], { ...options, signal })).end).toMatchObject({ kind: 'waiting' });
    expect((await wait([deleted(11)], options)).end).toMatchObject({ kind: 'unconfirmed' });
    // The same applies to pods that were not deleted and to pods that cannot be listed.
    const stoppedAt = now() - 41_000;
    expect((await wait([[pod('a', 'Running')]], { ...options, stoppedAt })).end).toMatchObject({
      kind: 'unconfirmed',
    });
    expect((await wait([forbidden], { ...options, stoppedAt })).end).toMatchObject({ kind: 'unconfirmed' });
  });

  it('keeps waiting through an API server outage', async () => {
    expect(await wait([unavailable, [pod('a', 'Running', 0)], [pod('a', 'Failed', 0)]])).toMatchObject({
      end: { kind: 'quiet' },
      polls: 3,
      messages: [expect.stringContaining('cannot be read: away'), expect.stringContaining('pod shop/a')],
    });
  });

  it("waits for the template's grace period if listing pods is forbidden [S3.27]", async () => {
    const { end, messages } = await wait([forbidden], { graceMs: 600 });
    expect(messages[0]).toContain('waits for their grace period');
    expect(end).toMatchObject({
      kind: 'unconfirmed',
      places: ['Job shop/j'],
      message: expect.stringContaining('pods is forbidden'),
    });
  });

  it('reports its progress when it is aborted', async () => {
    const signal = AbortSignal.timeout(50);
    expect((await wait([[pod('a', 'Running', 0)]], { signal })).end).toMatchObject({
      kind: 'waiting',
      message: expect.stringContaining('pod shop/a'),
    });
  });
});

describe('the description of what happened to a Job', () => {
  it.each<[StopCause, string, string]>([
    [
      { kind: 'cancelled' },
      'was deleted because its action was cancelled',
      'is gone, its action was cancelled',
    ],
    [
      { kind: 'timedOut', timeoutMs: 300_000 },
      'was deleted because it did not finish within 5m0s',
      'is gone, it did not finish within 5m0s',
    ],
    [
      { kind: 'interrupted' },
      'was deleted because its action ended without a result',
      'is gone, its action ended without a result',
    ],
    [
      { kind: 'stageEnded' },
      'was deleted because its stage was terminated externally',
      'is gone, its stage was terminated externally',
    ],
    [{ kind: 'undone' }, 'was deleted to undo its action', 'is gone, its action is undone'],
    [
      { kind: 'displaced' },
      'was left by an earlier run and was deleted to make way for this one',
      'was left by an earlier run and is gone',
    ],
    [
      { kind: 'disappeared' },
      'was deleted by another client or by its TTL',
      'was deleted by another client or by its TTL',
    ],
    [{ kind: 'unknown' }, 'was deleted', 'is gone'],
  ])('covers $kind', (cause, deleted, gone) => {
    expect(describeJobFate(cause, false)).toBe(deleted);
    expect(describeJobFate(cause, true)).toBe(gone);
  });

  it('appears in every message while waiting for its pods', async () => {
    const fate = 'was deleted to undo its action';
    const { end, messages } = await wait([unavailable, [pod('a', 'Running', 0)], [pod('a', 'Running', 11)]], {
      fate,
      waitMs: 10_000,
    });
    const hidden = await wait([forbidden], { fate, graceMs: 600 });
    const unknown = await wait([[]], { fate, signal: AbortSignal.timeout(50) });
    const ends = [end, hidden.end, unknown.end].map((one) => ('message' in one ? one.message : ''));
    const all = new Set([...messages, ...hidden.messages, ...ends]);
    expect(all.size).toBe(6);
    for (const one of all) expect(one).toContain(`Job shop/j ${fate}`);
  });
});

describe('gracePeriodMs', () => {
  it("returns the pod's grace period, or the Kubernetes default", () => {
    expect(gracePeriodMs({ terminationGracePeriodSeconds: 0 })).toBe(0);
    expect(gracePeriodMs({})).toBe(30_000);
    expect(gracePeriodMs(undefined)).toBe(30_000);
  });
});
