import { expect, it } from 'vitest';
import { createMemoryStore } from '../../runtime/journal/testing/memory-store.js';
import { assertClaimHeld, claimJournal } from './claim.js';
import { listClaims } from '../../runtime/journal/claims.js';

const FIRST = '000001-a';
const journal = () =>
  new Map<string, unknown>(
    [`claims/${FIRST}`, `${FIRST}/base`, `${FIRST}/complete`, `${FIRST}/drplans/p.1`].map((name) => [
      name,
      [],
    ]),
  );
const request = (cluster: string, known = [FIRST]) => ({
  cluster,
  known,
  record: { journal: 'a' },
  tieWaitMs: 0,
});

it('leaves exactly one of two takeovers with the claim, in any order of their requests [S10.4]', async () => {
  for (let order = 0; order < 4 ** 6; order += 1) {
    const records = journal();
    const results = await Promise.allSettled(
      ['b', 'c'].map((cluster, side) => {
        const store = createMemoryStore(records);
        let calls = 0;
        store.before = async () => {
          const delay = (order >> (6 * side + 2 * (calls++ % 3))) & 3;
          for (let turn = 0; turn < delay * 20; turn += 1) await Promise.resolve();
        };
        return claimJournal(store, request(cluster));
      }),
    );
    const claimed = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
    const held = await Promise.allSettled(
      claimed.map(({ claim }) => assertClaimHeld(createMemoryStore(records), claim)),
    );
    expect(held.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    for (const { names } of claimed) expect(names).toEqual([`${FIRST}/drplans/p.1`]);
  }
});

it('does not overrule a takeover that has finished while the prompt was open', async () => {
  const store = createMemoryStore(journal());
  const { claim } = await claimJournal(store, request('c'));
  await expect(claimJournal(store, request('b'))).rejects.toThrow('another takeover, for cluster c');
  await assertClaimHeld(store, claim);
});

it('counts the older records that a takeover had fixed, until its own copy is complete [S10.4]', async () => {
  const store = createMemoryStore(journal());
  const next = async (cluster: string) => claimJournal(store, request(cluster, await listClaims(store)));
  const second = await next('b');
  await store.write(`${FIRST}/drplans/late.1`, {});
  await store.write(`${second.claim}/drplans/q.1`, {});
  await store.write('claims/000003-crashed', {});
  const third = await next('c');
  expect(third.names).toEqual([`${FIRST}/drplans/p.1`, `${second.claim}/drplans/q.1`]);
  await store.write(`${third.claim}/complete`, {});
  expect((await next('d')).names).toEqual([]);
});
