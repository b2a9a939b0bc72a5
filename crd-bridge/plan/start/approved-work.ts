/** Makes an approval cover nested plans: the outer run records their definitions, and each nested run uses them (O8.7). */
import { API_VERSION } from '../../../api/core/group.js';
import { canonicalJson } from '../../../api/core/json.js';
import { errorsOf } from '../../../api/core/problem.js';
import { isPreview, nestingOf } from '../../../api/plan/runs/links.js';
import {
  collectNestedPlans,
  hasApprovalAction,
  lookUpIn,
  nestsAnyPlan,
} from '../../../api/plan/snapshot/pinned-plans.js';
import type { PlanReader, PlanWithWorkflows } from '../../../api/plan/snapshot/pinned-plans.js';
import type { PinnedPlans, Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../api/plan/types.js';
import { checkName } from '../../../api/plan/validate/names.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import type { DrDeps } from '../types.js';
import { readLivePlan } from './find-plan.js';
import type { MistakeDeps } from './mistakes.js';
import { usesRecordedSnapshot } from './plan-checks.js';
import { rejectStart } from '../../../api/plan/runs/start-rejected.js';
import { findWorkSource, readSnapshot, type WorkSource } from './work-source.js';

type Deps = Pick<DrDeps, 'kube' | 'caches' | 'snapshots' | 'events'> & MistakeDeps;

/**
 * Finds the snapshot of a new run. `isPinned` is set if it comes from the parent's snapshot.
 *
 * @throws StartRejectedError
 */
export async function findApprovedWork(
  deps: Deps,
  execution: DRPlanExecution,
  plan: DRPlan,
): Promise<WorkSource & { isPinned: boolean }> {
  const inherited = await readParentPins(deps, execution);
  const pinned = inherited && findPinnedPlan(deps, execution, plan, inherited);
  const source = await findWorkSource(
    deps,
    execution,
    pinned ?? plan,
    undefined,
    pinned && lookUpIn(inherited.workflows),
  );
  const snapshot = await pinNestedPlans(deps, execution, source.snapshot, inherited);
  return { ...source, snapshot, isPinned: pinned !== undefined };
}

async function readParentPins(deps: Deps, execution: DRPlanExecution): Promise<PinnedPlans | undefined> {
  const { pinnedIn } = nestingOf(execution) ?? {};
  if (pinnedIn === undefined || usesRecordedSnapshot(execution)) return undefined;
  return (await readSnapshot(deps, { ...pinnedIn, namespace: execution.metadata.namespace ?? 'default' }))
    .nested;
}

/** @returns undefined if only the parent's run knew the name of the plan */
function findPinnedPlan(
  { caches, events }: Deps,
  execution: DRPlanExecution,
  current: DRPlan,
  { plans, workflows, unusable }: PinnedPlans,
): DRPlan | undefined {
  const { planRef, runMode } = execution.spec;
  const parent = `execution "${nestingOf(execution)?.parent.name ?? ''}"`;
  const refuse = (what: string): never =>
    rejectStart(
      'PlanChanged',
      `not started: plan "${planRef}" ${what} ${parent} began, so its approval does not cover this run; run the plan by itself, or run the outer plan again`,
    );
  if (unusable.includes(planRef)) refuse('did not exist or was invalid when');
  const plan = plans.find(({ metadata }) => metadata.name === planRef);
  if (plan === undefined) return undefined;
  // The requester's permission and the fence are checked on the current plan.
  if (plan.spec.serviceAccountName !== current.spec.serviceAccountName)
    refuse('has had its spec.serviceAccountName changed since');
  if (
    runMode === 'Drill' &&
    canonicalJson(plan.spec.drill ?? null) !== canonicalJson(current.spec.drill ?? null)
  )
    refuse('has had its spec.drill changed since');
  const lookup = lookUpIn(workflows);
  const isEdited =
    plan.metadata.generation !== current.metadata.generation ||
    listWorkflowRefs(plan).some(
      ({ namespace, name }) =>
        lookup(namespace, name)?.metadata.generation !==
        caches.workflows.get(namespace, name)?.metadata.generation,
    );
  if (isEdited) {
    const message = `plan "${planRef}" or one of its workflows has changed since ${parent} began; this run uses the earlier version, which the approval covers`;
    events.record(execution, {
      type: 'Normal',
      reason: 'PlanChanged',
      action: 'Start',
      message,
      key: message,
    });
  }
  return plan;
}

async function pinNestedPlans(
  deps: Deps,
  execution: DRPlanExecution,
  given: Snapshot,
  inherited: PinnedPlans | undefined,
): Promise<Snapshot> {
  const { nested: recorded, ...snapshot } = given;
  const { approval, operationType } = execution.spec;
  // A continuation keeps the approvals of its predecessor. A revert may come months later, and has none of them.
  if (recorded !== undefined && operationType !== 'Revert') return given;
  if (isPreview(execution) || !nestsAnyPlan(snapshot)) return snapshot;
  const { namespace } = snapshot.plan;
  if (approval === undefined && inherited === undefined) {
    if (operationType === 'Revert') return snapshot;
    const readCached: PlanReader = (name) =>
      Promise.resolve(findUsablePlan(deps, deps.caches.plans.get(namespace, name)));
    if (!hasApprovalAction(snapshot, await collectNestedPlans(snapshot, readCached))) return snapshot;
  }
  const read: PlanReader = async (name) => {
    if (inherited?.unusable.includes(name) === true) return undefined;
    const plan = inherited?.plans.find(({ metadata }) => metadata.name === name);
    return inherited === undefined || plan === undefined
      ? readUsablePlan(deps, namespace, name)
      : withWorkflows(plan, lookUpIn(inherited.workflows));
  };
  return { ...snapshot, nested: await collectNestedPlans(snapshot, read) };
}

/** Reads from the API server, because a user who has just changed a plan must not see the old version run. */
async function readUsablePlan(
  deps: Deps,
  namespace: string,
  name: string,
): Promise<PlanWithWorkflows | undefined> {
  if (name === '' || checkName(name, '', 'subdomain').length > 0) return undefined;
  const plan = await readLivePlan(deps, namespace, name);
  const refs = plan === undefined ? [] : listWorkflowRefs(plan);
  await Promise.all(
    [...new Map(refs.map((ref) => [`${ref.namespace}/${ref.name}`, ref])).values()].map(async (ref) => {
      const live = await deps.kube.get<DRWorkflow>({ apiVersion: API_VERSION, kind: 'DRWorkflow', ...ref });
      if (live !== undefined) deps.caches.workflows.learn(live);
    }),
  );
  return findUsablePlan(deps, plan);
}

/** A nested run validates only the current plan, so an invalid definition must not be recorded. */
const findUsablePlan = (
  { caches, checkPlan }: Deps,
  plan: DRPlan | undefined,
): PlanWithWorkflows | undefined =>
  plan === undefined || errorsOf(checkPlan(plan)).length > 0
    ? undefined
    : withWorkflows(plan, (namespace, name) => caches.workflows.get(namespace, name));

const withWorkflows = (plan: DRPlan, lookup: ReturnType<typeof lookUpIn>): PlanWithWorkflows => ({
  plan,
  workflows: listWorkflowRefs(plan).flatMap(({ namespace, name }) => lookup(namespace, name) ?? []),
});
