/** The operations that start a plan. One that admission would reject because of the plan's state is not offered. */
import type { ViewInput, ViewInputs, ViewOperation } from '../../core/view/model.js';
import { optionalText, readPairsInput, readTextInput } from '../../core/view/parts.js';
import { findRecoveryReady } from '../readiness/names.js';
import { SECRET_NAME } from '../template/secret-names.js';
import type { DRPlan, DRPlanExecutionSpec } from '../types.js';
import { describeNewExecution } from './new-execution.js';

type SpecFields = Partial<DRPlanExecutionSpec>;

interface Start extends Pick<ViewOperation, 'id' | 'label' | 'description' | 'isDangerous'> {
  fields: SpecFields;
  /** Whether it changes the real targets, so that an executed plan needs `rerun`. */
  isReal: boolean;
  inputs?: ViewInput[];
  readInputs?: (inputs: ViewInputs) => SpecFields;
}

const RUN: Start = {
  id: 'run',
  label: 'Run',
  description: 'The plan runs now and changes its real targets.',
  isDangerous: true,
  isReal: true,
  fields: {},
};

const DRILL: Start = {
  id: 'drill',
  label: 'Drill',
  description: 'The plan runs inside its fence and then undoes its changes.',
  isDangerous: false,
  isReal: false,
  // The plan may lose its fence after the user has seen it.
  fields: { runMode: 'Drill', requireFence: true },
};

const PREVIEW: Start = {
  id: 'preview',
  label: 'Preview',
  description: 'Every action is checked by dry run, and nothing is changed.',
  isDangerous: false,
  isReal: false,
  fields: { runMode: 'Preview' },
};

const EMERGENCY_EFFECT = 'Actions use their emergency settings, and failed readiness checks do not stop it.';

const PROPOSE: Start = {
  id: 'propose',
  label: 'Propose',
  description:
    'The plan runs after another user has approved it. Name at least one user or group, separated by commas.',
  isDangerous: false,
  isReal: true,
  fields: {},
  inputs: [
    optionalText('approvers'),
    optionalText('approverGroups'),
    {
      name: 'runMode',
      type: 'choice',
      isRequired: false,
      choices: [
        { value: 'Planned', description: 'Both sites are available.' },
        { value: 'Emergency', description: EMERGENCY_EFFECT },
      ],
    },
  ],
  readInputs: readProposal,
};

/** `approval` is always set, so that admission rejects a proposal without approvers instead of starting it. */
function readProposal(inputs: ViewInputs): SpecFields {
  const readNames = (name: string): string[] =>
    (readTextInput(inputs, name) ?? '').split(',').flatMap((one) => one.trim() || []);
  const [users, groups] = [readNames('approvers'), readNames('approverGroups')];
  return {
    approval: { approvers: { ...(users.length > 0 && { users }), ...(groups.length > 0 && { groups }) } },
    ...(readTextInput(inputs, 'runMode') === 'Emergency' && { runMode: 'Emergency' }),
  };
}

const emergency = (planName: string): Start => ({
  id: 'emergency',
  label: 'Emergency run',
  description: `The plan runs now and changes its real targets. ${EMERGENCY_EFFECT}`,
  isDangerous: true,
  isReal: true,
  fields: { runMode: 'Emergency' },
  inputs: [{ name: 'confirmation', type: 'confirmation', isRequired: true, expected: planName }],
});

export function listPlanOperations(plan: DRPlan): ViewOperation[] {
  const { metadata, spec, status = {} } = plan;
  // A status from an older generation does not describe the current spec.
  const isInvalid = status.phase === 'Invalid' && status.observedGeneration === metadata.generation;
  if (isInvalid || metadata.deletionTimestamp !== undefined) return [];
  const isFree = status.currentExecution === undefined;
  const isGated = spec.readiness?.gate === true && findRecoveryReady(plan)?.status === 'False';
  const starts = [
    ...(isFree && !isGated ? [RUN] : []),
    ...(isFree && spec.drill !== undefined && status.currentDrill === undefined ? [DRILL] : []),
    PREVIEW,
    PROPOSE,
    ...(isFree ? [emergency(metadata.name)] : []),
  ];
  const names = suggestParams(plan);
  return starts.map((start) => toOperation(plan, start, names));
}

function toOperation({ metadata, spec, status }: DRPlan, start: Start, names: string[]): ViewOperation {
  const { fields, isReal, inputs = [], readInputs, ...texts } = start;
  const isRerun = isReal && status?.phase === 'Executed';
  return {
    ...texts,
    inputs: [
      { name: 'params', type: 'params', isRequired: false, names },
      optionalText('reason'),
      ...(isRerun ? [acknowledgeRerun(status.executedBy?.name ?? status.lastExecutionRef)] : []),
      ...inputs,
    ],
    ...describeNewExecution({
      spec: {
        planRef: metadata.name,
        operationType: 'Execute',
        ...fields,
        ...(isRerun && { rerun: 'Allowed' }),
      },
      account: spec.serviceAccountName,
      readInputs: (given) => {
        const params = readPairsInput(given, 'params').map(([name, value]) => ({ name, value }));
        return { ...(params.length > 0 && { params }), ...readInputs?.(given) };
      },
    }),
  };
}

const acknowledgeRerun = (execution: string | undefined): ViewInput => ({
  name: 'acknowledgements',
  type: 'acknowledgements',
  isRequired: true,
  choices: [
    {
      value: 'rerun',
      description: `The plan was executed${execution === undefined ? '' : ` by "${execution}"`} and has not been reverted. Run it again anyway.`,
    },
  ],
});

/** A parameter that only a workflow declares is not known here. A secret does not belong in an execution's spec. */
function suggestParams({ spec }: DRPlan): string[] {
  const names = [
    ...(spec.globalParams ?? []).map(({ name }) => name),
    ...(spec.steering?.changeableParams ?? []),
    ...spec.stages.flatMap(({ workflows }) =>
      workflows.flatMap(({ params = [] }) => params.map(({ name }) => name)),
    ),
  ];
  return [...new Set(names)].filter((name) => !SECRET_NAME.test(name));
}
