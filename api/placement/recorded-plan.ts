/** The plan that the workflow records in the `plan` annotation (P4.1). */
import { isObject, parseJson } from '../core/json.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import { MAX_TOKEN_NUMBER } from './token.js';
import type { CopyOrigin, PeerCopy } from './peer-copy.js';

const SEQUENCE_NAMES = [
  'deploy',
  'failover',
  'failoverHome',
  'relocate',
  'relocateHome',
  'test',
  'promote',
  'revert',
] as const;
/** Identifies a plan's sequence of steps. The `…Home` variants apply when the target is already the primary cluster. */
export type PlacementSequenceName = (typeof SEQUENCE_NAMES)[number];

/** The action of a DRPlacementControl. No action means deploy. */
export type PlacementAction = 'Failover' | 'Relocate';

/** The action of a plan. A Failover with `dryRun` is displayed as `Test`. */
export type PlacementPlanAction = 'Deploy' | PlacementAction;

/** The value of the `plan` annotation: JSON of at most 2 KB (P4.1). The workflow's own copy takes precedence. */
export interface RecordedPlan {
  /** UID of the DRPlacementControl. */
  uid: string;
  fence: number;
  plan: number;
  generation: number;
  /** The action that the spec requests. */
  action: PlacementPlanAction;
  /** The steps to run. A relocation whose target is the primary cluster was reversed midway. */
  sequence: PlacementSequenceName;
  home: string;
  /** For a deploy, the same as `home`, the primary cluster. */
  target: string;
  clusters: [string, string];
  dryRun: boolean;
  /** The application has VolSync claims, so the plan includes step S1 (P19.8). */
  volSync?: true;
  /** The Placement's decisions when the plan started. */
  decision: { current: string | null; retained: string[] };
  before: PlanBefore;
  /** What a move found when it began, unless the copy was current (P29.3). */
  copy?: PeerCopy;
  /** Whether a user has accepted what that copy lacks. Absent if it lacks nothing, and in the plans of 0.4.0. */
  loss?: 'Pending' | 'Accepted' | undefined;
  /** The moves that were begun or withdrawn before, as `Failover/west`, and the latest request time that was used (P9.6). */
  used?: { moves: string[]; requestedAt?: string | undefined };
  /** In `failoverHome`: the peer was a secondary already, so its copy stays (P29.7). */
  keepsCopy?: true | undefined;
  /** In `revert`, `failoverHome` and a failover from a stopped source: when the peer was seen to be demoted, which restarts a copy that may have been syncing. */
  demotedAt?: string | undefined;
  /** RFC 3339. */
  startedAt: string;
  /** How the plan ended; unset while it is running. `Turned` means reversed midway. */
  done?: 'Completed' | 'Dropped' | 'Turned' | 'Abandoned';
}

/** The state before a plan, which is restored if the plan is dropped or a test is reverted. */
export interface PlanBefore {
  phase: string;
  lastAction?: PlacementAction;
  lastCluster?: string;
  lastGroupSyncTime?: string;
  /** The primary's VolumeReplicationGroup. */
  vrgUid?: string;
  copyOrigin?: CopyOrigin;
}

const MAX_PLAN_TEXT = 2048;

/** Parses the `plan` annotation. Returns undefined if it is missing, truncated or has numbers out of range (P4.1). */
export function parseRecordedPlan(text: string | undefined): RecordedPlan | undefined {
  if (text === undefined || text.length > MAX_PLAN_TEXT) return undefined;
  const parsed = parseJson(text);
  if (!isObject(parsed)) return undefined;
  const isNumber = (key: string): boolean => {
    const value = parsed[key];
    // Leave room for the workflow that takes over to keep incrementing.
    return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_TOKEN_NUMBER / 2;
  };
  const { clusters, before, decision, sequence, action, home, target } = parsed;
  const isValid =
    ['uid', 'home', 'target', 'startedAt'].every((key) => typeof parsed[key] === 'string') &&
    ['fence', 'plan', 'generation'].every(isNumber) &&
    typeof parsed.dryRun === 'boolean' &&
    ['Deploy', 'Failover', 'Relocate'].includes(action as string) &&
    SEQUENCE_NAMES.includes(sequence as PlacementSequenceName) &&
    Array.isArray(clusters) &&
    clusters.length === 2 &&
    clusters.every((each) => typeof each === 'string' && each !== '') &&
    clusters.includes(home) &&
    clusters.includes(target) &&
    isObject(before) &&
    typeof before.phase === 'string' &&
    isObject(decision) &&
    Array.isArray(decision.retained) &&
    decision.retained.every((each) => clusters.includes(each)) &&
    (decision.current === null || clusters.includes(decision.current));
  return isValid ? (parsed as unknown as RecordedPlan) : undefined;
}

/** Returns the plan recorded on a DRPlacementControl, if it is valid. */
export const recordedPlanOf = (
  object: { metadata: { annotations?: Record<string, string> } } | undefined,
): RecordedPlan | undefined => parseRecordedPlan(object?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.plan]);

/** A test also goes on while its end waits for the primary cluster, so the spec does not show this (P8.3). */
export const isRunningTest = (plan: RecordedPlan | undefined): boolean =>
  plan?.sequence === 'test' && plan.done === undefined;
