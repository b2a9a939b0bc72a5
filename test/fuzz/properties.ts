/** Properties that hold for every scenario, valid or mutated. */
import fc from 'fast-check';
import { runAdmissionScenario } from './bridge.js';
import type { AdmissionOutcome } from './bridge.js';
import { createDice } from './dice.js';
import { generateValidScenario } from './model.js';
import type { AdmissionScenario } from './model.js';
import { mutateScenario } from './mutate.js';

/** Statistics of a fuzz run. */
export interface FuzzCounts {
  stories: number;
  /** Objects submitted to admission. Each is one case. */
  objects: number;
  accepted: number;
  refused: number;
  /** Runs that started and ended as expected. */
  runs: number;
  /** How many of those runs were reverts. */
  reverts: number;
}

/** Reasons for which a plan is admitted but not ready: it references an object that may be created later. */
const MISSING_REFERENCE = /^(WorkflowNotFound|NestedPlanNotFound|NestedPlanInvalid):/;
/** Errors from values that a mutated scenario reads from the cluster, which the in-memory cluster does not have. */
const CLUSTER_LOOKUP = /valueFrom|ValueNotFound/;

/** A mutation may remove an undo. Only the start finds that, because it depends on what the run has done. */
const MISSING_UNDO = /^refused: NoRollback /;
/** Two valid runs can have rollbacks that differ, and their revert then asks for consent (S5.65). */
const CONTESTED_UNDO = /^refused: NoRollback execution "[^"]+" has run action /;

/** Thrown when the outcome of a scenario violates a property. */
export class PropertyViolation extends Error {
  override readonly name = 'PropertyViolation';
}

function checkOutcomes(
  scenario: AdmissionScenario,
  outcomes: readonly AdmissionOutcome[],
  isValid: boolean,
): void {
  for (const { kind, name, act, refused, problem } of outcomes) {
    const what = `${kind} "${name}"`;
    const fail = (message: string): never => {
      throw new PropertyViolation(`${what} ${message}\n${JSON.stringify(scenario)}`);
    };
    const { refusal } = act ?? {};
    if (isValid && refusal !== undefined) {
      if (refused === '') fail(`must be rejected (${refusal.join(' or ')}) but was admitted`);
      if (!refusal.some((text) => refused.includes(text))) {
        fail(`must be rejected with "${refusal.join('" or "')}", but was rejected with: ${refused}`);
      }
      continue;
    }
    if (isValid && refused !== '') fail(`is allowed by the data model but was rejected: ${refused}`);
    if (problem === undefined || CONTESTED_UNDO.test(problem)) continue;
    if (isValid) fail(`is allowed by the data model but failed: ${problem}`);
    if (kind === 'DRPlan' && MISSING_REFERENCE.test(problem)) continue;
    if (kind === 'DRPlanExecution' && (CLUSTER_LOOKUP.test(problem) || MISSING_UNDO.test(problem))) continue;
    fail(`was admitted but later found to be invalid: ${problem}`);
  }
}

/** Runs a scenario and checks its outcomes. One third of the scenarios are valid, and the rest are mutated. */
export function admissionProperty(counts: FuzzCounts) {
  return fc.asyncProperty(fc.nat({ max: 2 }), fc.gen(), async (third, g) => {
    const dice = createDice(g);
    const valid = generateValidScenario(dice);
    const scenario = third === 0 ? valid : mutateScenario(dice, valid);
    const outcomes = await runAdmissionScenario(scenario);
    counts.stories += 1;
    counts.objects += outcomes.length;
    counts.refused += outcomes.filter(({ refused }) => refused !== '').length;
    counts.accepted += outcomes.filter(({ refused }) => refused === '').length;
    counts.runs += outcomes.filter(
      ({ kind, refused, problem }) => kind === 'DRPlanExecution' && refused === '' && problem === undefined,
    ).length;
    counts.reverts += outcomes.filter(
      ({ isRevert, problem }) => isRevert === true && problem === undefined,
    ).length;
    checkOutcomes(scenario, outcomes, third === 0);
  });
}

export const emptyFuzzCounts = (): FuzzCounts => ({
  stories: 0,
  objects: 0,
  accepted: 0,
  refused: 0,
  runs: 0,
  reverts: 0,
});
