import { isAccountName } from '../../core/service-account.js';
import { MAX_ACTIONS } from '../snapshot/parts.js';
import { isObject } from '../../core/json.js';
import { warnAboutLiteralPlaceholders, mergeParameters } from '../template/parameters.js';
import type { MergedParameters, ParameterLevels } from '../template/parameters.js';
import {
  downgradeProblem,
  dedupeProblems,
  describeProblems,
  errorsOf,
  HAS_MISTAKES,
  mistake,
  mistakesOf,
} from '../../core/problem.js';
import type { WorkflowSpecLookup } from '../order/nested-plans.js';
import type { Problem } from '../../core/problem.js';
import {
  collectActionReferences,
  pickUsedParameters,
  collectWhenReferences,
} from '../template/references.js';
import type { FieldReferences } from '../template/references.js';
import { planSpecSchema } from '../schema/plan.js';
import type {
  Action,
  DRPlanSpec,
  DRWorkflow,
  DRWorkflowSpec,
  Parameter,
  Scalar,
  Stage,
  WorkflowReference,
} from '../types.js';
import { checkComparedTypes } from '../when/when.js';
import { checkCondition } from './action.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkDependencies } from './graph.js';
import { checkPriorities } from './localizations.js';
import type { ActionUse } from './localizations.js';
import { checkReferable, checkUnique } from './names.js';
import { checkNesting } from './nesting.js';
import type { PlanLookup } from './nesting.js';
import { checkNotifications } from './notifications.js';
import { checkObjectives } from './objectives.js';
import { checkReachable } from './reachable.js';
import { checkReadiness } from './readiness.js';
import { validateSpecLeniently } from './lenient-spec.js';
import type { LenientSpecSchema } from './lenient-spec.js';
import { checkRenderedNames } from './rendered-names.js';
import { checkComparisons, validateWorkflow } from './workflow.js';
import { listCopyLevels, resolveForEachItems } from '../template/for-each.js';
import { planKeptValues } from '../snapshot/kept-values.js';
import { checkDrill, warnAboutOverlap } from './drill.js';
import { checkChangeableParams } from './steering.js';
import { takeSnapshot, valuePlanOf } from '../snapshot/snapshot.js';
import { checkFinallyStages } from './finally.js';
import { checkStageOutputs } from './stage-outputs.js';
import type { PlanOutline } from '../snapshot/passed-sources.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { usesStageOutputs } from '../snapshot/passed-sources.js';
import { checkReversedBy } from './reversed-by.js';
import { findNestedMistakes } from '../mistakes/nested.js';
import {
  checkParameterName,
  checkParameterNames,
  listPlanNames,
  listReferenceNames,
} from '../mistakes/parameter-names.js';

export type WorkflowLookup = (namespace: string, name: string) => DRWorkflow | undefined;

export interface PlanCheckOptions {
  /** Supplies a workflow's problems, for a caller that already has them (default {@link validateWorkflow}). */
  workflowProblems?: (workflow: DRWorkflow) => readonly Problem[];
  /** Looks up nested plans. If absent, they are not validated. */
  plan?: PlanLookup;
}

/**
 * Validates a DRPlan and the workflows that it uses, as far as possible before an execution exists. Accepts any value:
 * a malformed one yields problems, never an exception.
 *
 * Errors about workflows have the reasons `WorkflowNotFound` and `WorkflowInvalid`. A missing `required` value is only
 * a warning, because an execution may still provide it (S2.2).
 */
export function validatePlan(
  plan: unknown,
  lookup: WorkflowLookup,
  options: PlanCheckOptions = {},
): Problem[] {
  return validateSpecLeniently(READABLE, plan, (spec) => checkPlanSpec(plan, spec, lookup, options));
}

const READABLE: LenientSpecSchema<DRPlanSpec> = {
  schema: planSpecSchema,
  kind: 'DRPlan',
  entries: { field: 'stages', standIn: (name) => ({ name, workflows: [{ workflowRef: { name: '?' } }] }) },
};

function checkPlanSpec(
  plan: unknown,
  spec: DRPlanSpec,
  lookup: WorkflowLookup,
  options: PlanCheckOptions,
): Problem[] {
  const metadata = isObject(plan) && isObject(plan.metadata) ? plan.metadata : {};
  const namespace = typeof metadata.namespace === 'string' ? metadata.namespace : 'default';
  const name = typeof metadata.name === 'string' ? metadata.name : '';
  const workflowProblems = options.workflowProblems ?? validateWorkflow;
  const problems = [
    ...new PlanCheck(spec, { namespace, name }, lookup, workflowProblems).run(),
    ...checkReversedBy({ namespace, name, spec }, options.plan),
  ];
  if (options.plan === undefined) return problems;
  const workflow: WorkflowSpecLookup = (ns, used) => {
    const found = lookup(ns, used);
    return found === undefined || errorsOf(workflowProblems(found)).length > 0 ? undefined : found.spec;
  };
  const nesting = checkNesting({ namespace, name, spec }, { workflow, plan: options.plan });
  const inherited = findNestedMistakes(
    { namespace, name, spec },
    {
      workflow,
      plan: options.plan,
      validate: (nested) => validatePlan(nested, lookup, { workflowProblems }),
    },
  );
  return dedupeProblems([...problems, ...nesting, ...inherited]);
}

/**
 * The name is never rendered and must not be empty, because an empty name could fall back to an identity with more
 * permissions.
 */
function checkAccountName(name: string | undefined): Problem[] {
  if (name === undefined || isAccountName(name)) return [];
  const message = `is ${formatFieldValue(name)}; must be the name of a ServiceAccount in the plan's namespace. Omit the field to use the installation's default`;
  return [error('spec.serviceAccountName', 'InvalidName', message)];
}

class PlanCheck {
  readonly #spec: DRPlanSpec;
  readonly #namespace: string;
  readonly #name: string;
  readonly #lookup: WorkflowLookup;
  readonly #workflowProblems: (workflow: DRWorkflow) => readonly Problem[];
  readonly #problems: Problem[] = [];
  /** Cache of workflows and their references by key, because a plan often uses the same workflow many times. */
  readonly #workflows = new Map<string, { spec: DRWorkflowSpec; mentions: FieldReferences[] } | undefined>();
  /** The combinations of action and parameter values whose names have been checked. A plan often repeats them. */
  readonly #named = new Set<string>();
  /** The Localization actions, once for each distinct set of values. */
  readonly #localizations: ActionUse[] = [];

  constructor(
    spec: DRPlanSpec,
    plan: { namespace: string; name: string },
    lookup: WorkflowLookup,
    workflowProblems: (workflow: DRWorkflow) => readonly Problem[],
  ) {
    this.#spec = spec;
    this.#namespace = plan.namespace;
    this.#name = plan.name;
    this.#lookup = lookup;
    this.#workflowProblems = workflowProblems;
  }

  run(): Problem[] {
    const { stages, globalParams = [] } = this.#spec;
    const path = 'spec.stages';
    this.#problems.push(
      ...checkUnique(stages, path, 'stage'),
      ...checkDependencies(stages, path, 'stage'),
      ...checkReferable(globalParams, 'spec.globalParams', 'parameter'),
      ...warnAboutLiteralPlaceholders(globalParams, 'spec.globalParams'),
      ...checkAccountName(this.#spec.serviceAccountName),
      ...checkOnFailure(this.#spec),
      ...checkReserved(globalParams),
      ...checkReachable(this.#spec),
      ...checkReadiness(this.#spec),
      ...checkNotifications(this.#spec.notifications),
    );
    const uses = stages.map((stage, index) => {
      this.#checkStage(stage, `${path}[${index}]`);
      return stage.workflows.flatMap((_, use) => this.#checkUse(stage, index, use));
    });
    const actions = uses.flat().reduce((sum, { length }) => sum + length, 0);
    this.#problems.push(...checkPriorities(this.#localizations, this.#name));
    if (actions > MAX_ACTIONS) {
      const message = `has ${actions} actions in total, but the limit for a run is ${MAX_ACTIONS}: split the plan`;
      this.#problems.push(error(path, 'PlanTooLarge', message));
    } else {
      this.#problems.push(...this.#checkValueBudget(uses), ...checkObjectives(this.#spec, uses));
    }
    const actionsByWorkflow = new Map(
      [...this.#workflows].map(([key, found]) => [key, found?.spec.actions ?? []]),
    );
    this.#problems.push(
      ...this.#checkAcrossStages(),
      ...checkDrill(this.#spec.drill, this.#namespace, actionsByWorkflow),
      ...checkChangeableParams(this.#spec, [...actionsByWorkflow.values()].flat()),
      ...this.#checkPlanParameters(),
    );
    if (this.#spec.drill !== undefined && errorsOf(this.#problems).length === 0)
      this.#problems.push(...warnAboutOverlap((runMode) => this.#takeSnapshot(runMode)));
    return dedupeProblems(this.#problems);
  }

  #checkPlanParameters(): Problem[] {
    const workflows = [...this.#workflows.values()].map((found) => found?.spec);
    // If a workflow is missing, the parameters that it would declare are unknown.
    if (!workflows.every((one) => one !== undefined)) return [];
    const { globalParams, drill, readiness, steering } = this.#spec;
    const known = listPlanNames({ spec: this.#spec, workflows });
    const owner = 'the plan';
    return [
      ...checkParameterNames(globalParams, 'spec.globalParams', known, owner),
      ...checkParameterNames(drill?.params, 'spec.drill.params', known, owner),
      ...checkParameterNames(readiness?.params, 'spec.readiness.params', known, owner),
      ...(steering?.changeableParams ?? []).flatMap((name, index) =>
        checkParameterName(name, `spec.steering.changeableParams[${index}]`, known, owner),
      ),
    ];
  }

  #checkAcrossStages(): Problem[] {
    const outline: PlanOutline = {
      stages: this.#spec.stages,
      actionsOf: ({ workflowRef: { namespace, name } }) =>
        this.#workflows.get(`${namespace || this.#namespace}/${name}`)?.spec.actions,
    };
    return [...checkFinallyStages(outline), ...checkStageOutputs(outline, this.#spec.drill)];
  }

  /** The sources of stage outputs have positions only once each `forEach` is expanded. */
  #checkValueBudget(uses: Action[][][]): Problem[] {
    const passes = usesStageOutputs(this.#spec.stages) && errorsOf(this.#problems).length === 0;
    return (passes ? valuePlanOf(this.#takeSnapshot('Planned')) : planKeptValues(uses)).problems;
  }

  #takeSnapshot(runMode: 'Drill' | 'Planned' | 'Emergency'): Snapshot {
    const plan = { metadata: { name: this.#name, namespace: this.#namespace }, spec: this.#spec };
    const spec = { planRef: this.#name, operationType: 'Execute', runMode } as const;
    return takeSnapshot({ plan, execution: { metadata: plan.metadata, spec }, lookup: this.#lookup })
      .snapshot;
  }

  #checkStage(stage: Stage, path: string): void {
    if (stage.maxConcurrency !== undefined && stage.parallel !== true) {
      this.#problems.push(
        warning(`${path}.maxConcurrency`, 'IgnoredField', 'applies only with parallel: true'),
      );
    }
    if (stage.when === undefined) return;
    const where = `${path}.when`;
    this.#problems.push(...checkCondition(stage.when, where));
    const mention = collectWhenReferences(stage.when, where);
    const merged = mergeParameters(
      { workflow: [], plan: this.#spec.globalParams ?? [] },
      { at: 'plan', paths: { plan: 'spec.globalParams' } },
    );
    this.#problems.push(...checkComparedTypes(stage.when, merged.types, where));
    for (const name of findUndefinedParams(mention, merged)) {
      const message = `uses parameter "${name}", which globalParams does not set, so an execution must; add it, or correct the name`;
      this.#problems.push(warning(where, 'MissingParameter', message));
    }
    const names = new Set(this.#spec.stages.map((other) => other.name));
    for (const name of [...mention.phases].filter((phase) => !names.has(phase))) {
      const message = `reads the phase of stage "${name}", which the plan does not have; its stages are ${[...names].join(', ')}`;
      this.#problems.push(error(where, 'UndefinedOutput', message));
    }
    if (mention.outputs.size > 0 || mention.dynamic.has('outputs')) {
      const message = "reads outputs, which exist only inside a workflow; use phases, or an action's when";
      this.#problems.push(error(where, 'UndefinedOutput', message));
    }
  }

  /** Checks one use of a workflow, and returns the actions of each of its copies. */
  #checkUse(stage: Stage, stageIndex: number, index: number): Action[][] {
    const use = stage.workflows[index];
    if (use === undefined) return [];
    const path = `spec.stages[${stageIndex}].workflows[${index}]`;
    this.#problems.push(...warnAboutLiteralPlaceholders(use.params ?? [], `${path}.params`));
    const namespace = use.workflowRef.namespace || this.#namespace;
    const key = `${namespace}/${use.workflowRef.name}`;
    if (!this.#workflows.has(key))
      this.#workflows.set(key, this.#load(namespace, use.workflowRef.name, path));
    const workflow = this.#workflows.get(key);
    const levels = {
      workflow: workflow?.spec.parameters ?? [],
      plan: this.#spec.globalParams ?? [],
      stage: use.params ?? [],
    };
    this.#checkForEach(use, levels, `${path}.forEach`);
    if (workflow === undefined) return [];
    const { actions } = workflow.spec;
    const copies = listCopyLevels(use, levels);
    // A plan that is too large is rejected anyway, and checking each copy would take long.
    const checked = copies.length * actions.length > MAX_ACTIONS ? copies.slice(0, 1) : copies;
    for (const copy of checked) this.#checkCopy({ path, key }, workflow, copy);
    const [known, owner] = [listReferenceNames(use, workflow.spec), `workflow "${key}"`];
    this.#problems.push(...checkParameterNames(use.params, `${path}.params`, known, owner));
    if (use.forEach !== undefined)
      this.#problems.push(...checkParameterName(use.forEach.param, `${path}.forEach.param`, known, owner));
    return copies.map(() => actions);
  }

  #checkForEach({ forEach }: WorkflowReference, levels: ParameterLevels, path: string): void {
    if (forEach === undefined) return;
    const found = resolveForEachItems(forEach, levels, path);
    if (found.kind === 'invalid') this.#problems.push(found.problem);
    // An execution may still provide the value.
    if (found.kind === 'missing') this.#problems.push(downgradeProblem('MissingParameter', found.problem));
  }

  /** Checks the parameters of one use of a workflow, or of one of its `forEach` copies. */
  #checkCopy(
    { path, key }: { path: string; key: string },
    workflow: { spec: DRWorkflowSpec; mentions: FieldReferences[] },
    levels: ParameterLevels,
  ): void {
    const { parameters = [], actions } = workflow.spec;
    const declared = new Set(parameters.map((parameter) => parameter.name));
    const inside = `${path}.workflowRef(${key})`;
    const merged = mergeParameters(levels, {
      at: 'plan',
      paths: {
        workflow: `${inside}.spec.parameters`,
        plan: 'spec.globalParams',
        stage: `${path}.params`,
        item: `${path}.forEach`,
      },
    });
    // The workflow's own validation covers the types that it declares.
    const typedByPlan = new Map([...merged.types].filter(([name]) => !declared.has(name)));
    this.#problems.push(
      ...merged.problems,
      ...checkComparisons(actions, typedByPlan, `${inside}.spec.actions`),
    );
    const missing = new Set(
      parameters.filter((parameter) => parameter.required === true).map((parameter) => parameter.name),
    );
    for (const mention of workflow.mentions) {
      for (const name of findUndefinedParams(mention, merged)) {
        // The merge has already reported a missing `required` value.
        if (!missing.has(name))
          this.#problems.push(undefinedParameterProblem(name, declared.has(name), inside, mention));
      }
    }
    this.#checkNames(key, actions, merged.values, inside);
  }

  #checkNames(key: string, actions: readonly Action[], values: Record<string, Scalar>, inside: string): void {
    for (const [index, action] of actions.entries()) {
      const path = `${inside}.spec.actions[${index}]`;
      const params = pickUsedParameters(collectActionReferences(action, path), values);
      const use = JSON.stringify([key, index, params]);
      if (this.#named.has(use)) continue;
      this.#named.add(use);
      this.#problems.push(...checkRenderedNames(action, { planName: this.#name, params }, path));
      if (action.type === 'Localization') this.#localizations.push({ action, params, path });
    }
  }

  #load(
    namespace: string,
    name: string,
    path: string,
  ): { spec: DRWorkflowSpec; mentions: FieldReferences[] } | undefined {
    const found = this.#lookup(namespace, name);
    const where = `${path}.workflowRef`;
    if (found === undefined) {
      const message = `DRWorkflow "${namespace}/${name}" does not exist; create it or correct the reference`;
      this.#problems.push(error(where, 'WorkflowNotFound', message));
      return undefined;
    }
    const problems = this.#workflowProblems(found);
    const errors = errorsOf(problems);
    if (errors.length > 0) {
      const shown = describeProblems(errors.slice(0, 3));
      const more = errors.length > 3 ? `; and ${errors.length - 3} more` : '';
      const message = `DRWorkflow "${namespace}/${name}" is invalid: ${shown}${more}`;
      this.#problems.push(error(where, 'WorkflowInvalid', message));
      return undefined;
    }
    for (const { path: inside, message } of mistakesOf(problems))
      this.#problems.push(mistake(`${where}(${namespace}/${name}).${inside}`, HAS_MISTAKES, message));
    const mentions = found.spec.actions.flatMap((action, index) =>
      collectActionReferences(action, `spec.actions[${index}]`),
    );
    return { spec: found.spec, mentions };
  }
}

function findUndefinedParams(mention: FieldReferences, { values, pending }: MergedParameters): string[] {
  return [...mention.requiredParams].filter((name) => values[name] === undefined && !pending.has(name));
}

function undefinedParameterProblem(
  name: string,
  isDeclared: boolean,
  inside: string,
  mention: FieldReferences,
): Problem {
  const path = `${inside}.${mention.path}`;
  return isDeclared || name === 'mode'
    ? warning(
        path,
        'MissingParameter',
        `uses parameter "${name}", which has no value yet; an execution must set it`,
      )
    : error(
        path,
        'UndefinedParameter',
        `uses parameter "${name}", which the workflow does not declare and this plan does not set; declare it, set it, or correct the name`,
      );
}

function checkReserved(params: readonly Parameter[]): Problem[] {
  return params.flatMap(({ name }, index) => {
    if (name !== 'mode') return [];
    const message =
      "is mode, which an execution's spec.mode overrides; conditions and hooks use spec.mode, never this parameter";
    return [warning(`spec.globalParams[${index}].name`, 'ReservedParameter', message)];
  });
}

function checkOnFailure(spec: DRPlanSpec): Problem[] {
  if (spec.failurePolicy !== 'Continue' || spec.onFailure === undefined || spec.onFailure === 'Stop')
    return [];
  const message = `is ${spec.onFailure}, which applies when a failure stops the plan; with failurePolicy Continue, that never happens`;
  return [warning('spec.onFailure', 'IgnoredField', message)];
}
