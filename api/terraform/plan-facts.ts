/** A summary of a plan's changes, without attribute values (T6.1). */
import { canonicalJson } from '../core/json.js';
import type { Redactor } from '../core/redact.js';
import { sha256 } from '../core/sha256.js';

export type ResourceAction = 'create' | 'update' | 'delete' | 'replace';

/** A resource that a plan changes. */
export interface PlannedResource {
  address: string;
  type: string;
  name: string;
  /** Absent in the root module. */
  module?: string;
  action: ResourceAction;
}

/** Counts and addresses of a plan's changes. A replacement counts as one add and one destroy. */
export interface PlanFacts {
  /** Determined by the engine's exit code, so output changes count too. For a drift check, whether there is drift. */
  hasChanges: boolean;
  add: number;
  change: number;
  destroy: number;
  /** The first 200 changed resources, in plan order. */
  resources: PlannedResource[];
  /** The total number of changed resources. */
  resourceCount: number;
  /** Names of outputs that change. */
  outputs: string[];
  /** The first 50 addresses that the refresh found to differ from the state. */
  drifted: string[];
  driftedCount: number;
  /** For a drift check, a keyed digest of the drifted values. The server adds it. */
  driftDigest?: string;
}

/** The digest that distinguishes one drift from another (T13.3). An older runner reports addresses but no values. */
export const digestOfDrift = ({ driftDigest, drifted, driftedCount, outputs }: PlanFacts): string =>
  driftDigest ??
  sha256(canonicalJson({ drifted: drifted.toSorted(), driftedCount, outputs: outputs.toSorted() }));

/**
 * How many characters are kept from the start and from the end of an address. The end distinguishes `for_each`
 * instances. An apply reports up to 200 addresses hundreds of times, and workflow history is limited.
 */
const HEAD = 160;
const TAIL = 95;

/** Shortens a long address in the middle. Plan rows and resource moves use the same form. */
export const shortenAddress = (address: string): string =>
  address.length > HEAD + TAIL + 1 ? `${address.slice(0, HEAD)}…${address.slice(-TAIL)}` : address;

/**
 * Makes an address safe to leave the host. Instance keys can contain secrets, so they are redacted before the address
 * is shortened, which could split a secret.
 */
export const redactAddress = (address: string, redact: Redactor): string =>
  shortenAddress(address.replace(/\[.*\]/s, (keys) => redact(keys)));

/**
 * Returns the in-doubt addresses that a plan creates. If the plan's resource list is truncated, unlisted addresses are
 * included too.
 */
export function findInDoubtCreations(facts: PlanFacts, inDoubt: readonly string[]): string[] {
  const { resources, resourceCount } = facts;
  const creates = new Set(
    resources.flatMap(({ address, action }) =>
      action === 'create' || action === 'replace' ? [address] : [],
    ),
  );
  const planned = new Set(resources.map(({ address }) => address));
  const isComplete = resourceCount <= resources.length;
  return inDoubt.filter((address) => creates.has(address) || (!isComplete && !planned.has(address)));
}
