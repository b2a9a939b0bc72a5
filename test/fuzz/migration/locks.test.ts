import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { MigrationLockHolder } from '../../../api/migration/lease.js';
import { createMigrationLocks } from '../../../crd-bridge/migration/locks.js';
import { lockResourcesFor } from '../../../crd-bridge/migration/queue.js';
import { createClock } from './clock.js';
import { createMemoryApi } from './memory-api.js';

it('racing replicas never grant a lock twice, and every migration gets its turn even if holders die [M2.2]', async () => {
  const migration = fc.record({
    from: fc.constantFrom('a', 'b'),
    to: fc.constantFrom('c', 'd'),
    dies: fc.boolean(),
  });
  await fc.assert(
    fc.asyncProperty(
      fc.array(migration, { minLength: 2, maxLength: 6 }),
      fc.infiniteStream(fc.nat(50)),
      async (migrations, delays) => {
        const clock = createClock();
        const kube = createMemoryApi(clock.now).client((_, perform) =>
          clock.sleep(Number(delays.next().value)).then(perform),
        );
        const dead = new Set<string>();
        const held = new Set<string>();
        const locks = createMigrationLocks({
          kube,
          namespace: Promise.resolve('system'),
          isDead: ({ uid }) => Promise.resolve(dead.has(uid)),
        });
        const runs = migrations.map(async (one, index) => {
          const holder: MigrationLockHolder = {
            namespace: 'global',
            name: `m${index}`,
            uid: `u${index}`,
            epoch: 1,
          };
          const resources = lockResourcesFor(one, 'roles');
          while ((await locks.acquire(resources, holder)) !== undefined) await clock.sleep(100);
          expect(resources.filter((resource) => held.has(resource))).toEqual([]);
          for (const resource of resources) held.add(resource);
          await clock.sleep(300);
          for (const resource of resources) held.delete(resource);
          if (one.dies) dead.add(holder.uid);
          else await locks.release(holder);
        });
        await clock.drive(Promise.all(runs));
      },
    ),
  );
});
