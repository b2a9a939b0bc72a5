/** Records the effects that were applied, once per idempotency key. */
import { createHash } from 'node:crypto';
import type { JsonResponse } from './response.js';

/** One effect, shared by all requests that carried its key. */
export interface LedgerEffect {
  key: string;
  method: string;
  path: string;
  body: unknown;
  /** How many requests carried the key. */
  requests: number;
  /** How many times the effect was applied. Always 1. */
  applied: number;
  /** When the effect was applied, in RFC 3339 format. */
  time: string;
}

/** The content of the ledger. */
export interface Effects {
  /** In the order in which they were applied. */
  effects: LedgerEffect[];
  /** The keys that were received more than once. */
  duplicates: string[];
  /** The number of effects from requests without a key. Duplicates among them cannot be detected. */
  unkeyed: number;
}

/** A mutating request. */
export interface LedgerChange {
  /** Undefined if the request carried no key. */
  key: string | undefined;
  method: string;
  path: string;
  body: unknown;
}

/** Implements the `Idempotency-Key` guarantee. */
export interface Ledger {
  /** Applies a change, or replays the response to the first request that carried its key. */
  once(change: LedgerChange, apply: () => JsonResponse): JsonResponse;
  effects(): Effects;
}

export function createLedger(): Ledger {
  const entries = new Map<string, { effect: LedgerEffect; fingerprint: string; answer: JsonResponse }>();
  let unkeyed = 0;
  return {
    once({ key, method, path, body }, apply) {
      const known = key === undefined ? undefined : entries.get(key);
      const fingerprint = fingerprintOf(method, path, body);
      if (known !== undefined) {
        known.effect.requests += 1;
        if (known.fingerprint !== fingerprint) {
          return { status: 422, body: { error: `key ${key} was used for another request` } };
        }
        return { ...known.answer, headers: { 'idempotency-replayed': 'true' } };
      }
      const response = apply();
      // A rejected request had no effect, so the client may correct it and resend it with the same key.
      if (response.status >= 300) return response;
      if (key === undefined) {
        unkeyed += 1;
        return response;
      }
      const time = new Date().toISOString();
      const effect = { key, method, path, body, requests: 1, applied: 1, time };
      entries.set(key, { effect, fingerprint, answer: response });
      return response;
    },
    effects() {
      const effects = [...entries.values()].map(({ effect }) => effect);
      return {
        effects,
        duplicates: effects.filter(({ requests }) => requests > 1).map(({ key }) => key),
        unkeyed,
      };
    },
  };
}

const fingerprintOf = (method: string, path: string, body: unknown): string =>
  createHash('sha256')
    .update(JSON.stringify([method, path, body]))
    .digest('hex');
