/** How long a slot rests between two calls. */
import type { Notice } from './contract.js';
import { announce } from './state.js';
import type { FlowState, OpenCall, Slot } from './state.js';

/** A call that has just ended. */
export interface Ended {
  state: FlowState;
  slot: Slot;
  call: OpenCall;
  now: number;
}

/** The first rest doubles up to the longest. A wake ends a rest, once `minMs` have passed. */
interface Pace {
  firstMs: number;
  maxMs: number;
  minMs?: number;
}

const every = (ms: number, minMs = 0): Pace => ({ firstMs: ms, maxMs: ms, minMs });

export const PACES = {
  trouble: { firstMs: 1000, maxMs: 60_000 },
  /** The first call is repeated at once; one that kills every worker must not spin. */
  lost: { firstMs: 50, maxMs: 10_000 },
  busy: every(1000, 1000),
  look: { firstMs: 3000, maxMs: 30_000 },
  /** Only to notice an object that went while no bridge was watching. */
  idle: every(86_400_000),
  observe: every(600_000, 2000),
  blocked: every(30_000),
} satisfies Record<string, Pace>;

/** Lets the slot of a call rest. A new reason is also an Event, for schemas that prune conditions. */
export function rest(
  { state, slot, call, now }: Ended,
  pace: Pace,
  why?: Notice & { isTrouble: boolean },
): void {
  const before = state.rests[slot];
  const isSame = before?.why?.reason === why?.reason;
  const since = (isSame ? before?.why?.since : undefined) ?? now;
  // Calls that a wake has brought about say nothing about how long to wait.
  const count = before === undefined || !isSame ? 0 : before.count + Number(call.startedAt >= before.until);
  state.rests[slot] = {
    until: now + Math.min(pace.maxMs, pace.firstMs * 2 ** count),
    notBefore: now + (pace.minMs ?? 0),
    wakes: call.wakes,
    count,
    why: why && { reason: why.reason, message: why.message, isTrouble: why.isTrouble, since },
  };
  if (!isSame && why?.isTrouble === true) announce(state, 'Warning', why);
}
