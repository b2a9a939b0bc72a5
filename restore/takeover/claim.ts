/** Claims the journal for this cluster (S10.4). */
import { randomBytes } from 'node:crypto';
import {
  claimClusterOf,
  claimNumberOf,
  findNewerClaim,
  findWritingClaim,
  formatClaim,
  listClaims,
  placeClaim,
  type ClaimRecord,
} from '../../runtime/journal/claims.js';
import { storeBase } from '../../runtime/journal/counted-records.js';
import type { JournalStore } from '../../runtime/journal/store.js';
import { pollUntil } from '../../runtime/poll.js';
import { RestoreError } from '../error.js';

interface ClaimRequest {
  cluster: string;
  record: ClaimRecord;
  /** The claims that the user was shown. A takeover that has begun since is then a rival, not a predecessor. */
  known: readonly string[];
  /** How long a rival gets to show that it has not seen the tie. Safety does not depend on it. */
  tieWaitMs?: number;
}

/** @returns the claim, and the records that count from now on */
export async function claimJournal(
  store: JournalStore,
  request: ClaimRequest,
): Promise<{ claim: string; names: string[] }> {
  const { cluster, record, known, tieWaitMs = 5_000 } = request;
  const claim = formatClaim(
    claimNumberOf(known.at(-1) ?? '') + 1,
    `${cluster}-${randomBytes(3).toString('hex')}`,
  );
  const rivals = await placeClaim(store, claim, record);
  if (rivals.length > 0) {
    const winner =
      findNewerClaim(rivals, claim) ??
      rivals.find((rival) => rival < claim) ??
      (await pollUntil(() => findWritingClaim(store, rivals), Boolean, {
        timeoutMs: tieWaitMs,
        everyMs: 200,
      }));
    if (winner !== undefined) throw otherTakeoverError(winner);
    return claimJournal(store, { ...request, known: [claim] });
  }
  return { claim, names: await storeBase(store, claim) };
}

export async function assertClaimHeld(store: JournalStore, claim: string): Promise<void> {
  const newer = findNewerClaim(await listClaims(store), claim);
  if (newer !== undefined) throw otherTakeoverError(newer);
}

const otherTakeoverError = (claim: string): RestoreError =>
  new RestoreError(
    `another takeover, for cluster ${claimClusterOf(claim)}, has claimed the journal at the same time, so this one has stopped`,
    {
      hints: [
        'agree on one site; "drover doctor" shows whether it is active, and "drover takeover" can be run again',
      ],
    },
  );
