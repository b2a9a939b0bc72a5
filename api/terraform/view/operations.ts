/** The manual requests on a Terraform run (T1.8), with the verbs that admission checks (T1.5). */
import { parseRequestRecords } from '../../core/request-records.js';
import { printable, countOf } from '../../core/text.js';
import type { ViewInput, ViewInputs, ViewOperation, ViewWait } from '../../core/view/model.js';
import {
  optionalText,
  readListInput,
  readTextInput,
  requiredText,
  toAnnotationWrites,
  toPermission,
} from '../../core/view/parts.js';
import type { ViewerOptions } from '../../core/view/parts.js';
import { IAC_ANNOTATIONS, type RunRequestVerb } from '../annotations.js';
import { TERRAFORM_GROUP, TERRAFORM_KIND_NAMES } from '../kind-names.js';
import { isTerminalRunPhase } from '../run-ends.js';
import { RUN_STAGES, type RunStage } from '../run-stages.js';
import { formatChangeCounts, SHORT_DIGEST_LENGTH } from '../run-summary.js';
import type { TerraformRun } from '../schema/run.js';
import type { WorkspaceVerb } from '../workspace-verbs.js';

interface RunRequest extends Pick<
  ViewOperation,
  'id' | 'label' | 'description' | 'subject' | 'step' | 'inputs'
> {
  /** The name of the annotation. */
  request: RunRequestVerb;
  /** The verb on the workspace, unless the user needs none. */
  verb: WorkspaceVerb | undefined;
  value: string | ((inputs: ViewInputs) => string);
}

/** A request's value is one line. */
export const readLineInput = (inputs: ViewInputs, name: string): string =>
  printable(readTextInput(inputs, name) ?? '');

/** The answers to the waits come first. */
export function listTfRunOperations(
  run: TerraformRun,
  waits: readonly ViewWait[],
  { user }: ViewerOptions,
): ViewOperation[] {
  if (isTerminalRunPhase(run.status?.phase)) return [];
  const answers = waits.flatMap((wait) => listAnswers(run, wait));
  const stops = listStops(run, user).filter(({ id }) => !answers.some((answer) => answer.id === id));
  return [...answers, ...stops, ...listTriggerSwitches(run)].map(({ request, verb, value, ...shown }) => ({
    ...shown,
    permissions: [
      toPermission(TERRAFORM_KIND_NAMES.TerraformRun, run.metadata.name, 'patch'),
      ...(verb === undefined
        ? []
        : [toPermission(TERRAFORM_KIND_NAMES.Workspace, run.spec.workspaceRef.name, verb)]),
    ],
    isDangerous: true,
    ...toAnnotationWrites(`${TERRAFORM_GROUP}/${request}`, value),
  }));
}

function listAnswers(run: TerraformRun, { step, subjects = [], requests = [] }: ViewWait): RunRequest[] {
  return [...listReviews(run), ...subjects.map(override), KILL, RELEASE]
    .filter(({ id }) => requests.includes(id))
    .map((answer) => ({ ...answer, step }));
}

/** Both carry the full digest of the plan that is shown, so that they cannot apply to another plan (T6.4). */
function listReviews({ status = {} }: TerraformRun): RunRequest[] {
  const { planDigest, acknowledge = [], changesDestroy = 0 } = status;
  if (planDigest === undefined) return [];
  const plan = `Plan ${planDigest.slice(0, SHORT_DIGEST_LENGTH)}`;
  const destroys = changesDestroy === 0 ? '' : ` It destroys ${countOf(changesDestroy, 'resource')}.`;
  const acknowledgements: ViewInput = {
    name: 'acknowledgements',
    type: 'acknowledgements',
    isRequired: true,
    choices: acknowledge.map(({ word, why }) => ({ value: word, description: why })),
  };
  return [
    {
      id: 'approve',
      label: 'Approve',
      description: `${plan} (${formatChangeCounts(status) ?? 'no counts'}) is applied as soon as it has all approvals.${destroys}`,
      inputs: [...(acknowledge.length === 0 ? [] : [acknowledgements]), optionalText('comment')],
      request: 'approve',
      verb: 'approve',
      value: (inputs) => {
        const accepted = readListInput(inputs, 'acknowledgements');
        const words = acknowledge.flatMap(({ word }) => (accepted.includes(word) ? word : []));
        const comment = readLineInput(inputs, 'comment');
        // Without the quotes, such a comment would be read as acknowledgements.
        const text = comment.startsWith('ack=') ? `"${comment}"` : comment;
        return [planDigest, ...(words.length === 0 ? [] : [`ack=${words.join(',')}`]), text].join(' ').trim();
      },
    },
    {
      id: 'reject',
      label: 'Reject',
      description: `${plan} is discarded and the run ends. One rejection is final.`,
      inputs: [optionalText('comment')],
      request: 'reject',
      verb: 'approve',
      value: (inputs) => `${planDigest} ${readLineInput(inputs, 'comment')}`.trim(),
    },
  ];
}

const override = (task: string): RunRequest => ({
  id: 'override',
  label: 'Override',
  subject: task,
  description: `The run continues although task "${task}" did not pass. The requester of the run cannot override it.`,
  inputs: [requiredText('comment')],
  request: 'override',
  verb: 'override',
  value: (inputs) => `${task} ${readLineInput(inputs, 'comment')}`.trim(),
});

const KILL: RunRequest = {
  id: 'kill',
  label: 'Kill',
  description:
    'The outcome of operations in progress is lost. The run ends as apply_unknown and must be reconciled.',
  inputs: [requiredText('reason')],
  request: 'kill',
  verb: 'kill',
  value: (inputs) => readLineInput(inputs, 'reason'),
};

const RELEASE: RunRequest = {
  ...KILL,
  id: 'release',
  label: 'Release',
  description:
    'You confirm that the engine is dead. Make sure that its host is gone, or two engines may change the same resources.',
  request: 'release',
};

const INTERRUPT: RunRequest = {
  id: 'interrupt',
  label: 'Interrupt',
  description:
    'The engine finishes only the operations that it has started and saves its state, so the plan is partially applied.',
  inputs: [],
  request: 'cancel',
  verb: 'interrupt',
  value: 'interrupt',
};

const AFTER_APPLY: ReadonlySet<RunStage | undefined> = new Set<RunStage>([
  'saving_state',
  'post_apply_run_tasks',
  'completed',
]);

/** A cancel does not stop an apply, and an engine can be killed only after an interrupt (T15). */
function listStops(
  { metadata: { annotations = {} }, status }: TerraformRun,
  user: string | undefined,
): RunRequest[] {
  if (AFTER_APPLY.has(status?.stage)) return [];
  if (status?.stage === 'applying') {
    const isInterrupted = parseRequestRecords(annotations[IAC_ANNOTATIONS.requests]).some(
      ({ verb, text }) => verb === 'cancel' && text.trim() === 'interrupt',
    );
    return [isInterrupted ? KILL : INTERRUPT];
  }
  const isRequester = user !== undefined && user === annotations[IAC_ANNOTATIONS.requestedBy];
  return [
    {
      id: 'cancel',
      label: 'Cancel the run',
      description: 'The run stops, and nothing is applied.',
      inputs: [],
      request: 'cancel',
      verb: isRequester ? undefined : 'cancel',
      value: 'true',
    },
  ];
}

const SWITCHES = [
  {
    setting: 'off',
    label: 'Disable a trigger',
    description: 'This run does not start a run in that workspace.',
  },
  {
    setting: 'on',
    label: 'Enable a trigger',
    description: 'This run starts a run in that workspace after all.',
  },
] as const;

/** A trigger can be switched until the run's state is saved (T12.3). */
function listTriggerSwitches({ status }: TerraformRun): RunRequest[] {
  if (RUN_STAGES.findIndex((stage) => stage === status?.stage) > RUN_STAGES.indexOf('saving_state'))
    return [];
  return SWITCHES.flatMap(({ setting, ...texts }): RunRequest[] => {
    const choices = (status?.triggers ?? [])
      .filter(({ temporarilyDisabled = false }) => temporarilyDisabled === (setting === 'on'))
      .map(({ name, target }) => ({ value: name, description: `Starts a run in workspace ${target}.` }));
    if (choices.length === 0) return [];
    return [
      {
        ...texts,
        id: `trigger-${setting}`,
        inputs: [{ name: 'trigger', type: 'choice', isRequired: true, choices }],
        request: 'trigger',
        verb: 'trigger',
        value: (inputs) => `${readLineInput(inputs, 'trigger')}=${setting}`,
      },
    ];
  });
}
