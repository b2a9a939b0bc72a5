/**
 * Prepares the check of nested plans before their parent's first write (O5.25). Each has the snapshot and the account that its
 * run would have now. A plan that cannot be prepared is left out, and its own run checks it.
 */
import {
  buildStandInScope,
  goesOnAfterFailure,
  listPlannedSteps,
  STAND_IN,
} from '../../../api/plan/forecast/planned-steps.js';
import type { PlannedStep } from '../../../api/plan/forecast/planned-steps.js';
import { nestsPlans } from '../../../api/plan/order/nested-plans.js';
import { MAX_NESTING } from '../../../api/plan/order/nesting.js';
import { isGated } from '../../../api/plan/readiness/names.js';
import { findModeSkip } from '../../../api/plan/snapshot/compile.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { RenderError } from '../../../api/plan/template/render.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { KubeError } from '../../../kube/error.js';
import type { NestedCheck, RunIdentity } from '../../../workflows/plan/contract.js';
import { findCondition } from '../../core/status/conditions.js';
import { buildNestedSpec } from '../nested/execute.js';
import { authorizeNestedExecution } from '../nested/permission.js';
import { describeStaleData, readReplicationLag } from '../objectives/replication-lag.js';
import { createPlanAuthorizer } from '../review/authorizer.js';
import type { DrDeps } from '../types.js';
import { resolvePlanServiceAccount } from './account.js';
import { buildAccountContext } from './account-context.js';
import { readLivePlan } from './find-plan.js';
import { resolveParameterValues } from './resolve-values.js';
import { StartRejectedError } from './start-rejected.js';
import { areWorkflowsOutdated, findWorkSource } from './work-source.js';
import { compileWork } from './work.js';

/** Each adds less than 1 KB to the run's input. */
const MAX_NESTED_CHECKS = 50;

interface Parent {
  deps: DrDeps;
  /** The execution that starts. Its requester must be permitted to run each plan. */
  execution: DRPlanExecution;
  run: RunIdentity;
  snapshot: Snapshot;
  /** The plans above this one. */
  ancestors: readonly string[];
  budget: { left: number };
}

export const prepareNestedChecks = (
  deps: DrDeps,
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
    budget: { left: MAX_NESTED_CHECKS },
  });

async function prepareChecksBelow(parent: Parent): Promise<NestedCheck[]> {
  const { snapshot, ancestors, budget } = parent;
  if (snapshot.runMode !== 'Planned' || !nestsAnyPlan(snapshot) || ancestors.length >= MAX_NESTING) return [];
  const steps = [...listPlannedSteps(snapshot)]
    .filter(
      ({ body: { action }, conditions, leftOut }) =>
        action.plan !== undefined &&
        Object.values(conditions).every((condition) => condition === 'true') &&
        findModeSkip(action, snapshot, leftOut) === undefined,
    )
    .filter((step) => !goesOnAfterFailure(step, snapshot))
    .slice(0, budget.left);
  budget.left -= steps.length;
  const checks = await Promise.all(
    steps.map((step) =>
      prepareCheck(step, parent).catch((error: unknown) => {
        if ([StartRejectedError, RenderError, KubeError].some((type) => error instanceof type))
          return undefined;
        throw error;
      }),
    ),
  );
  return checks.filter((check) => check !== undefined);
}

async function prepareCheck(step: PlannedStep, parent: Parent): Promise<NestedCheck | undefined> {
  const { deps, execution, run: outer } = parent;
  const { cluster, namespace, name, uid, mode, revision } = outer;
  const { params, passed = {} } = step.body;
  // What another stage passes replaces a default.
  const unknown = Object.fromEntries(Object.keys(passed).map((key) => [key, STAND_IN]));
  const scope = { ...buildStandInScope(step, parent.snapshot), params: { ...params, ...unknown } };
  const task = { run: { ...outer, runMode: 'Planned' }, direction: 'forward' } as const;
  const spec = buildNestedSpec(step.body.action, scope, task);
  const ancestors = [...parent.ancestors, outer.plan.name];
  const isKnown = !JSON.stringify(spec).includes(STAND_IN);
  if (!isKnown || spec.runMode !== 'Planned' || ancestors.includes(spec.planRef)) return undefined;
  const plan = await readLivePlan(deps, namespace, spec.planRef);
  if (plan === undefined || findCondition(plan.status?.conditions, 'Ready')?.status === 'False')
    return undefined;
  const readSource = (): ReturnType<typeof findWorkSource> =>
    findWorkSource(deps, { metadata: { namespace, name }, spec }, plan, undefined);
  const cached = await readSource();
  const isOutdated = await areWorkflowsOutdated(deps, cached.snapshot);
  const { snapshot: found } = isOutdated ? await readSource() : cached;
  const gated = isGated(plan.spec);
  if (!gated && !nestsAnyPlan(found)) return undefined;
  // The check shows what the plan's account can read. The action reports a missing permission when it runs.
  const authority = createPlanAuthorizer(deps.kube, deps.settings.authorization);
  if ('reason' in (await authorizeNestedExecution({ ...deps, authority }, outer, execution, spec)))
    return undefined;
  const account = resolvePlanServiceAccount({ name: spec.planRef, spec: plan.spec }, deps.settings);
  const context = buildAccountContext(deps.kube, found, { account, executionName: name });
  const snapshot = await resolveParameterValues(found, context);
  // It throws for a run that would not start, whose steps cannot be listed.
  compileWork(snapshot, undefined);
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
    ...(account !== undefined && { serviceAccountName: account }),
    snapshot: located.ref,
  };
  const nestedChecks = await prepareChecksBelow({ ...parent, run, snapshot, ancestors });
  if (!gated && nestedChecks.length === 0) return undefined;
  const [lag] = await Promise.all([readReplicationLag(snapshot, context), located.write()]);
  return { at: positionOf(step.at), run, staleData: describeStaleData(lag), nestedChecks };
}

const nestsAnyPlan = ({ workflows }: Snapshot): boolean =>
  Object.values(workflows).some(({ spec }) => nestsPlans(spec.actions));
