/** The operations that steer a running execution (O1.2, O1.3). */
import { formatTruncatedList } from '../../core/text.js';
import type { ViewInput, ViewInputs, ViewOperation } from '../../core/view/model.js';
import {
  hasFlag,
  optionalFlags,
  optionalText,
  readListInput,
  readNamesInput,
  readPairsInput,
  readTextInput,
  requiredText,
  toAnnotationWrites,
  toPermission,
} from '../../core/view/parts.js';
import { DR_KIND_NAMES } from '../kind-names.js';
import type { PlanVerb } from '../plan-verbs.js';
import { flatMapActions } from '../status-actions.js';
import { steerAnnotation, type SteerArguments, type SteerVerb } from '../steering/request.js';
import { listFailureVerbs, type WaitingWorkflow } from '../steering/targets.js';
import { SECRET_NAME } from '../template/secret-names.js';
import type { ActionStatus, DRPlanExecution } from '../types.js';

const TEXTS: Record<SteerVerb, Pick<ViewOperation, 'label' | 'description' | 'isDangerous'>> = {
  pause: {
    label: 'Pause',
    description: 'Running actions finish, and no further action starts until the run is resumed.',
    isDangerous: false,
  },
  resume: { label: 'Resume', description: 'The run continues with its next actions.', isDangerous: false },
  retry: { label: 'Retry', description: 'The failed actions run again.', isDangerous: false },
  skip: {
    label: 'Skip',
    description:
      'The run continues without the failed actions, and what they changed is not undone. Actions that they interrupted run again.',
    isDangerous: true,
  },
  abort: {
    label: 'Abort',
    description: 'The failure becomes final and can no longer be retried. Completed actions are not undone.',
    isDangerous: true,
  },
  'clean-up': {
    label: 'Clean up now',
    description: 'The drill undoes its changes now, without waiting for the end of the hold.',
    isDangerous: false,
  },
};

export const PARAMS_SCOPE =
  'The new values apply only to this workflow. Other workflows and later stages keep the old ones.';

export const isFencedDrill = ({ status }: DRPlanExecution): boolean => status?.drillCoverage !== undefined;

/** The permissions to set a request's annotation. Without a verb, admission asks for none. */
export const listRequestPermissions = (
  { metadata, spec }: DRPlanExecution,
  ...verbs: PlanVerb[]
): ViewOperation['permissions'] => [
  toPermission(DR_KIND_NAMES.DRPlanExecution, metadata.name, 'patch'),
  ...(verbs.length === 0 ? [] : [toPermission(DR_KIND_NAMES.DRPlan, spec.planRef, ...verbs)]),
];

/** A user who may start a fenced drill may also steer it. */
const listSteerPermissions = (execution: DRPlanExecution, verb: PlanVerb): ViewOperation['permissions'] =>
  isFencedDrill(execution)
    ? listRequestPermissions(execution, verb, 'drill')
    : listRequestPermissions(execution, verb);

type Target = Pick<SteerArguments, 'at' | 'round' | 'force'>;

export const buildSteerOperation = (
  execution: DRPlanExecution,
  verb: SteerVerb,
  target: Target = {},
): ViewOperation => ({
  ...TEXTS[verb],
  id: verb,
  step: target.at,
  permissions: listSteerPermissions(execution, verb === 'skip' ? 'override' : 'steer'),
  inputs: [verb === 'skip' ? requiredText('reason') : optionalText('reason')],
  ...toAnnotationWrites(steerAnnotation(verb), (inputs) =>
    JSON.stringify({ ...target, reason: readTextInput(inputs, 'reason') }),
  ),
});

export function listFailureAnswers(execution: DRPlanExecution, waiting: WaitingWorkflow): ViewOperation[] {
  // The round keeps a late request from answering a newer failure (O1.5).
  const target = { at: waiting.cause.at, round: waiting.cause.round };
  const subject = formatTruncatedList(
    waiting.failed.map(({ name }) => name),
    MAX_NAMED_FAILURES,
  );
  return [
    buildRetry(execution, waiting, target),
    buildRetryWithParams(execution, waiting, target),
    ...listFailureVerbs(waiting)
      .filter((verb) => verb !== 'retry')
      .map((verb) => buildSteerOperation(execution, verb, target)),
  ].map((operation) => ({ ...operation, step: waiting.at, subject }));
}

const MAX_NAMED_FAILURES = 2;

function buildRetry(
  execution: DRPlanExecution,
  { failed, succeeded }: WaitingWorkflow,
  target: Target,
): ViewOperation {
  const retry = buildSteerOperation(execution, 'retry', target);
  const flags = optionalFlags({
    continue: 'Keep the finished actions of the nested plan. Otherwise all of it runs again.',
  });
  return {
    ...retry,
    inputs: [
      ...(failed.some(({ type }) => type === 'Plan') ? [{ ...flags, isAdvanced: false }] : []),
      ...retry.inputs,
      ...(succeeded.length === 0 ? [] : [{ ...optionalText('repeatActions'), isAdvanced: true }]),
    ],
    ...toAnnotationWrites(steerAnnotation('retry'), (inputs) => {
      const repeat = readNamesInput(inputs, 'repeatActions');
      return JSON.stringify({
        ...target,
        reason: readTextInput(inputs, 'reason'),
        continue: hasFlag(inputs, 'continue') || undefined,
        repeat: repeat.length === 0 ? undefined : repeat,
      });
    }),
  };
}

/** It is an operation of its own, because it needs another verb than a plain retry, and a reason. */
function buildRetryWithParams(
  execution: DRPlanExecution,
  { failed }: WaitingWorkflow,
  target: Target,
): ViewOperation {
  const inDoubt = failed.find(({ effect = 'None' }) => effect !== 'None');
  const force = (name: string): ViewInput => ({
    name: 'acknowledgements',
    type: 'acknowledgements',
    isRequired: true,
    choices: [
      {
        value: 'force',
        description: `Action "${name}" may have taken effect with the old parameters, and an undo covers only the last attempt.`,
      },
    ],
  });
  return {
    id: 'retry-with-params',
    label: 'Retry with other parameters',
    description: `The failed actions run again with new values. ${PARAMS_SCOPE}`,
    step: target.at,
    permissions: listSteerPermissions(execution, 'override'),
    inputs: [
      { name: 'params', type: 'params', isRequired: true, names: listChangeableParams(execution) },
      requiredText('reason'),
      ...(inDoubt === undefined ? [] : [force(inDoubt.name)]),
    ],
    isDangerous: true,
    ...toAnnotationWrites(steerAnnotation('retry'), (inputs) =>
      JSON.stringify({ ...target, ...readParamChanges(inputs) }),
    ),
  };
}

/** Admission rejects empty `params`, so missing input never turns into a plain retry. */
const readParamChanges = (inputs: ViewInputs): SteerArguments => ({
  reason: readTextInput(inputs, 'reason'),
  params: Object.fromEntries(readPairsInput(inputs, 'params')),
  ...(readListInput(inputs, 'acknowledgements').includes('force') && { force: true }),
});

/** The status of a run that an earlier release started does not list its changeable parameters. */
export function listChangeableParams({ spec, status }: DRPlanExecution): string[] {
  if (status?.changeableParams !== undefined) return status.changeableParams;
  const changed = (status?.interventions ?? []).flatMap(({ params = {}, result }) =>
    result === 'Applied' ? Object.keys(params) : [],
  );
  const names = new Set([...changed, ...(spec.params ?? []).map(({ name }) => name)]);
  return [...names].filter((name) => !SECRET_NAME.test(name));
}

const listRunningActions = ({ status }: DRPlanExecution): (ActionStatus & { at: string })[] =>
  flatMapActions(status?.stageStatuses ?? [], (own, at) => (own.phase === 'Running' ? { ...own, at } : []));

/** Offers to skip each running Wait. */
export const listWaitSkips = (execution: DRPlanExecution): ViewOperation[] =>
  listRunningActions(execution)
    .filter(({ type }) => type === 'Wait')
    .map(({ name, at }) => ({
      ...buildSteerOperation(execution, 'skip', { at }),
      subject: name,
      description: `The run continues although "${name}" has not finished waiting.`,
    }));

/** Offers to give up each action whose target does not answer. */
export const listForcedSkips = (execution: DRPlanExecution): ViewOperation[] =>
  listRunningActions(execution)
    .filter(({ unreachable }) => unreachable !== undefined && execution.spec.operationType === 'Execute')
    .map(({ name, at }) => ({
      ...buildSteerOperation(execution, 'skip', { at, force: true }),
      id: 'force-skip',
      ...GIVE_UP,
      subject: name,
    }));

const GIVE_UP = {
  label: 'Give up',
  description:
    'The run goes on without this action. Its effect is unknown, and it may still take effect later.',
};

/** Offers to skip any pending action, and to give up any running one. An operation for each would swell the view. */
export function listActionSkips(execution: DRPlanExecution): ViewOperation[] {
  const skip = buildSteerOperation(execution, 'skip');
  const ofPhase = (phase: string, force?: true): ViewOperation => ({
    ...skip,
    inputs: [{ name: 'action', type: 'step', isRequired: true, phase }, ...skip.inputs],
    ...toAnnotationWrites(steerAnnotation('skip'), (inputs) =>
      JSON.stringify({ at: readTextInput(inputs, 'action'), force, reason: readTextInput(inputs, 'reason') }),
    ),
  });
  return [
    { ...ofPhase('Pending'), id: 'skip-pending', description: 'The run leaves this action out.' },
    { ...ofPhase('Running', true), id: 'skip-running', ...GIVE_UP },
  ];
}
