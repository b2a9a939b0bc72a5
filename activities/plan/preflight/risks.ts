/** The check before a Planned run's first write: for consent (S16.9), and for what readiness would report (O5.20). */
import { checkConsent, formatRisk, parseRisk } from '../../../api/plan/consent.js';
import type { ConsentRefusal, Risk } from '../../../api/plan/consent.js';
import { isGated } from '../../../api/plan/readiness/names.js';
import { isCoverageGap } from '../../../api/plan/schema/coverage.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { quoteLiveText } from '../../../api/plan/quote-live-value.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { findMoveAction } from '../gitops/move-steps.js';
import { checkCoverage } from './coverage/check.js';
import { formatStaleDataRisk, listAcceptedByStep, provesFinalSync } from './final-sync.js';
import { createFurtherChecks } from './further-checks.js';
import type { ActionPreflight, CheckedStep } from './checked-step.js';
import type { PreflightOptions } from './preflight.js';
import { excuseProblems, trySteps } from './readiness.js';
import { createPlanRedactor } from './report.js';
import { goesOnAfterFailure, isTaken, listPlannedSteps } from '../../../api/plan/forecast/planned-steps.js';
import type { Refusal } from '../../../api/core/refusal.js';
import { isUnanswered, problemFinding } from '../../core/finding.js';
import { listStepsThatMayRunFirst } from './cures.js';
import { operationOf } from '../../../api/plan/actions/action-defaults.js';
import type { Action } from '../../../api/plan/types.js';

export interface RiskCheckOptions extends PreflightOptions {
  /** Entries of `accept` may match nothing, as in a nested run, which has all those of its parent. */
  allowsSurplus?: boolean;
  /** Set if the data is older than the plan's RPO. */
  staleData?: string | undefined;
  /** The parent has checked this plan before its own first write, so only consent for deletions is left. */
  isCheckedByParent?: boolean;
  /** A parameter of this nested plan is known only in a run, so none of its steps is tried. */
  isPartial?: boolean | undefined;
  /** Why the plan that the action at a position runs would not start now. */
  findNestedRefusal?: (at: string) => Refusal | undefined;
  /** Opens the check of the plan that the action at a position runs, if that is known before the run. */
  openNested?: (at: string) => Promise<RiskCheckOptions | undefined>;
}

/** Only the run itself finds the risks of these types. */
const UNCHECKED_TYPES = new Set(['Plan', 'Terraform']);
const CONCURRENT_STEPS = 8;
const MAX_CAUSE_CHARACTERS = 1000;

export async function checkRisks(options: RiskCheckOptions): Promise<ConsentRefusal | undefined> {
  const { accept = [], allowsSurplus = false } = options;
  const { risks, steps, application } = await findRisks(options);
  const types = new Set(steps.map(({ result }) => result.type));
  const isChecked = (entry: string): boolean => {
    const { reason } = parseRisk(entry);
    if (reason === 'DestroysResource') return ![...types].some((type) => UNCHECKED_TYPES.has(type));
    if (types.has('Plan')) return false;
    return reason === 'PlanNotReady'
      ? application?.isComplete === true && !steps.some(({ result }) => result.findings.some(isUnanswered))
      : !steps.some(hasUnreadObjects);
  };
  return checkConsent(accept, risks, (entry) => !allowsSurplus && isChecked(entry));
}

interface PlanRisks {
  /** Those of nested plans too. */
  risks: Risk[];
  steps: CheckedStep[];
  /** `steps`, with the steps of each checked nested plan in the place of its action. */
  expanded: CheckedStep[];
  application: { isComplete: boolean } | undefined;
}

async function findRisks(options: RiskCheckOptions): Promise<PlanRisks> {
  const { snapshot, isCheckedByParent = false, isPartial = false, openNested, outerSteps = [] } = options;
  const gated = isGated(snapshot.plan.spec) && !isCheckedByParent;
  const { actions, steps } = await trySteps({
    ...options,
    // An accepted risk must be found too, or its entry would match nothing.
    accept: undefined,
    concurrency: CONCURRENT_STEPS,
    ...(gated && !isPartial
      ? { checkFurther: createFurtherChecks({ onlySure: true }) }
      : { leaveOut: listStepsToLeaveOut(options) }),
  });
  const application = gated ? await checkApplication(actions, options) : undefined;
  const inner = new Map<CheckedStep, PlanRisks>();
  const expand = (some: readonly CheckedStep[]): CheckedStep[] =>
    some.flatMap((one) => inner.get(one)?.expanded ?? one);
  const nestedRisks: Risk[] = [];
  for (const own of steps.filter(({ result }) => result.type === 'Plan')) {
    const unstarted = options.findNestedRefusal?.(own.result.at);
    if (unstarted !== undefined)
      own.result.findings.push({ ...problemFinding(unstarted), object: { kind: 'DRPlan' } });
    const nested = options.signal.aborted ? undefined : await openNested?.(own.result.at);
    if (nested === undefined) continue;
    const before = [...outerSteps, ...expand(listStepsThatMayRunFirst(own, steps, snapshot))];
    const found = await findRisks({ ...nested, outerSteps: before });
    inner.set(own, found);
    // What the action accepts is consent for its plan.
    const accepted = listAcceptedByStep(own.step, snapshot);
    for (const { entry, refusal } of found.risks)
      nestedRisks.push({
        entry,
        refusal:
          refusal !== undefined && !accepted.includes(entry)
            ? `plan "${nested.snapshot.plan.name}": ${refusal}`
            : undefined,
      });
  }
  excuseProblems(steps, options, expand);
  const notReady = [...(gated ? listFailures(steps, snapshot) : []), ...(application?.risks ?? [])];
  const planned = new Set(steps.flatMap(({ step }) => listAcceptedByStep(step, snapshot)));
  const redact = createPlanRedactor(actions, snapshot);
  const risks = [
    ...listLosses(steps),
    ...notReady.map((risk): Risk => (planned.has(risk.entry) ? { entry: risk.entry } : risk)),
    ...nestedRisks,
  ].map(({ entry, refusal }) => ({
    entry,
    refusal: refusal && quoteLiveText(redact(refusal), MAX_CAUSE_CHARACTERS),
  }));
  return { risks, steps, expanded: expand(steps), application };
}

/** Without a gate, only the manifests matter, for what they delete, and after a takeover all writes of objects. */
function listStepsToLeaveOut({ snapshot, isPartial = false, writtenFor }: RiskCheckOptions): Set<string> {
  const matters = (action: Action): boolean =>
    (writtenFor === undefined ? (action.resource ?? action.workloads) : operationOf(action)) !== undefined;
  return new Set(
    [...listPlannedSteps(snapshot)]
      .filter((step) => isTaken(step) && (isPartial || !matters(step.body.action)))
      .map(({ at }) => positionOf(at)),
  );
}

const hasUnreadObjects = ({ result: { type, findings } }: CheckedStep): boolean =>
  (type === 'KubernetesResource' || type === 'Workloads') &&
  findings.some(
    ({ level, verdict = 'passed', unaccepted }) =>
      unaccepted === undefined && (level === 'untried' || level === 'problem' || verdict !== 'passed'),
  );

function listLosses(steps: readonly CheckedStep[]): Risk[] {
  const named = new Set(steps.flatMap(({ result }) => listDeletedClaims(result)));
  return steps.flatMap(({ result: { action, findings } }) =>
    findings.flatMap(({ level, unaccepted = [], message }) =>
      unaccepted.map((entry) => ({
        entry,
        refusal: level === 'problem' && !named.has(entry) ? `action "${action}": ${message}` : undefined,
      })),
    ),
  );
}

/** A claim that the plan deletes by name is gone, or may go, when its Namespace or its owner is deleted. */
const listDeletedClaims = ({ writes, findings }: ActionPreflight): string[] =>
  findings.some(({ unaccepted }) => unaccepted !== undefined)
    ? []
    : writes
        .filter(({ operation, object }) => operation === 'Delete' && object.kind === 'PersistentVolumeClaim')
        .map(({ object: { metadata } }) =>
          formatRisk('DeletesData', `${metadata.namespace}/${metadata.name}`),
        );

const listFailures = (steps: readonly CheckedStep[], snapshot: Snapshot): Risk[] =>
  steps.flatMap((own) => {
    const { at, stage, workflow, action, findings } = own.result;
    const failure = findings.find(
      (finding) => finding.level === 'problem' && finding.unaccepted === undefined && !isUnanswered(finding),
    );
    if (failure === undefined || goesOnAfterFailure(own.step, snapshot)) return [];
    const advice = failure.reason === 'NotFound' ? ' (if it appears during the run, add a Wait for it)' : '';
    return {
      entry: formatRisk('PlanNotReady', `${snapshot.plan.name}/${stage}/${workflow}/${action}`),
      refusal: `action "${action}" (${at}) would fail with ${failure.reason}: ${failure.message}${advice}`,
    };
  });

/** Coverage and the age of the data. They do not matter to a run that removes the application. */
async function checkApplication(
  actions: readonly ActionPreflight[],
  options: RiskCheckOptions,
): Promise<{ risks: Risk[]; isComplete: boolean }> {
  const { snapshot, staleData, outerSteps = [] } = options;
  const { name, spec } = snapshot.plan;
  if (snapshot.mode === 'Delete') return { risks: [], isComplete: true };
  const { protects } = spec.readiness ?? {};
  const coverage =
    options.isPartial === true ? undefined : protects && (await checkCoverage(protects, actions, options));
  const risks: Risk[] = (coverage?.workloads ?? []).filter(isCoverageGap).map(({ workload, message }) => ({
    entry: formatRisk('PlanNotReady', `${name}/${workload}`),
    refusal: `${workload} is not covered: ${message}`,
  }));
  const outer = outerSteps.map(({ step }) => step);
  // The lag changes by itself, so its entry is no mistake while the lag is low.
  if (spec.objectives?.rpo !== undefined)
    risks.push({
      entry: formatStaleDataRisk(snapshot),
      refusal: staleData !== undefined && !provesFinalSync(snapshot, outer) ? staleData : undefined,
    });
  // The bridge has checked the gaps of a DRApplication, so their entries match nothing here (O13.7).
  const isMove = findMoveAction(snapshot) !== undefined;
  return { risks, isComplete: !isMove && coverage?.notChecked === undefined };
}
