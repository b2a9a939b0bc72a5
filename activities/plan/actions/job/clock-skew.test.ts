/** Time limits are measured on the API server's clock, even when it differs from the worker's. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { ANNOTATIONS } from '../../../../api/core/group.js';
import { createEndpointClient } from '../../../../kube/client.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { SettleCause } from '../../../../workflows/plan/contract/tasks.js';
import type { Attempt } from '../../attempt/handler.js';
import { jobHandler } from './job.js';
import { deleteObject } from '../../objects/object-delete.js';

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

const KINDS: Record<string, object> = {
  '/api/v1': { resources: [{ name: 'pods', kind: 'Pod', namespaced: true }] },
  '/apis/batch/v1': { resources: [{ name: 'jobs', kind: 'Job', namespaced: true }] },
};

/** Starts an API server that has the given pods, no Jobs, and a clock that is `aheadMs` ahead of this machine's. */
async function serve(aheadMs: number, pods: (now: number) => KubeObject[]): Promise<KubeClient> {
  const now = (): number => Date.now() + aheadMs;
  const items = pods(now());
  const server = createServer(({ url = '' }, response) => {
    response.setHeader('date', new Date(now()).toUTCString());
    const { pathname, searchParams } = new URL(url, 'http://localhost');
    const named = items.find(({ metadata }) => pathname.endsWith(`/pods/${metadata.name}`));
    const list = { metadata: { resourceVersion: '1' }, items: pathname.endsWith('/pods') ? items : [] };
    // Nothing changes, so a watch receives no events.
    if (searchParams.get('watch') === 'true') response.flushHeaders();
    else response.end(JSON.stringify(KINDS[pathname] ?? named ?? list));
  });
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  closing.push(() => {
    server.closeAllConnections();
    server.close();
  });
  return createEndpointClient({
    server: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    authenticate: () => Promise.resolve({ headers: {}, dispatcher: undefined }),
  });
}

const KEY = 'u/0/0/0/forward/0';
const terminating =
  (secondsAgo: number) =>
  (now: number): KubeObject[] => [
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: 'a',
        namespace: 'shop',
        uid: 'pod',
        deletionTimestamp: new Date(now - secondsAgo * 1000).toISOString(),
        annotations: { [ANNOTATIONS.key]: KEY },
        ownerReferences: [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: 'job' }],
      },
      spec: { nodeName: 'n1' },
      status: { phase: 'Running' },
    },
  ];

describe.each([
  ['ahead of', 300_000],
  ['behind', -300_000],
])("an API server whose clock is five minutes %s the worker's", (_, aheadMs) => {
  const toDelete = async (secondsAgo: number, finalizerWaitMs: number) =>
    deleteObject(
      await serve(aheadMs, terminating(secondsAgo)),
      { key: { apiVersion: 'v1', kind: 'Pod', namespace: 'shop', name: 'a' } },
      {
        signal: AbortSignal.timeout(5_000),
        finalizerWaitMs,
        // An attempt ends 1.5 s before its deadline.
        deadline: Date.now() + 1_700,
        beforeEffect: () => undefined,
      },
    );

  it('measures the wait for finalizers on the server clock', async () => {
    expect(await toDelete(60, 120_000)).toMatchObject({ kind: 'terminating', final: false });
    expect(await toDelete(65, 30_000)).toMatchObject({
      kind: 'terminating',
      final: true,
      message: expect.stringMatching(/after 1m\S* it is still Terminating/),
    });
  });

  const settled = async (secondsAgo: number, because?: SettleCause) => {
    const messages: string[] = [];
    const attempt = {
      task: {
        type: 'Job',
        direction: 'forward',
        run: { uid: 'u', name: 'run', plan: { namespace: 'shop', name: 'p' } },
        at: { stage: 0, workflow: 0, action: 0 },
        name: 'act',
        timeoutMs: 60_000,
        stop: { waitMs: 10_000, tries: 5, ...(because !== undefined && { because }) },
      },
      action: { name: 'act', type: 'Job', job: { namespace: 'shop', template: {} } },
      scope: {},
      key: KEY,
      kube: await serve(aheadMs, terminating(secondsAgo)),
      signal: AbortSignal.timeout(300),
      remember: () => undefined,
      remembered: undefined,
      reportProgress: (message: string) => messages.push(message),
    } as unknown as Attempt;
    return { result: await jobHandler.settle(attempt), messages };
  };

  it("measures the wait for a Job's pods on the server clock", async () => {
    const { result, messages } = await settled(5, 'cancelled');
    expect(result).toMatchObject({ kind: 'retry', reason: 'PodsRemain' });
    expect(messages[0]).toBe(
      'Job shop/j is gone, its action was cancelled; waiting for its pods to terminate: pod shop/a on node n1',
    );
    expect((await settled(15, 'stageEnded')).result).toMatchObject({
      kind: 'failed',
      outputs: { stopUnconfirmed: ['pod shop/a on node n1'] },
      message: expect.stringMatching(
        /^StopUnconfirmed: Job shop\/j is gone, its stage was terminated externally, but these pods still exist 10s/,
      ),
    });
  });

  it('also applies the limit to a run from an earlier release, which records no cause', async () => {
    expect((await settled(15)).result).toMatchObject({
      message: expect.stringMatching(
        /^StopUnconfirmed: Job shop\/j is gone, but these pods still exist 10s after their grace/,
      ),
    });
  });
});
