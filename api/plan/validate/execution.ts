import { isObject } from '../../core/json.js';
import { needsOverride } from '../continuation.js';
import { warnAboutLiteralPlaceholders, mergeParameters } from '../template/parameters.js';
import type { Problem } from '../../core/problem.js';
import { executionSpecSchema } from '../schema/execution.js';
import type { DRPlanExecutionSpec } from '../types.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkName, checkReferable } from './names.js';
import { checkProposalSpec } from './proposal.js';
import { validateSpecLeniently } from './lenient-spec.js';
import { checkAccept } from './consent.js';

/**
 * The maximum start deadline of a new execution: seven days. With a longer one, an execution stored in Git could start
 * when its hub is rebuilt, long after it was wanted.
 */
export const MAX_START_DEADLINE_SECONDS = 604_800;

/**
 * Runs {@link validateExecutionSpec} plus the checks that apply only on creation, so that stored executions stay valid.
 */
export function validateNewExecutionSpec(execution: unknown): Problem[] {
  const problems = validateExecutionSpec(execution);
  const spec = isObject(execution) && isObject(execution.spec) ? execution.spec : {};
  const { startDeadlineSeconds: seconds } = spec;
  if (typeof seconds !== 'number' || seconds <= MAX_START_DEADLINE_SECONDS) return problems;
  const message = `is ${formatFieldValue(seconds)}; must be at most ${MAX_START_DEADLINE_SECONDS} (7 days), so that a run cannot start long after it was requested; to run the plan later, create the execution later`;
  return [...problems, error('spec.startDeadlineSeconds', 'InvalidField', message)];
}

/**
 * Validates a DRPlanExecution in isolation. Whether its plan exists, is not locked and is in the right phase is checked
 * when it starts. Accepts any value: a malformed one yields problems, never an exception.
 */
export function validateExecutionSpec(execution: unknown): Problem[] {
  return validateSpecLeniently(
    { schema: executionSpecSchema, kind: 'DRPlanExecution' },
    execution,
    checkExecutionSpec,
  );
}

function checkExecutionSpec(spec: DRPlanExecutionSpec): Problem[] {
  const { problems } = mergeParameters({ workflow: [], execution: spec.params ?? [] }, { at: 'start' });
  return [
    ...checkName(spec.planRef, 'spec.planRef', 'subdomain'),
    ...checkReferable(spec.params ?? [], 'spec.params', 'parameter'),
    ...problems,
    ...warnAboutLiteralPlaceholders(spec.params ?? [], 'spec.params'),
    ...checkRequestedAt(spec),
    ...checkMode(spec),
    ...checkRunMode(spec),
    ...checkOverrideReason(spec),
    ...checkContinuation(spec),
    ...checkProposalSpec(spec.approval),
    ...checkAccept(spec.accept, 'spec.accept', spec.operationType),
    ...(spec.operationType === 'Revert' ? checkRevert(spec) : checkExecute(spec)),
  ];
}

/** RFC 3339, with seconds and an offset. */
const TIME = /^\d{4}-\d\d-\d\d[Tt]\d\d:\d\d:\d\d(\.\d{1,9})?([Zz]|[+-]\d\d:\d\d)$/;

function checkRequestedAt({ requestedAt }: DRPlanExecutionSpec): Problem[] {
  if (requestedAt === undefined) return [];
  if (TIME.test(requestedAt) && !Number.isNaN(Date.parse(requestedAt))) return [];
  const message = `is ${formatFieldValue(requestedAt)}; must be a time such as 2026-03-01T02:00:00Z`;
  return [error('spec.requestedAt', 'InvalidField', message)];
}

function checkMode({ mode, operationType, params = [] }: DRPlanExecutionSpec): Problem[] {
  const problems = params.flatMap(({ name }, index) =>
    name === 'mode'
      ? [
          error(
            `spec.params[${index}].name`,
            'ReservedParameter',
            'is mode, which is reserved; set spec.mode',
          ),
        ]
      : [],
  );
  if (operationType === 'Revert' && mode !== undefined && mode !== 'Rollback') {
    const message = `is ${mode} and has no effect: a Revert runs in mode Rollback; remove it`;
    problems.push(warning('spec.mode', 'IgnoredField', message));
  }
  if (operationType === 'Execute' && mode === 'Rollback') {
    const message =
      'is Rollback, which runs the plan forward and undoes nothing; to undo an execution use operationType Revert with revertExecutionRef';
    problems.push(warning('spec.mode', 'SuspectField.rollbackMode', message));
  }
  return problems;
}

/** These are errors, because a user who sets such a field relies on its effect. */
function checkRunMode({
  operationType,
  runMode = 'Planned',
  previewOf,
  preempt,
  assumeDown,
}: DRPlanExecutionSpec): Problem[] {
  const isExecute = operationType === 'Execute';
  const needs = (field: string, mode: string): Problem =>
    error(
      `spec.${field}`,
      'InvalidField',
      `applies only to an Execute with runMode ${mode}, but this is ${isExecute ? `runMode ${runMode}` : 'a Revert'}`,
    );
  return [
    ...(runMode === 'Preview' && !isExecute
      ? [error('spec.runMode', 'InvalidField', 'is Preview, but only an Execute can be previewed')]
      : []),
    ...(previewOf !== undefined && runMode !== 'Preview' ? [needs('previewOf', 'Preview')] : []),
    ...(assumeDown !== undefined && previewOf !== 'Emergency'
      ? [needs('assumeDown', 'Preview and previewOf Emergency')]
      : []),
    ...(preempt === true && (runMode !== 'Emergency' || !isExecute) ? [needs('preempt', 'Emergency')] : []),
  ];
}

function checkOverrideReason(spec: DRPlanExecutionSpec): Problem[] {
  if (!needsOverride(spec) || (spec.reason ?? '').trim() !== '') return [];
  const departure =
    spec.operationType === 'Revert'
      ? 'a revert that skips all actions'
      : 'a continuation with repeatActions, skipActions, params or force';
  const subject = spec.preempt === true ? 'spec.preempt' : departure;
  return [error('spec.reason', 'InvalidField', `is missing; ${subject} needs a reason for the audit trail`)];
}

function checkContinuation(spec: DRPlanExecutionSpec): Problem[] {
  const { continueExecutionRef: name, operationType, runMode = 'Planned', params = [] } = spec;
  const path = 'spec.continueExecutionRef';
  if (name === undefined)
    return spec.repeatActions === undefined
      ? []
      : [error('spec.repeatActions', 'InvalidField', `applies only with ${path}`)];
  if (operationType !== 'Execute' || runMode === 'Drill' || runMode === 'Preview')
    return [error(path, 'InvalidField', 'applies only to an Execute with runMode Planned or Emergency')];
  return [
    ...checkName(name, path, 'subdomain'),
    ...params.flatMap(({ value }, index) =>
      value === undefined
        ? error(
            `spec.params[${index}].value`,
            'InvalidField',
            'is missing; a continuation takes only literal values',
          )
        : [],
    ),
  ];
}

function checkRevert(spec: DRPlanExecutionSpec): Problem[] {
  const path = 'spec.revertExecutionRef';
  const problems = checkName(spec.revertExecutionRef, path, 'subdomain');
  if ((spec.revertExecutionRef ?? '') === '') {
    problems.push(
      error(path, 'InvalidField', 'is missing; operationType Revert needs the execution to undo'),
    );
  }
  for (const field of ['rerun', 'inThisCluster'] as const)
    if (spec[field] !== undefined) problems.push(ignored(`spec.${field}`, 'Execute'));
  return problems;
}

function checkExecute(spec: DRPlanExecutionSpec): Problem[] {
  const problems: Problem[] = [];
  if ((spec.revertExecutionRef ?? '') !== '') problems.push(ignored('spec.revertExecutionRef', 'Revert'));
  const isSet = (field: keyof DRPlanExecutionSpec): boolean =>
    spec[field] !== undefined &&
    !(spec.continueExecutionRef !== undefined && ['force', 'skipActions'].includes(field));
  for (const field of ['force', 'allAttempts', 'undoUnknown'] as const)
    if (isSet(field)) problems.push(ignored(`spec.${field}`, 'Revert'));
  for (const field of ['skipActions', 'overwriteActions'] as const) {
    // A warning would let the user believe that the run leaves these actions out.
    if (isSet(field)) problems.push({ ...ignored(`spec.${field}`, 'Revert'), severity: 'error' });
  }
  return problems;
}

const ignored = (path: string, operation: string): Problem =>
  warning(path, 'IgnoredField', `applies only to operationType ${operation}`);
