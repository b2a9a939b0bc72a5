import { isTerminalExecution } from '../../core/phase.js';
import type { ViewRepeat } from '../../core/view/model.js';
import { REDACTED_NAME } from '../template/secret-names.js';
import type { DRPlanExecution, DRPlanExecutionSpec, Parameter } from '../types.js';
import { hideSecretText } from './secret-text.js';

const OPERATIONS = { Planned: 'run', Emergency: 'emergency', Drill: 'drill', Preview: 'preview' };

/** Whether a parameter has a value of its own that is safe to show. */
export function isCopied({ name, valueFrom, default: fallback, value = fallback }: Parameter): boolean {
  const text = String(value);
  return valueFrom === undefined && !REDACTED_NAME.test(name) && hideSecretText(text) === text;
}

/** The form has no field for a forecast, and separates approvers by commas. */
const fitsForm = ({ previewOf, assumeDown, approval }: DRPlanExecutionSpec): boolean =>
  previewOf !== 'Emergency' &&
  assumeDown === undefined &&
  ![...(approval?.approvers.users ?? []), ...(approval?.approvers.groups ?? [])].some((name) =>
    name.includes(','),
  );

/** A continuation has only the changes to its parameters, so the first execution of its chain is the one to repeat. */
export function describeRepeat({ spec, status }: DRPlanExecution): ViewRepeat | undefined {
  const { operationType, continueExecutionRef, planRef, runMode = 'Planned', mode, params = [] } = spec;
  if (
    operationType !== 'Execute' ||
    continueExecutionRef !== undefined ||
    !fitsForm(spec) ||
    !isTerminalExecution(status?.phase)
  )
    return undefined;
  const values = params
    .filter(isCopied)
    .flatMap(({ name, default: fallback, value = fallback }) =>
      value === undefined ? [] : [[name, String(value)] as const],
    );
  return {
    link: { label: 'Plan', kind: 'DRPlan', name: planRef },
    // Without its approvers, a proposal would become a run that starts at once.
    operation: spec.approval === undefined ? OPERATIONS[runMode] : 'propose',
    inputs: {
      params: Object.fromEntries(values),
      mode,
      runMode,
      approvers: spec.approval?.approvers.users?.join(', '),
      approverGroups: spec.approval?.approvers.groups?.join(', '),
      quorum: spec.approval?.quorum?.toString(),
      approvalMessage: spec.approval?.message,
      approvalTimeout: spec.approval?.timeout,
      options: spec.approval?.excludeRequester === false ? ['selfApproval'] : undefined,
    },
    omitted: params.filter((one) => !isCopied(one)).map(({ name }) => name),
  };
}
