import { expect, it } from 'vitest';
import { baseRecordName, claimRecordName, findNewerClaim } from '../../../runtime/journal/claims.js';
import { createMemoryStore } from '../../../runtime/journal/testing/memory-store.js';
import { placeLateClaim } from './late-claim.js';

const [FIRST, LATE] = ['000001-a', '000002-b-y-late'];

it.each([
  { rival: '000002-b-x', hasBase: false, isLost: false, phase: 'Restoring' },
  { rival: '000002-b-x', hasBase: true, isLost: false, phase: 'Standby' },
  { rival: '000002-c-x', hasBase: false, isLost: true, phase: 'Standby' },
  { rival: '000003-b-x', hasBase: false, isLost: true, phase: 'Standby' },
])('is $phase beside $rival, with a base: $hasBase [S10.13]', async ({ rival, hasBase, isLost, phase }) => {
  const claims = [FIRST, rival];
  const store = createMemoryStore(
    new Map([
      ...claims.map((claim) => [claimRecordName(claim), { journal: 'a' }]),
      ...(hasBase ? claims : [FIRST]).map((claim) => [baseRecordName(claim), []]),
    ]),
  );
  expect(findNewerClaim(claims, LATE) !== undefined).toBe(isLost);
  const state = await placeLateClaim(store, { phase: 'Restoring', claim: LATE, journal: 'a' }, claims);
  expect(state.phase).toBe(phase);
});
