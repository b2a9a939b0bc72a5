/** The operations that start a plan. One that admission would reject because of the plan's state is not offered. */
import type { ViewField, ViewInput, ViewInputs, ViewOperation } from '../../core/view/model.js';
import {
  hasFlag,
  optionalFlags,
  optionalText,
  readNamesInput,
  readTextInput,
  requiredText,
} from '../../core/view/parts.js';
import { warnBeforeRun } from '../effects/attempts.js';
import type { Mode } from '../order/hooks.js';
import { CHECK_READINESS_ANNOTATION, hasReadinessChecks } from '../readiness/names.js';
import type { DRPlan, DRPlanExecutionSpec } from '../types.js';
import { describeNewExecution, readParamsInput } from './new-execution.js';
import { needsRerun } from '../runs/reversal.js';

/** What a start depends on besides the plan itself. It is derived from the plan's workflows. */
export interface StartForm {
  fields: ViewField[];
  /** The same with the values of `drill.params`. */
  drillFields: ViewField[];
  /** Whether the plan reads the mode, or may. */
  readsMode: boolean;
  version: string;
}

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
  fields: { runMode: 'Drill' },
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
    ...['quorum', 'approvalMessage', 'approvalTimeout'].map((name) => ({
      ...optionalText(name),
      isAdvanced: true,
    })),
    optionalFlags({ selfApproval: 'The user who proposes the run may approve it.' }),
  ],
  readInputs: readProposal,
};

/** `approval` is always set, so that admission rejects a proposal without approvers instead of starting it. */
function readProposal(inputs: ViewInputs): SpecFields {
  const [users, groups] = [readNamesInput(inputs, 'approvers'), readNamesInput(inputs, 'approverGroups')];
  const [quorum, message, timeout] = ['quorum', 'approvalMessage', 'approvalTimeout'].map((name) =>
    readTextInput(inputs, name),
  );
  return {
    approval: {
      approvers: { ...(users.length > 0 && { users }), ...(groups.length > 0 && { groups }) },
      // Text that is no number becomes 0, which admission rejects. NaN would be sent as null, which means the default.
      ...(quorum !== undefined && { quorum: /^\d{1,9}$/.test(quorum) ? Number(quorum) : 0 }),
      ...(message !== undefined && { message }),
      ...(timeout !== undefined && { timeout }),
      ...(hasFlag(inputs, 'selfApproval') && { excludeRequester: false }),
    },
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

const preempt = (planName: string, holder: string): Start => ({
  ...emergency(planName),
  id: 'preempt',
  label: 'Preempt with an emergency run',
  description: `Execution "${holder}" is stopped and undoes nothing, and what it has sent may still take effect. The plan then runs from its first action. ${EMERGENCY_EFFECT}`,
  fields: { runMode: 'Emergency', preempt: true },
});

const MODE_EFFECTS: Record<Mode, string> = {
  Install: 'Runs the install hooks.',
  Upgrade: 'Runs the upgrade hooks.',
  Delete:
    'Deletes the Clusternet objects of the plan, and runs the delete hooks and the actions for this mode. Admission names what it skips.',
  Rollback: 'Runs the plan forward with the rollback hooks. It undoes no earlier run.',
};

const MODE: ViewInput = {
  name: 'mode',
  type: 'choice',
  isRequired: false,
  choices: Object.entries(MODE_EFFECTS).map(([value, description]) => ({ value, description })),
};

export function listPlanOperations(plan: DRPlan, form: StartForm | undefined): ViewOperation[] {
  const { metadata, spec, status = {} } = plan;
  // A status from an older generation does not describe the current spec.
  const isInvalid = status.phase === 'Invalid' && status.observedGeneration === metadata.generation;
  if (isInvalid || metadata.deletionTimestamp !== undefined) return [];
  const holder = status.currentExecution?.name;
  const isFree = holder === undefined;
  const starts = [
    ...(isFree ? [RUN] : []),
    ...(isFree && spec.drill !== undefined && status.currentDrill === undefined ? [DRILL] : []),
    PREVIEW,
    PROPOSE,
    isFree ? emergency(metadata.name) : preempt(metadata.name, holder),
  ];
  const isChecked = isFree && (hasReadinessChecks(spec) || status.phase === 'Executed');
  return [
    ...starts.map((start) => toOperation(plan, start, form)),
    ...(isChecked ? [checkReadiness(plan)] : []),
  ];
}

function toOperation(plan: DRPlan, start: Start, form: StartForm | undefined): ViewOperation {
  const { metadata, spec, status } = plan;
  const { fields, isReal, inputs = [], readInputs, ...texts } = start;
  const isRerun = isReal && needsRerun(plan, fields.runMode);
  const base = { planRef: metadata.name, operationType: 'Execute' } as const;
  const account = spec.serviceAccountName;
  const readValues = (given: ViewInputs): SpecFields => {
    const mode = readTextInput(given, 'mode') as Mode | undefined;
    return { ...readParamsInput(given), ...(mode !== undefined && { mode }) };
  };
  const preview = describeNewExecution({
    spec: { ...base, runMode: 'Preview' },
    account,
    readInputs: (given) => ({
      ...readValues(given),
      ...({ ...fields, ...readInputs?.(given) }.runMode === 'Emergency' && { previewOf: 'Emergency' }),
    }),
  });
  return {
    ...texts,
    description: [
      texts.description,
      ...(isReal ? warnBeforeRun(status) : []).map((text) => `Note that ${text}.`),
    ].join(' '),
    inputs: [
      {
        name: 'params',
        type: 'params',
        isRequired: false,
        names: [],
        fields: start === DRILL ? form?.drillFields : form?.fields,
      },
      // Always an input, because a run that is repeated without its mode runs the actions of all modes.
      { ...MODE, isAdvanced: form?.readsMode !== true },
      fields.preempt === true ? requiredText('reason') : optionalText('reason'),
      ...(isRerun ? [acknowledgeRerun(status?.executedBy?.name ?? status?.lastExecutionRef)] : []),
      ...inputs,
    ],
    ...describeNewExecution({
      spec: { ...base, ...fields, ...(isRerun && { rerun: 'Allowed' }) },
      account,
      readInputs: (given) => ({ ...readValues(given), ...readInputs?.(given) }),
    }),
    preview: isReal ? preview.addInputs : undefined,
    version: form?.version,
  };
}

/** A preview carries the request, because on-call staff may not patch the plan (O5.4). */
const checkReadiness = ({ metadata, spec, status }: DRPlan): ViewOperation => ({
  id: 'check-readiness',
  ...(status?.phase === 'Executed'
    ? {
        label: 'Check the effects',
        description: 'What the last run wrote is read again now. Nothing is changed.',
      }
    : { label: 'Check readiness', description: 'The readiness checks run now. Nothing is changed.' }),
  inputs: [optionalText('reason')],
  isDangerous: false,
  isRequest: true,
  ...describeNewExecution({
    spec: {
      planRef: metadata.name,
      operationType: 'Execute',
      runMode: 'Preview',
      params: spec.readiness?.params,
    },
    account: spec.serviceAccountName,
    // Any value that the plan does not have yet is a new request.
    annotations: {
      [CHECK_READINESS_ANNOTATION]: `after ${status?.effectsCheck?.checkedAt ?? status?.readiness?.evaluatedAt ?? 'creation'}`,
    },
  }),
});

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
