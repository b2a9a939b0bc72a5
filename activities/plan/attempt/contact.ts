/** Tracks whether the other side answers the calls of one attempt. */
import { SILENCE_MS } from '../../../api/plan/outage.js';
import type { Unreachable } from '../../../api/plan/types.js';

export type Peer = Omit<Unreachable, 'since' | 'cause'>;

export type CallEnd =
  | { kind: 'answered' }
  /** `since` is set if the silence began before the failure showed it, as with a watch. */
  | { kind: 'failed'; cause: string; since?: number }
  /** The result may have come from a cache. */
  | { kind: 'cached' }
  /** The caller stopped waiting. */
  | { kind: 'abandoned' };

/** Records the start of a call, and returns the function that records its end. */
export type BeginCall = (peer: Peer) => (end: CallEnd) => void;

/** A period in which calls were made and none was answered. Times are Unix milliseconds. */
export interface Silence {
  peer: Peer;
  since: number;
  /** Absent while no call has failed. `at` is the time of the first failure. */
  failure?: { cause: string; at: number };
}

export interface Contact {
  begin: BeginCall;
  silence: () => Silence | undefined;
  /** The silence, if it is more than the usual wait for a response. */
  outage: () => Silence | undefined;
  /** The peer that answered last. */
  answeredBy: () => Peer | undefined;
}

export const NO_RESPONSE = 'no response';
/** The last read of a Wait gives up after two seconds. */
const ABANDONED_AFTER_MS = 1_900;

/**
 * @param options.timeoutMs the attempt's timeout. A call that used up most of it has failed, however short it is.
 * @param options.onCall called when a call starts or ends
 */
export function createContact({ timeoutMs, onCall }: { timeoutMs: number; onCall: () => void }): Contact {
  let silence: Silence | undefined;
  let open = 0;
  let answer: { at: number; peer: Peer } | undefined;

  function fail(peer: Peer, cause: string, since: number): void {
    silence = {
      peer,
      since: Math.max(answer?.at ?? 0, Math.min(since, silence?.since ?? since)),
      failure: { cause, at: silence?.failure?.at ?? Date.now() },
    };
  }

  function finish(peer: Peer, end: CallEnd): void {
    const now = Date.now();
    if (end.kind === 'answered') {
      answer = { at: now, peer };
      silence = open === 0 ? undefined : { peer, since: now };
    } else if (end.kind === 'failed') {
      fail(peer, end.cause, end.since ?? now);
    } else if (silence !== undefined && silence.failure === undefined) {
      const isLate =
        end.kind === 'abandoned' && now - silence.since >= Math.min(ABANDONED_AFTER_MS, timeoutMs / 2);
      if (isLate) fail(peer, NO_RESPONSE, now);
      else if (open === 0) silence = undefined;
    }
  }

  return {
    begin(peer) {
      open += 1;
      silence ??= { peer, since: Date.now() };
      onCall();
      return (end) => {
        open -= 1;
        finish(peer, end);
        onCall();
      };
    },
    silence: () => silence,
    outage: () =>
      silence?.failure !== undefined || Date.now() - (silence?.since ?? Infinity) >= SILENCE_MS
        ? silence
        : undefined,
    answeredBy: () => answer?.peer,
  };
}
