import { expect, it } from 'vitest';
import type { KubeClient, KubeList, ListOptions } from './client.js';
import { KubeError } from './error.js';
import { createInformer } from './informer.js';
import type { Cacheable } from './informer.js';

const configMap = (name: string, resourceVersion: string): Cacheable => ({
  metadata: { namespace: 'shop', name, uid: `uid-${name}`, resourceVersion },
});

it('a consistency check detects an etcd restore even after the resourceVersion has passed its old value [S6.19]', async () => {
  // The watch reconnected after the restored server had passed the old resourceVersion, so it misses the rollback.
  const server = { version: '120', items: [configMap('undone', '110'), configMap('same', '50')] };
  const kube = {
    list: (_type: unknown, _options: ListOptions): Promise<KubeList<Cacheable>> =>
      Promise.resolve({ metadata: { resourceVersion: server.version }, items: [...server.items] } as never),
    get: (): Promise<undefined> => Promise.resolve(undefined),
    // oxlint-disable-next-line require-yield
    async *watch(_type: unknown, { signal }: { signal: AbortSignal }) {
      await new Promise((end) => signal.addEventListener('abort', end, { once: true }));
    },
  } as unknown as KubeClient;
  const repaired: string[] = [];
  const informer = createInformer({
    kube,
    apiVersion: 'v1',
    kind: 'ConfigMap',
    check: { everyMs: 30, graceMs: 5, onRepair: (objects) => repaired.push(...objects) },
  });
  const controller = new AbortController();
  const running = informer.run(controller.signal);
  await informer.whenSynced();
  Object.assign(server, { version: '130', items: [configMap('undone', '90'), configMap('same', '50')] });
  await expect.poll(() => informer.get('shop', 'undone')?.metadata.resourceVersion).toBe('90');
  expect(repaired).toEqual(['shop/undone']);
  // Older resource versions are ignored again.
  informer.learn(configMap('undone', '80'));
  expect(informer.get('shop', 'undone')?.metadata.resourceVersion).toBe('90');
  controller.abort();
  await running;
});

it.each([
  { reason: 'KindNotFound', code: 404, isReported: false },
  { reason: 'Forbidden', code: 403, isReported: true },
])(
  'an optional kind is synced despite $reason, and is cached once it can be listed [P20.1]',
  async ({ reason, code, isReported }) => {
    let isServed = false;
    const kube = {
      list: () =>
        isServed
          ? Promise.resolve({ metadata: { resourceVersion: '2' }, items: [configMap('late', '2')] })
          : Promise.reject(new KubeError('not now', { code, reason })),
      // oxlint-disable-next-line require-yield
      async *watch(_type: unknown, { signal }: { signal: AbortSignal }) {
        await new Promise((end) => signal.addEventListener('abort', end, { once: true }));
      },
    } as unknown as KubeClient;
    const errors: unknown[] = [];
    const informer = createInformer({
      kube,
      apiVersion: 'v1',
      kind: 'ConfigMap',
      isOptional: true,
      backoff: { minMs: 5, maxMs: 5 },
      onError: (error) => errors.push(error),
    });
    const controller = new AbortController();
    const running = informer.run(controller.signal);
    await informer.whenSynced();
    isServed = true;
    await expect.poll(() => informer.size).toBe(1);
    expect(errors.length > 0).toBe(isReported);
    controller.abort();
    await running;
  },
);
