/** Validates plans, and determines which plans must be revalidated after a change. */
import { API_VERSION } from '../../../api/core/group.js';
import { errorsOf } from '../../../api/core/problem.js';
import type { Problem } from '../../../api/core/problem.js';
import { findNestedPlans } from '../../../api/plan/order/nested-plans.js';
import type { WorkflowSpecLookup } from '../../../api/plan/order/nested-plans.js';
import type { DRPlan, DRWorkflow } from '../../../api/plan/types.js';
import { validatePlan } from '../../../api/plan/validate/index.js';
import { checkPolicy } from '../../../api/plan/validate/policy/policy.js';
import { createCacheIndex } from '../../../kube/cache-index.js';
import type { Change } from '../../../kube/informer.js';
import { noServiceAccountMessage } from '../start/account.js';
import type { DrDeps, DrSettings } from '../types.js';
import type { WorkflowKind } from './dr-workflow.js';
import { listWorkflowRefs } from './plan-references.js';

/** Validates plans and caches the results. */
export interface PlanChecks {
  /** Validates a plan, which may not be stored yet, against the cached workflows. */
  problems(plan: DRPlan): Problem[];
  /** Validates a stored plan. Returns the cached result unless one of its dependencies has changed. */
  check: (plan: DRPlan) => Problem[];
  /** Fetches the plan's workflows that are missing from the cache. */
  learnMissing: (plan: DRPlan) => Promise<void>;
  /** Handles a created, updated or deleted workflow. Returns the plans that use it. */
  workflowChanged(workflow: { namespace: string; name: string }): DRPlan[];
  /** Handles a created, updated or deleted plan. Returns the plans that may run it as a nested plan. */
  planChanged(change: Change<DRPlan>): DRPlan[];
  /** Handles a created, updated or deleted policy. Returns all plans. */
  policyChanged(): DRPlan[];
  /** Returns the plans that run this one as a nested plan, as far as that is known without an execution. */
  nestedIn(plan: { namespace: string; name: string }): DRPlan[];
  /** Forgets a deleted plan. */
  gone(plan: DRPlan): void;
}

/** If more workflows than this are missing, the plan was most likely not applied together with them. */
const MAX_WORKFLOW_FETCHES = 50;

type Deps = Pick<DrDeps, 'caches' | 'kube' | 'policies' | 'settings'>;
type Read = `${'workflow' | 'plan'}/${string}/${string}`;

const listWorkflowReads = (plan: DRPlan): Read[] =>
  listWorkflowRefs(plan).map(({ namespace, name }): Read => `workflow/${namespace}/${name}`);

/** Creates a validator that reads workflows, plans and policies from the caches. */
export function createPlanChecks(deps: Deps, workflows: WorkflowKind): PlanChecks {
  const { caches } = deps;
  // A plan's status changes twice in every run. A result stays valid until a spec that it depends on changes.
  const checked = new Map<string, { reads: Read[]; version: string; problems: Problem[] }>();
  // The plans that nest or name other plans, by UID. Only these depend on changes to other plans.
  const nesting = new Map<string, Pick<DRPlan['metadata'], 'namespace' | 'name'>>();
  const listReaders = createCacheIndex(caches.plans, listWorkflowReads);

  const usableWorkflow: WorkflowSpecLookup = (namespace, name) => {
    const found = caches.workflows.get(namespace, name);
    return found === undefined || errorsOf(workflows.problems(found)).length > 0 ? undefined : found.spec;
  };
  const nestingPlans = (): DRPlan[] =>
    [...nesting].flatMap(([uid, { namespace, name }]) => {
      const plan = caches.plans.get(namespace, name);
      return plan?.metadata.uid === uid ? [plan] : [];
    });

  return {
    problems: (plan) => findPlanProblems(deps, workflows, plan, []),
    check(plan) {
      const { uid = '' } = plan.metadata;
      const known = checked.get(uid);
      if (known !== undefined && known.version === versionOf(caches, plan, known.reads))
        return known.problems;
      const seen = listWorkflowReads(plan);
      const problems = findPlanProblems(deps, workflows, plan, seen);
      if (plan.spec.reversedBy !== undefined || findNestedPlans(plan, usableWorkflow).length > 0)
        nesting.set(uid, plan.metadata);
      else nesting.delete(uid);
      const reads = [...new Set(seen)];
      checked.set(uid, { reads, version: versionOf(caches, plan, reads), problems });
      return problems;
    },
    learnMissing: (plan) => fetchMissingWorkflows(deps, plan),
    workflowChanged({ namespace, name }) {
      const users = listReaders(`workflow/${namespace}/${name}`);
      // Plans that nest the workflow's users may now be nested deeper, or be part of a cycle.
      return users.length === 0 ? [] : [...new Set([...users, ...nestingPlans()])];
    },
    planChanged(change) {
      if (isSameDefinition(change)) return [];
      return nestingPlans().filter(({ metadata }) => metadata.uid !== change.object.metadata.uid);
    },
    policyChanged() {
      checked.clear();
      return caches.plans.list();
    },
    nestedIn: ({ namespace, name }) =>
      nestingPlans().filter(
        (plan) =>
          plan.metadata.namespace === namespace &&
          findNestedPlans(plan, usableWorkflow).some((use) => use.name === name),
      ),
    gone({ metadata: { uid = '' } }) {
      checked.delete(uid);
      nesting.delete(uid);
    },
  };
}

/** Changes whenever the plan, or an object that its validation read, changes in a way that matters. */
function versionOf(caches: Deps['caches'], plan: DRPlan, reads: readonly Read[]): string {
  const versions = reads.map((read) => {
    const [kind, namespace, name = ''] = read.split('/');
    if (kind === 'workflow') return caches.workflows.get(namespace, name)?.metadata.resourceVersion;
    const nested = caches.plans.get(namespace, name);
    return [
      nested?.metadata.uid,
      nested?.metadata.generation,
      isInvalid(nested) && nested?.metadata.resourceVersion,
    ];
  });
  return [plan.metadata.generation, ...versions].join();
}

/** @param reads receives the objects that the result depends on */
function findPlanProblems(
  { caches, policies, settings }: Deps,
  workflows: WorkflowKind,
  plan: DRPlan,
  reads: Read[],
): Problem[] {
  const workflow = (namespace: string, name: string): DRWorkflow | undefined => {
    reads.push(`workflow/${namespace}/${name}`);
    return caches.workflows.get(namespace, name);
  };
  const problems = validatePlan(plan, workflow, {
    workflowProblems: (used) => workflows.problems(used),
    plan(namespace, name) {
      reads.push(`plan/${namespace}/${name}`);
      return caches.plans.get(namespace, name);
    },
  });
  if (errorsOf(problems).length > 0) return problems;
  const account = checkAccount(plan, settings);
  if (account.length > 0) return [...problems, ...account];
  const specs = policies().map(({ spec }) => spec);
  const actingAccount = plan.spec.serviceAccountName ?? settings.defaultServiceAccount;
  return [...problems, ...checkPolicy(plan, workflow, specs, actingAccount)];
}

/** The plan or the bridge's settings must specify the identity that actions run as (S1.5). */
function checkAccount(plan: DRPlan, settings: DrSettings): Problem[] {
  if (plan.spec.serviceAccountName || settings.defaultServiceAccount || settings.controllerIdentity)
    return [];
  return [
    {
      severity: 'error',
      path: 'spec.serviceAccountName',
      reason: 'NoServiceAccount',
      message: noServiceAccountMessage(plan.metadata.name),
    },
  ];
}

/**
 * Fetches workflows that are missing from the cache. The workflow watch can lag behind the plan watch, and a user who
 * has just applied both must not get a report that a workflow is missing.
 */
async function fetchMissingWorkflows({ caches, kube }: Deps, plan: DRPlan): Promise<void> {
  const missing = listWorkflowRefs(plan).filter(
    ({ namespace, name }) => caches.workflows.get(namespace, name) === undefined,
  );
  const unique = new Map(missing.map((ref) => [`${ref.namespace}/${ref.name}`, ref]));
  const toFetch = [...unique.values()].slice(0, MAX_WORKFLOW_FETCHES);
  const responses = await Promise.all(
    toFetch.map((ref) => kube.get<DRWorkflow>({ apiVersion: API_VERSION, kind: 'DRWorkflow', ...ref })),
  );
  for (const workflow of responses) if (workflow !== undefined) caches.workflows.learn(workflow);
}

/** Whether a change leaves intact what other plans depend on: the spec and its validity. */
const isSameDefinition = (change: Change<DRPlan>): boolean =>
  change.kind === 'set' &&
  change.previous?.metadata.generation === change.object.metadata.generation &&
  isInvalid(change.previous) === isInvalid(change.object);

const isInvalid = (plan: DRPlan | undefined): boolean => plan?.status?.phase === 'Invalid';
