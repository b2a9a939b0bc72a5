/** Validates the parameters that a retry changes (O2.3). */
import { errorsOf } from '../../core/problem.js';
import type { Refusal } from '../../core/refusal.js';
import { formatList } from '../policy.js';
import { workflowSpecOf } from '../snapshot/references.js';
import { parametersAt } from '../snapshot/snapshot.js';
import type { Snapshot } from '../snapshot/snapshot-types.js';
import { collectActionReferences } from '../template/references.js';
import type { Action, Parameter, Scalar, StageStatus, WorkflowExecutionStatus } from '../types.js';

const notChangeable = (message: string): Refusal => ({ reason: 'ParameterNotChangeable', message });

/** Returns the new values with their declared types, or why they are refused. */
export function resolveParamChanges(
  snapshot: Snapshot,
  at: { stage: number; workflow: number },
  changes: Readonly<Record<string, Scalar>>,
): { params: Record<string, Scalar> } | Refusal {
  const names = Object.keys(changes);
  const refusal = checkChangeable(snapshot, names);
  if (refusal !== undefined) return refusal;
  const unused = names.find((name) => !isUsedAt(snapshot, at, name));
  if (unused !== undefined)
    return notChangeable(
      `params: the workflow at ${at.stage}/${at.workflow} does not use parameter "${unused}"`,
    );
  const entries = Object.entries(changes).map(([name, value]) => ({ name, value }));
  const { values, problems } = parametersAt({ ...snapshot, params: [...snapshot.params, ...entries] }, at);
  const [invalid] = errorsOf(problems);
  if (invalid !== undefined) return notChangeable(`params: ${invalid.message}`);
  return { params: Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name))) };
}

function checkChangeable(snapshot: Snapshot, names: readonly string[]): Refusal | undefined {
  const allowed = snapshot.plan.spec.steering?.changeableParams ?? [];
  const fixed = names.find((name) => !allowed.includes(name));
  if (fixed !== undefined) {
    return notChangeable(
      `params: parameter ${JSON.stringify(fixed)} may not change; this run can change ${formatList(allowed)} (spec.steering.changeableParams of the plan at its start)`,
    );
  }
  return undefined;
}

function isUsedAt(snapshot: Snapshot, at: { stage: number; workflow: number }, name: string): boolean {
  const reference = snapshot.plan.spec.stages[at.stage]?.workflows[at.workflow];
  const actions = (reference && workflowSpecOf(snapshot, reference)?.actions) ?? [];
  return actions.some((action) => usesParameter(action, name));
}

export const usesParameter = (action: Action, name: string): boolean =>
  collectActionReferences(action, '').some(
    ({ params, dynamic }) => params.has(name) || dynamic.has('params'),
  );

/** Resolves the changes of a continuation, by stage and workflow. A workflow that uses none of them has no entry. */
export function resolveRunParamChanges(
  snapshot: Snapshot,
  changes: readonly Parameter[],
): (Record<string, Scalar> | undefined)[][] | Refusal {
  const unused = new Set(changes.map(({ name }) => name));
  let refusal = checkChangeable(snapshot, [...unused]);
  const values = snapshot.plan.spec.stages.map(({ workflows }, stage) =>
    workflows.map((_, workflow) => {
      const used = changes.filter(({ name }) => isUsedAt(snapshot, { stage, workflow }, name));
      if (used.length === 0) return undefined;
      for (const { name } of used) unused.delete(name);
      const resolved = resolveParamChanges(
        snapshot,
        { stage, workflow },
        Object.fromEntries(used.map(({ name, value = '' }) => [name, value])),
      );
      if ('params' in resolved) return resolved.params;
      refusal ??= resolved;
      return undefined;
    }),
  );
  const [name] = unused;
  return (
    refusal ?? (name === undefined ? values : notChangeable(`params: no action uses parameter "${name}"`))
  );
}

/** Removes a revert's own parameters from those that retries changed, because the revert's take precedence. */
export function withoutOverridesOf(own: readonly Parameter[], stages: StageStatus[]): StageStatus[] {
  if (own.length === 0) return stages;
  const isKept = ([changed]: [string, unknown]): boolean => !own.some(({ name }) => name === changed);
  const reduce = (use: WorkflowExecutionStatus): WorkflowExecutionStatus => ({
    ...use,
    ...(use.paramOverrides && {
      paramOverrides: use.paramOverrides.map((override) => ({
        ...override,
        params: Object.fromEntries(Object.entries(override.params).filter(isKept)),
      })),
    }),
  });
  return stages.map((stage) => ({ ...stage, workflowExecutions: stage.workflowExecutions?.map(reduce) }));
}
