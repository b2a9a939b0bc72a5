/** The records that count in a takeover (S10.4). */
import {
  baseRecordName,
  claimNumberOf,
  completeRecordName,
  findWritingClaim,
  listClaimRecords,
  listClaims,
  type ClaimBase,
} from './claims.js';
import { findJournalHeartbeat, type JournalHeartbeat } from './heartbeat.js';
import type { JournalStore } from './store.js';

/** Lists a claim's own records and, until those are a whole copy, the ones that it took over. */
export async function listCountedRecords(
  store: JournalStore,
  claim: string,
): Promise<{ names: string[]; isWhole: boolean; heartbeat: JournalHeartbeat | undefined }> {
  const [listed, { mark, heartbeat }] = await Promise.all([
    listClaimRecords(store, claim),
    findJournalHeartbeat(store, claim),
  ]);
  const own = [...listed, ...(mark === undefined ? [] : [mark])].filter(
    (name) => name !== baseRecordName(claim) && name !== completeRecordName(claim),
  );
  if (listed.includes(completeRecordName(claim))) return { names: own, isWhole: true, heartbeat };
  const base = (await store.read<ClaimBase>(baseRecordName(claim))) ?? [];
  return { names: [...base, ...own], isWhole: base.length > 0, heartbeat };
}

/** Fixes the records that a claim takes over. Call it after the claim has been stored. */
export async function storeBase(store: JournalStore, claim: string): Promise<ClaimBase> {
  const older = (await listClaims(store)).filter((other) => claimNumberOf(other) < claimNumberOf(claim));
  const source = await findWritingClaim(store, older);
  const names = source === undefined ? [] : (await listCountedRecords(store, source)).names;
  await store.write(baseRecordName(claim), names);
  return names;
}
