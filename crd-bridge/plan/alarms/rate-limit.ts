import { LRUCache } from 'lru-cache';

/** Bounds the memory. A sender that is forgotten starts with a full allowance. */
const MAX_SENDERS = 1024;

/**
 * Creates a token bucket for each sender, so that a flood from one address does not keep out another's alarms.
 *
 * @returns a function that counts a request, and returns whether it is within the limit
 */
export function createRateLimit(perSecond: number, now: () => number): (sender: string) => boolean {
  const buckets = new LRUCache<string, { tokens: number; at: number }>({ max: MAX_SENDERS });
  return (sender) => {
    const at = now();
    const last = buckets.get(sender) ?? { tokens: perSecond, at };
    const tokens = Math.min(perSecond, last.tokens + (Math.max(at - last.at, 0) * perSecond) / 1000);
    buckets.set(sender, { tokens: tokens >= 1 ? tokens - 1 : tokens, at });
    return tokens >= 1;
  };
}
