import { expect, it } from 'vitest';
import type { KubeObject } from '../../kube/object.js';
import { KubeError } from '../../kube/error.js';
import { createLog } from '../../runtime/log.js';
import { createPeers } from './peers.js';
import type { Peers, PeersOptions } from './peers.js';

const log = createLog({ component: 'bridge', level: 'silent' });
const UIDS = Array.from({ length: 300 }, (_, n) => `uid-${n}`);

/** A fake API server that stores Leases, and bridges that poll them every few milliseconds. */
function cluster() {
  const leases = new Map<string, KubeObject & { spec?: object }>();
  const stops: (() => Promise<void>)[] = [];
  const kube = {
    create: (lease: KubeObject) => {
      leases.set(lease.metadata.name, lease);
      return Promise.resolve(lease);
    },
    patch: ({ name }: { name: string }, patch: object) => {
      const lease = leases.get(name);
      if (lease === undefined)
        return Promise.reject(new KubeError('gone', { code: 404, reason: 'NotFound' }));
      leases.set(name, { ...lease, ...patch });
      return Promise.resolve(lease);
    },
    list: () => Promise.resolve({ metadata: { resourceVersion: '1' }, items: [...leases.values()] }),
    delete: ({ name }: { name: string }) => Promise.resolve(leases.delete(name)),
  } as unknown as PeersOptions['kube'];
  const join = (options: Partial<PeersOptions> = {}) => {
    const peers = createPeers({
      kube,
      namespace: () => Promise.resolve('drover-system'),
      log,
      renewMs: 5,
      goneMs: 60,
      ...options,
    });
    const abort = new AbortController();
    const done = peers.run(abort.signal);
    const leave = async (): Promise<void> => {
      abort.abort();
      await done;
    };
    stops.push(leave);
    return { peers, leave, abort };
  };
  return { leases, kube, join, end: () => Promise.all(stops.map((stop) => stop())) };
}

const countShares = (bridges: readonly Peers[]): number[] =>
  bridges.map((each) => UIDS.filter((uid) => each.isFirst(uid)).length);

it('assigns each object to exactly one bridge, and gives every bridge a share [S6.26]', async () => {
  const { join, end } = cluster();
  const bridges = [join(), join(), join()].map(({ peers }) => peers);
  await expect.poll(() => countShares(bridges).reduce((sum, count) => sum + count, 0)).toBe(UIDS.length);
  for (const count of countShares(bridges)) expect(count).toBeGreaterThan(50);
  await end();
});

it('reassigns the share of a bridge that shuts down or stops renewing its Lease [S6.26]', async () => {
  const { leases, kube, join, end } = cluster();
  const [one, two] = [join(), join()];
  await expect.poll(() => countShares([one.peers, two.peers]).reduce((sum, each) => sum + each, 0)).toBe(300);
  await two.leave();
  await expect.poll(() => countShares([one.peers])).toEqual([300]);
  // A crashed bridge leaves its Lease behind.
  await kube.create({ metadata: { name: 'drover-bridge-dead' }, spec: { renewTime: 'then' } });
  await expect.poll(() => countShares([one.peers])[0]).toBeLessThan(300);
  await expect.poll(() => countShares([one.peers])).toEqual([300]);
  expect(leases.has('drover-bridge-dead')).toBe(true);
  await end();
  expect([...leases.keys()]).toEqual(['drover-bridge-dead']);
});

it('takes every object, as if alone, without permission to use Leases [S6.26]', async () => {
  const { join, end } = cluster();
  let asked = 0;
  const refuse = (): Promise<never> => {
    asked += 1;
    return Promise.reject(new KubeError('leases are forbidden', { code: 403, reason: 'Forbidden' }));
  };
  const { peers } = join({ kube: { create: refuse, patch: refuse, list: refuse, delete: refuse } });
  await expect.poll(() => asked).toBeGreaterThan(1);
  expect(countShares([peers])).toEqual([300]);
  await end();
});

it('knows a bridge of release 0.4.0 by its Lease, until it is gone [S8.21]', async () => {
  const { leases, join, end } = cluster();
  const [{ peers }] = [join({ goneMs: 60_000 }), join()];
  await expect.poll(() => peers.count()).toBe(2);
  expect(peers.hasSharedQueuePeer()).toBe(false);
  leases.set('drover-bridge-old', { metadata: { name: 'drover-bridge-old' } });
  await expect.poll(() => peers.hasSharedQueuePeer()).toBe(true);
  leases.delete('drover-bridge-old');
  await expect.poll(() => peers.hasSharedQueuePeer()).toBe(false);
  await end();
});
