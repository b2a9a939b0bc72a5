/**
 * A claim makes one installation the journal's writer (S10.4). Its name is `NUMBER-CLUSTER[-TOKEN[-late]]`, and is also the
 * folder of that installation's records. Of the claims with one number, at most one goes on, and gets a base.
 */
import { RECORD_CATEGORIES } from './names.js';
import { FULL_LIST_TIMEOUT_MS, type JournalStore } from './store.js';

export interface ClaimRecord {
  /** The same in all claims of one journal. */
  journal: string;
}

/** The names of the earlier claims' records that count. */
export type ClaimBase = string[];

const FOLDER = 'claims/';
const DIGITS = 6;
const CLAIM = /^\d{6}-[a-z0-9-]+$/;

export const formatClaim = (number: number, owner: string): string =>
  `${String(number).padStart(DIGITS, '0')}-${owner}`;
export const claimNumberOf = (claim: string): number => Number(claim.slice(0, DIGITS));
export const claimClusterOf = (claim: string): string => claim.split('-')[1] ?? '';

export const claimRecordName = (claim: string): string => FOLDER + claim;
export const baseRecordName = (claim: string): string => `${claim}/base`;
/** Exists once the claim's own records are a whole copy, so that its base no longer counts. */
export const completeRecordName = (claim: string): string => `${claim}/complete`;

/** Oldest first. */
export const listClaims = async (store: JournalStore): Promise<string[]> =>
  (await store.list(FOLDER))
    .map((name) => name.slice(FOLDER.length))
    .filter((claim) => CLAIM.test(claim))
    .sort();

/** Lists a claim's folder, except for its heartbeats, whose deleted keys can take minutes to pass. */
export async function listClaimRecords(store: JournalStore, claim: string): Promise<string[]> {
  const listAll = async (prefixes: string[]): Promise<string[]> =>
    (await Promise.all(prefixes.map((prefix) => store.list(prefix, FULL_LIST_TIMEOUT_MS)))).flat();
  // `complete` is about the records that were written before it.
  const first = await listAll([baseRecordName(claim), completeRecordName(claim)]);
  const categories = RECORD_CATEGORIES.filter((category) => category !== 'heartbeat');
  return [...first, ...(await listAll(categories.map((category) => `${claim}/${category}/`)))];
}

const LATE = '-late';

/** A site that takes over without the journal uses its claim before it can store it (S10.13). */
export const asLateClaim = (claim: string): string => claim + LATE;
export const isLateClaim = (claim: string): boolean => claim.endsWith(LATE);

/** What remains of this cluster's ordinary takeover, if the bucket failed in the middle of it. */
export const isAbandonedFor = (late: string, claim: string): boolean =>
  isLateClaim(late) &&
  claimNumberOf(claim) === claimNumberOf(late) &&
  claimClusterOf(claim) === claimClusterOf(late);

/** A late claim that is not stored yet has also lost to another cluster's claim of its own number. */
export function findNewerClaim(claims: readonly string[], own: string): string | undefined {
  const least = claimNumberOf(own) + Number(!isLateClaim(own) || claims.includes(own));
  return claims.findLast((claim) => claimNumberOf(claim) >= least && !isAbandonedFor(own, claim));
}

export const hasBase = async (store: JournalStore, claim: string): Promise<boolean> =>
  (await store.list(baseRecordName(claim))).length > 0;

/** Writes a claim, and then returns its rivals. Of two rivals, at least one sees the other. */
export async function placeClaim(store: JournalStore, claim: string, record: ClaimRecord): Promise<string[]> {
  await store.write(claimRecordName(claim), record);
  const claims = await listClaims(store);
  if (!claims.includes(claim))
    throw new Error(
      `${store.url} does not list the claim that was just written; the journal needs a store whose lists show a write at once`,
    );
  return claims.filter((other) => other !== claim && claimNumberOf(other) >= claimNumberOf(claim));
}

/** The newest claim that went on. One that lost a tie, or whose takeover crashed early, has no records. */
export async function findWritingClaim(
  store: JournalStore,
  claims: readonly string[],
): Promise<string | undefined> {
  for (const claim of claims.toReversed()) {
    if (await hasBase(store, claim)) return claim;
    // Its base has been deleted, which must not make an older copy pass for the current one.
    if ((await store.list(`${claim}/`)).length > 0) return claim;
  }
  return undefined;
}

export const describeTakeover = (claim: string): string =>
  `cluster ${claimClusterOf(claim)} has taken over with claim ${claimNumberOf(claim)}`;

/**
 * Finds the claim to take over from.
 *
 * @param expected the ID of the journal that this site follows
 */
export async function identifyJournal(
  store: JournalStore,
  claims: readonly string[],
  expected: string | undefined,
): Promise<{ claim: string; record: ClaimRecord }> {
  const claim = await findWritingClaim(store, claims);
  const record = claim === undefined ? undefined : await store.read<ClaimRecord>(claimRecordName(claim));
  if (claim === undefined || record === undefined)
    throw new Error(
      `there is no journal at ${store.url}; use the --journal-url of the active site, including its prefix`,
    );
  if (expected !== undefined && expected !== record.journal)
    throw new Error(
      `the journal at ${store.url} belongs to another installation: cluster ${record.journal} began it, but this site follows that of cluster ${expected}; correct the URL or, to follow this one, delete the ConfigMap drover-journal`,
    );
  return { claim, record };
}
