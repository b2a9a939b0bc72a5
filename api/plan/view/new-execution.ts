/** What the operations that create a DRPlanExecution have in common. */
import { API_VERSION } from '../../core/group.js';
import type { ViewInputs, ViewOperation } from '../../core/view/model.js';
import { readTextInput, toPermission, toWrites } from '../../core/view/parts.js';
import { executionNamePrefix } from '../execution-name.js';
import { DR_KIND_NAMES } from '../kind-names.js';
import { ACCOUNT_VERBS, verbsForExecution } from '../plan-verbs.js';
import type { DRPlanExecutionSpec } from '../types.js';

interface NewExecution {
  spec: DRPlanExecutionSpec;
  /** The ServiceAccount that the run acts as, if the viewed object names it. */
  account: string | undefined;
  /** For a revert, the `runMode` of the execution that it undoes. */
  targetRunMode?: string | undefined;
  /** Returns the fields that inputs other than `reason` set. */
  readInputs?: (inputs: ViewInputs) => Partial<DRPlanExecutionSpec>;
}

export function describeNewExecution({
  spec,
  account,
  targetRunMode,
  readInputs,
}: NewExecution): Pick<ViewOperation, 'permissions' | 'write' | 'addInputs'> {
  const namePrefix = executionNamePrefix(spec.planRef, spec.operationType);
  return {
    permissions: [
      toPermission(DR_KIND_NAMES.DRPlanExecution, undefined, 'create'),
      toPermission(DR_KIND_NAMES.DRPlan, spec.planRef, ...verbsForExecution(spec, targetRunMode)),
      ...(account === undefined
        ? []
        : [toPermission({ group: '', plural: 'serviceaccounts' }, account, ...ACCOUNT_VERBS)]),
    ],
    ...toWrites((inputs) => {
      const reason = readTextInput(inputs, 'reason');
      const whole = { ...spec, ...readInputs?.(inputs), ...(reason !== undefined && { reason }) };
      return {
        kind: 'object',
        namePrefix,
        object: { apiVersion: API_VERSION, kind: 'DRPlanExecution', spec: whole },
      };
    }),
  };
}
