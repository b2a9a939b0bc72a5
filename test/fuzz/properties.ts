/** Properties that hold for every scenario, valid or mutated. */
import fc from 'fast-check';
import { tell } from './bridge.js';
import type { Told } from './bridge.js';
import { diceOf } from './dice.js';
import { legalStory } from './model.js';
import type { Story } from './model.js';
import { spoil } from './spoil.js';

/** Statistics of a fuzz run. */
export interface Counts {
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
const MAY_STILL_COME = /^(WorkflowNotFound|NestedPlanNotFound|NestedPlanInvalid):/;
/** Errors from values that a mutated scenario reads from the cluster, which the in-memory cluster does not have. */
const ASKS_THE_CLUSTER = /valueFrom|ValueNotFound/;

/** Thrown when the outcome of a scenario violates a property. */
export class Contradiction extends Error {
  override readonly name = 'PropertyViolation';
}

function judge(story: Story, told: readonly Told[], isLegal: boolean): void {
  for (const { kind, name, act, refused, wrong } of told) {
    const what = `${kind} "${name}"`;
    const fail = (message: string): never => {
      throw new Contradiction(`${what} ${message}\n${JSON.stringify(story)}`);
    };
    const { refusal } = act ?? {};
    if (isLegal && refusal !== undefined) {
      if (refused === '') fail(`must be rejected (${refusal.join(' or ')}) but was admitted`);
      if (!refusal.some((text) => refused.includes(text))) {
        fail(`must be rejected with "${refusal.join('" or "')}", but was rejected with: ${refused}`);
      }
      continue;
    }
    if (isLegal && refused !== '') fail(`is allowed by the data model but was rejected: ${refused}`);
    if (wrong === undefined) continue;
    if (isLegal) fail(`is allowed by the data model but failed: ${wrong}`);
    if (kind === 'DRPlan' && MAY_STILL_COME.test(wrong)) continue;
    if (kind === 'DRPlanExecution' && ASKS_THE_CLUSTER.test(wrong)) continue;
    fail(`was admitted but later found to be invalid: ${wrong}`);
  }
}

/** Runs a scenario and checks its outcomes. One third of the scenarios are valid, and the rest are mutated. */
export function storyProperty(counts: Counts) {
  return fc.asyncProperty(fc.nat({ max: 2 }), fc.gen(), async (third, g) => {
    const dice = diceOf(g);
    const legal = legalStory(dice);
    const story = third === 0 ? legal : spoil(dice, legal);
    const told = await tell(story);
    counts.stories += 1;
    counts.objects += told.length;
    counts.refused += told.filter(({ refused }) => refused !== '').length;
    counts.accepted += told.filter(({ refused }) => refused === '').length;
    counts.runs += told.filter(
      ({ kind, refused, wrong }) => kind === 'DRPlanExecution' && refused === '' && wrong === undefined,
    ).length;
    counts.reverts += told.filter(({ isRevert, wrong }) => isRevert === true && wrong === undefined).length;
    judge(story, told, third === 0);
  });
}

export const noCounts = (): Counts => ({
  stories: 0,
  objects: 0,
  accepted: 0,
  refused: 0,
  runs: 0,
  reverts: 0,
});
