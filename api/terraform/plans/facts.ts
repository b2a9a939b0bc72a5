/** A summary of a plan's changes, without attribute values (T6.1). */
import { canonicalJson } from '../../core/json.js';
import type { Redactor } from '../../core/redact.js';
import { sha256 } from '../../core/sha256.js';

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

/** Changes to the state alone, in the order in which they are listed. */
export const STATE_CHANGE_ACTIONS = ['forget', 'import', 'move'] as const;
export const MAX_STATE_CHANGES = 100;

export interface StateChange {
  address: string;
  action: (typeof STATE_CHANGE_ACTIONS)[number];
  /** The previous address of a moved resource. */
  from?: string;
}

/** An output whose value is not in a run's status. */
export interface WithheldOutput {
  name: string;
  reason: 'Sensitive' | 'ContainsSecret' | 'TooLarge';
}

/** The destroys without consent, and what the runner has done about them (T14.10). */
export interface UnacceptedDestroys {
  /** `Refused` and `Reported`: the stored plan contains them. */
  result: 'Refused' | 'LeftOut' | 'Reported';
  /** The first 200. */
  addresses: string[];
  count: number;
  /** Further causes and consequences, as clauses. */
  notes: string[];
}

/** Counts and addresses of a plan's changes. A replacement counts as one add and one destroy. */
export interface PlanFacts {
  /** Determined by the engine's exit code, so output changes count too. For a drift check, whether there is drift. */
  hasChanges: boolean;
  add: number;
  change: number;
  destroy: number;
  /** Up to 200 changed resources: destroys first, then replacements, updates and creations. */
  resources: PlannedResource[];
  /** The total number of changed resources. */
  resourceCount: number;
  /** These four are absent if the plan imports, moves and forgets nothing. */
  imports?: number;
  moves?: number;
  forgets?: number;
  stateChanges?: StateChange[];
  /** The names of the first 200 outputs that change. */
  outputs: string[];
  /** The number of outputs that change, if there are more. */
  outputCount?: number;
  /** The first 50 addresses that the refresh found to differ from the state. */
  drifted: string[];
  driftedCount: number;
  /** For a drift check, a keyed digest of the drifted values. The server adds it. */
  driftDigest?: string;
  /** Only for the run of a Terraform action or of its undo. */
  unaccepted?: UnacceptedDestroys | undefined;
  /** The undo of an action has limited its destroy to a part of the state. */
  isPartialDestroy?: boolean;
}

/** The change counts under their names in a run's status. */
export interface PlanCounts {
  changesAdd: number;
  changesChange: number;
  changesDestroy: number;
  changesImport?: number;
  changesMove?: number;
  changesForget?: number;
  changesOutput?: number;
}

export function countPlanChanges(facts: PlanFacts): PlanCounts {
  const { add, change, destroy, imports = 0, moves = 0, forgets = 0, outputs } = facts;
  const { outputCount = outputs.length } = facts;
  return {
    changesAdd: add,
    changesChange: change,
    changesDestroy: destroy,
    ...(imports > 0 && { changesImport: imports }),
    ...(moves > 0 && { changesMove: moves }),
    ...(forgets > 0 && { changesForget: forgets }),
    ...(outputCount > 0 && { changesOutput: outputCount }),
  };
}

/** For example `2 to create, 1 to change, 0 to destroy, 1 to import, 2 output changes`. */
export function formatPlanCounts(counts: Partial<PlanCounts>): string {
  const { changesAdd = 0, changesChange = 0, changesDestroy = 0, changesOutput } = counts;
  const ifAny = (count: number | undefined, text: string): string[] =>
    count === undefined || count === 0 ? [] : [`${count} ${text}`];
  return [
    `${changesAdd} to create, ${changesChange} to change, ${changesDestroy} to destroy`,
    ...ifAny(counts.changesImport, 'to import'),
    ...ifAny(counts.changesMove, 'to move'),
    ...ifAny(counts.changesForget, 'to forget'),
    ...ifAny(changesOutput, changesOutput === 1 ? 'output change' : 'output changes'),
  ].join(', ');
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

const MAX_NAMED = 3;
/** The length of a warning in a run's status. */
const MAX_WARNING = 1000;

export const formatAddresses = (addresses: readonly string[], count = addresses.length): string =>
  `${addresses.slice(0, MAX_NAMED).join(', ')}${count > MAX_NAMED ? ` and ${count - MAX_NAMED} more` : ''}`;

export function describeUnacceptedDestroys({ result, addresses, count, notes }: UnacceptedDestroys): string {
  const what = `${count === 1 ? '1 resource' : `${count} resources`} that the action neither created nor names (${formatAddresses(addresses, count)})`;
  const [fact, fix] = {
    Refused: [
      `nothing was applied, because the plan destroys ${what}`,
      'apply or withdraw that change first',
    ],
    LeftOut: [`the destroy of ${what} was left pending`, 'review it in a run of the workspace'],
    Reported: [`the plan destroys ${what}`, 'apply or withdraw that change before a real run'],
  }[result];
  const text = [fact, ...notes, `${fix}, or accept it`].join('; ');
  return text.length > MAX_WARNING ? `${text.slice(0, MAX_WARNING - 1)}…` : text;
}
