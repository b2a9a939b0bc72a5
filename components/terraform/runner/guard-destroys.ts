/** The one check between the plan of a Terraform action, or of its undo, and the apply (T14.10). */
import { createReadStream } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { MAX_RESOURCE_ROWS } from '../../../api/terraform/bounds.js';
import { variableIdOf } from '../../../api/terraform/kept-variables.js';
import type { Variable } from '../../../api/terraform/operation/terms.js';
import {
  isCreatedOrAccepted,
  isDestroyed,
  isUnderTarget,
  listAlsoPending,
  listLostOutputs,
  listOwnChanges,
  listUnnamedDestroys,
  mayDependOnVariables,
  type DestroyGuard,
  type PlannedChange,
  type PlannedChanges,
} from '../../../api/terraform/plans/destroy-guard.js';
import {
  describeUnacceptedDestroys,
  formatAddresses,
  redactAddress,
  type UnacceptedDestroys,
} from '../../../api/terraform/plans/facts.js';
import { readStateResources } from '../../../api/terraform/state/resources.js';
import { exists, PRIVATE_FILE } from '../../../runtime/terraform/durable-files.js';
import { statePaths } from '../../../shared/terraform/operation/local-backend.js';
import type { OperationContext, ReadyEngine } from './context.js';
import { readPlannedChanges } from './planned-changes.js';
import { withPlannedOutputs } from './planned-outputs.js';
import { removeTrialPlan, runTrialPlan, type TrialPlan } from './trial-plan.js';

/** The engines have no plan of nothing, but they accept a target that matches nothing. */
const NO_TARGET = 'terraform_data.drover_no_target';

/** Earlier values may point to a dead site, so a plan with them gets little more time than the action's own took. */
const EARLIER_PLAN_TIME = { minMs: 60_000, factor: 3 };

export const toTargetArguments = (targets: readonly string[]): string[] =>
  targets.map((address) => `-target=${address}`);

export interface UndoScope {
  /** Undefined if the run's own targets, or the whole state, have nothing else. */
  targets?: string[];
  /** The action has created everything that the run destroys. */
  isAllCreated?: boolean;
  /** The resources that stay, although the action may have created them. */
  unknown: string[];
}

/** Limits the destroy of an undo to what its action has created. A plan of everything could fail on `prevent_destroy`. */
export async function findUndoScope(
  { order, secrets }: OperationContext,
  engine: ReadyEngine,
  guard: DestroyGuard,
): Promise<UndoScope> {
  const { plan, options } = order.operation;
  const { file } = statePaths(engine.folder, options);
  const inState = new Set<string>();
  if (await exists(file))
    await readStateResources(createReadStream(file), ({ address }) => inState.add(address));
  const { created = [], unlisted } = guard;
  if (unlisted?.count === inState.size) return { isAllCreated: true, unknown: [] };
  const show = (address: string): string => redactAddress(address, secrets.redact);
  // An entry of `accept` that was meant for the action's own apply must not make its undo destroy that resource.
  const isOwn = (address: string): boolean =>
    unlisted === undefined ? created.includes(show(address)) : isCreatedOrAccepted(show(address), guard);
  const covered = [...inState].filter((one) => plan.targets.length === 0 || isUnderTarget(one, plan.targets));
  const own = covered.filter(isOwn);
  if (own.length === covered.length) return { unknown: [] };
  return {
    targets: own.length === 0 ? [NO_TARGET] : own,
    unknown: unlisted === undefined ? [] : covered.filter((address) => !isOwn(address)).map(show),
  };
}

interface Check {
  context: OperationContext;
  engine: ReadyEngine;
  guard: DestroyGuard;
  variables: readonly Variable[];
  /** How long the operation's plan took. */
  planMs: number;
  undo: UndoScope | undefined;
}

interface GuardResult {
  unaccepted?: UnacceptedDestroys;
  /** The exit code of the plan that has replaced the operation's. */
  exitCode?: number;
}

/** Checks the plan in the operation's folder, and may replace it with one that leaves destroys out. */
export async function guardDestroys(check: Check): Promise<GuardResult> {
  const { context, guard, undo } = check;
  const plan = await readPlannedChanges(context.paths.planJson, context.secrets.redact);
  let result: GuardResult;
  try {
    result = undo === undefined ? await checkApply(check, plan) : checkUndo(plan, guard, undo);
  } finally {
    await removeTrialPlan(context);
  }
  if (result.unaccepted !== undefined) {
    const line = `Warning: ${describeUnacceptedDestroys(result.unaccepted)}\n`;
    await appendFile(context.paths.err, line, { mode: PRIVATE_FILE });
  }
  return result;
}

const toUnaccepted = (
  result: UnacceptedDestroys['result'],
  addresses: readonly string[],
  notes: string[],
): UnacceptedDestroys => ({
  result,
  addresses: [...new Set(addresses)].slice(0, MAX_RESOURCE_ROWS),
  count: new Set(addresses).size,
  notes,
});

const listShown = (changes: readonly PlannedChange[]): string[] => changes.map(({ shown }) => shown);

/** A targeted destroy also takes the resources that depend on its targets. */
function checkUndo(plan: PlannedChanges, guard: DestroyGuard, scope: UndoScope): GuardResult {
  if (scope.isAllCreated === true) return {};
  const others = listShown(plan.resources.filter(isDestroyed)).filter(
    (one) => !isCreatedOrAccepted(one, guard),
  );
  if (others.length > 0 && guard.onUnaccepted !== 'Approve') {
    const note = 'the engine destroys whatever depends on a resource that the action created';
    return { unaccepted: toUnaccepted('Refused', others, [note]) };
  }
  const left = scope.unknown.filter((address) => !others.includes(address));
  const note = `the action may have created some of them, but its status lists only ${MAX_RESOURCE_ROWS} changes`;
  return left.length === 0 ? {} : { unaccepted: toUnaccepted('LeftOut', left, [note]) };
}

async function checkApply(check: Check, plan: PlannedChanges): Promise<GuardResult> {
  const { context, engine, guard, planMs } = check;
  const { plan: options, timeoutMs } = context.order.operation;
  let unrelated = listUnnamedDestroys(plan, guard, options.targets);
  const earlier: PlannedChanges[] = [];
  const notes = new Set<string>();
  const needsComparison = (): boolean =>
    guard.onUnaccepted === 'LeaveOut' ? unrelated.length > 0 : unrelated.some(mayDependOnVariables);
  for (let set = 0; set < guard.earlierSets && needsComparison(); set += 1) {
    const trial = await runTrialPlan(context, engine, {
      variables: withEarlierValues(check, set),
      args: toTargetArguments(options.targets),
      timeoutMs: Math.min(timeoutMs, Math.max(EARLIER_PLAN_TIME.minMs, EARLIER_PLAN_TIME.factor * planMs)),
    });
    if (trial === undefined) {
      notes.add("a plan without the action's variables failed, so it is unknown whether they are the cause");
      continue;
    }
    earlier.push(trial.changes);
    unrelated = listAlsoPending(unrelated, trial.changes);
  }
  if (unrelated.length === 0) return {};
  const report = (result: UnacceptedDestroys['result'], ...more: string[]): UnacceptedDestroys =>
    toUnaccepted(result, listShown(unrelated), [...(earlier.length === 0 ? notes : []), ...more]);
  if (guard.onUnaccepted !== 'LeaveOut')
    return { unaccepted: report(guard.onUnaccepted === 'Report' ? 'Reported' : 'Refused') };
  const part = await planWithout(check, { plan, earlier, unrelated });
  if (part === undefined)
    return { unaccepted: report('Refused', "the action's own changes cannot be planned without it") };
  await part.adopt();
  const planned = new Set(part.changes.resources.map(({ address }) => address));
  const postponed = plan.resources.filter(
    (one) => one.action !== undefined && !planned.has(one.address) && !unrelated.includes(one),
  );
  const own = listLostOutputs({ whole: plan, part: part.changes }, earlier);
  const stale = [...plan.outputs.keys()].filter(
    (name) => !part.changes.outputs.has(name) && !own.includes(name),
  );
  const others = [...listShown(postponed), ...stale.map((name) => `output.${name}`)];
  const more = others.length === 0 ? [] : [`so was the change of ${formatAddresses(others)}`];
  return { unaccepted: report('LeftOut', ...more), exitCode: part.exitCode };
}

/**
 * Terraform cannot exclude a resource, so this targets all others, also unchanged ones, whose values the outputs need.
 * A target brings its dependencies back, so the second attempt targets only what the action changes.
 */
async function planWithout(
  { context, engine, variables }: Check,
  of: { plan: PlannedChanges; earlier: readonly PlannedChanges[]; unrelated: readonly PlannedChange[] },
): Promise<TrialPlan | undefined> {
  const { plan, earlier, unrelated } = of;
  const { plan: options, timeoutMs } = context.order.operation;
  const excluded = new Set(unrelated.map(({ address }) => address));
  const permitted = new Set(plan.resources.filter(isDestroyed).map(({ address }) => address));
  // The engine refuses a plan whose targets omit either address of a moved resource.
  const moved = plan.resources.filter(({ previousAddress }) => previousAddress !== undefined);
  const isSafe = (trial: TrialPlan | undefined): trial is TrialPlan =>
    trial?.changes.resources
      .filter(isDestroyed)
      .every(({ address }) => permitted.has(address) && !excluded.has(address)) === true;
  const attempts = [
    { changes: plan.resources, more: options.targets.length === 0 ? plan.dataSources : [] },
    { changes: [...listOwnChanges(plan, earlier), ...moved], more: [] },
  ];
  for (const { changes, more } of attempts) {
    const targets = changes
      .filter(({ address }) => !excluded.has(address))
      .flatMap(({ address, previousAddress = address }) => [address, previousAddress]);
    const args = toTargetArguments([...new Set([...targets, ...more, NO_TARGET])]);
    const run = (): Promise<TrialPlan | undefined> =>
      runTrialPlan(context, engine, { variables, args, timeoutMs });
    const trial = await run();
    if (!isSafe(trial)) continue;
    const lost = listLostOutputs({ whole: plan, part: trial.changes }, earlier);
    if (lost.length === 0) return trial;
    const complete = await withPlannedOutputs(context, engine, lost, run);
    // Without changes there is no apply that would store the outputs.
    if (isSafe(complete) && complete.exitCode !== 0) return complete;
  }
  return undefined;
}

function withEarlierValues({ variables, guard }: Check, set: number): Variable[] {
  return variables.flatMap((variable): Variable[] => {
    const { key, variableType, earlier } = variable;
    if (earlier !== undefined)
      return earlier.set === set ? [{ ...variable, variableType: earlier.variableType }] : [];
    const isInput = variableType === 'terraform' || variableType === 'environment';
    return isInput && guard.variables.includes(variableIdOf({ key, variableType })) ? [] : [variable];
  });
}
