/** Decides what a continuation does with every action, and checks that this is safe (S9.2, S9.3). Pure. */
import { error, formatFieldValue } from '../../../api/core/schemas/fields.js';
import { DECISION_NEEDED, OUTLINE_LABELS, needsOverride } from '../../../api/plan/continuation.js';
import { hasTruncatedBody } from '../../../api/plan/snapshot/body-excerpt.js';
import type { ActionAddress, StageInput } from '../../../api/plan/snapshot/run.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { resolveBody } from '../../../api/plan/snapshot/snapshot.js';
import { readsAnyAction } from '../../../api/plan/snapshot/views.js';
import { usesParameter } from '../../../api/plan/steering/params.js';
import { parsePosition } from '../../../api/plan/steering/request.js';
import type { DRPlanExecution, DRPlanExecutionSpec } from '../../../api/plan/types.js';
import { listPlacedActions, type PlacedAction } from '../../../api/plan/undo/placed-actions.js';
import { findPlacedAction, formatActions } from '../../../api/plan/undo/revert-choices.js';
import { problemsToRefusal, rejectStart, StartRejectedError } from '../start/start-rejected.js';
import { locateEffects } from '../status/locate-effects.js';
import { hasUnknownEnd } from '../status/unobserved.js';
import { findPositionsBefore } from './order.js';
import {
  decideTreatment,
  effectOf,
  isFinished,
  isHarmless,
  refuseChoice,
  type Choice,
  type RecordedAction,
  type Treatment,
  type Circumstances,
  needsUndo,
  findClusterToDecide,
  isOwnApproval,
  type NestedRun,
} from './treatment.js';
import { positionOf } from '../../../api/plan/undo/undo.js';

export interface ContinuationRequest {
  spec: DRPlanExecutionSpec;
  /** Undefined unless admission has verified the user. */
  requester: string | undefined;
  predecessor: DRPlanExecution;
  snapshot: Snapshot;
  /** The ID of the cluster in which it will run. */
  cluster: string;
  /** By the position of the Plan action. */
  nested?: ReadonlyMap<string, NestedRun>;
}

interface LocatedAction extends PlacedAction, RecordedAction {
  at: ActionAddress;
}

export interface OutlinedAction extends LocatedAction {
  treatment: Treatment;
}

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
  const choices = new Map([...listSkipsInAdvance(request, actions), ...chosen]);
  const passed = findPositionsBefore(
    stages,
    actions.filter(hasMovedRunOn).map(({ at }) => at),
  );
  const common = { isChanged: isChanged(request), requester: request.requester };
  const outline = actions.map((action) => ({
    ...action,
    treatment: decideTreatment(action, {
      ...common,
      choice: choices.get(action.position),
      isPassed: passed.has(action.position),
    }),
  }));
  reopenStaleConditions(outline, stages, common);
  for (const action of outline) assertNestedApprovals(request, action, chosen.get(action.position));
  assertDecided(request, outline);
  for (const action of outline.filter(isReopened)) {
    assertSameTarget(request, action, outline);
    assertOutputsKnown(request, action, outline);
    assertOutputsReplaceable(action, outline);
  }
  return outline;
}

export const isReopened = ({ treatment }: OutlinedAction): boolean =>
  treatment !== 'keep' && treatment !== 'skip';

const isChanged = ({ spec, predecessor, snapshot }: ContinuationRequest): boolean =>
  (spec.params ?? []).length > 0 || snapshot.runMode !== (predecessor.spec.runMode ?? 'Planned');

const hasMovedRunOn = (action: RecordedAction): boolean =>
  isHarmless(action)
    ? action.status.phase === 'Succeeded' && action.input.type !== 'Approval'
    : effectOf(action) !== 'None';

const locateActions = (
  { predecessor, snapshot, cluster, nested }: ContinuationRequest,
  stages: readonly StageInput[],
): LocatedAction[] =>
  listPlacedActions(locateEffects(predecessor, snapshot, cluster)).map((placed) => {
    const { stage = -1, workflow = -1, action = -1 } = parsePosition(placed.position) ?? {};
    const input = stages[stage]?.workflows[workflow]?.actions[action];
    const { phase, reason } = placed.status;
    const use = predecessor.status?.stageStatuses?.[stage]?.workflowExecutions?.[workflow];
    const wasLostOpen = hasUnknownEnd(predecessor.status?.reason ?? '') && use?.reason === 'Interrupted';
    const mayBeRetried =
      (wasLostOpen || placed.status.unobserved === true) && phase === 'Failed' && reason !== 'Interrupted';
    return input?.name === placed.name
      ? {
          ...placed,
          input,
          mayBeRetried,
          nested: nested?.get(placed.position),
          isInFinally: stages[stage]?.finally,
          at: { stage, workflow, action },
        }
      : rejectStart(
          'NotContinuable',
          `the status of execution "${predecessor.metadata.name}" lists ${formatActions([placed])}, which is not in its snapshot; run the plan again`,
        );
  });

const listStartedInFinally = (actions: readonly LocatedAction[]): LocatedAction[] =>
  actions.filter(
    (action) =>
      action.isInFinally === true && (action.status.phase === 'Failed' || effectOf(action) !== 'None'),
  );

/** Only its round shows that an action ran before a continuation that did not reach it. */
const hasFinallyRunInChain = (actions: readonly LocatedAction[]): boolean =>
  listStartedInFinally(actions).length > 0 ||
  actions.some(
    ({ isInFinally, status }) =>
      isInFinally === true && status.round !== undefined && status.reason !== 'WhenFalse',
  );

const describeFinally = (started: readonly LocatedAction[]): string =>
  `a finally stage may have ended what the remaining steps rely on, such as a maintenance window: ${formatActions(started)}${
    started.some(({ status }) => status.outputs?.stopUnconfirmed !== undefined)
      ? '; it may still be running, and starts again'
      : ''
  }`;

function assertMayFollowFinally(
  { spec, predecessor }: ContinuationRequest,
  actions: readonly LocatedAction[],
): void {
  const started = listStartedInFinally(actions);
  if (started.length > 0 && !needsOverride(spec))
    rejectStart(
      'FinallyHasRun',
      `${describeFinally(started)}; run "drover continue ${predecessor.metadata.name} --reason TEXT" with --repeat ACTION to begin it again, or with --force (spec.repeatActions, spec.force)`,
    );
}

const isSibling = ({ at: a }: LocatedAction, { at: b }: LocatedAction): boolean =>
  a.stage === b.stage && a.workflow === b.workflow;

export const isPassedFrom = ({ input }: OutlinedAction, source: OutlinedAction): boolean =>
  input.passedFrom?.some(({ at }) => at !== undefined && positionOf(at) === source.position) === true;

export const readsFrom = (reader: OutlinedAction, source: OutlinedAction): boolean =>
  isSibling(reader, source)
    ? readsAnyAction(reader.input, new Set([source.name]))
    : isPassedFrom(reader, source);

export const undoReadsFrom = (reader: OutlinedAction, source: OutlinedAction): boolean =>
  isSibling(reader, source) && Object.hasOwn(reader.input.undoReads?.outputs ?? {}, source.name);

/** Within a workflow, an undo reads the newest outputs of the other actions. */
function assertOutputsReplaceable(source: OutlinedAction, outline: readonly OutlinedAction[]): void {
  if (source.status.phase !== 'Succeeded' || isHarmless(source)) return;
  const readers = outline.filter((one) => !isReopened(one) && needsUndo(one) && undoReadsFrom(one, source));
  if (readers.length > 0)
    rejectStart(
      'EffectInDoubt',
      `${formatActions([source])} cannot be repeated alone, because the undo of ${formatActions(readers)} needs its outputs; repeat that too, or revert the execution`,
    );
}

const listReopenedSources = (reader: OutlinedAction, outline: readonly OutlinedAction[]): OutlinedAction[] =>
  outline.filter((one) => isReopened(one) && readsFrom(reader, one));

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
  { spec, requester }: ContinuationRequest,
  actions: readonly LocatedAction[],
): Map<string, Choice> {
  const choices = new Map<string, Choice>();
  const choose = (action: LocatedAction, choice: Choice): string | undefined => {
    const refusal = refuseChoice(action, choice, { hasFinallyRun: hasFinallyRunInChain(actions), requester });
    // The action may have finished between the user's decision and the preemption.
    if (refusal !== undefined)
      return spec.preempt === true && action.type !== 'Approval' ? undefined : refusal;
    if ((choices.get(action.position) ?? choice) !== choice) return 'which is also repeated; choose one';
    choices.set(action.position, choice);
    return undefined;
  };
  const problems = (['repeat', 'skip'] as const).flatMap((choice) =>
    (spec[`${choice}Actions`] ?? []).flatMap((entry, index) => {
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
  { requester }: ContinuationRequest,
  action: OutlinedAction,
  choice: Choice | undefined,
): void {
  const { nested, treatment, position } = action;
  if (nested === undefined) return;
  const refuse = ({ name }: { name: string }, why: string): never =>
    rejectStart('ApprovalNotSkippable', `${formatActions([action])} contains approval "${name}", ${why}`);
  const open = nested.approvals.find((one) => !isFinished(one));
  if (choice === 'skip' && !nested.hasSucceeded && open !== undefined)
    refuse(
      open,
      `which only its approvers can pass; leave out --skip, or continue execution "${nested.name}" first`,
    );
  const own = nested.approvals.find((one) => one.phase === 'Succeeded' && isOwnApproval(one, requester));
  if (own !== undefined && (!isReopened(action) || (treatment === 'resume' && nested.hasSucceeded)))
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
  const cluster = findClusterToDecide(action);
  if (cluster === undefined) return DOUBTS[effectOf(action)];
  return `${effectOf(action) === 'Done' ? 'took effect' : DOUBTS.Unknown} in cluster ${cluster}, where Drover ran before`;
}

function assertDecided({ predecessor }: ContinuationRequest, outline: readonly OutlinedAction[]): void {
  const undecided = outline.filter(({ treatment }) => treatment === 'undecided');
  const doubts = [...new Set([...Object.values(DOUBTS), ...undecided.map(describeDoubt)])].flatMap((what) => {
    const some = undecided.filter((one) => describeDoubt(one) === what);
    return some.length === 0 ? [] : `${formatActions(some, MAX_DECISIONS)} ${what}`;
  });
  if (doubts.length > 0)
    rejectStart(
      DECISION_NEEDED,
      `${doubts.join(', and ')}; check the targets, then run "drover continue ${predecessor.metadata.name} --reason TEXT" with --repeat ACTION or --skip ACTION for each (spec.repeatActions, spec.skipActions)`,
    );
}

/** An action has one record of prior state, and its undo one set of parameters. */
function assertSameTarget(
  { spec, snapshot, predecessor }: ContinuationRequest,
  action: OutlinedAction,
  outline: readonly OutlinedAction[],
): void {
  if (!needsUndo(action)) return;
  const { at, status } = action;
  const { paramOverrides = [] } =
    predecessor.status?.stageStatuses?.[at.stage]?.workflowExecutions?.[at.workflow] ?? {};
  // An action that was skipped has not seen the changes since then.
  const missed = status.reason === 'SkippedByUser' ? paramOverrides.slice(status.overrides ?? 0) : [];
  const names = [
    ...(spec.params ?? []).map(({ name }) => name),
    ...missed.flatMap(({ params }) => Object.keys(params)),
  ];
  if (names.length === 0) return;
  const inputs = new Set([action]);
  for (const reader of inputs) for (const source of listReopenedSources(reader, outline)) inputs.add(source);
  const changed = names.find((name) =>
    [...inputs].some((one) => usesParameter(resolveBody(snapshot, one.at).action, name)),
  );
  if (changed !== undefined)
    rejectStart(
      'EffectInDoubt',
      `parameter "${changed}" cannot change, because ${formatActions([action])} may have taken effect with the old value; keep the value, skip that action, or revert the execution`,
    );
}

function assertOutputsKnown(
  request: ContinuationRequest,
  reader: OutlinedAction,
  outline: readonly OutlinedAction[],
): void {
  const { reads, skip } = reader.input;
  if (reads === undefined || skip !== undefined) return;
  const named = new Map(Object.entries(reads.outputs ?? {}));
  for (const source of outline) {
    if (
      source.treatment !== 'keep' ||
      source.at.stage !== reader.at.stage ||
      source.at.workflow !== reader.at.workflow
    )
      continue;
    const paths = [...(reads.every ?? []), ...(named.get(source.name) ?? [])];
    const lost =
      paths.length === 0
        ? undefined
        : listLostOutputs(request, source).find((path) => paths.some((read) => overlaps(read, path)));
    if (lost !== undefined)
      rejectStart(
        'OutputsLost',
        `${formatActions([reader])} reads ${lost} of action "${source.name}", which was too large to keep in status; ${isHarmless(source) ? `repeat "${source.name}"` : `do the step by hand and skip "${reader.name}"`}, or revert the execution`,
      );
  }
}

const overlaps = (a: string, b: string): boolean =>
  a === '' || `${a}.`.startsWith(`${b}.`) || b.startsWith(`${a}.`);

function listLostOutputs(
  { snapshot }: ContinuationRequest,
  { at, status: { phase, outputs } }: LocatedAction,
): string[] {
  const declared = phase === 'Succeeded' ? Object.keys(resolveBody(snapshot, at).action.outputs ?? {}) : [];
  return [
    ...(hasTruncatedBody(outputs) ? ['httpResponse.body'] : []),
    ...declared.filter((name) => !Object.hasOwn(outputs?.values ?? {}, name)).map((name) => `values.${name}`),
  ];
}

const LABELS = {
  keep: 'kept',
  run: 'runs',
  resume: 'unknown',
  undecided: 'unknown',
  repeat: 'repeats',
  skip: 'skips',
} as const;

/** What admission reports to the user before the run starts (S9.7). */
export function describeOutline(request: ContinuationRequest, outline: readonly OutlinedAction[]): string[] {
  const labelOf = (one: OutlinedAction): string =>
    LABELS[one.treatment === 'resume' && effectOf(one) === 'Done' ? 'run' : one.treatment];
  const lines = OUTLINE_LABELS.flatMap((label) => {
    const some = outline.filter((one) => one.input.skip === undefined && labelOf(one) === label);
    return some.length === 0 ? [] : `${label}: ${formatActions(some)}`;
  });
  const started = listStartedInFinally(outline);
  if (started.length > 0) lines.unshift(describeFinally(started));
  const stale = outline.filter(
    ({ treatment, status }) => treatment === 'keep' && status.reason === 'WhenFalse',
  );
  return stale.length === 0 || !isChanged(request)
    ? lines
    : [
        `the run mode or a parameter changes, but later steps have run, so these actions stay skipped by their conditions unless you --repeat them: ${formatActions(stale)}`,
        ...lines,
      ];
}
