/** Decides what a continuation does with every action, and checks that this is safe (S9.2, S9.3). Pure. */
import { error, formatFieldValue } from '../../../api/core/schemas/fields.js';
import { describeChoices } from '../../../api/plan/continuation.js';
import { DECISION_NEEDED } from '../../../api/plan/reasons/properties.js';
import { OWED_STOPS, repeatsOwedStops } from '../../../api/plan/runs/owed-steps.js';
import { findNestedApproval } from '../../../api/plan/snapshot/pinned-plans.js';
import type { StageInput } from '../../../api/plan/snapshot/run.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { usesParameter } from '../../../api/plan/steering/params.js';
import { isFinished } from '../../../api/plan/undo/action-effect.js';
import { findPlacedAction, formatActions } from '../../../api/plan/undo/revert-choices.js';
import { problemsToRefusal, rejectStart, StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import {
  isReopened,
  locateActions,
  type ContinuationRequest,
  type LocatedAction,
  type OutlinedAction,
} from './actions.js';
import { assertChoosesOwedStep, catchesUp, chooseOwedStops, describeCommand } from './catch-up.js';
import {
  assertOutputsKnown,
  assertOutputsReplaceable,
  assertSameTarget,
  listReopenedSources,
} from './data-flow.js';
import { assertMayFollowFinally, hasFinallyRunInChain } from './finally.js';
import { findPositionsBefore } from './order.js';
import {
  decideTreatment,
  effectOf,
  isHarmless,
  refuseChoice,
  type Choice,
  type RecordedAction,
  type Circumstances,
  findClusterToDecide,
  isOwnApproval,
} from './treatment.js';
import { describeMovedWrites } from './moved-writes.js';

/** The limit of `spec.repeatActions`. */
const MAX_DECISIONS = 100;

/** @throws StartRejectedError */
export function outlineContinuation(
  request: ContinuationRequest,
  stages: readonly StageInput[],
): OutlinedAction[] {
  const actions = locateActions(request, stages);
  assertMayFollowFinally(request, actions);
  const chosen = resolveChoices(request, actions);
  const choices = new Map([
    ...listSkipsInAdvance(request, actions),
    ...chooseOwedStops(request, chosen),
    ...chosen,
  ]);
  const passed = findPositionsBefore(
    stages,
    actions.filter(hasMovedRunOn).map(({ at }) => at),
  );
  const { requester, isAutomatic, snapshot } = request;
  const isEmergency = snapshot.runMode === 'Emergency';
  const common = { isChanged: isChanged(request), requester, isEmergency, isAutomatic };
  const outline = actions.map((action) => ({
    ...action,
    treatment: decideTreatment(action, {
      ...common,
      choice: choices.get(action.position),
      isPassed: catchesUp(request) || passed.has(action.position),
    }),
  }));
  // Weeks may have passed, so a catch-up starts no step that its user has not named.
  if (catchesUp(request)) assertChoosesOwedStep(request, outline);
  else reopenStaleConditions(outline, stages, common);
  for (const action of outline) assertNestedApprovals(request, action, chosen.get(action.position));
  assertDecided(request, outline, chosen);
  for (const action of outline.filter(isReopened)) {
    assertSameTarget(request, action, outline);
    assertOutputsKnown(request, action, outline);
    assertOutputsReplaceable(action, outline);
  }
  return outline;
}

export const isChanged = ({ spec, predecessor, snapshot }: ContinuationRequest): boolean =>
  (spec.params ?? []).length > 0 || snapshot.runMode !== (predecessor.spec.runMode ?? 'Planned');

const hasMovedRunOn = (action: RecordedAction): boolean =>
  isHarmless(action)
    ? action.status.phase === 'Succeeded' && action.input.type !== 'Approval'
    : effectOf(action) !== 'None';

/** A condition that was false because of a failure may be true once that step has run again. */
function reopenStaleConditions(
  outline: OutlinedAction[],
  stages: readonly StageInput[],
  common: Pick<Circumstances, 'isChanged' | 'requester'>,
): void {
  const openStages = new Set(
    outline.filter(({ treatment }) => treatment !== 'keep').map(({ at }) => stages[at.stage]?.name),
  );
  const stale = outline.filter((action) => {
    if (action.treatment !== 'keep' || action.status.reason !== 'WhenFalse') return false;
    const { every, phases = [] } = stages[action.at.stage]?.whenReads ?? {};
    return (
      every !== undefined ||
      phases.some((name) => openStages.has(name)) ||
      listReopenedSources(action, outline).length > 0
    );
  });
  for (const action of stale)
    action.treatment = decideTreatment(action, { ...common, choice: undefined, isPassed: false });
  if (stale.length > 0) reopenStaleConditions(outline, stages, common);
}

/** A skip of a pending action takes effect in that action's turn, which the predecessor may not have reached. */
function listSkipsInAdvance(
  { predecessor }: ContinuationRequest,
  actions: readonly LocatedAction[],
): [string, Choice][] {
  const { interventions = [] } = predecessor.status ?? {};
  return actions
    .filter(({ status, type }) => !isFinished(status) && type !== 'Approval')
    .filter(({ position }) =>
      interventions.some(
        ({ verb, at, result }) => verb === 'skip' && result === 'Applied' && at === position,
      ),
    )
    .map(({ position }) => [position, 'skip']);
}

function resolveChoices(
  { spec, requester, predecessor }: ContinuationRequest,
  actions: readonly LocatedAction[],
): Map<string, Choice> {
  const choices = new Map<string, Choice>();
  // An action may finish between the user's decision and a preemption, and must then not run twice.
  const mayRepeatWrite = spec.preempt !== true || hasFinallyRunInChain(actions);
  const choose = (action: LocatedAction, choice: Choice): string | undefined => {
    const refusal = refuseChoice(action, choice, { mayRepeatWrite, requester });
    if (refusal !== undefined)
      return spec.preempt === true && action.type !== 'Approval' ? undefined : refusal;
    if ((choices.get(action.position) ?? choice) !== choice) return 'which is also repeated; choose one';
    choices.set(action.position, choice);
    return undefined;
  };
  const problems = (['repeat', 'skip'] as const).flatMap((choice) =>
    (spec[`${choice}Actions`] ?? []).flatMap((entry, index) => {
      if (choice === 'repeat' && entry === OWED_STOPS && catchesUp({ predecessor })) return [];
      const found = findPlacedAction(entry, actions, 'the execution to continue');
      const why = typeof found === 'string' ? found : choose(found, choice);
      return why === undefined
        ? []
        : error(`spec.${choice}Actions[${index}]`, 'InvalidAction', `is ${formatFieldValue(entry)}, ${why}`);
    }),
  );
  if (problems.length > 0) throw new StartRejectedError(problemsToRefusal(problems));
  return choices;
}

/** The steps after a Plan action rely on the approvals inside it, which only its own execution can ask for again. */
function assertNestedApprovals(
  { requester, snapshot, spec }: ContinuationRequest,
  action: OutlinedAction,
  choice: Choice | undefined,
): void {
  const { nested, treatment, position } = action;
  const refuse = ({ name }: { name: string }, why: string): never =>
    rejectStart('ApprovalNotSkippable', `${formatActions([action])} contains approval "${name}", ${why}`);
  if (nested === undefined) {
    const isSkipped = choice === 'skip' && action.status.outputs?.planExecutionRef === undefined;
    const name = isSkipped ? findNestedApproval(snapshot, action.at) : undefined;
    if (name !== undefined) refuse({ name }, 'which only its approvers can pass; leave out --skip');
    return;
  }
  const gate = choice === 'skip' ? findNestedApproval(snapshot, action.at) : undefined;
  const open = nested.approvals.find(
    (one) => !isFinished(one) && (one.phase === 'Failed' || gate !== undefined),
  );
  if (choice === 'skip' && !nested.hasSucceeded && open !== undefined)
    refuse(
      open,
      `which only its approvers can pass; leave out --skip, or continue execution "${nested.name}" first`,
    );
  if (isReopened(action) && !(treatment === 'resume' && nested.hasSucceeded)) return;
  const given = nested.approvals.filter((one) => one.phase === 'Succeeded');
  const changed = spec.params?.find(({ name }) =>
    usesParameter(resolveBody(snapshot, action.at).action, name),
  );
  if (changed !== undefined && given[0] !== undefined)
    refuse(
      given[0],
      `which was given for another value of "${changed.name}"; ask again with --repeat ${position}`,
    );
  const own = given.find((one) => isOwnApproval(one, requester));
  if (own !== undefined)
    refuse(
      own,
      `which you gave and which has excludeRequester; let another user continue, or run the whole nested plan again with --repeat ${position}`,
    );
}

const DOUBTS = {
  Done: 'failed after taking effect',
  Unknown: 'may have taken effect',
  None: 'may have been skipped on purpose',
};

function describeDoubt(action: OutlinedAction): string {
  if (action.undone !== undefined) return `is no longer in effect (${action.undone.detail})`;
  const cluster = findClusterToDecide(action);
  if (cluster === undefined) return DOUBTS[effectOf(action)];
  return `${effectOf(action) === 'Done' ? 'took effect' : DOUBTS.Unknown} in cluster ${cluster}, where Drover ran before`;
}

function assertDecided(
  request: ContinuationRequest,
  outline: readonly OutlinedAction[],
  chosen: ReadonlyMap<string, Choice>,
): void {
  const undecided = outline.filter(({ treatment }) => treatment === 'undecided');
  const doubts = [...new Set([...Object.values(DOUBTS), ...undecided.map(describeDoubt)])].flatMap((what) => {
    const some = undecided.filter((one) => describeDoubt(one) === what);
    return some.length === 0 ? [] : `${formatActions(some, MAX_DECISIONS)} ${what}`;
  });
  const positions = undecided.slice(0, MAX_DECISIONS).map(({ position }) => position);
  const flags = repeatsOwedStops(request.spec) ? ['--owed'] : [];
  const parts = [
    doubts.length > 0 &&
      `${doubts.join(', and ')}; check the targets, then run ${describeCommand(request, chosen, flags)} with ${describeChoices(positions)} (spec.repeatActions, spec.skipActions)`,
    describeMovedWrites(request, outline),
  ].filter(Boolean);
  if (parts.length > 0) rejectStart(DECISION_NEEDED, parts.join('; also, '));
}
