/** Validation rules for each kind. They use the same functions as the admission webhook and the bridge. */
import { isObject } from '../../../../api/core/json.js';
import {
  dedupeProblems,
  downgradeProblem,
  errorsOf,
  rejectMistakes,
  type Problem,
} from '../../../../api/core/problem.js';
import { validateSpecSchema } from '../../../../api/core/schemas/spec-problems.js';
import { asWarning } from '../../../../api/core/warning.js';
import type { DRApplication } from '../../../../api/plan/application/schema.js';
import { validateApplication } from '../../../../api/plan/application/validate.js';
import type { DrKind } from '../../../../api/plan/kind-names.js';
import { describeUnfencedDrill } from '../../../../api/plan/drill/fenced.js';
import { readableWorkflows, readPlanDefinition } from '../../../../api/plan/mistakes/definition.js';
import { checkRunMistakes } from '../../../../api/plan/mistakes/run.js';
import { modeWarnings } from '../../../../api/plan/order/mode-warnings.js';
import { compileRun } from '../../../../api/plan/snapshot/compile.js';
import { takeSnapshot } from '../../../../api/plan/snapshot/snapshot.js';
import { mergeParameters } from '../../../../api/plan/template/parameters.js';
import { TRIGGER_KIND } from '../../../../api/plan/triggers/kind.js';
import { validateTriggerWithPlan } from '../../../../api/plan/triggers/validate.js';
import type { DRPlan, DRPlanExecution, DRWorkflow } from '../../../../api/plan/types.js';
import {
  checkOverridePaths,
  listActionOverrides,
  validateNewExecutionSpec,
  validatePlan,
  validateWorkflow,
  listPlanOverrides,
} from '../../../../api/plan/validate/index.js';
import { expandApplication, isApplication, listDefinitions, relocateToEntry } from './applications.js';
import type { FileSet } from './file-set.js';
import { type FileObject, isDrObject } from './objects.js';
import { listWorkflowReferences } from '../../../../api/plan/workflow-references.js';
import type { ExternalObjects } from './external-objects.js';

/** Returns all errors and warnings for an object. */
export type ManifestValidator = (entry: FileObject) => Problem[];

interface Context {
  files: FileSet;
  around: ExternalObjects;
  /** Returns a workflow's problems. Cached, because many plans can use the same workflow. */
  workflowProblems: (workflow: DRWorkflow) => readonly Problem[];
  /** Reports whether a plan in the files uses the workflow. */
  isUsed: (namespace: string, name: string) => boolean;
}

/** Kinds that have their own rules. Other kinds are validated against the schema in their descriptor. */
const RULES: Partial<Record<DrKind, (entry: FileObject, context: Context) => Problem[]>> = {
  DRWorkflow: (entry, context) => rejectMistakes(checkWorkflow(entry, context)),
  DRPlan: (entry, context) => rejectMistakes(checkPlan(entry, context)),
  DRPlanExecution: checkExecution,
};

/** Creates the validator for a set of objects that were read together. */
export function createManifestValidator(
  objects: readonly FileObject[],
  files: FileSet,
  external: ExternalObjects,
): ManifestValidator {
  const known = new Map<DRWorkflow, readonly Problem[]>();
  const used = new Set(
    listDefinitions(objects)
      .plans.flatMap(({ metadata: { namespace = '' }, spec }) => listWorkflowReferences({ namespace, spec }))
      .map((ref) => `${ref.namespace}/${ref.name}`),
  );
  const context: Context = {
    files,
    around: external,
    workflowProblems(workflow) {
      const found = known.get(workflow) ?? validateWorkflow(workflow);
      known.set(workflow, found);
      return found;
    },
    isUsed: (namespace, name) => used.has(`${namespace}/${name}`),
  };
  return (entry) => {
    if (entry.descriptor === TRIGGER_KIND) return rejectMistakes(checkTrigger(entry, context));
    if (isApplication(entry)) return rejectMistakes(checkApplication(entry, context));
    const rule = isDrObject(entry) ? RULES[entry.kind] : undefined;
    return rule === undefined ? validateSpecSchema(entry.descriptor, entry.object) : rule(entry, context);
  };
}

function checkWorkflow({ namespace, name, object }: FileObject, context: Context): Problem[] {
  const { around: external } = context;
  const workflow = object as unknown as DRWorkflow;
  const problems = context.workflowProblems(workflow);
  if (errorsOf(problems).length > 0) return [...problems];
  return [
    ...problems,
    ...(external.fields?.(object) ?? []),
    // If a plan uses the workflow, its overrides are validated with that plan's parameter values instead.
    ...(context.isUsed(namespace, name) ? [] : overridePathsOfWorkflow(workflow, context)),
  ];
}

function checkPlan({ object }: Pick<FileObject, 'object'>, context: Context): Problem[] {
  const { files, around: external, workflowProblems } = context;
  const { workflow, plan } = files;
  const problems = validatePlan(object, workflow, { workflowProblems, plan }).map((problem) =>
    downgradeMissingReference(external.complete ? problem : rewordForOffline(problem)),
  );
  const hasErrors = errorsOf(problems).length > 0;
  return [
    ...problems,
    ...(hasErrors ? [] : overridePathsOfPlan(object as unknown as DRPlan, context)),
    ...checkAccount(object),
    ...(external.fields?.(object) ?? []),
  ];
}

function checkApplication(entry: FileObject, context: Context): Problem[] {
  const { object, namespace } = entry;
  const { plans, workflows } = expandApplication(entry);
  const taken = [...plans, ...workflows].flatMap(({ kind = '', metadata: { name } }): Problem[] => {
    const other = context.files.find(kind, namespace, name);
    if (other === undefined) return [];
    const message = `the application owns ${kind} "${name}", which ${other.source.file} defines too; remove one of the two`;
    return [{ severity: 'error', path: 'metadata.name', reason: 'DuplicateObject', message }];
  });
  const own = validateApplication(object);
  const ofPlans = plans.flatMap((plan) =>
    checkPlan({ object: plan as unknown as FileObject['object'] }, context)
      .filter((problem) => !own.some(({ path }) => path === problem.path))
      .flatMap((problem) => relocateToEntry(problem, plan, object as unknown as DRApplication)),
  );
  return dedupeProblems([...own, ...taken, ...ofPlans, ...(context.around.fields?.(object) ?? [])]);
}

function checkExecution({ namespace, object }: FileObject, context: Context): Problem[] {
  const problems = validateNewExecutionSpec(object);
  const hasErrors = errorsOf(problems).length > 0;
  return [
    ...problems,
    ...checkPlanRef(object.spec, namespace, context),
    ...(hasErrors ? [] : checkStart(object as unknown as DRPlanExecution, namespace, context)),
  ];
}

function checkTrigger({ namespace, object }: FileObject, { files, around }: Context): Problem[] {
  return validateTriggerWithPlan(object, {
    find: (name) => files.plan(namespace, name),
    isComplete: around.complete,
    workflow: readableWorkflows(files.workflow),
  });
}

function checkPlanRef(spec: unknown, namespace: string, { files, around: external }: Context): Problem[] {
  const planRef = isObject(spec) ? spec.planRef : undefined;
  if (typeof planRef !== 'string' || planRef === '') return [];
  if (files.plan(namespace, planRef) !== undefined) return [];
  const message = external.complete
    ? `plan "${namespace}/${planRef}" does not exist; create it or correct the name`
    : `plan "${namespace}/${planRef}" is not in the files, so the execution's parameters could not be validated`;
  const severity = external.complete ? 'error' : 'warning';
  return [
    { severity, path: 'spec.planRef', reason: 'PlanNotFound', message: asWarning('PlanNotFound', message) },
  ];
}

/** Returns the problems that the bridge would report when it starts the execution. */
function checkStart(execution: DRPlanExecution, namespace: string, context: Context): Problem[] {
  const { files, workflowProblems } = context;
  const { planRef, operationType } = execution.spec;
  const plan = files.plan(namespace, planRef);
  if (plan === undefined || operationType === 'Revert') return [];
  if (
    errorsOf(validatePlan(plan, files.workflow, { workflowProblems }).map(downgradeMissingReference)).length >
    0
  ) {
    const message = `plan "${namespace}/${planRef}" is invalid, so the execution would fail; fix the plan's errors`;
    return [{ severity: 'error', path: 'spec.planRef', reason: 'PlanInvalid', message }];
  }
  if (execution.spec.runMode === 'Drill' && plan.spec.drill === undefined)
    return [{ severity: 'error', path: 'spec.runMode', ...describeUnfencedDrill(planRef) }];
  const { snapshot, missing } = takeSnapshot({ plan, execution, lookup: files.workflow });
  const mistakes = checkRunMistakes({
    execution,
    snapshot,
    definition: readPlanDefinition(plan, readableWorkflows(files.workflow)),
    planProblems: validatePlan(plan, files.workflow, { workflowProblems, plan: files.plan }),
  });
  const compiled = compileRun({ snapshot });
  const ofPlan = files.find('DRPlan', namespace, planRef) && overridePathsOfPlan(plan, context);
  const reported = new Set(ofPlan?.map(textOf));
  const problems = [
    // A missing workflow may declare any parameter.
    ...mistakes.filter(({ reason }) => missing.length === 0 || reason !== 'UnknownParameter'),
    ...modeWarnings(snapshot),
    ...(compiled.ok ? [] : errorsOf(compiled.problems.map(downgradeMissingReference))),
    ...(compiled.ok ? overridePathsOfPlan(plan, context, execution) : []).filter(
      (one) => !reported.has(textOf(one)),
    ),
  ];
  return problems.map((problem) =>
    problem.path.startsWith('execution.')
      ? { ...problem, path: problem.path.slice('execution.'.length) }
      : problem,
  );
}

function overridePathsOfPlan(
  plan: DRPlan,
  { files, around: { overrides } }: Context,
  execution?: DRPlanExecution,
): Problem[] {
  return overrides === undefined
    ? []
    : checkOverridePaths(listPlanOverrides(plan, files.workflow, execution), overrides);
}

function overridePathsOfWorkflow({ spec }: DRWorkflow, { around: { overrides } }: Context): Problem[] {
  if (overrides === undefined) return [];
  const params = mergeParameters({ workflow: spec.parameters ?? [] }, { at: 'plan' }).values;
  return checkOverridePaths(listActionOverrides(spec.actions, { params }, 'spec.actions'), overrides);
}

const textOf = ({ path, message }: Problem): string => `${path}\n${message}`;

/**
 * Objects can be applied in any order, so a plan is admitted before its workflows and nested plans exist. It is Invalid
 * until they do.
 */
function downgradeMissingReference(problem: Problem): Problem {
  const isMissingReference = problem.reason === 'WorkflowNotFound' || problem.reason === 'NestedPlanNotFound';
  return isMissingReference ? downgradeProblem('ReferenceMissing', problem) : problem;
}

/** Without a cluster, a missing workflow may still exist, so the message must not claim otherwise. */
function rewordForOffline(problem: Problem): Problem {
  if (problem.reason !== 'WorkflowNotFound') return problem;
  const message = problem.message.replace(
    'does not exist; create it or correct the reference',
    'is not in the files; add its file, correct the reference, or look it up with --cluster',
  );
  return { ...problem, message: asWarning('ReferenceMissing', message) };
}

/** Whether this is an error depends on the installation's configuration (S1.5). */
function checkAccount(plan: Record<string, unknown>): Problem[] {
  if (!isObject(plan.spec) || Boolean(plan.spec.serviceAccountName)) return [];
  const message =
    'is missing: the plan becomes Ready only if the installation sets --default-service-account or --controller-identity; specify the ServiceAccount that the actions run as';
  return [
    {
      severity: 'warning',
      path: 'spec.serviceAccountName',
      reason: 'NoServiceAccount',
      message: asWarning('ReferenceMissing', message),
    },
  ];
}
