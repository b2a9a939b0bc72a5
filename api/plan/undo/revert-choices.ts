/** Resolves the actions that a revert skips or overwrites (S8.19). */
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import { findSimilarNames } from '../../core/similar-names.js';
import { findDescriptor } from '../actions/table.js';
import { SKIP_ALL, skipsAll } from '../effects/skip-all.js';
import type { DRPlanExecution, DRPlanExecutionSpec, StageStatus } from '../types.js';
import { listPlacedActions, type PlacedAction } from './placed-actions.js';
import type { RevertChoices } from './undo.js';

const MAX_LISTED = 10;

/**
 * @param stages the status of the execution to undo
 * @param attempts those of its earlier attempts, which may have actions that the plan has since lost
 */
export function resolveRevertChoices(
  spec: Pick<DRPlanExecutionSpec, 'skipActions' | 'overwriteActions' | 'undoUnknown'>,
  stages: readonly StageStatus[],
  attempts: readonly DRPlanExecution[] = [],
): { choices: RevertChoices; problems: Problem[] } {
  if (spec.skipActions === undefined && spec.overwriteActions === undefined)
    return { choices: {}, problems: [] };
  const actions = listPlacedActions(stages);
  if (skipsAll(spec.skipActions))
    return { choices: { skip: [SKIP_ALL] }, problems: checkSkipAll(spec, actions) };
  const problems: Problem[] = [];
  const resolve = (
    field: 'skipActions' | 'overwriteActions',
    refuse: (action: PlacedAction) => string | undefined,
  ): string[] =>
    (spec[field] ?? []).flatMap((entry, index) => {
      if (!namesAction(entry, actions) && namesAction(entry, attempts.flatMap(listActionsOf))) return [];
      const found = findPlacedAction(entry, actions, 'the execution to undo');
      const why = typeof found === 'string' ? found : refuse(found);
      if (why !== undefined)
        problems.push(
          error(`spec.${field}[${index}]`, 'InvalidAction', `is ${formatFieldValue(entry)}, ${why}`),
        );
      return typeof found === 'string' ? [] : [found.position];
    });
  const skip = [...new Set(resolve('skipActions', () => undefined))];
  const overwrite = [...new Set(resolve('overwriteActions', (action) => refuseOverwrite(action, skip)))];
  return {
    choices: { ...(skip.length > 0 && { skip }), ...(overwrite.length > 0 && { overwrite }) },
    problems,
  };
}

const listActionsOf = ({ status }: DRPlanExecution): PlacedAction[] =>
  listPlacedActions(status?.stageStatuses ?? []);

const namesAction = (entry: string, actions: readonly PlacedAction[]): boolean =>
  actions.some(({ position, name, path }) => [position, name, path].includes(entry));

type ChoiceFields = Pick<DRPlanExecutionSpec, 'skipActions' | 'overwriteActions'>;

/**
 * The choices of a revert, for the revert of its target's next attempt. If the plan was edited between the two runs, the same
 * position may be another action.
 *
 * @param attempts newest first
 */
export function passChoicesOn(
  spec: ChoiceFields,
  target: DRPlanExecution,
  attempts: readonly DRPlanExecution[],
): ChoiceFields {
  if (skipsAll(spec.skipActions)) return { skipActions: [SKIP_ALL] };
  const [own, earlier] = [listActionsOf(target), attempts.map(listActionsOf)];
  const pathAt = (entry: string, actions: readonly PlacedAction[] = []): string | undefined =>
    actions.find(({ position }) => position === entry)?.path;
  const passOn = (entries: readonly string[] = []): string[] | undefined => {
    const kept = entries
      .map((entry) =>
        pathAt(entry, own) === pathAt(entry, earlier[0]) ? entry : (pathAt(entry, own) ?? entry),
      )
      .filter((entry) => namesAction(entry, earlier.flat()));
    return kept.length === 0 ? undefined : kept;
  };
  return { skipActions: passOn(spec.skipActions), overwriteActions: passOn(spec.overwriteActions) };
}

function checkSkipAll(
  { skipActions = [], overwriteActions = [], undoUnknown }: Parameters<typeof resolveRevertChoices>[0],
  actions: readonly PlacedAction[],
): Problem[] {
  const refuse = (why: string): Problem[] => [error('spec.skipActions', 'InvalidAction', `is "*", ${why}`)];
  if (skipActions.length > 1 || overwriteActions.length > 0 || undoUnknown === true)
    return refuse('which undoes nothing; remove the other actions to skip or overwrite, and undoUnknown');
  // The user may mean only that action.
  const namesakes = actions.filter(({ name }) => name === SKIP_ALL);
  return namesakes.length === 0
    ? []
    : refuse(`which also names an action; use positions: ${formatActions(namesakes)}`);
}

function refuseOverwrite({ position, type }: PlacedAction, skip: readonly string[]): string | undefined {
  if (skip.includes(position)) return 'which is also skipped; choose one';
  return findDescriptor(type)?.operations === undefined
    ? `an action of type ${type}, which has no prior values to restore; skip it instead`
    : undefined;
}

/**
 * Finds an action by its name, path or position.
 *
 * @param owner names the run in messages
 * @returns the action, or why the entry does not identify one
 */
export function findPlacedAction<Action extends PlacedAction>(
  entry: string,
  actions: readonly Action[],
  owner: string,
): Action | string {
  const placed = actions.find(({ position }) => position === entry);
  const matches =
    placed === undefined ? actions.filter(({ name, path }) => entry === name || entry === path) : [placed];
  const [first] = matches;
  if (first !== undefined && matches.length === 1) return first;
  if (first !== undefined)
    return `which names ${matches.length} actions; use a position: ${formatActions(matches)}`;
  const near = findSimilarNames(
    entry,
    actions.map(({ name }) => name),
  );
  const listed = near.length > 0 ? actions.filter(({ name }) => near.includes(name)) : actions;
  return `which is not an action of ${owner}; use a name or a position: ${formatActions(listed)}`;
}

export function formatActions(actions: readonly PlacedAction[], limit = MAX_LISTED): string {
  const shown = actions.slice(0, limit).map(({ position, path }) => `${position} (${path})`);
  return `${shown.join(', ')}${actions.length > limit ? ` and ${actions.length - limit} more` : ''}`;
}

/** The flags of `drover revert` that repeat a revert's choices, which the next one does not inherit. */
export const listRevertFlags = ({
  overwrite = [],
  skip = [],
  undoUnknown,
  force,
  allAttempts,
  accept = [],
}: RevertChoices &
  Pick<DRPlanExecutionSpec, 'undoUnknown' | 'force' | 'allAttempts' | 'accept'>): string[] => [
  ...overwrite.flatMap((action) => ['--overwrite', action]),
  ...(skipsAll(skip) ? ['--skip-all'] : skip.flatMap((action) => ['--skip', action])),
  ...(undoUnknown === true ? ['--undo-unknown'] : []),
  ...(force === true ? ['--force'] : []),
  ...(allAttempts === false ? ['--no-all-attempts'] : []),
  ...accept.flatMap((entry) => ['--accept', entry]),
];
