/** What a plan is going to do, without values (T6.1). */
import type { Redactor } from '../core/redact.js';

/** What is done to a resource. */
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

/** A plan in figures. A replacement counts as one to add and one to destroy. */
export interface PlanFacts {
  /** By the engine's exit code alone: outputs count too. */
  hasChanges: boolean;
  add: number;
  change: number;
  destroy: number;
  /** The first 200 that change, in the order of the plan. */
  resources: PlannedResource[];
  /** How many there are. */
  resourceCount: number;
  /** Names of outputs that change. */
  outputs: string[];
  /** Addresses that differ from what the state says, as a refresh found them; the first 50. */
  drifted: string[];
  driftedCount: number;
}

/**
 * Characters of an address that are passed on: its beginning, and its end, which tells one of a `for_each` from another. An
 * apply tells of 200 hundreds of times, and the history of a workflow has an end.
 */
const HEAD = 160;
const TAIL = 95;

/** An address, cut in its middle where it is too long; the same in the rows of a plan and in what moves. */
export const shortAddress = (address: string): string =>
  address.length > HEAD + TAIL + 1 ? `${address.slice(0, HEAD)}…${address.slice(-TAIL)}` : address;

/** An address as it may leave the host. Its keys can be made of secrets; they go before the cut, which could halve one. */
export const shownAddress = (address: string, redact: Redactor): string =>
  shortAddress(address.replace(/\[.*\]/s, (keys) => redact(keys)));

/** What a plan creates of that which is in doubt. What is beyond the rows of a large plan may be among it. */
export function doubtedCreations(facts: PlanFacts, inDoubt: readonly string[]): string[] {
  const { resources, resourceCount } = facts;
  const creates = new Set(
    resources.flatMap(({ address, action }) =>
      action === 'create' || action === 'replace' ? [address] : [],
    ),
  );
  const planned = new Set(resources.map(({ address }) => address));
  const isWhole = resourceCount <= resources.length;
  return inDoubt.filter((address) => creates.has(address) || (!isWhole && !planned.has(address)));
}
