/** The operations that revert a run, and that finish a revert which has stopped (S8.19). */
import type { ViewInput, ViewInputs, ViewOperation, ViewTable } from '../../core/view/model.js';
import {
  findViewedCondition,
  hasFlag,
  optionalFlags,
  optionalText,
  readNamesInput,
  requiredText,
} from '../../core/view/parts.js';
import { listAttemptsBefore } from '../effects/attempts.js';
import type { UndoConflict } from '../schema/undo-conflict.js';
import type { DRPlanExecution, DRPlanExecutionSpec, DRPlanStatus } from '../types.js';
import { hasEffects, mayHaveUnobserved } from '../undo/effects.js';
import { listPlacedActions, type PlacedAction } from '../undo/placed-actions.js';
import { describeNewExecution, readRunAccount } from './new-execution.js';
import { isFencedDrill } from './steering.js';
import { buildRevertCheck, CHECK_REVERT, listPreviewedRisks } from './revert-preview.js';
import { listOpenRisks } from '../runs/consented-spec.js';
import { KEPT_WITHOUT_CONSENT, readAcceptInput, toAcceptInputs } from './consent-operations.js';

const FLAGS = {
  force: 'Revert although a newer run has not been reverted, or a failback has reversed this one.',
  undoUnknown: 'Also undo the actions that a restored or lost run may have taken.',
};

/** @param reverted for a revert, the execution that it undoes, if that was read */
export function listRevertOperations(
  execution: DRPlanExecution,
  reverted: DRPlanExecution | undefined,
  plan?: DRPlanStatus,
): ViewOperation[] {
  const { metadata, spec, status = {} } = execution;
  if (spec.operationType === 'Revert') {
    const isDone =
      reverted?.status?.revertedBy !== undefined && listAttemptsBefore(plan, reverted).length === 0;
    if (status.phase !== 'Succeeded' && !isDone) return listResumptions(execution, reverted?.spec.runMode);
    const hasKept =
      listOpenRisks(execution).length > 0 &&
      findViewedCondition(reverted?.status, 'FullyReverted')?.status !== 'True';
    return hasKept ? [buildKeptRevert(execution, reverted?.spec.runMode)] : [];
  }
  // A fenced drill can be reverted only if it has leftovers (O4.8).
  const hasChanges = isFencedDrill(execution)
    ? findViewedCondition(status, 'CleanedUp')?.status === 'False'
    : hasEffects(status);
  const isReverted = status.revertedBy !== undefined;
  if (!hasChanges || (isReverted && !mayHaveUnobserved(status))) return [];
  const attempts = isReverted ? [] : listAttemptsBefore(plan, execution);
  const revert = buildRevert(
    execution,
    spec.runMode,
    {
      planRef: spec.planRef,
      operationType: 'Revert',
      revertExecutionRef: metadata.name,
      ...(isReverted && { undoUnknown: true }),
    },
    toAcceptInputs(isReverted ? [] : listPreviewedRisks(status.revertPreview)),
  );
  return [
    isReverted
      ? { ...revert, id: 'undo-unknown', label: 'Undo unknown actions', description: FLAGS.undoUnknown }
      : {
          ...revert,
          description: describeRevert(attempts),
          check: CHECK_REVERT,
        },
    ...(isReverted ? [] : [buildRevertCheck(execution)]),
  ];
}

const describeRevert = (attempts: readonly string[]): string =>
  attempts.length === 0
    ? 'A new execution undoes the actions of this run, in reverse order.'
    : `A new execution undoes the actions of this run, and then its earlier attempts: ${attempts.join(', ')}.`;

function buildRevert(
  viewed: DRPlanExecution,
  targetRunMode: string | undefined,
  spec: DRPlanExecutionSpec,
  consent: readonly ViewInput[],
): ViewOperation {
  const extend = (
    inputs: ViewInputs,
    field: 'skipActions' | 'overwriteActions',
    name: string,
  ): Partial<DRPlanExecutionSpec> => {
    const added = readNamesInput(inputs, name);
    return added.length === 0 ? {} : { [field]: [...(spec[field] ?? []), ...added] };
  };
  return {
    id: 'revert',
    label: 'Revert',
    inputs: [
      ...consent,
      optionalText('reason'),
      ...['keptActions', 'overwriteActions'].map((name) => ({ ...optionalText(name), isAdvanced: true })),
      optionalFlags(FLAGS),
    ],
    isDangerous: true,
    ...describeNewExecution({
      spec,
      account: readRunAccount(viewed),
      targetRunMode,
      readInputs: (inputs) => ({
        ...readAcceptInput(inputs, spec),
        ...extend(inputs, 'skipActions', 'keptActions'),
        ...extend(inputs, 'overwriteActions', 'overwriteActions'),
        ...Object.fromEntries(
          Object.keys(FLAGS).flatMap((flag) => (hasFlag(inputs, flag) ? [[flag, true]] : [])),
        ),
      }),
    }),
  };
}

/** The next revert would otherwise undo what the user has left out. */
function repeatChoices(revert: DRPlanExecution): DRPlanExecutionSpec {
  const { planRef, revertExecutionRef, params, force, undoUnknown, skipActions, overwriteActions, runMode } =
    revert.spec;
  const isApproved = findViewedCondition(revert.status ?? {}, 'Approved')?.status === 'True';
  return {
    planRef,
    operationType: 'Revert',
    revertExecutionRef,
    runMode,
    // A revert that was rejected, or never approved, must not start at once.
    approval: isApproved ? undefined : revert.spec.approval,
    params,
    force,
    allAttempts: revert.spec.allAttempts,
    accept: revert.spec.accept,
    undoUnknown,
    skipActions,
    overwriteActions,
  };
}

const buildKeptRevert = (revert: DRPlanExecution, targetRunMode: string | undefined): ViewOperation => ({
  ...buildRevert(revert, targetRunMode, repeatChoices(revert), toAcceptInputs(listOpenRisks(revert), true)),
  id: 'revert-again',
  label: 'Revert again',
  description: `A new execution undoes what you accept. ${KEPT_WITHOUT_CONSENT}`,
});

function listResumptions(revert: DRPlanExecution, targetRunMode: string | undefined): ViewOperation[] {
  const spec = repeatChoices(revert);
  const { revertExecutionRef, skipActions, overwriteActions } = spec;
  const choose = (action: PlacedAction, field: 'skipActions' | 'overwriteActions'): ViewOperation => {
    const others = (entries: string[] = []): string[] =>
      entries.filter((entry) => ![action.position, action.name, action.path].includes(entry));
    const choices = { skipActions: others(skipActions), overwriteActions: others(overwriteActions) };
    choices[field].push(action.position);
    const conflict = action.status.outputs?.conflict;
    return {
      ...buildRevert(revert, targetRunMode, { ...spec, ...choices }, []),
      ...CHOICES[field],
      ...(action.type === 'Plan' && { description: NESTED_SKIP }),
      step: action.position,
      subject: action.name,
      table: conflict && toConflictTable(conflict),
      inputs: [requiredText('reason')],
    };
  };
  const failed = listPlacedActions(revert.status?.stageStatuses ?? []).filter(
    ({ status }) => status.phase === 'Failed',
  );
  return [
    {
      ...buildRevert(revert, targetRunMode, spec, toAcceptInputs(listOpenRisks(revert))),
      id: 'revert-again',
      label: 'Revert again',
      description: `A new execution undoes what is left of "${revertExecutionRef}", with the same choices as this one.`,
    },
    ...failed.flatMap((action) => [
      ...(canOverwrite(action) ? [choose(action, 'overwriteActions')] : []),
      choose(action, 'skipActions'),
    ]),
  ];
}

const NESTED_SKIP =
  'Everything that the nested run did stays as it is. To decide for single actions, finish the revert of the nested run, and then choose Revert again here.';

const CHOICES = {
  overwriteActions: {
    id: 'overwrite',
    label: 'Overwrite',
    description: 'The values from before the run replace the later changes, and the revert goes on.',
  },
  skipActions: {
    id: 'skip-undo',
    label: 'Skip the undo',
    description:
      'Everything that this action did stays as it is, and the revert goes on with the other actions.',
  },
};

/** A status that an earlier release stored has no conflict record, and admission then decides. */
const canOverwrite = ({ status }: PlacedAction): boolean =>
  status.reason === 'Conflict' && status.outputs?.conflict?.canOverwrite !== false;

function toConflictTable({ object, fields = [], omitted }: UndoConflict): ViewTable | undefined {
  if (fields.length === 0) return undefined;
  return {
    id: 'conflict',
    title: object,
    columns: ['Field', 'Before the run', 'Set by the run', 'Now'],
    rows: fields.map(({ field, prior, written, found }) => ({ cells: [field, prior, written, found] })),
    note: omitted === undefined ? undefined : `${omitted} more fields have changed too.`,
  };
}
