import { expect, it } from 'vitest';
import {
  baseRecordName,
  claimRecordName,
  findNewerClaim,
  findWritingClaim,
} from '../../../runtime/journal/claims.js';
import { createMemoryStore } from '../../../runtime/journal/testing/memory-store.js';
import { placeLateClaim } from './late-claim.js';

const [FIRST, LATE] = ['000001-a', '000002-b-m-late'];

it.each([
  { rival: '000002-b-x', records: [], isLost: false, writer: LATE },
  { rival: '000002-b-x', records: ['base'], isLost: false, writer: LATE },
  { rival: '000002-b-x', records: ['base', 'complete'], isLost: false, writer: '000002-b-x' },
  { rival: '000002-c-x', records: ['base'], isLost: true, writer: '000002-c-x' },
  { rival: '000003-b-x', records: [], isLost: true, writer: FIRST },
])(
  'leaves the journal to $writer beside $rival with $records [S10.13]',
  async ({ rival, records, isLost, writer }) => {
    const claims = [FIRST, rival];
    const store = createMemoryStore(
      new Map([
        ...claims.map((claim) => [claimRecordName(claim), { journal: 'a' }]),
        ...[baseRecordName(FIRST), ...records.map((name) => `${rival}/${name}`)].map((name) => [name, []]),
      ]),
    );
    expect(findNewerClaim(claims, LATE) !== undefined).toBe(isLost);
    const state = await placeLateClaim(store, { phase: 'Restoring', claim: LATE, journal: 'a' }, claims);
    expect(state.phase).toBe(writer === LATE ? 'Restoring' : 'Standby');
    expect(await findWritingClaim(store, [...claims, LATE].sort())).toBe(writer);
  },
);
