/**
 * The steps of placement plans, as far as users see them (P5 to P8). `workflows/placement/moves/steps.ts` defines what each does.
 * Workflows import this file.
 */
import { isObject, parseJson } from '../core/json.js';
import type { PlacementSequenceName, RecordedPlan } from './recorded-plan.js';

export interface PlacementStepOutline {
  /** The text for summaries such as `F5 promote west`. `{target}`, `{home}` and `{old}` stand for clusters. */
  title: string;
  /** The user may skip this step (P11.3). */
  skippable?: true;
  /** Its proof confirms the target as the primary, unless the plan is a test. */
  restoresTarget?: true;
  makesAvailable?: true;
  makesPeerReady?: true;
  /** The application already runs on the target. */
  followsPlacing?: true;
  cleansOldPrimary?: 'demote' | 'release';
  /** Where a relocation's application is on its source: still running, or stopped with writes that exist only there. */
  source?: 'running' | 'stopped';
  clearsDecision?: true;
  runsFinalSync?: true;
  /** It lasts until the user ends the test or keeps its copy. */
  holdsTest?: true;
  /** A failover retains the old decision, and then promotes its target. */
  failsOver?: 'retain' | 'promote';
  /** With VolSync, the step that `stopsReceiving` comes next. */
  placesCopy?: true;
  stopsReceiving?: true;
  /** Skipping it would start without the data that the S3 stores may hold. */
  createsPrimary?: true;
  discardsTestCopy?: true;
}

export const PLACEMENT_OUTLINE = {
  D1: { title: 'begin' },
  D2: { title: 'create on {target}', skippable: true, restoresTarget: true, createsPrimary: true },
  D3: { title: 'place on {target}', makesAvailable: true },
  D4: { title: 'set up {old}', makesPeerReady: true, followsPlacing: true },
  F2: { title: 'begin the failover to {target}' },
  F3: { title: 'check prerequisites for leaving {home}', skippable: true },
  F4: { title: 'retain the decision on {home}', failsOver: 'retain' },
  F5: { title: 'promote {target}', failsOver: 'promote' },
  F6: { title: 'restore on {target}', restoresTarget: true, makesAvailable: true },
  F7: { title: 'place on {target}', placesCopy: true },
  F8: { title: 'demote {old}', followsPlacing: true, cleansOldPrimary: 'demote' },
  F9: { title: 'release {old}', followsPlacing: true, cleansOldPrimary: 'release' },
  F10: { title: 'protect {target}', makesPeerReady: true, followsPlacing: true },
  FH: { title: 'stay on {target}' },
  R2: { title: 'prepare the final sync on {home}', source: 'running' },
  R3: { title: 'remove the decision for {home}', source: 'running', clearsDecision: true },
  R4: { title: 'run the final sync on {home}', skippable: true, source: 'stopped', runsFinalSync: true },
  R5: { title: 'demote {home}', source: 'stopped' },
  R6: { title: 'promote {target}', restoresTarget: true },
  R7: { title: 'place on {target}', makesAvailable: true, placesCopy: true },
  R8: { title: 'protect {target}', makesPeerReady: true, followsPlacing: true },
  RH: { title: 'stay on {target}' },
  S1: { title: 'stop receiving on {target}', followsPlacing: true, stopsReceiving: true },
  T1: { title: 'test on {target}', holdsTest: true },
  P1: { title: 'keep {target}' },
  V1: { title: 'demote {target}', discardsTestCopy: true },
  V2: { title: 'keep only the decision for {home}' },
  V3: { title: 'resync {target}' },
  V4: { title: 'end the test', makesPeerReady: true },
} as const satisfies Record<string, PlacementStepOutline>;

export type PlacementStepName = keyof typeof PLACEMENT_OUTLINE;

/** The properties of a step. Gates, the steps of a deletion and the end of a plan have none. */
export const outlineOf = (name = ''): Partial<PlacementStepOutline> =>
  Object.hasOwn(PLACEMENT_OUTLINE, name) ? PLACEMENT_OUTLINE[name as PlacementStepName] : {};

/** Where a request waits before its plan begins. */
export const REQUEST_GATES = { failover: 'F1', relocate: 'R1' } as const;

/**
 * The steps of each kind of plan. F1 and R1 are gates that a request passes before its plan begins: see
 * `workflows/placement/requests/requests.ts`.
 */
export const PLACEMENT_SEQUENCES = {
  deploy: ['D1', 'D2', 'D3', 'D4'],
  failover: ['F2', 'F3', 'F4', 'F5', 'F6', 'F7', 'F8', 'F9', 'F10'],
  failoverHome: ['FH', 'F6', 'F7', 'F8', 'F9', 'F10'],
  relocate: ['R2', 'R3', 'R4', 'R5', 'R6', 'R7', 'R8'],
  relocateHome: ['RH', 'R6', 'R7', 'R8'],
  test: ['F2', 'F3', 'F4', 'F5', 'F6', 'F7', 'T1'],
  promote: ['P1', 'F6', 'F7', 'F8', 'F9', 'F10'],
  revert: ['V1', 'V2', 'V3', 'V4'],
} as const satisfies Record<PlacementSequenceName, readonly PlacementStepName[]>;

/** The steps of a plan. With VolSync, S1 follows the step that places the application for good (P19.8). */
export function planStepsOf({
  sequence,
  volSync,
}: Pick<RecordedPlan, 'sequence' | 'volSync'>): readonly PlacementStepName[] {
  const steps: readonly PlacementStepName[] = PLACEMENT_SEQUENCES[sequence];
  if (volSync !== true || sequence === 'test') return steps;
  return steps.flatMap((name) => (outlineOf(name).placesCopy ? [name, 'S1'] : [name]));
}

/** The value of the `steps` annotation: when the steps of one plan started (P4.5). */
export interface RecordedSteps {
  /** The plan's number and start, as in the `plan` annotation. */
  plan: number;
  startedAt: string;
  /** In order. A step ends when the next one starts. */
  steps: { step: string; startedAt: string }[];
  endedAt?: string;
}

const MAX_RECORDED_STEPS = 20;

export const formatRecordedSteps = ({ plan, startedAt, steps, endedAt }: RecordedSteps): string =>
  JSON.stringify({
    plan,
    startedAt,
    steps: steps.slice(-MAX_RECORDED_STEPS).map((one) => ({ step: one.step, startedAt: one.startedAt })),
    endedAt,
  });

/** Parses the `steps` annotation. Returns undefined if it is missing, malformed or belongs to another plan. */
export function parseRecordedSteps(
  text: string | undefined,
  { plan, startedAt }: Pick<RecordedPlan, 'plan' | 'startedAt'>,
): RecordedSteps | undefined {
  const value = parseJson(text ?? '');
  const isValid =
    isObject(value) &&
    value.plan === plan &&
    value.startedAt === startedAt &&
    ['string', 'undefined'].includes(typeof value.endedAt) &&
    Array.isArray(value.steps) &&
    value.steps.every(
      (one) => isObject(one) && typeof one.step === 'string' && typeof one.startedAt === 'string',
    );
  return isValid ? (value as unknown as RecordedSteps) : undefined;
}
