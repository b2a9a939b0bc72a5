/** What the operations that create a DRPlanExecution have in common. */
import { ANNOTATIONS, API_VERSION } from '../../core/group.js';
import type { ViewInputs, ViewOperation } from '../../core/view/model.js';
import { readPairsInput, readTextInput, toPermission, toWrites } from '../../core/view/parts.js';
import { executionNamePrefix } from '../execution-name.js';
import { DR_KIND_NAMES } from '../kind-names.js';
import { ACCOUNT_VERBS, verbsForExecution } from '../plan-verbs.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../types.js';

interface NewExecution {
  spec: DRPlanExecutionSpec;
  /** The ServiceAccount that the run acts as, if the viewed object names it. */
  account: string | undefined;
  /** For a revert, the `runMode` of the execution that it undoes. */
  targetRunMode?: string | undefined;
  annotations?: Record<string, string>;
  /** Returns the fields that inputs other than `reason` set. */
  readInputs?: (inputs: ViewInputs) => Partial<DRPlanExecutionSpec>;
}

export function describeNewExecution({
  spec,
  account,
  targetRunMode,
  annotations,
  readInputs,
}: NewExecution): Pick<ViewOperation, 'permissions' | 'write' | 'addInputs'> {
  const namePrefix = executionNamePrefix(spec.planRef, spec.operationType);
  return {
    permissions: [
      toPermission(DR_KIND_NAMES.DRPlanExecution, undefined, 'create'),
      toPermission(DR_KIND_NAMES.DRPlan, spec.planRef, ...verbsForExecution(spec, targetRunMode)),
      ...(spec.preempt === true ? [toPermission(DR_KIND_NAMES.DRPlan, spec.planRef, 'override')] : []),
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
        object: {
          apiVersion: API_VERSION,
          kind: 'DRPlanExecution',
          ...(annotations && { metadata: { annotations } }),
          spec: whole,
        },
      };
    }),
  };
}

export function readParamsInput(inputs: ViewInputs): Pick<DRPlanExecutionSpec, 'params'> {
  const params = readPairsInput(inputs, 'params').map(([name, value]) => ({ name, value }));
  return params.length === 0 ? {} : { params };
}

/** The ServiceAccount that a run acted as, which its revert and its continuation use too. */
export const readRunAccount = ({ metadata }: DRPlanExecution): string | undefined =>
  /^system:serviceaccount:[^:]+:(.+)$/.exec(metadata.annotations?.[ANNOTATIONS.authorizedAs] ?? '')?.[1];
