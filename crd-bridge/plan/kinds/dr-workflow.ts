import { isObject } from '../../../api/core/json.js';
import { describeProblems, errorsOf, HAS_MISTAKES, mistakesOf } from '../../../api/core/problem.js';
import type { Problem } from '../../../api/core/problem.js';
import type { Condition } from '../../../api/core/schema.js';
import type { DRPlan, DRWorkflow, DRWorkflowStatus } from '../../../api/plan/types.js';
import { UNDECLARED, validateWorkflow } from '../../../api/plan/validate/index.js';
import type { Change } from '../../../kube/informer.js';
import { setCondition } from '../../core/status/conditions.js';
import { refOf } from '../../core/object-ref.js';
import type { DrDeps } from '../types.js';
import { listWorkflowRefs, listUsesInPlan } from './plan-references.js';

/** Validates workflows and caches the results, so that plan validation can reuse them. */
export interface WorkflowKind {
  reconcile(workflow: DRWorkflow): Promise<void>;
  /** Validates the workflow on its own, ignoring the parameters that plans supply. */
  problems(workflow: DRWorkflow): readonly Problem[];
  /**
   * Handles a created, updated or deleted plan. Returns the workflows whose validity depends on the parameters it
   * supplies.
   */
  planChanged(change: Change<DRPlan>): DRWorkflow[];
}

/** Creates the DRWorkflow reconciler. A workflow has a status but no runs. */
export function createWorkflowKind(deps: Pick<DrDeps, 'caches' | 'writer'>): WorkflowKind {
  // Keyed by object identity: the informer cache returns the same object until it changes.
  const checked = new WeakMap<DRWorkflow, readonly Problem[]>();

  function problems(workflow: DRWorkflow): readonly Problem[] {
    let found = checked.get(workflow);
    if (found === undefined) {
      found = validateWorkflow(workflow);
      checked.set(workflow, found);
    }
    return found;
  }

  const usesUndeclaredParams = (workflow: DRWorkflow): boolean =>
    problems(workflow).some(({ reason }) => reason === UNDECLARED);

  /**
   * Validates with the parameters that plans supply, if the workflow uses undeclared ones and the plan cache has
   * synced.
   */
  function validateWithSuppliedParams(workflow: DRWorkflow): readonly Problem[] {
    return usesUndeclaredParams(workflow) && deps.caches.plans.synced
      ? validateWorkflow(workflow, { supplied: listSuppliedParams(workflow, deps.caches.plans.list()) })
      : problems(workflow);
  }

  return {
    problems,
    async reconcile(workflow) {
      await deps.writer.status(deps.caches.workflows, refOf(workflow), (current) =>
        buildWorkflowStatus(current, validateWithSuppliedParams(current), new Date().toISOString()),
      );
    },
    planChanged(change) {
      const { object } = change;
      const previous = change.kind === 'set' ? change.previous : undefined;
      if (previous !== undefined && previous?.metadata.generation === object.metadata.generation) return [];
      const used = [object, ...(previous === undefined ? [] : [previous])].flatMap(listWorkflowRefs);
      const unique = new Map(used.map((ref) => [`${ref.namespace}/${ref.name}`, ref]));
      return [...unique.values()].flatMap(({ namespace, name }) => {
        const workflow = deps.caches.workflows.get(namespace, name);
        return workflow !== undefined && usesUndeclaredParams(workflow) ? [workflow] : [];
      });
    },
  };
}

/** Returns the names of the parameters that any plan supplies to this workflow. */
function listSuppliedParams({ metadata }: DRWorkflow, plans: readonly DRPlan[]): Set<string> {
  const { namespace = 'default', name } = metadata;
  return new Set(
    plans.flatMap((plan) => {
      const uses = listUsesInPlan(plan).filter(
        (use) => use.ref.namespace === namespace && use.ref.name === name,
      );
      if (uses.length === 0) return [];
      return [plan.spec.globalParams, ...uses.map(({ params }) => params)].flatMap(namesWithValue);
    }),
  );
}

/** Accepts input of any shape, because stored plans may not have been validated. */
function namesWithValue(entries: unknown): string[] {
  if (!Array.isArray(entries)) return [];
  return (entries as unknown[])
    .filter(isObject)
    .flatMap(({ name, value, default: fallback, valueFrom }) =>
      typeof name === 'string' && (value ?? fallback ?? valueFrom) !== undefined ? [name] : [],
    );
}

/** Builds the status of a workflow from its validation result. */
export function buildWorkflowStatus(
  workflow: DRWorkflow,
  problems: readonly Problem[],
  now: string,
): DRWorkflowStatus {
  const { status, metadata } = workflow;
  return {
    ...status,
    phase: errorsOf(problems).length > 0 ? 'Invalid' : 'Ready',
    conditions: setReadyFromProblems(status?.conditions, problems, metadata.generation, now),
    ...(metadata.generation !== undefined && { observedGeneration: metadata.generation }),
  };
}

/** Sets the `Ready` condition from a validation result. The message of a valid object lists its warnings. */
export function setReadyFromProblems(
  conditions: readonly Condition[] | undefined,
  problems: readonly Problem[],
  generation: number | undefined,
  now: string,
): Condition[] {
  return setCondition(
    conditions,
    {
      type: 'Ready',
      ...describeValidity(problems),
      ...(generation !== undefined && { observedGeneration: generation }),
    },
    now,
  );
}

function describeValidity(problems: readonly Problem[]): Pick<Condition, 'status' | 'reason' | 'message'> {
  const errors = errorsOf(problems);
  if (errors[0] !== undefined)
    return { status: 'False', reason: errors[0].reason, message: describeProblems(errors) };
  const mistakes = mistakesOf(problems);
  if (mistakes.length > 0)
    return {
      status: 'True',
      reason: HAS_MISTAKES,
      message: `only Emergency runs start until this is corrected: ${describeProblems(mistakes)}`,
    };
  return problems.length > 0
    ? {
        status: 'True',
        reason: 'ValidWithWarnings',
        message: `valid; warnings: ${describeProblems(problems)}`,
      }
    : { status: 'True', reason: 'Valid', message: 'valid' };
}
