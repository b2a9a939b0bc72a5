/**
 * Prepares the check of nested plans before their parent's first write (O5.25). Each has the snapshot and the account that its
 * run would have now, or the reason why it would not start. A plan that cannot be prepared is left out, and its own run checks it.
 */
import { cutText } from '../../../api/core/text.js';
import {
  buildNestingScope,
  buildStandInScope,
  goesOnAfterFailure,
  listPlannedSteps,
  STAND_IN,
} from '../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { isGated } from '../../../api/plan/readiness/names.js';
import type { PlanRefusal } from '../../../api/plan/reasons.js';
import { isOpenRun, isPreview } from '../../../api/plan/runs/links.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import { nestsAnyPlan } from '../../../api/plan/snapshot/pinned-plans.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { RenderError } from '../../../api/plan/template/render.js';
import type { DRPlan, DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { KubeError } from '../../../kube/error.js';
import type { NestedCheck, RunIdentity } from '../../../workflows/plan/contract.js';
import { findCondition } from '../../core/status/conditions.js';
import { buildNestedSpec } from '../nested/execute.js';
import { authorizeNestedExecution } from '../nested/permission.js';
import { describeStaleData } from '../../../shared/lookups/replication-lag.js';
import { readPlanLag } from '../objectives/plan-lag.js';
import { listSuperseded } from '../preemption/family.js';
import type { CheckDeps } from '../readiness/check-workflow.js';
import { createPlanAuthorizer } from '../review/authorizer.js';
import type { DrDeps } from '../types.js';
import { resolvePlanServiceAccount } from './account.js';
import { buildAccountContext } from './account-context.js';
import { readLivePlan } from './find-plan.js';
import { executionIdentityOf } from './identity.js';
import { checkPlanPhase, planBusy, planNotFound } from './plan-checks.js';
import { resolveParameterValues } from './resolve-values.js';
import { StartRejectedError, throwIfRejected } from '../../../api/plan/runs/start-rejected.js';
import { areWorkflowsOutdated, findWorkSource } from './work-source.js';
import { compileWork } from './work.js';
import { findOtherCluster } from './written-for.js';
import { ANNOTATIONS } from '../../../api/core/group.js';
import { listFixedNestedParams } from '../../../api/plan/hosts/given-hosts.js';
import { buildNesting } from '../nested/objects.js';
import { checkSecretHosts } from './secret-hosts.js';

/** Each adds less than 1 KB to the run's input. */
const MAX_NESTED_CHECKS = 50;
const MAX_REFUSAL_CHARACTERS = 800;

interface Parent {
  deps: DrDeps & CheckDeps;
  /** The execution that starts. Its requester must be permitted to run each plan. */
  execution: DRPlanExecution;
  run: RunIdentity;
  snapshot: Snapshot;
  /** The plans above this one. */
  ancestors: readonly string[];
  /** The plans that the run may have executed before this one's first step. */
  earlier: readonly string[];
  /** Its nested plans inherit it. */
  rerun: DRPlanExecutionSpec['rerun'];
  /** Its snapshot has a stand-in for a parameter. */
  isPartial: boolean;
  budget: { left: number };
}

/** A Plan action, and the execution that it would create. */
interface Use {
  step: PlannedStep;
  spec: DRPlanExecutionSpec;
  earlier: readonly string[];
}

export const prepareNestedChecks = (
  deps: DrDeps & CheckDeps,
  execution: DRPlanExecution,
  run: RunIdentity,
  snapshot: Snapshot,
): Promise<NestedCheck[]> =>
  prepareChecksBelow({
    deps,
    execution,
    run,
    snapshot,
    ancestors: run.nesting?.plans ?? [],
    earlier: [],
    // A preview does not need it for its own plan, although the run that it stands for does.
    rerun:
      isPreview(execution) &&
      deps.caches.plans.get(run.namespace, run.plan.name)?.status?.phase === 'Executed'
        ? 'Allowed'
        : execution.spec.rerun,
    isPartial: false,
    budget: { left: MAX_NESTED_CHECKS },
  });

async function prepareChecksBelow(parent: Parent): Promise<NestedCheck[]> {
  const { snapshot, ancestors, budget } = parent;
  if (snapshot.runMode !== 'Planned' || !nestsAnyPlan(snapshot) || ancestors.length >= MAX_NESTING) return [];
  const uses: Use[] = [];
  const earlier = [...parent.earlier];
  for (const step of listPlannedSteps(snapshot)) {
    const spec = step.body.action.plan && predictSpec(step, parent);
    if (spec === undefined) continue;
    if (isCertain(step, parent) && uses.length < budget.left)
      uses.push({ step, spec, earlier: [...earlier] });
    if (!earlier.includes(spec.planRef)) earlier.push(spec.planRef);
  }
  budget.left -= uses.length;
  const checks = await Promise.all(
    uses.map((use) =>
      prepareCheck(use, parent).catch((error: unknown) => {
        // The mistake is in the parent's own request, and no earlier step can cure it.
        if (error instanceof StartRejectedError && error.refusal.reason === 'SecretHostRefused') throw error;
        if (error instanceof StartRejectedError || error instanceof RenderError || error instanceof KubeError)
          return undefined;
        throw error;
      }),
    ),
  );
  return checks.filter((check) => check !== undefined);
}

/** Whether the run takes the step, and fails with it. */
function isCertain(step: PlannedStep, { snapshot, isPartial }: Parent): boolean {
  const { at, body, conditions, leftOut } = step;
  // A condition may have read the stand-in.
  if (isPartial && (body.action.when ?? snapshot.plan.spec.stages[at.stage]?.when) !== undefined)
    return false;
  return (
    Object.values(conditions).every((condition) => condition === 'true') &&
    findModeSkip(body.action, snapshot, leftOut) === undefined &&
    !goesOnAfterFailure(step, snapshot)
  );
}

/** @returns undefined if only a run knows the name of the plan */
function predictSpec(step: PlannedStep, parent: Parent): DRPlanExecutionSpec | undefined {
  const { action, finally: isFinal } = step.body;
  const scope = buildNestingScope(step, parent.snapshot);
  const task = { run: { ...parent.run, runMode: 'Planned' }, direction: 'forward' } as const;
  try {
    const spec = buildNestedSpec(action, scope, task);
    const rerun = isFinal === true ? 'Allowed' : (action.plan?.rerun ?? parent.rerun);
    return spec.planRef.includes(STAND_IN) ? undefined : { ...spec, ...(rerun !== undefined && { rerun }) };
  } catch (error) {
    if (error instanceof RenderError) return undefined;
    throw error;
  }
}

/** What the start of the nested execution would refuse for the state of its plan. */
function checkPlanState(
  plan: DRPlan | undefined,
  { spec, earlier }: Use,
  { deps: { caches }, execution, run: { namespace } }: Parent,
): PlanRefusal | undefined {
  if (plan === undefined || plan.metadata.deletionTimestamp !== undefined)
    return planNotFound(namespace, spec.planRef);
  const { executedBy, currentExecution } = plan.status ?? {};
  const mayRepeat =
    earlier.some((name) => plan.spec.reversedBy?.includes(name)) ||
    listSuperseded(caches, execution, spec.planRef).includes(executedBy?.uid ?? '');
  const nested: DRPlanExecution = {
    metadata: { name: '' },
    spec: mayRepeat ? { ...spec, rerun: 'Allowed' } : spec,
  };
  const refusal = checkPlanPhase(nested, plan, executionIdentityOf(execution), caches.graph);
  // A preemption frees the nested plans too, and a drill gives way.
  const mustBeFree = execution.spec.preempt !== true && spec.runMode !== 'Drill';
  const holder = currentExecution && caches.graph.find(namespace, currentExecution);
  if (!mustBeFree || holder === undefined || !isOpenRun(holder) || holder.spec.runMode === 'Drill')
    return refusal;
  return refusal ?? planBusy(spec.planRef, `execution "${holder.metadata.name}" has not ended; wait for it`);
}

async function prepareCheck(use: Use, parent: Parent): Promise<NestedCheck | undefined> {
  const { deps, execution, run: outer } = parent;
  const { cluster, namespace, name, uid, mode, revision } = outer;
  const { step, spec, earlier } = use;
  const at = positionOf(step.at);
  const ancestors = [...parent.ancestors, outer.plan.name];
  if (ancestors.includes(spec.planRef)) return undefined;
  const plan = await readLivePlan(deps, namespace, spec.planRef);
  const refusal = isGated(parent.snapshot.plan.spec) ? checkPlanState(plan, use, parent) : undefined;
  if (refusal !== undefined)
    return { at, refusal: { ...refusal, message: cutText(refusal.message, MAX_REFUSAL_CHARACTERS, '…') } };
  if (plan === undefined || spec.runMode !== 'Planned') return undefined;
  if (findCondition(plan.status?.conditions, 'Ready')?.status === 'False') return undefined;
  const isPartial = parent.isPartial || JSON.stringify(spec).includes(STAND_IN);
  const scope = buildStandInScope(step, parent.snapshot);
  const fixedParams = listFixedNestedParams({ ...parent, at: step.at }, step.body.action, scope);
  const nesting = JSON.stringify({ ...buildNesting({ run: outer, at: step.at }), fixedParams });
  const nested = { metadata: { namespace, name, annotations: { [ANNOTATIONS.nestedIn]: nesting } }, spec };
  const readSource = (): ReturnType<typeof findWorkSource> => findWorkSource(deps, nested, plan, undefined);
  const cached = await readSource();
  const isOutdated = await areWorkflowsOutdated(deps, cached.snapshot);
  const { snapshot: found } = isOutdated ? await readSource() : cached;
  const follows = ancestors.some((one) => deps.caches.plans.get(namespace, one)?.spec.writesFollowTakeover);
  const writtenFor = follows ? undefined : findOtherCluster(deps, execution, plan);
  const isChecked = isGated(plan.spec) || writtenFor !== undefined;
  if (!isChecked && !nestsAnyPlan(found)) return undefined;
  // The check shows what the plan's account can read. The action reports a missing permission when it runs.
  const authority = createPlanAuthorizer(deps.kube, deps.settings.authorization);
  if ('reason' in (await authorizeNestedExecution({ ...deps, authority }, outer, execution, spec)))
    return undefined;
  const account = resolvePlanServiceAccount({ name: spec.planRef, spec: plan.spec }, deps.settings);
  const context = buildAccountContext(deps.kube, found, { account, executionName: name });
  const snapshot = await resolveParameterValues(found, context).catch((error: unknown) => {
    if (isPartial && error instanceof StartRejectedError) return found;
    throw error;
  });
  if (!isPartial) throwIfRejected(await checkSecretHosts(context.kube, nested, snapshot));
  // It throws for a run that would not start, whose steps cannot be tried. A stand-in need not have the type of its parameter.
  if (!isPartial) compileWork(snapshot, undefined);
  const located = deps.snapshots.locate(snapshot);
  if (!located.ok) return undefined;
  const run: RunIdentity = {
    cluster,
    namespace,
    name,
    uid,
    plan: { name: spec.planRef, namespace, uid: snapshot.plan.uid },
    operation: 'Execute',
    runMode: 'Preview',
    ...(mode !== undefined && { mode }),
    ...(revision !== undefined && { revision }),
    ...(writtenFor !== undefined && { writtenFor }),
    ...(account !== undefined && { serviceAccountName: account }),
    snapshot: located.ref,
  };
  const nestedChecks = await prepareChecksBelow({
    ...parent,
    run,
    snapshot,
    ancestors,
    earlier,
    rerun: spec.rerun,
    isPartial,
  });
  if (!isChecked && nestedChecks.length === 0) return undefined;
  const [lag] = await Promise.all([
    readPlanLag(deps, snapshot, { account, executionName: name }),
    located.write(),
  ]);
  return { at, run, isPartial, staleData: describeStaleData(lag), nestedChecks };
}
