import { blockOf } from '../../actions/action-defaults.js';
import type { FieldPolicyResult } from '../../actions/descriptor.js';
import { findDescriptor } from '../../actions/table.js';
import { policyFor } from '../../policy.js';
import type { Policy } from '../../policy.js';
import type { Problem } from '../../../core/problem.js';
import type { DRPolicySpec } from '../../schema/policy.js';
import type { Action, DRPlan, DRWorkflow } from '../../types.js';
import { error } from '../../../core/schemas/fields.js';
import { isSample } from '../sample.js';
import { checkTokenPolicy } from './tokens.js';

/**
 * Checks the statically known parts of a validated plan against the policies for its namespace, and reports
 * `PolicyRefused`. Values that come from placeholders are checked when the action runs.
 */
export function checkPolicy(
  plan: DRPlan,
  lookup: (namespace: string, name: string) => DRWorkflow | undefined,
  policies: readonly DRPolicySpec[],
  /** The ServiceAccount that the plan acts as. Undefined means the controller's own identity. */
  account: string | undefined,
): Problem[] {
  const { namespace = 'default' } = plan.metadata;
  const policy = policyFor(namespace, policies, isSample);
  const problems: Problem[] = [];
  const refuse = (path: string, why: string | undefined): void => {
    if (why !== undefined) problems.push(error(path, 'PolicyRefused', why));
  };
  const check = (action: Action): FieldPolicyResult[] => [
    ...checkActionPolicy(action, policy, namespace),
    ...checkTokenPolicy(action, policy, account),
  ];
  refuse('spec.serviceAccountName', policy.refuseAccount(account));
  const seen = new Set<string>();
  for (const [index, stage] of plan.spec.stages.entries()) {
    for (const [use, { workflowRef }] of stage.workflows.entries()) {
      const key = `${workflowRef.namespace || namespace}/${workflowRef.name}`;
      if (seen.has(key)) continue;
      seen.add(key);
      const workflow = lookup(workflowRef.namespace || namespace, workflowRef.name);
      const inside = `spec.stages[${index}].workflows[${use}].workflowRef(${key}).spec.actions`;
      for (const [at, action] of workflow?.spec.actions.entries() ?? []) {
        const path = `${inside}[${at}]`;
        for (const found of check(action)) refuse(`${path}.${found.at}`, found.why);
        const { rollback } = action;
        if (rollback === undefined) continue;
        const body = { ...rollback, type: rollback.type ?? action.type } as Action;
        for (const found of check(body)) {
          refuse(`${path}.rollback.${found.at}`, found.why);
        }
      }
    }
  }
  return problems;
}

/** Checks one action against policy. Other checks report templates that cannot be rendered. */
function checkActionPolicy(action: Action, policy: Policy, planNamespace: string): FieldPolicyResult[] {
  const block = blockOf(action);
  return block === undefined
    ? []
    : (findDescriptor(action.type)?.refusals?.(block, policy, planNamespace) ?? []);
}
