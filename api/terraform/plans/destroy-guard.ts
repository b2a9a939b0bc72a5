/** Decides which destroys in the plan of a Terraform action, or of its undo, have no consent (T14.10). Pure. */
import type { ResourceAction } from './facts.js';

/** What a DR plan knows about a run's destroys. The addresses are in the form that status shows. */
export interface DestroyConsent {
  /** The addresses in `accept`. */
  accepted: string[];
  /** For an undo: what the action has created. */
  created?: string[] | undefined;
  /** Set if `created` lacks some. `count` is their total, as long as `run` (a UID) is the workspace's last apply. */
  unlisted?: { count?: number | undefined; run?: string | undefined } | undefined;
}

/** The runner's instructions. */
export interface DestroyGuard extends DestroyConsent {
  /** `Approve`: a user decides on the plan. `Report`: the plan is never applied. */
  onUnaccepted: 'Refuse' | 'LeaveOut' | 'Approve' | 'Report';
  /** The workspace's `maxAutoDestroy`, which consents to a plan within it. */
  limit?: number | undefined;
  /** The IDs of the variables that the action sets or ends. */
  variables: string[];
  /** The number of sets of earlier values of those, in the `variables` artifact. */
  earlierSets: number;
  /** The same execution has changed outputs that the workspace reads, and their earlier values are not kept. */
  hasNewRemoteData?: boolean | undefined;
}

/** A resource instance in a plan. */
export interface PlannedChange {
  /** As the engine takes it in `-target`. */
  address: string;
  /** Redacted and shortened. */
  shown: string;
  previousAddress?: string | undefined;
  /** Undefined if the instance stays as it is. */
  action: ResourceAction | undefined;
  /** The engine's `action_reason`. */
  reason?: string | undefined;
  /** It stands for a command and has no content, and its trigger is unknown until the apply, as `timestamp()` is. */
  isRepeatedCommand?: boolean;
  /** Equal for equal changes. */
  digest: string;
}

export interface PlannedChanges {
  resources: PlannedChange[];
  /** The data sources of the root module. */
  dataSources: string[];
  /** The digest of each output that changes. */
  outputs: Map<string, string>;
}

/** No input has an influence on these. */
const REMOVED_FROM_CONFIGURATION: ReadonlySet<unknown> = new Set([
  'delete_because_no_resource_config',
  'delete_because_no_move_target',
]);

export const isDestroyed = ({ action }: PlannedChange): boolean =>
  action === 'delete' || action === 'replace';

/** A target covers the instances of a resource, and everything in a module. */
export const isUnderTarget = (address: string, targets: readonly string[]): boolean =>
  targets.some((target) => ['.', '['].some((next) => `${address}.`.startsWith(target + next)));

export const isCreatedOrAccepted = (shown: string, { accepted, created = [] }: DestroyConsent): boolean =>
  accepted.includes(shown) || created.includes(shown);

/** Lists the destroys that need to be compared with a plan without the action. */
export function listUnnamedDestroys(
  { resources }: PlannedChanges,
  guard: DestroyGuard,
  targets: readonly string[],
): PlannedChange[] {
  const destroyed = resources.filter(isDestroyed);
  if (destroyed.length <= (guard.limit ?? 0)) return [];
  return destroyed.filter(
    ({ address, shown, reason, isRepeatedCommand }) =>
      !isCreatedOrAccepted(shown, guard) &&
      !isUnderTarget(address, targets) &&
      // Its creation has failed, or a user has marked it. The next attempt must be able to replace it.
      reason !== 'replace_because_tainted' &&
      isRepeatedCommand !== true &&
      (guard.hasNewRemoteData !== true || REMOVED_FROM_CONFIGURATION.has(reason)),
  );
}

export const mayDependOnVariables = ({ reason }: PlannedChange): boolean =>
  !REMOVED_FROM_CONFIGURATION.has(reason);

/** Keeps the destroys that are also pending with earlier values of the action's variables. */
export function listAlsoPending(
  destroys: readonly PlannedChange[],
  earlier: PlannedChanges,
): PlannedChange[] {
  const pending = new Map(
    earlier.resources.filter(isDestroyed).map(({ address, action }) => [address, action]),
  );
  return destroys.filter(({ address, action }) =>
    action === 'delete' ? pending.get(address) === 'delete' : pending.has(address),
  );
}

/**
 * Lists the changes that the action causes. Without a plan to compare with, these are taken to be the creations.
 *
 * @param earlier the plans with earlier values of its variables
 */
export function listOwnChanges(plan: PlannedChanges, earlier: readonly PlannedChanges[]): PlannedChange[] {
  if (earlier.length === 0) return plan.resources.filter(({ action }) => action === 'create');
  const digests = earlier.map(({ resources }) => new Set(resources.map(({ digest }) => digest)));
  return plan.resources.filter(
    ({ action, digest }) => action !== undefined && digests.some((known) => !known.has(digest)),
  );
}

/** Later steps read the outputs, so a plan must not drop one that the action changes. */
export const listLostOutputs = (
  { whole, part }: { whole: PlannedChanges; part: PlannedChanges },
  earlier: readonly PlannedChanges[],
): string[] =>
  [...whole.outputs]
    .filter(([name, digest]) => earlier.some(({ outputs }) => outputs.get(name) !== digest))
    .map(([name]) => name)
    .filter((name) => !part.outputs.has(name));
