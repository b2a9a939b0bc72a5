/** Admission reviews for created or updated workflows and plans. */
import { isDeepStrictEqual } from 'node:util';
import type { Refusal } from '../../../api/core/refusal.js';
import { isAccountName } from '../../../api/core/service-account.js';
import { warningsOf, downgradeProblem, describeProblems, errorsOf } from '../../../api/core/problem.js';
import type { Problem } from '../../../api/core/problem.js';
import { compileRun } from '../../../api/plan/snapshot/compile.js';
import { takeSnapshot } from '../../../api/plan/snapshot/snapshot.js';
import type { Shape } from '../../../api/core/schemas/shape.js';
import { asWarning, type Warning } from '../../../api/core/warning.js';
import type { DRPlan, DRWorkflow } from '../../../api/plan/types.js';
import { validatePlan, validateWorkflow } from '../../../api/plan/validate/index.js';
import { validateAgainstClusterSchemas } from '../../../temporal/cluster-schemas.js';
import type { OpenApi } from '../../../kube/openapi.js';
import { checkRunFitsPayloadLimit, isSnapshotSmall } from '../start/fits.js';
import { listWorkflowRefs } from '../kinds/plan-references.js';
import type { PlanKind } from '../kinds/dr-plan.js';
import type { WorkflowKind } from '../kinds/dr-workflow.js';
import type { DrDeps, DrSettings } from '../types.js';
import { subjectOf } from '../../core/admission/access.js';
import type { PlanAuthorizer } from './authorizer.js';
import type { ReviewLookups } from './lookups.js';
import { rejectNewMistakes } from './mistakes.js';
import { findOverrideWarnings } from './override-warnings.js';
import { forbiddenResponse, responseForProblems, applyAuthorization } from '../../core/admission/review.js';
import type { ReviewedObject, ReviewRequest, ReviewResponse } from '../../core/admission/review.js';
import { listLockHolders } from '../lock/drill-lock.js';
import { REVERSING_PLAN_NOT_FOUND } from '../../../api/plan/validate/reversed-by.js';

export interface DefinitionDeps {
  kube: DrDeps['kube'];
  caches: DrDeps['caches'];
  log: DrDeps['log'];
  workflows: WorkflowKind;
  plans: PlanKind;
  settings: Pick<DrSettings, 'defaultServiceAccount' | 'controllerIdentity'>;
  lookups: ReviewLookups;
  authority: PlanAuthorizer;
  /** The OpenAPI schemas of the cluster's kinds. */
  openApi: OpenApi<Map<string, Shape>>;
}

/**
 * Problems that depend on objects that may not exist yet, or on the installation's configuration. Objects can be
 * applied in any order, so admission only warns about these. They still make the plan Invalid in its status.
 */
const WARNING_ONLY_REASONS: ReadonlySet<string> = new Set([
  'WorkflowNotFound',
  'NoServiceAccount',
  'NestedPlanNotFound',
  'NestedPlanInvalid',
]);
/** Problems that involve other plans, whose cached versions may be stale. */
const NESTED_PLAN_REASONS: ReadonlySet<string> = new Set([
  'NestedPlanNotFound',
  'NestedPlanInvalid',
  'PlanCycle',
  'NestingTooDeep',
]);
/** Time budget for checking the plans that use a changed workflow. The check only produces warnings. */
const PLANS_BUDGET_MS = 50;

/** Time budget for checking a workflow's manifests against their OpenAPI schemas. */
const SCHEMA_BUDGET_MS = 500;

/**
 * Reviews a workflow with the bridge's own validation and against the OpenAPI schemas of the objects that it writes.
 */
export async function reviewWorkflow(
  deps: DefinitionDeps,
  request: ReviewRequest,
  object: ReviewedObject,
): Promise<ReviewResponse> {
  const problems = rejectNewMistakes(request, validateWorkflow(object));
  // An unchanged spec is not revalidated against schemas that may have changed since it was stored.
  const shouldCheckFields =
    errorsOf(problems).length === 0 && !isDeepStrictEqual(request.oldObject?.spec, object.spec);
  const response = responseForProblems(
    shouldCheckFields ? [...problems, ...(await checkFields(deps, object))] : problems,
  );
  if (!response.allowed || request.operation !== 'UPDATE') return response;
  return {
    ...response,
    warnings: [...warnAboutAffectedPlans(deps, object as unknown as DRWorkflow), ...response.warnings],
  };
}

/**
 * A schema that arrives too late, or that the cluster does not publish, yields no problems. An invalid manifest is then
 * rejected when the action runs.
 */
async function checkFields({ openApi, log }: DefinitionDeps, object: ReviewedObject): Promise<Problem[]> {
  try {
    return await validateAgainstClusterSchemas(object as unknown as DRWorkflow, openApi, SCHEMA_BUDGET_MS);
  } catch (error) {
    log.warn({ err: error }, 'could not check the manifests of a workflow against their OpenAPI schemas');
    return [];
  }
}

/** Reviews a plan against the workflows that currently exist. */
export async function reviewPlan(
  deps: DefinitionDeps,
  request: ReviewRequest,
  object: ReviewedObject,
): Promise<ReviewResponse> {
  // Only the spec is new. The status belongs to the stored object.
  const plan = object as unknown as DRPlan;
  await deps.lookups.learnWorkflows(plan, false);
  let problems = findAdmissionProblems(deps, request, plan);
  if (errorsOf(problems).some(({ path, isMistake }) => path.includes('workflow') || isMistake === true)) {
    await deps.lookups.learnWorkflows(plan, true);
    problems = findAdmissionProblems(deps, request, plan);
  }
  if (
    problems.some(
      ({ reason, path, isMistake }) =>
        NESTED_PLAN_REASONS.has(reason) || (isMistake === true && path.includes('.plan.')),
    )
  ) {
    await deps.lookups.learnNestedPlans(plan);
    problems = findAdmissionProblems(deps, request, plan);
  }
  const tooLarge = errorsOf(problems).length === 0 ? checkPlanFits(deps, plan) : undefined;
  if (tooLarge !== undefined) return forbiddenResponse(tooLarge, warningsOf(problems));
  const unauthorized = await authorizePlan(deps, request, plan);
  const response = applyAuthorization(deps.authority.mode, unauthorized, responseForProblems(problems));
  if (!response.allowed) return response;
  if (unauthorized === undefined)
    response.warnings.push(...warningsOf(await findOverrideWarnings(deps, plan)));
  const holder = listLockHolders((request.oldObject as DRPlan | undefined)?.status)[0]?.name;
  if (holder === undefined) return response;
  const busy = asWarning(
    'PlanInUse',
    `execution "${holder}" continues with the plan as it was when it started; this change applies from the next execution`,
  );
  return { ...response, warnings: [busy, ...response.warnings] };
}

/**
 * Checks that the plan is small enough to be run and reverted. A plan that needs values from an execution is checked
 * when the execution is created, by which time all workflows exist.
 */
function checkPlanFits({ caches }: DefinitionDeps, plan: DRPlan): Refusal | undefined {
  const { snapshot, missing } = takeSnapshot({
    plan,
    execution: {
      metadata: { name: plan.metadata.name },
      spec: { planRef: plan.metadata.name, operationType: 'Execute' },
    },
    lookup: (namespace, name) => caches.workflows.get(namespace, name),
  });
  if (missing.length > 0 || isSnapshotSmall(snapshot) || !compileRun({ snapshot }).ok) return undefined;
  return checkRunFitsPayloadLimit(snapshot);
}

/** Checks what the author of a plan needs besides the permission to write it. */
export const authorizePlan = async (
  deps: DefinitionDeps,
  request: ReviewRequest,
  plan: DRPlan,
): Promise<Refusal | undefined> =>
  (await checkAccountUse(deps, request, plan)) ?? checkForeignWorkflows(deps, request, plan);

/** The author of a plan controls what its service account does, so they must be allowed to use that account. */
async function checkAccountUse(
  { authority, settings }: DefinitionDeps,
  request: ReviewRequest,
  plan: DRPlan,
): Promise<Refusal | undefined> {
  const account = (plan.spec as Partial<DRPlan['spec']> | undefined)?.serviceAccountName;
  const name = account ?? settings.defaultServiceAccount;
  if (name === undefined || !isAccountName(name)) return undefined;
  return authority.useAccount(subjectOf(request), { namespace: request.namespace, name }, plan.metadata.name);
}

/** Maximum number of workflows in other namespaces that one review checks. Each needs one request. */
const MAX_FOREIGN_WORKFLOWS = 20;

/**
 * A plan copies its workflows into snapshots and statuses that are readable in its own namespace, so its author must be
 * allowed to read the workflows of other namespaces. Workflows that the plan already referenced are not checked again.
 */
async function checkForeignWorkflows(
  { authority }: DefinitionDeps,
  request: ReviewRequest,
  plan: DRPlan,
): Promise<Refusal | undefined> {
  const keyOf = ({ namespace, name }: { namespace: string; name: string }): string => `${namespace}/${name}`;
  const named = (object: unknown): Map<string, { namespace: string; name: string }> =>
    new Map(
      listWorkflowRefs(object as DRPlan)
        .filter(({ namespace }) => namespace !== request.namespace)
        .map((ref) => [keyOf(ref), ref]),
    );
  const before = request.oldObject === undefined ? new Map<string, unknown>() : named(request.oldObject);
  const added = [...named(plan)].filter(([key]) => !before.has(key)).map(([, ref]) => ref);
  if (added.length > MAX_FOREIGN_WORKFLOWS && authority.mode !== 'Off') {
    return {
      reason: 'TooManyNamespaces',
      message: `plan "${plan.metadata.name}" adds references to ${added.length} workflows in other namespaces; at most ${MAX_FOREIGN_WORKFLOWS} can be checked at once: add them in several updates`,
    };
  }
  const refusals = await Promise.all(
    added.map((ref) => authority.readWorkflow(subjectOf(request), ref, plan.metadata.name)),
  );
  return refusals.find((refusal) => refusal !== undefined);
}

const findAdmissionProblems = (deps: DefinitionDeps, request: ReviewRequest, plan: DRPlan): Problem[] =>
  rejectNewMistakes(request, deps.plans.problems(plan))
    // Two plans usually name each other, so the first that is applied cannot find the second.
    .filter(({ reason }) => reason !== REVERSING_PLAN_NOT_FOUND)
    .map((problem) =>
      WARNING_ONLY_REASONS.has(problem.reason) ? downgradeProblem('ReferenceMissing', problem) : problem,
    );

/** A valid change to a workflow can still invalidate the plans that use it. */
function warnAboutAffectedPlans(deps: DefinitionDeps, workflow: DRWorkflow): Warning[] {
  const { caches, workflows } = deps;
  const { name, namespace } = workflow.metadata;
  const deadline = Date.now() + PLANS_BUDGET_MS;
  const warnings: Warning[] = [];
  for (const plan of caches.plans.list()) {
    if (Date.now() > deadline) break;
    if (plan.status?.phase === 'Invalid') continue;
    if (!listWorkflowRefs(plan).some((ref) => ref.name === name && ref.namespace === namespace)) continue;
    const errors = errorsOf(
      validatePlan(
        plan,
        (ns, other) => (ns === namespace && other === name ? workflow : caches.workflows.get(ns, other)),
        {
          workflowProblems: (used) => (used === workflow ? [] : workflows.problems(used)),
          plan: (ns, other) => caches.plans.get(ns, other),
        },
      ),
    );
    if (errors.length === 0) continue;
    warnings.push(
      asWarning(
        'InvalidatesPlan',
        `makes DRPlan "${plan.metadata.namespace}/${plan.metadata.name}" Invalid: ${describeProblems(errors.slice(0, 1))}`,
      ),
    );
  }
  return warnings;
}
