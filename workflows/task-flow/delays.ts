/** Delays between consecutive calls in a slot. */
import type { FlowNotice } from './contract.js';
import { queueFlowEvent } from './state.js';
import type { FlowState, OpenCall, CallSlot } from './state.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';

/** A call that has just ended. */
export interface EndedCall {
  state: FlowState;
  slot: CallSlot;
  call: OpenCall;
  now: number;
}

/** The delay starts at `firstMs` and doubles up to `maxMs`. A change signal ends it early, but not before `minMs`. */
interface DelayPolicy {
  firstMs: number;
  maxMs: number;
  minMs?: number;
}

const every = (ms: number, minMs = 0): DelayPolicy => ({ firstMs: ms, maxMs: ms, minMs });

export const DELAY_POLICIES = {
  problem: { firstMs: 1000, maxMs: 60_000 },
  /** The first retry is almost immediate, but a call that crashes every worker must not loop rapidly. */
  lost: { firstMs: 50, maxMs: 10_000 },
  busy: every(1000, 1000),
  poll: { firstMs: 3000, maxMs: 30_000 },
  /** Only needed to detect an object that was deleted while no bridge was watching. */
  idle: every(86_400_000),
  observe: every(600_000, 2000),
  blocked: every(30_000),
} satisfies Record<string, DelayPolicy>;

/**
 * Delays the slot's next call. A new problem reason is also emitted as an Event, for CRD schemas that prune conditions.
 */
export function delayNextCall(
  { state, slot, call, now }: EndedCall,
  policy: DelayPolicy,
  why?: FlowNotice & { isTrouble: boolean },
): void {
  const before = state.rests[slot];
  const isSame = before?.why?.reason === why?.reason;
  const since = (isSame ? before?.why?.since : undefined) ?? now;
  // Calls triggered by a change signal do not increase the delay.
  const count = before === undefined || !isSame ? 0 : before.count + Number(call.startedAt >= before.until);
  state.rests[slot] = {
    until: now + Math.min(policy.maxMs, policy.firstMs * 2 ** count),
    notBefore: now + (policy.minMs ?? 0),
    wakes: call.wakes,
    count,
    why: why && { reason: why.reason, message: why.message, isTrouble: why.isTrouble, since },
  };
  if (!isSame && why?.isTrouble === true) queueFlowEvent(state, FAILURE_EVENT, why);
}
