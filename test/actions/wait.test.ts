import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createWaitHandler } from '../../activities/plan/actions/wait/wait.js';
import { createWatchPool } from '../../activities/plan/objects/watch-pool.js';
import type { WaitAction } from '../../api/plan/types.js';
import type { KubeObject } from '../../kube/object.js';
import { openActionTestEnvironment, createActionDriver } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { servers } from '../support/servers.js';

const waitHandler = createWaitHandler(createWatchPool());

let testEnv: ActionTestEnvironment;
beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
});
afterAll(() => testEnv.close());

const key = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', namespace: testEnv.namespace, name });
const write = (name: string, data: Record<string, string>): Promise<KubeObject> =>
  testEnv.kube.create({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace: testEnv.namespace },
    data,
  });
const patch = (name: string, data: Record<string, string>) =>
  testEnv.kube.patch(key(name), { data }, { kind: 'merge' });

const wait = (name: string, rest: Partial<WaitAction>, timeoutMs = 20_000) =>
  createActionDriver(
    testEnv,
    waitHandler,
    {
      type: 'Wait',
      wait: { for: { apiVersion: 'v1', kind: 'ConfigMap', name: '{{ .params.name }}' }, ...rest },
    },
    { timeoutMs, params: { name, ready: 'yes' } },
  );
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

describe('a wait for an object', () => {
  it('succeeds when the condition holds, as the object is created, changed and deleted [S3.55]', async () => {
    const appears = wait('one', { condition: 'object.data.state == "ready"' }).run();
    await pause(200);
    await write('one', { state: 'starting' });
    await pause(200);
    await patch('one', { state: 'ready' });
    expect(await appears).toMatchObject({
      kind: 'succeeded',
      message: `ConfigMap ${testEnv.namespace}/one: object.data.state == "ready"`,
    });
    const disappears = wait('one', { condition: 'object == null' }).run();
    await pause(200);
    await testEnv.kube.delete(key('one'));
    expect(await disappears).toMatchObject({ kind: 'succeeded' });
  });

  it('compares the value at a JSONPath', async () => {
    await write('two', { state: 'no' });
    const waiting = wait('two', { jsonPath: '{.data.state}', value: '{{ .params.ready }}' }).run();
    await pause(200);
    await patch('two', { state: 'yes' });
    expect(await waiting).toMatchObject({ kind: 'succeeded' });
  });

  it('fails on timeout without retrying, and reports the last observed value', async () => {
    await write('three', { state: 'no' });
    expect(await wait('three', { jsonPath: '.data.state', value: 'yes' }, 1000).run()).toMatchObject({
      kind: 'failed',
      reason: 'Timeout',
      message: `ConfigMap ${testEnv.namespace}/three did not meet the condition within 1s: .data.state is "yes" (it is "no")`,
      effect: 'None',
    });
    expect(await wait('four', { condition: 'object.data.x == "1"' }, 1000).run()).toMatchObject({
      kind: 'failed',
      reason: 'Timeout',
      message: expect.stringContaining('(it does not exist; '),
    });
  });

  it('stops immediately on cancellation', async () => {
    const controller = new AbortController();
    const lifecycle = wait('five', { condition: 'object != null' });
    const running = waitHandler.run(lifecycle.attempt({ signal: controller.signal }));
    await pause(500);
    const cancelledAt = Date.now();
    controller.abort('cancelled');
    expect(await running).toMatchObject({ kind: 'interrupted', effect: 'None' });
    expect(Date.now() - cancelledAt).toBeLessThan(10_000);
  });
});
