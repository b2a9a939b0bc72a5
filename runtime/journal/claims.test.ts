import { expect, it } from 'vitest';
import { baseRecordName, claimRecordName, identifyJournal } from './claims.js';
import { createMemoryStore } from './testing/memory-store.js';

const CLAIM = '000002-b';
const store = createMemoryStore(
  new Map([
    [claimRecordName(CLAIM), { journal: 'a' }],
    [baseRecordName(CLAIM), {}],
  ]),
);

it("refuses to take over from another installation's bucket [S10.5]", async () => {
  await expect(identifyJournal(store, [CLAIM], 'c')).rejects.toThrow(
    'belongs to another installation: cluster a began it, but this site follows that of cluster c',
  );
});

it.each(['a', undefined])('takes over at a site that follows the journal %s [S10.5]', async (followed) => {
  expect((await identifyJournal(store, [CLAIM], followed)).claim).toBe(CLAIM);
});

it('refuses to take over from an empty bucket [S10.5]', async () => {
  await expect(identifyJournal(createMemoryStore(), [], 'a')).rejects.toThrow('there is no journal at');
});
