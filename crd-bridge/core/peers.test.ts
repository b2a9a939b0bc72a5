import { expect, it } from 'vitest';
import type { KubeObject } from '../../kube/object.js';
import { KubeError } from '../../kube/error.js';
import { createLog } from '../../runtime/log.js';
import { createPeers } from './peers.js';
import type { Peers, PeersOptions } from './peers.js';

const log = createLog({ component: 'bridge', level: 'silent' });
const UIDS = Array.from({ length: 300 }, (_, n) => `uid-${n}`);

/** Leases as an API server keeps them, and bridges that look at them every few milliseconds. */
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

const firsts = (bridges: readonly Peers[]): number[] =>
  bridges.map((each) => UIDS.filter((uid) => each.isFirst(uid)).length);

it('of several bridges one begins with an object, each with its share [S6.26]', async () => {
  const { join, end } = cluster();
  const bridges = [join(), join(), join()].map(({ peers }) => peers);
  await expect.poll(() => firsts(bridges).reduce((sum, count) => sum + count, 0)).toBe(UIDS.length);
  for (const count of firsts(bridges)) expect(count).toBeGreaterThan(50);
  await end();
});

it('one that has gone, or says nothing any more, leaves its share to the others [S6.26]', async () => {
  const { leases, kube, join, end } = cluster();
  const [one, two] = [join(), join()];
  await expect.poll(() => firsts([one.peers, two.peers]).reduce((sum, each) => sum + each, 0)).toBe(300);
  await two.leave();
  await expect.poll(() => firsts([one.peers])).toEqual([300]);
  // A bridge that has died keeps its Lease.
  await kube.create({ metadata: { name: 'drover-bridge-dead' }, spec: { renewTime: 'then' } });
  await expect.poll(() => firsts([one.peers])[0]).toBeLessThan(300);
  await expect.poll(() => firsts([one.peers])).toEqual([300]);
  expect(leases.has('drover-bridge-dead')).toBe(true);
  await end();
  expect([...leases.keys()]).toEqual(['drover-bridge-dead']);
});

it('without the right to Leases a bridge begins with everything, as if alone [S6.26]', async () => {
  const { join, end } = cluster();
  let asked = 0;
  const refuse = (): Promise<never> => {
    asked += 1;
    return Promise.reject(new KubeError('leases are forbidden', { code: 403, reason: 'Forbidden' }));
  };
  const { peers } = join({ kube: { create: refuse, patch: refuse, list: refuse, delete: refuse } });
  await expect.poll(() => asked).toBeGreaterThan(1);
  expect(firsts([peers])).toEqual([300]);
  await end();
});
