/** The recorded plan of annotation `D/plan` (P4.1). */
import { isObject, parseJson } from '../core/json.js';
import { PLACEMENT_ANNOTATIONS } from './names.js';
import { MAX_NUMBER } from './token.js';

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
/** The steps that a plan takes. `…Home`: the application is on its target already. */
export type SequenceName = (typeof SEQUENCE_NAMES)[number];

/** Action of a DRPlacementControl; absent = deploy. */
export type PlacementAction = 'Failover' | 'Relocate';

/** Name of a plan's action, as it is shown: `dryRun` Failover is `Test`. */
export type PlanAction = 'Deploy' | PlacementAction;

/** Annotation `D/plan`, JSON of at most 2 KB (P4.1). The workflow's own copy wins. */
export interface RecordedPlan {
  /** Of the DRPlacementControl. */
  uid: string;
  fence: number;
  plan: number;
  generation: number;
  /** What the spec asks for. */
  action: PlanAction;
  /** The steps that it takes: a relocate whose target is home was turned. */
  sequence: SequenceName;
  home: string;
  /** Deploy: home itself. */
  target: string;
  clusters: [string, string];
  dryRun: boolean;
  /** The decisions when it began. */
  decision: { current: string | null; retained: string[] };
  before: PlanBefore;
  /** RFC 3339. */
  startedAt: string;
  /** How it ended. Absent while it runs. */
  done?: 'Completed' | 'Dropped' | 'Turned' | 'Abandoned';
}

/** What was before a plan: what a drop and a test's revert restore. */
export interface PlanBefore {
  phase: string;
  lastAction?: PlacementAction;
  lastCluster?: string;
  lastGroupSyncTime?: string;
}

const MAX_PLAN_TEXT = 2048;

/** Reads `D/plan`; undefined where it is none, is cut, or numbers are out of bounds (P4.1). */
export function parsePlan(text: string | undefined): RecordedPlan | undefined {
  if (text === undefined || text.length > MAX_PLAN_TEXT) return undefined;
  const said = parseJson(text);
  if (!isObject(said)) return undefined;
  const isNumber = (key: string): boolean => {
    const value = said[key];
    // Whoever takes it over must be able to count on.
    return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= MAX_NUMBER / 2;
  };
  const { clusters, before, decision, sequence, action, home, target } = said;
  const isWhole =
    ['uid', 'home', 'target', 'startedAt'].every((key) => typeof said[key] === 'string') &&
    ['fence', 'plan', 'generation'].every(isNumber) &&
    typeof said.dryRun === 'boolean' &&
    ['Deploy', 'Failover', 'Relocate'].includes(action as string) &&
    SEQUENCE_NAMES.includes(sequence as SequenceName) &&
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
  return isWhole ? (said as unknown as RecordedPlan) : undefined;
}

/** The plan that a DRPlacementControl has recorded, if it can be read. */
export const planOf = (
  object: { metadata: { annotations?: Record<string, string> } } | undefined,
): RecordedPlan | undefined => parsePlan(object?.metadata.annotations?.[PLACEMENT_ANNOTATIONS.plan]);
