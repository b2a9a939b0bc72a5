/**
 * The steps of placement plans, as far as users see them (P5 to P8). `workflows/placement/steps.ts` defines what each does.
 * Workflows import this file.
 */
import { isObject, parseJson } from '../core/json.js';
import type { PlacementSequenceName, RecordedPlan } from './recorded-plan.js';

export interface PlacementStepOutline {
  /**
   * The text for summaries such as `F5 promote west`. `{target}`, `{home}` and `{old}` stand for clusters. Stored in
   * carried state: see `workflows/placement/upgrade-messages.ts`.
   */
  title: string;
  /** The user may skip this step (P11.3). */
  skippable?: true;
}

export const PLACEMENT_OUTLINE = {
  D1: { title: 'begin' },
  D2: { title: 'create on {target}', skippable: true },
  D3: { title: 'place on {target}' },
  D4: { title: 'set up {old}' },
  F2: { title: 'begin the failover to {target}' },
  F3: { title: 'check prerequisites for leaving {home}', skippable: true },
  F4: { title: 'retain the decision on {home}' },
  F5: { title: 'promote {target}' },
  F6: { title: 'restore on {target}' },
  F7: { title: 'place on {target}' },
  F8: { title: 'demote {old}' },
  F9: { title: 'release {old}' },
  F10: { title: 'protect {target}' },
  FH: { title: 'stay on {target}' },
  R2: { title: 'prepare the final sync on {home}' },
  R3: { title: 'remove the decision for {home}' },
  R4: { title: 'run the final sync on {home}', skippable: true },
  R5: { title: 'demote {home}' },
  R6: { title: 'promote {target}' },
  R7: { title: 'place on {target}' },
  R8: { title: 'protect {target}' },
  RH: { title: 'stay on {target}' },
  S1: { title: 'stop receiving on {target}' },
  T1: { title: 'test on {target}' },
  P1: { title: 'keep {target}' },
  V1: { title: 'demote {target}' },
  V2: { title: 'keep only the decision for {home}' },
  V3: { title: 'resync {target}' },
  V4: { title: 'end the test' },
} as const satisfies Record<string, PlacementStepOutline>;

export type PlacementStepName = keyof typeof PLACEMENT_OUTLINE;

/**
 * The steps of each kind of plan. F1 and R1 are gates that a request passes before its plan begins: see
 * `workflows/placement/requests.ts`.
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
  return steps.flatMap((name) => (name === 'F7' || name === 'R7' ? [name, 'S1'] : [name]));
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
