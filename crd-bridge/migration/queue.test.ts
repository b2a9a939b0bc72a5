import fc from 'fast-check';
import { expect, it } from 'vitest';
import { findQueueBlocker, type QueuedMigration, type MigrationLockScope } from './queue.js';

const CONFLICTS: Record<MigrationLockScope, (a: QueuedMigration, b: QueuedMigration) => boolean> = {
  pair: (a, b) => a.from === b.from && a.to === b.to,
  roles: (a, b) => a.from === b.from || a.to === b.to,
  global: () => true,
};

it('in any order of reconciles and completions, no migration overtakes another or starves, and no slot stays empty [M2.1] [M2.4]', () => {
  const hub = fc.constantFrom('a', 'b', 'c');
  const rules = fc.record({
    scope: fc.constantFrom<MigrationLockScope>('pair', 'roles', 'global'),
    maxLive: fc.integer({ min: 1, max: 4 }),
  });
  fc.assert(
    fc.property(
      fc.array(fc.record({ from: hub, to: hub, luck: fc.nat() }), { minLength: 1, maxLength: 10 }),
      rules,
      (pairs, options) => {
        const open = pairs
          .map((pair, index) => ({ ...pair, key: `m${index}`, created: `t${index >> 1}`, isLive: false }))
          .sort((a, b) => a.luck - b.luck);
        const isBlocked = (own: QueuedMigration): boolean =>
          open.some(
            (other) =>
              other !== own && (other.isLive || other.key < own.key) && CONFLICTS[options.scope](own, other),
          );
        while (open.length > 0) {
          for (const own of open)
            own.isLive ||=
              findQueueBlocker(
                own,
                open.filter((other) => other !== own),
                options,
              ) === undefined;
          const live = open.filter(({ isLive }) => isLive);
          expect(live.filter(isBlocked)).toEqual([]);
          expect(live).toHaveLength(Math.min(options.maxLive, open.filter((one) => !isBlocked(one)).length));
          open.splice(
            open.findIndex(({ isLive }) => isLive),
            1,
          );
        }
      },
    ),
    { numRuns: 300 },
  );
});
