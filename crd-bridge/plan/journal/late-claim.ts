/** Stores the claim of a site that has taken over without the journal (S10.13). */
import type { SiteState } from '../../../shared/records/journal-state.js';
import {
  baseRecordName,
  hasBase,
  identifyJournal,
  isAbandonedFor,
  listClaimRecords,
  placeClaim,
} from '../../../runtime/journal/claims.js';
import { storeBase } from '../../../runtime/journal/counted-records.js';
import type { JournalStore } from '../../../runtime/journal/store.js';

/**
 * Every bridge replica does this, and any may have done a part.
 *
 * @param claims contain no later claim
 */
export async function placeLateClaim(
  store: JournalStore,
  state: SiteState & { claim: string; journal: string },
  claims: readonly string[],
): Promise<SiteState> {
  const { claim, journal, withoutJournal } = state;
  const others = claims.filter((one) => one !== claim);
  if (!(await hasBase(store, claim))) {
    if (others.length > 0) await identifyJournal(store, others, journal);
    for (const rival of await placeClaim(store, claim, { journal }))
      if (!isAbandonedFor(claim, rival) || !(await discardUnusedClaim(store, rival)))
        return { phase: 'Standby', claim, journal };
    await storeBase(store, claim);
  }
  // An empty bucket has no history to wait for.
  if (others.length === 0) return { phase: 'Active', claim, journal, url: store.url };
  return {
    ...state,
    url: store.url,
    withoutJournal: withoutJournal && { ...withoutJournal, isClaimed: true },
  };
}

/** Only one claim of a number may have a base. @returns false if the claim has been used */
async function discardUnusedClaim(store: JournalStore, claim: string): Promise<boolean> {
  const names = await listClaimRecords(store, claim);
  if (names.some((name) => name !== baseRecordName(claim))) return false;
  for (const name of names) await store.remove(name);
  return true;
}
