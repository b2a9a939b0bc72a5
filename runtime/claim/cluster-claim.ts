/**
 * Two installations restored from the same etcd backup have the same cluster ID. They would share task queues and
 * workflow IDs, and each would do the other's work in the wrong cluster. To prevent this, the owner of a cluster ID
 * periodically writes a new random token, first to its own cluster and then to Temporal. An installation that finds a
 * token in Temporal that its own cluster does not know is not the owner.
 */
import { randomBytes } from 'node:crypto';

/** The tokens that an installation has written, stored in its own cluster as `place/token` entries. */
export interface ClaimTokenStore {
  /** Returns the latest entries, newest first. */
  read(): Promise<readonly string[]>;
  /** Replaces the entries that were last read. Returns false if another replica wrote first. */
  write(tokens: readonly string[]): Promise<boolean>;
}

/** The record in Temporal that holds the current token. */
export interface ClaimNote {
  /**
   * Returns the current token, or undefined if the ID was never claimed. `place` identifies the Temporal namespace that
   * responded, because the same address may now lead to a different Temporal server.
   */
  read(): Promise<{ place: string; word: string | undefined }>;
  /**
   * @param isFirst whether no token existed before
   * @returns false if another process wrote the first token
   */
  write(token: string, isFirst: boolean): Promise<boolean>;
}

/**
 * Who owns the cluster ID. `taken` means another installation, whose token has been unchanged for at least `stillMs`.
 */
export type ClaimState = { kind: 'held' } | { kind: 'taken'; stillMs: number };

/** One process's view of a claim. */
export interface ClusterClaim {
  /** Checks who owns the ID and renews the token when it is due. Rejects if ownership cannot be determined. */
  check(): Promise<ClaimState>;
}

/** Tokens remembered per place. A crash between the two writes can lose one, and a second crash another. */
export const REMEMBERED_CLAIM_TOKENS = 3;
/**
 * Number of places whose tokens are remembered. An installation that is pointed at another Temporal server and then
 * back must recognize its own token.
 */
const REMEMBERED_PLACES = 4;
/** The age at which a token is renewed. Slightly less than the check interval, so that every check renews it. */
const RENEW_MS = 15_000;
/** A token that has not been renewed for this long is considered abandoned by an installation that no longer exists. */
const TAKE_OVER_MS = 60_000;

/**
 * @param options.renews if false, the claim is only checked, as in a worker
 * @param options.now a monotonic clock in milliseconds; clocks of different machines are never compared
 */
export function createClusterClaim(options: {
  tokens: ClaimTokenStore;
  note: ClaimNote;
  renews: boolean;
  now?: () => number;
  renewMs?: number;
  takeOverMs?: number;
}): ClusterClaim {
  const { tokens, note, renews, now = () => performance.now() } = options;
  const { renewMs = RENEW_MS, takeOverMs = TAKE_OVER_MS } = options;
  let last: { entry: string | undefined; since: number } | undefined;
  // A token known to be ours stays ours, even if the cluster's storage is rolled back while the process runs.
  let ours: readonly string[] = [];

  const remember = (entry: string): void => {
    ours = pruneEntries([entry, ...ours]);
  };

  /** @param current undefined if the ID was never claimed */
  async function renew(place: string, current: string | undefined, own: readonly string[]): Promise<boolean> {
    const token = randomBytes(12).toString('base64url');
    const entry = `${place}/${token}`;
    // Always retain the current token, because it stays in Temporal until a write of a new one succeeds.
    const known = [...ours.filter((one) => one === current), ...own];
    // Write to the cluster first. A token that exists only in Temporal would appear to be another installation's.
    if (!(await tokens.write(pruneEntries([entry, ...known])))) return true;
    const isWritten = await note.write(token, current === undefined);
    if (isWritten) {
      last = { entry, since: now() };
      remember(entry);
    }
    return isWritten;
  }

  return {
    async check() {
      // The order matters: a token in Temporal was written to the cluster first.
      const { place, word: token } = await note.read();
      const own = await tokens.read();
      const entry = token === undefined ? undefined : `${place}/${token}`;
      if (last === undefined || last.entry !== entry) last = { entry, since: now() };
      const stillMs = now() - last.since;
      if (entry === undefined) {
        const isHeld = !renews || (await renew(place, undefined, own));
        return isHeld ? { kind: 'held' } : { kind: 'taken', stillMs: 0 };
      }
      if (own.includes(entry) || ours.includes(entry)) {
        remember(entry);
        if (renews && stillMs >= renewMs) await renew(place, entry, own);
        return { kind: 'held' };
      }
      // The next check detects whether another installation took over at the same time.
      if (renews && stillMs >= takeOverMs) await renew(place, entry, own);
      return { kind: 'taken', stillMs };
    },
  };
}

/** Keeps the newest few entries for each of the newest few places. The input is ordered newest first. */
function pruneEntries(tokens: readonly string[]): string[] {
  const placeOf = (entry: string): string => entry.slice(0, entry.indexOf('/'));
  const all = [...new Set(tokens)];
  const places = [...new Set(all.map(placeOf))].slice(0, REMEMBERED_PLACES);
  return places.flatMap((place) =>
    all.filter((entry) => placeOf(entry) === place).slice(0, REMEMBERED_CLAIM_TOKENS),
  );
}
