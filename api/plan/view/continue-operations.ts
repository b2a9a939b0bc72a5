/** The operations that continue a run (S9). Admission decides what is kept, and which actions need a decision. */
import type { ViewInput, ViewInputs, ViewOperation } from '../../core/view/model.js';
import { hasFlag, optionalFlags, optionalText, readNamesInput, requiredText } from '../../core/view/parts.js';
import { buildContinuationSpec, checkContinuable } from '../continuation.js';
import { listOwedSteps, OWED_STOPS } from '../runs/owed-steps.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../types.js';
import { isInDoubt } from '../undo/action-effect.js';
import { listPlacedActions, type PlacedAction } from '../undo/placed-actions.js';
import { describeNewExecution, readParamsInput, readRunAccount } from './new-execution.js';
import { listChangeableParams } from './steering.js';
import { listOpenRisks } from '../runs/consented-spec.js';
import { readAcceptInput, toAcceptInputs } from './consent-operations.js';

/** Further actions can be named in the lists. */
const MAX_DECISIONS = 20;
const KEEPS = 'A new execution keeps the finished actions and runs the others';
const FORCE = 'Continue although a lost run may have rolled back, or a finally stage has run.';
const HERE = 'After a takeover, let the remaining actions without a target write to this cluster.';

export function listContinueOperations(execution: DRPlanExecution): ViewOperation[] {
  if (execution.status?.phase === 'Succeeded') return listCatchUps(execution);
  const isLive = execution.status?.phase === 'Running';
  if (checkContinuable(execution, { preempt: isLive }) !== undefined) return [];
  const planned = buildContinuation(execution, {
    id: 'continue',
    label: 'Continue',
    description: `${KEEPS}.`,
  });
  const emergency = buildContinuation(
    execution,
    {
      id: 'continue-emergency',
      label: 'Continue as an emergency',
      description: `${isLive ? 'This run is stopped and undoes nothing. ' : ''}${KEEPS} with their emergency settings.`,
    },
    { runMode: 'Emergency', ...(isLive && { preempt: true }) },
  );
  return [...(isLive ? [] : [planned]), ...(execution.spec.runMode === 'Emergency' ? [] : [emergency])];
}

const listCatchUps = (execution: DRPlanExecution): ViewOperation[] =>
  listOwedSteps(execution).length === 0
    ? []
    : [
        buildContinuation(execution, {
          id: 'continue',
          label: 'Catch up',
          description:
            'A new execution does all owed stops that you do not skip, and the other steps that you choose. It undoes nothing, even if they fail.',
        }),
      ];

function buildContinuation(
  execution: DRPlanExecution,
  texts: Pick<ViewOperation, 'id' | 'label' | 'description'>,
  fields: Partial<DRPlanExecutionSpec> = {},
): ViewOperation {
  const owed = new Set(listOwedSteps(execution).map(({ position }) => position));
  const doubtful = listPlacedActions(execution.status?.stageStatuses ?? [])
    .filter(({ status, position }) => isInDoubt(status) || owed.has(position))
    .slice(0, MAX_DECISIONS);
  const chosen = (inputs: ViewInputs, choice: 'repeat' | 'skip'): string[] => [
    ...doubtful.filter((one) => inputs[toInputName(one)] === choice).map(({ position }) => position),
    ...readNamesInput(inputs, `${choice}Actions`),
    ...(choice === 'repeat' &&
    execution.status?.phase === 'Succeeded' &&
    doubtful.some((one) => inputs[toInputName(one)] === undefined)
      ? [OWED_STOPS]
      : []),
  ];
  const advanced: ViewInput[] = [
    { name: 'params', type: 'params', isRequired: false, names: listChangeableParams(execution) },
    optionalText('repeatActions'),
    optionalText('skipActions'),
    optionalFlags({ force: FORCE, inThisCluster: HERE }),
  ];
  return {
    ...texts,
    inputs: [
      ...doubtful.map(toDecisionInput),
      ...toAcceptInputs(listOpenRisks(execution)),
      requiredText('reason'),
      ...advanced.map((input) => ({ ...input, isAdvanced: true })),
    ],
    isDangerous: true,
    ...describeNewExecution({
      spec: { ...buildContinuationSpec(execution), ...fields },
      account: readRunAccount(execution),
      readInputs: (inputs) => ({
        ...readParamsInput(inputs),
        ...readAcceptInput(inputs, execution.spec),
        ...(chosen(inputs, 'repeat').length > 0 && { repeatActions: chosen(inputs, 'repeat') }),
        ...(hasFlag(inputs, 'force') && { force: true }),
        ...(hasFlag(inputs, 'inThisCluster') && { inThisCluster: true }),
        skipActions: chosen(inputs, 'skip'),
      }),
    }),
  };
}

const toInputName = ({ name, position }: PlacedAction): string => `${name} (${position})`;

const toDecisionInput = (action: PlacedAction): ViewInput => ({
  name: toInputName(action),
  type: 'choice',
  isRequired: false,
  choices: [
    { value: 'repeat', description: 'Run it again, although it may have taken effect.' },
    { value: 'skip', description: 'Go on without it.' },
  ],
});
