/**
 * Turns the preflight into a prediction of the whole run (O5.9). A problem remains one only if nothing in a Planned run
 * is known to remove it.
 */
import { isDeepStrictEqual } from 'node:util';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import { warningFinding } from '../../core/finding.js';
import type { PreflightFinding } from '../../core/finding.js';
import { warnOfAbsentObjects } from './absent-objects.js';
import { excuseBy, findCure, hasProblem, listStepsThatMayRunFirst, soften } from './cures.js';
import type { Excuse } from './cures.js';
import { createFurtherChecks } from './further-checks.js';
import { warnOfNestedPlansUsedTwice } from './nested-twice.js';
import { preflight } from './preflight.js';
import type { ActionPreflight, CheckedStep } from './checked-step.js';
import type { PreflightOptions } from './preflight.js';
import { warnOfSecretQuota } from './secret-quota.js';
import type { SecretRoom } from './secret-quota.js';
import { createSilenceCheck } from './silent-clusters.js';
import { isTaken, listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';

export type PredictionOptions = PreflightOptions & { secretRoom: SecretRoom };

const RETRY_DELAYS_MS = [3000, 12_000];
/** An error that has lasted this long is not brief. */
const RETRY_WITHIN_MS = 45_000;

export async function predictRun(options: PredictionOptions): Promise<ActionPreflight[]> {
  const emergency: Snapshot = { ...options.snapshot, runMode: 'Emergency' };
  const planned = listTaken(options.snapshot);
  const urgent = listTaken(emergency);
  const actions = await checkPatiently(options);
  if (isDeepStrictEqual(planned, urgent)) return actions;
  const others = await checkOnce({ ...options, snapshot: emergency });
  return actions.map((action, index) => {
    const other = others[index] ?? action;
    if (!urgent.has(action.at)) return action;
    const softenOther = (why: string): ActionPreflight => ({
      ...other,
      findings: soften(other.findings, () => ['failed', why]),
    });
    if (!planned.has(action.at)) return softenOther('only an Emergency run takes this step');
    return fails(other) && !fails(action) ? softenOther('in an Emergency run') : action;
  });
}

const fails = ({ findings }: ActionPreflight): boolean =>
  findings.some(({ level, verdict }) => level === 'problem' || verdict === 'failed');

const listTaken = (snapshot: Snapshot): Set<string> =>
  new Set([...listPlannedSteps(snapshot)].filter(isTaken).map(({ at }) => positionOf(at)));

/** A run would retry after a transient error too. */
async function checkPatiently(options: PredictionOptions): Promise<ActionPreflight[]> {
  const start = Date.now();
  let actions = await checkOnce(options);
  for (const delay of RETRY_DELAYS_MS) {
    if (!actions.some(hasTransientProblem) || Date.now() - start > RETRY_WITHIN_MS) break;
    await sleepUnlessAborted(delay, options.signal);
    const again = await checkOnce(options);
    actions = actions.map((action, index) =>
      hasTransientProblem(action) ? (again[index] ?? action) : action,
    );
  }
  return actions;
}

const hasTransientProblem = ({ findings }: ActionPreflight): boolean =>
  findings.some(({ isTransient }) => isTransient);

async function checkOnce(options: PredictionOptions): Promise<ActionPreflight[]> {
  const { actions, steps } = await trySteps({ ...options, checkFurther: createFurtherChecks() });
  excuseProblems(steps, options);
  warnOfWholeRun(steps, options);
  return actions;
}

/**
 * The pass that readiness and the check before a run share.
 *
 * @returns all actions as they are defined, and the steps that a run may take in their order
 */
export async function trySteps(
  options: PreflightOptions,
): Promise<{ actions: ActionPreflight[]; steps: CheckedStep[] }> {
  const { snapshot } = options;
  const tried = await preflight({ ...options, checkSilence: createSilenceCheck() });
  const results = new Map(tried.map((action) => [action.at, action]));
  const steps: CheckedStep[] = [];
  for (const step of listPlannedSteps(snapshot)) {
    const result = results.get(positionOf(step.at));
    if (result === undefined || !isTaken(step)) continue;
    if (Object.values(step.conditions).includes('broken'))
      result.findings.push(
        warningFinding(
          'failed',
          'InvalidCondition',
          'its condition (when), or that of its stage, cannot be evaluated with these parameters',
        ),
      );
    result.findings = result.findings.map((finding): PreflightFinding =>
      finding.isSure === true ? { ...finding, level: 'problem' } : finding,
    );
    steps.push({ step, result });
  }
  return { actions: tried, steps };
}

/**
 * Leaves only the problems that nothing in the run is known to remove.
 *
 * @param expand replaces the action of each nested plan that has been checked with that plan's steps
 */
export function excuseProblems(
  steps: readonly CheckedStep[],
  { snapshot, outerSteps = [], nestedKinds }: PreflightOptions,
  expand = (some: CheckedStep[]): CheckedStep[] => some,
): void {
  for (const own of steps.filter(hasProblem)) {
    const before = [...outerSteps, ...expand(listStepsThatMayRunFirst(own, steps, snapshot))];
    own.result.findings = soften(
      own.result.findings,
      (problem) => excuseBy(findCure(problem, own, before, nestedKinds)) ?? findExcuse(own.step, snapshot),
    );
  }
}

/** Adds the findings that no step shows by itself. */
function warnOfWholeRun(steps: readonly CheckedStep[], { snapshot, secretRoom }: PredictionOptions): void {
  const isCertain = ({ step }: CheckedStep): boolean => findExcuse(step, snapshot) === undefined;
  warnOfAbsentObjects(steps, isCertain);
  warnOfNestedPlansUsedTwice(steps.filter(isCertain), snapshot);
  warnOfSecretQuota(steps.filter(isCertain), secretRoom);
}

/** Why a run may succeed although this step would fail. */
function findExcuse({ body: { action }, conditions }: PlannedStep, snapshot: Snapshot): Excuse | undefined {
  if (Object.values(conditions).includes('open'))
    return ['notChecked', 'only a run shows whether this step is taken'];
  if (action.notify !== undefined && action.notify.required !== true)
    return ['failed', 'a run goes on without this message'];
  return (
    findModeSkip(action, snapshot, []) && [
      'failed',
      `a run without a mode skips this ${action.hookType} hook`,
    ]
  );
}
