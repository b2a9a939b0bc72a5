/** The journal as the bridge and the workers use it: the two modes, and the check of the claims (S10.3, S10.4). */
import { setMaxListeners } from 'node:events';
import { createDirectoryKeySource } from '../encryption/key-folder.js';
import { openKeyring, parseEncryptionKeys } from '../encryption/keyring.js';
import { sleepUnlessAborted } from '../poll.js';
import { findS3Credentials } from '../s3/credentials.js';
import { createBreaker, findFailure } from './breaker.js';
import { describeTakeover, findNewerClaim, hasBase, isLateClaim, listClaims } from './claims.js';
import { isClusterBehind, type HeartbeatCounts } from './heartbeat.js';
import { HOLD_MESSAGE, isHeld, type HeldTerms, type HoldDeps } from './hold.js';
import type { JournalMode, JournalSettings } from './settings.js';
import { openJournalStore, type JournalStore } from './store.js';

/** How a run uses the journal. It is fixed at the run's start. */
export interface JournalTerms extends HeldTerms {
  mode: JournalMode;
  claim: string;
}

/**
 * - `deferred`: the bucket did not answer, and the run goes on
 * - `wait`: it did not answer, or another installation holds it, and the run must try again; with `isHeld`, because
 *   the site was off
 * - `refused`: the run requires a journal for which this component no longer waits
 */
export type JournalVerdict =
  | { kind: 'stored' }
  | { kind: 'deferred' | 'wait' | 'refused' | 'superseded'; message: string; isHeld?: true };

export interface Journal {
  readonly store: JournalStore;
  readonly mode: JournalMode;
  /** Writes an intent, if there is one, and then reads the claims. */
  beforeEffect(terms: JournalTerms, write?: () => Promise<void>): Promise<JournalVerdict>;
  afterEffect(terms: JournalTerms, write: () => Promise<void>): Promise<JournalVerdict>;
  /** Waits for at most a second, and returns undefined if the bucket has not answered. */
  readClaims(): Promise<string[] | undefined>;
  /** Waits as long as any request may take. */
  awaitClaims(): Promise<string[]>;
  /** Aborted once this process has seen a newer claim. The reason is a message. */
  whenSuperseded(claim: string): AbortSignal;
  problem(): string | undefined;
  /** Whether the run waits because the site was off. It asks nobody. */
  holds(terms: HeldTerms): boolean;
  /** @throws KeyringError if a new process, or a takeover, could not load the keys that this one keeps using */
  checkKeys?(): Promise<void>;
}

/** Every process then knows of an outage within two seconds, however many of them a run visits. */
export const CLAIM_POLL_MS = 1_000;

export const CLUSTER_IS_BEHIND = 'the journal is newer than this cluster';

/** Reads how many heartbeats the cluster has counted. */
type HeartbeatReader = () => Promise<HeartbeatCounts>;

export async function openJournal(
  settings: JournalSettings,
  {
    signal,
    log,
    readHeartbeats,
    watchUptime,
  }: {
    signal: AbortSignal;
    log: { error(fields: object, message: string): void };
    readHeartbeats?: HeartbeatReader;
    watchUptime?: () => HoldDeps['uptime'];
  },
): Promise<Journal | undefined> {
  const { 'journal-url': url, 'journal-keys': folder, 'journal-credentials': directory } = settings;
  if (url === undefined || folder === undefined) return undefined;
  const source = createDirectoryKeySource(folder);
  const store = await openJournalStore(url, settings, {
    keys: await openKeyring({
      source,
      onFault: (err) =>
        log.error({ err }, 'cannot reload the journal keys; continuing with the previous keys'),
    }),
    findCredentials: (address) => findS3Credentials(address, { directory, flag: '--journal-credentials' }),
  });
  signal.addEventListener('abort', () => store.close(), { once: true });
  const hold = watchUptime && { scope: settings['journal-hold'], uptime: watchUptime() };
  return {
    ...createJournal(store, settings['journal-mode'], signal, { readHeartbeats, hold }),
    checkKeys: async () => void parseEncryptionKeys(await source()),
  };
}

/** @param site.readHeartbeats for a worker, which may get a task of a restored Temporal before any bridge has started */
export function createJournal(
  store: JournalStore,
  mode: JournalMode,
  signal: AbortSignal,
  {
    readHeartbeats,
    hold,
  }: { readHeartbeats?: HeartbeatReader | undefined; hold?: HoldDeps | undefined } = {},
): Journal {
  const silence = `the journal at ${store.url} does not answer`;
  const reads = createBreaker({ silence, signal });
  const writes = createBreaker({ silence, signal, upstream: reads });
  const { refresh, whenSuperseded, supersede } = trackClaims(store, hold?.uptime);
  const compareWithCluster = createClusterComparison(store, readHeartbeats, supersede);
  const assertBegun = oncePerClaim((claim) => assertLateClaimHasBase(store, claim));
  const holds = (terms: HeldTerms): boolean => hold !== undefined && isHeld(hold, terms);

  function decide(terms: JournalTerms, message: string | undefined): JournalVerdict {
    const fence = whenSuperseded(terms.claim);
    if (fence.aborted) return { kind: 'superseded', message: String(fence.reason) };
    if (message === undefined) return { kind: 'stored' };
    return terms.mode === 'Required' && mode === 'Required'
      ? { kind: 'wait', message }
      : decideWithoutJournal(terms, message);
  }

  async function write(
    terms: JournalTerms,
    call: (() => Promise<void>) | undefined,
  ): Promise<string | undefined> {
    const fence = whenSuperseded(terms.claim);
    if (call === undefined || fence.aborted) return undefined;
    const send = async (): Promise<void> => {
      await assertBegun(terms.claim);
      await compareWithCluster(terms.claim);
      if (!fence.aborted) await call();
    };
    return terms.mode === 'Required' ? (reads.problem() ?? findFailure(send)) : writes.run(send);
  }

  async function checkClaim(terms: JournalTerms, unwritten: string | undefined): Promise<JournalVerdict> {
    let claims: string[] = [];
    const read = async (): Promise<void> => {
      // A BestEffort run goes on if its cluster cannot be read, and must still see a takeover.
      claims = await refresh();
      await compareWithCluster(terms.claim);
    };
    const unread = await (terms.mode === 'Required' ? (unwritten ?? findFailure(read)) : reads.run(read));
    if (unread !== undefined) return holdIfDue(terms, decide(terms, unwritten ?? unread));
    if (claims.includes(terms.claim)) return decide(terms, unwritten);
    if (isLateClaim(terms.claim)) return decide(terms, describeLateClaim(store));
    const message = describeMissingClaim(store, terms.claim);
    // The other site may have become active with a new bucket.
    return claims.length > 0 ? { kind: 'wait', message } : decide(terms, message);
  }

  function holdIfDue(terms: JournalTerms, verdict: JournalVerdict): JournalVerdict {
    return (verdict.kind === 'deferred' || verdict.kind === 'wait') && holds(terms)
      ? { kind: 'wait', message: `${verdict.message}; ${HOLD_MESSAGE}`, isHeld: true }
      : verdict;
  }

  return {
    store,
    mode,
    holds,
    whenSuperseded,
    awaitClaims: refresh,
    problem: () => writes.problem(),
    beforeEffect: async (terms, call) => checkClaim(terms, await write(terms, call)),
    afterEffect: async (terms, call) => decide(terms, await write(terms, call)),
    async readClaims() {
      let claims = undefined as string[] | undefined;
      await reads.run(async () => void (claims = await refresh()));
      for (const newest of claims?.slice(-1) ?? []) void findFailure(() => compareWithCluster(newest));
      return claims;
    },
  };
}

/** Compares once for each claim, so that actions do not depend on the API server. Later, the bridge notices. */
function createClusterComparison(
  store: JournalStore,
  readHeartbeats: HeartbeatReader | undefined,
  supersede: (claim: string, why: string) => void,
): (claim: string) => Promise<void> {
  if (readHeartbeats === undefined) return () => Promise.resolve();
  return oncePerClaim(async (claim) => {
    if (await isClusterBehind(store, claim, readHeartbeats)) supersede(claim, CLUSTER_IS_BEHIND);
  });
}

/** A check that has failed is repeated by the next caller. */
function oncePerClaim(check: (claim: string) => Promise<void>): (claim: string) => Promise<void> {
  const results = new Map<string, Promise<void>>();
  return (claim) => {
    const result =
      results.get(claim) ??
      check(claim).catch((error: unknown) => {
        results.delete(claim);
        throw error;
      });
    results.set(claim, result);
    return result;
  };
}

/** A late claim that loses must have no records, or the next takeover would take it for the winner. */
async function assertLateClaimHasBase(store: JournalStore, claim: string): Promise<void> {
  if (isLateClaim(claim) && !(await hasBase(store, claim))) throw new Error(describeLateClaim(store));
}

const describeLateClaim = ({ url }: JournalStore): string =>
  `this site took over without the journal, and has not claimed ${url} yet`;

export const decideWithoutJournal = ({ mode }: JournalTerms, message: string): JournalVerdict =>
  mode === 'Required'
    ? {
        kind: 'refused',
        message: `${message}, and the run was started with --journal-mode Required; use "drover continue" to go on with the current settings`,
      }
    : { kind: 'deferred', message };

export const describeMissingClaim = ({ url }: JournalStore, claim: string): string =>
  `the journal at ${url} lacks this installation's claim ${claim}; check --journal-url of the bridge and all workers`;

function trackClaims(
  store: JournalStore,
  uptime: HoldDeps['uptime'] | undefined,
): {
  refresh: () => Promise<string[]>;
  whenSuperseded: (claim: string) => AbortSignal;
  supersede: (claim: string, why: string) => void;
} {
  const fences = new Map<string, AbortController>();
  let known: string[] = [];
  function whenSuperseded(claim: string): AbortSignal {
    const fence = fences.get(claim) ?? new AbortController();
    fences.set(claim, fence);
    setMaxListeners(0, fence.signal);
    // A bucket without this claim is another installation's, whatever its numbers are.
    const newer = known.includes(claim) || isLateClaim(claim) ? findNewerClaim(known, claim) : undefined;
    if (newer !== undefined) fence.abort(describeTakeover(newer));
    return fence.signal;
  }
  return {
    whenSuperseded,
    supersede(claim, why) {
      whenSuperseded(claim);
      fences.get(claim)?.abort(why);
    },
    async refresh() {
      const claims = await listClaims(store);
      known = [...new Set([...known, ...claims])].sort();
      for (const claim of fences.keys()) whenSuperseded(claim);
      uptime?.noteClaims((claim) => claim === undefined || findNewerClaim(claims, claim) === undefined);
      return claims;
    },
  };
}

export async function pollClaims(journal: Journal, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await journal.readClaims();
    await sleepUnlessAborted(CLAIM_POLL_MS, signal);
  }
}
