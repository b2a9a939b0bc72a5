import { traitsOf } from '../actions/traits.js';
import { isRollbackHook, topologicalOrder } from '../order/hooks.js';
import type { HookPosition } from '../order/hooks.js';
import type { ActionInput, StageInput, UndoStageInput, UndoStep, WorkflowInput } from '../snapshot/run.js';
import { buildUndoViews, buildForwardViews } from '../snapshot/views.js';
import type { ActionStatus, StageStatus, WorkflowExecutionStatus } from '../types.js';
import { classifyEffect, isUnobserved } from './action-effect.js';
import { ROLLBACK_ADVICE, WORK_NOT_UNDONE } from './job-work.js';
import { listFollowedSteps, mayHaveDoneWork } from './missing-undo.js';
import { buildUndoRecord, type Repeat } from './trace.js';
import { withPassedValues } from '../snapshot/passed-values.js';
import { LEFT_IN_OTHER_CLUSTER, leftInOtherClusters } from './other-cluster.js';
import { undoNeedsOutputsOf } from './needed-outputs.js';

/** An action's position as `stage/workflow/action`, the format used in `undone` and `unreverted`. */
export const positionOf = (at: { stage: number; workflow: number; action: number }): string =>
  `${at.stage}/${at.workflow}/${at.action}`;

/** The positions of the actions that a revert skips or overwrites. Empty lists are absent. */
export interface RevertChoices {
  skip?: string[];
  overwrite?: string[];
}

/** The records of the execution to undo (the target). */
export interface UndoRequest {
  /** The stages that were run, from the target's own snapshot. */
  stages: readonly StageInput[];
  /** The stage statuses that the target recorded. */
  statuses: readonly StageStatus[];
  /** Positions that earlier reverts have undone. */
  undone: readonly string[];
  /** Those among them whose rollback has missed a pod. */
  undoneElsewhere?: readonly string[] | undefined;
  /** Positions whose undo the user has asked to leave out. */
  skip?: readonly string[] | undefined;
  /** Positions that have no undo, which the user has accepted. */
  accepted?: readonly string[] | undefined;
  /** Whether the undo of a parent run goes on after this one. */
  isFollowed?: boolean | undefined;
  /** What a fenced drill cannot undo must not keep it from cleaning up. */
  isDrill?: boolean;
  /** The earlier attempts that undo the same actions, by position. */
  leftTo?: ReadonlyMap<string, string> | undefined;
  /** The newer runs that have left their undo to this one, by position. */
  repeats?: ReadonlyMap<string, Repeat[]> | undefined;
  /** Positions of the rollback hooks that an earlier undo left unfinished. */
  unfinishedHooks?: readonly string[] | undefined;
  /** Whether to undo the actions that may have run unobserved. */
  undoUnknown?: boolean | undefined;
  /** A continuation or a takeover has given even the unobserved actions their order. */
  hasFixedOrder?: boolean;
  /** The run may have gone on after these statuses. */
  isLost?: boolean;
}

/** How a revert differs from undoing every recorded effect. */
interface Exempt {
  unfinishedHooks: ReadonlySet<string>;
  hasFixedOrder: boolean;
  isLost: boolean;
  isDrill: boolean;
  undoUnknown: boolean;
  undone: ReadonlySet<string>;
  undoneElsewhere: ReadonlySet<string>;
  skip: ReadonlySet<string>;
  accepted: ReadonlySet<string>;
  /** The positions without an undo that the undo goes past, because it restores nothing after them. */
  last: ReadonlySet<string>;
  leftTo: UndoRequest['leftTo'];
  repeats: UndoRequest['repeats'];
}

/**
 * Plans a revert: stages in reverse order of completion, and likewise the actions within each stage. Attempted actions
 * whose effect is unknown are included (S5.46). Stages with nothing to undo are omitted.
 */
export function planUndo(request: UndoRequest): UndoStageInput[] {
  // In this first plan, each missing undo is a step, which shows its place among the others.
  const whole = planStages(request, new Set());
  const positionsOf = (steps: readonly UndoStep[]): string[] => steps.map(({ at }) => positionOf(at));
  const followed = new Set(positionsOf(listFollowedSteps(whole, request.isFollowed === true)));
  const missing = positionsOf(whole.flatMap(({ steps }) => steps.filter(({ input }) => input.lacksUndo)));
  const last = new Set(missing.filter((position) => !followed.has(position)));
  const undo = last.size === 0 ? whole : planStages(request, last);
  for (const step of undo.flatMap(({ steps }) => steps))
    if (followed.has(positionOf(step.at)) && mayLeaveEffect(step)) step.isFollowed = true;
  return undo;
}

/** The undo of a nested plan, a workspace run or an action of another cluster finds out only then whether it can be done. */
function mayLeaveEffect({ input, hook, forward }: UndoStep): boolean {
  if (hook === true || input.needsNoUndo === true) return false;
  if (input.lacksUndo === true) return true;
  // Applications return through the placements of this cluster.
  if (forward.ranIn !== undefined) return input.type !== 'Failover' && input.type !== 'Relocate';
  return input.rollback === undefined && (input.type === 'Plan' || input.type === 'Terraform');
}

function planStages(request: UndoRequest, last: ReadonlySet<string>): UndoStageInput[] {
  const sequence = topologicalOrder(request.stages);
  return request.statuses
    .map((status, index) => ({ index, status, stage: request.stages[index] }))
    .filter((entry) => entry.status.phase !== 'Pending')
    .sort((a, b) => newestFirst(a.status, b.status) || sequence.indexOf(b.index) - sequence.indexOf(a.index))
    .flatMap(({ index, status, stage }) => {
      if (stage === undefined || stage.staysInEffect === true) return [];
      const plan = planStage(index, withPassedValues(stage, request.statuses), status, {
        undone: new Set(request.undone),
        undoneElsewhere: new Set(request.undoneElsewhere),
        skip: new Set(request.skip),
        accepted: new Set(request.accepted),
        last,
        leftTo: request.leftTo,
        repeats: request.repeats,
        unfinishedHooks: new Set(request.unfinishedHooks),
        undoUnknown: request.undoUnknown === true,
        hasFixedOrder: request.hasFixedOrder === true,
        isLost: request.isLost === true,
        isDrill: request.isDrill === true,
      });
      return plan.steps.length > 0 || leavesEffects(plan.status) ? [plan] : [];
    });
}

const leavesEffects = (status: StageStatus): boolean =>
  (status.workflowExecutions ?? []).some((workflow) =>
    (workflow.actionStatuses ?? []).some(({ reason = '' }) =>
      [
        'NoRollback',
        'SkippedByUser',
        'MayHaveRun',
        LEFT_IN_OTHER_CLUSTER,
        LEFT_TO_ATTEMPT,
        OTHER_POD,
        WORK_NOT_UNDONE,
      ].includes(reason),
    ),
  );

/** An item without a completion order was interrupted at the end of the run, so it is undone first. */
const INTERRUPTED_ORDER = 2 ** 31;
/** Above the number of actions in a workflow. */
const WORKFLOW_ORDER_SPAN = 2 ** 16;

const newestFirst = (a: { order?: number }, b: { order?: number }): number =>
  (b.order ?? INTERRUPTED_ORDER) - (a.order ?? INTERRUPTED_ORDER);

function planStage(index: number, stage: StageInput, status: StageStatus, exempt: Exempt): UndoStageInput {
  const parts = (status.workflowExecutions ?? []).map((done, workflow) =>
    planWorkflow({ stage: index, workflow }, { input: stage.workflows[workflow], done, exempt }),
  );
  const ranked = parts
    .flatMap(({ steps }) => steps)
    .sort(
      (a, b) =>
        newestFirst(a, b) || b.step.at.workflow - a.step.at.workflow || b.step.at.action - a.step.at.action,
    );
  const steps = withHooks(
    ranked.map(({ step }) => step),
    parts,
  );
  return {
    index,
    name: stage.name,
    steps,
    status: {
      name: stage.name,
      phase: steps.length > 0 ? 'Pending' : 'Skipped',
      ...(steps.length === 0 && { reason: 'NothingToUndo' }),
      ...(stage.parallel && { parallel: true }),
      workflowExecutions: parts.map((part) => part.status),
    },
  };
}

/** The undo of one use of a workflow. */
interface WorkflowUndo {
  status: WorkflowExecutionStatus;
  /** In action order, each with its action's completion order. */
  steps: { order?: number; step: UndoStep }[];
  /** Rollback hooks, in run order. */
  hooks: UndoStep[];
  /** Only hooks are left, at which an earlier undo stopped. */
  isResumed: boolean;
}

function planWorkflow(
  place: { stage: number; workflow: number },
  {
    input,
    done: { workflowRef, item, paramOverrides, actionStatuses: done = [] },
    exempt,
  }: { input: WorkflowInput | undefined; done: WorkflowExecutionStatus; exempt: Exempt },
): WorkflowUndo {
  const steps: WorkflowUndo['steps'] = [];
  const skips = new Set<Skip | undefined>();
  const sequence = done.some(isUnobserved) ? topologicalOrder(input?.actions ?? []) : [];
  const actionStatuses = done.map((forward, a): ActionStatus => {
    const { name, type } = forward;
    // If an unobserved action ran, it did so after all others.
    const order =
      isUnobserved(forward) && !(exempt.hasFixedOrder && forward.order !== undefined)
        ? INTERRUPTED_ORDER + (place.workflow + 1) * WORKFLOW_ORDER_SPAN + sequence.indexOf(a)
        : forward.order;
    const initial = { name, ...(type !== undefined && { type }) };
    const action = exempt.isDrill ? input?.actions[a] : withLostUndo(input?.actions[a], forward);
    const at = { ...place, action: a };
    const skip = findSkip(action, forward, positionOf(at), exempt);
    skips.add(skip);
    if (skip !== undefined || action === undefined) return { ...initial, phase: 'Skipped', ...skip };
    const { outputs } = buildUndoViews(action, done, a);
    const repeats = action.rollback === undefined ? exempt.repeats?.get(positionOf(at)) : undefined;
    const record = { ...buildUndoRecord(forward), ...(repeats && { repeats }) };
    const step = { at, input: forUndo(action), forward: record, outputs };
    steps.push({ ...(order !== undefined && { order }), step });
    return { ...initial, phase: 'Pending' };
  });
  // A rollback hook may be the reason why an action needs no undo of its own.
  const isResumed = !actionStatuses.some(needsUndo) && !skips.has(ACCEPTED) && !skips.has(NEEDS_NO_UNDO);
  const hooks: UndoStep[] = [];
  for (const hook of hookSteps(place, input?.actions ?? [], done)) {
    const {
      at,
      input: { name, type, hookType = '' },
    } = hook;
    if (isResumed && !exempt.unfinishedHooks.has(positionOf(at))) continue;
    const isSkipped = exempt.skip.has(positionOf(at));
    actionStatuses[at.action] = {
      name,
      type,
      ...(isSkipped ? { phase: 'Skipped', ...SKIPPED_BY_USER } : { hookType, phase: 'Pending' }),
    };
    if (!isSkipped) hooks.push(hook);
  }
  const isPending = actionStatuses.some((action) => action.phase === 'Pending');
  return {
    status: {
      workflowRef,
      ...(item !== undefined && { item }),
      phase: isPending ? 'Pending' : 'Skipped',
      ...(!isPending && { reason: 'NothingToUndo' }),
      actionStatuses,
      ...(paramOverrides !== undefined && { paramOverrides }),
    },
    steps,
    hooks,
    isResumed,
  };
}

/** The reason of a rollback that has succeeded, but not in every pod that its action changed (S11.16). */
export const OTHER_POD = 'OtherPod';
const RAN_IN_OTHER_POD = {
  reason: OTHER_POD,
  message: 'an earlier undo has run its rollback, but not in every pod that the action changed',
};

export const LEFT_TO_ATTEMPT = 'LeftToAttempt';

/** A rollback that reads outputs undoes something of its own run. */
function leaveToAttempt(
  action: ActionInput | undefined,
  attempt: string | undefined,
): { reason: string; message: string } | undefined {
  if (attempt === undefined || action === undefined) return undefined;
  if (Object.keys(action.undoReads?.outputs ?? {}).some((name) => undoNeedsOutputsOf(action, name)))
    return undefined;
  const message = `the revert of the earlier attempt "${attempt}" undoes this, in its place among that attempt's changes`;
  return { reason: LEFT_TO_ATTEMPT, message };
}

const SKIPPED_BY_USER = {
  reason: 'SkippedByUser',
  message: 'not undone: spec.skipActions lists this action',
};

type Skip = { reason: string; message: string };

const ACCEPTED = { reason: 'SkippedByUser', message: 'not undone: spec.accept lists that it has no undo' };
const NEEDS_NO_UNDO = { reason: 'NothingToUndo', message: 'the plan states that the action needs no undo' };
const CHANGED_NOTHING = { reason: 'NothingToUndo', message: 'the action changed nothing' };

/** Returns the reason why an action is not undone, or undefined if it is a step of the undo. */
function findSkip(
  action: ActionInput | undefined,
  forward: ActionStatus,
  position: string,
  exempt: Exempt,
): Skip | undefined {
  if (exempt.undoneElsewhere.has(position)) return RAN_IN_OTHER_POD;
  const own = skipReason(action, forward, { ...exempt, isUndone: exempt.undone.has(position) });
  const lacksUndo = action?.lacksUndo === true;
  // Whether it ran or only may have run, its effect would stay.
  const isMissing = lacksUndo && [undefined, 'NoRollback', 'MayHaveRun'].includes(own?.reason);
  if (own !== undefined && !isMissing) return own;
  if (exempt.skip.has(position)) return SKIPPED_BY_USER;
  if (!isMissing) return leaveToAttempt(action, exempt.leftTo?.get(position));
  if (exempt.accepted.has(position)) return ACCEPTED;
  return exempt.last.has(position) ? own : undefined;
}

/** Returns why an action needs no undo or cannot have one, whatever the user has chosen. */
function skipReason(
  action: ActionInput | undefined,
  forward: ActionStatus,
  { isUndone, undoUnknown, isLost }: { isUndone: boolean; undoUnknown: boolean; isLost: boolean },
): Skip | undefined {
  const hasRollback = action?.rollback !== undefined;
  const changedNothing =
    action?.lacksUndo === true
      ? !mayHaveDoneWork({ ...forward, type: action.type })
      : action?.harmless === true && !hasRollback;
  if (changedNothing) return CHANGED_NOTHING;
  const left = forward.leftIn && leftInOtherClusters(forward.leftIn);
  if (isUndone) return left ?? (action?.leavesWork === true ? JOB_ALREADY_DELETED : ALREADY_UNDONE);
  if (isLost && action !== undefined && lacksClusters(action, forward)) return CLUSTERS_UNKNOWN;
  const noInverse = hasRollback ? undefined : describeNoInverse(action);
  if (action !== undefined && isUnobserved(forward))
    return noInverse !== undefined && action.needsNoUndo === true
      ? NEEDS_NO_UNDO
      : skipUnobserved(action, forward, undoUnknown);
  if (
    forward.phase === 'Pending' ||
    classifyEffect({ phase: forward.phase, effect: forward.effect }) === 'None'
  )
    return left ?? (forward.phase === 'Failed' ? NO_EFFECT : NOT_EXECUTED);
  if (noInverse === undefined) return undefined;
  if (action?.needsNoUndo === true) return NEEDS_NO_UNDO;
  return { reason: 'NoRollback', message: `${noInverse} cannot be undone; ${ROLLBACK_ADVICE}` };
}

/** Names an action for which an undo has nothing to run. */
function describeNoInverse(action: ActionInput | undefined): string | undefined {
  if (action?.type === 'Approval') return 'the work behind an Approval';
  const noInverse = action && traitsOf(action.type).noInverse;
  return noInverse && `${noInverse} without a rollback`;
}

const ALREADY_UNDONE = { reason: 'AlreadyUndone', message: 'an earlier revert has undone this action' };
const JOB_ALREADY_DELETED = {
  reason: WORK_NOT_UNDONE,
  message: 'an earlier revert has deleted what the action created, but its work is not undone',
};
const NO_EFFECT = { reason: 'NoEffect', message: 'the action failed before it had an effect' };
const NOT_EXECUTED = { reason: 'NotExecuted', message: 'the action was not executed' };

const CLUSTERS_UNKNOWN = {
  reason: 'MayHaveRun',
  message: 'not undone: it may have run, in clusters that are unknown here; undo it by hand',
};

const lacksClusters = (action: ActionInput, { clusterStatuses, phase, effect }: ActionStatus): boolean =>
  action.skip === undefined &&
  action.perCluster !== undefined &&
  (action.rollback ?? action).perCluster !== undefined &&
  clusterStatuses === undefined &&
  (effect === undefined ? phase === 'Failed' : effect === 'Unknown');

/** Whether the automatic undo of an unobserved action knows where to look for its effect. */
export const findsOwnEffect = ({ type, clusterStatuses, outputs }: ActionStatus): boolean =>
  type === 'KubernetesResource' ||
  type === 'Workloads' ||
  type === 'Job' ||
  (clusterStatuses ?? outputs?.planExecutionRef) !== undefined;

/** The automatic undo of an action that may have run unobserved is missing too, if it needs a record of that run. */
function withLostUndo(action: ActionInput | undefined, forward: ActionStatus): ActionInput | undefined {
  if (action === undefined || !isUnobserved(forward)) return action;
  const needsRecord = (action.rollback ?? action.harmless ?? action.needsNoUndo) === undefined;
  return needsRecord && !findsOwnEffect({ ...forward, type: action.type })
    ? { ...action, lacksUndo: true }
    : action;
}

function skipUnobserved(
  { type, skip, rollback }: ActionInput,
  forward: ActionStatus,
  undoUnknown: boolean,
): ReturnType<typeof skipReason> {
  if (skip !== undefined) return NOT_EXECUTED;
  const canUndo = rollback !== undefined || findsOwnEffect({ ...forward, type });
  if (canUndo && undoUnknown) return undefined;
  const remedy = canUndo ? 'to undo it, revert with --undo-unknown' : 'check its target, and undo it by hand';
  return {
    reason: 'MayHaveRun',
    message: `not undone: it may have run after the last known status; ${remedy}`,
  };
}

/** Builds the steps for a workflow's rollback hooks, which are run, not undone. */
function hookSteps(
  place: { stage: number; workflow: number },
  actions: readonly ActionInput[],
  done: readonly ActionStatus[],
): UndoStep[] {
  return rollbackHooks(actions, done).flatMap((a): UndoStep[] => {
    const [action, forward] = [actions[a], done[a]];
    if (action === undefined || forward === undefined) return [];
    const { outputs, phases, packedPhases } = buildForwardViews(action, done, a);
    return [
      {
        at: { ...place, action: a },
        input: forUndo(action),
        forward: buildUndoRecord(forward),
        outputs,
        phases,
        ...(packedPhases !== undefined && { packedPhases }),
        hook: true,
      },
    ];
  });
}

/** Strips the fields that decide when an action runs, because undo steps are already ordered. */
function forUndo(action: ActionInput): ActionInput {
  const { uses: _u, reads: _r, undoReads: _d, skip: _s, emergency: _e, resume: _c, ...rest } = action;
  delete rest.follows;
  return { ...rest, dependsOn: [] };
}

/** Whether the action has an effect to undo, even if only a hook can undo it. */
const needsUndo = (status: ActionStatus): boolean =>
  status.phase === 'Pending' || status.reason === 'NoRollback';

/**
 * Positions of the hooks to run around a Revert, in run order. A hook that the target run already ran is undone
 * instead.
 */
function rollbackHooks(actions: readonly ActionInput[], forward: readonly ActionStatus[]): number[] {
  return topologicalOrder(actions).filter((index) => {
    const action = actions[index];
    const status = forward[index];
    const neverRan = status?.phase === 'Skipped' && (status.effect === undefined || isUnobserved(status));
    return action !== undefined && isRollbackHook(action) && action.notInDrill !== true && neverRan;
  });
}

/**
 * Inserts each workflow's hooks directly before its first step and after its last step.
 *
 * @param parts by workflow index
 */
function withHooks(steps: readonly UndoStep[], parts: readonly WorkflowUndo[]): UndoStep[] {
  const hooks = parts.map((part) => part.hooks);
  if (hooks.every((own) => own.length === 0)) return [...steps];
  const left = new Map<number, number>();
  for (const { at } of steps) left.set(at.workflow, (left.get(at.workflow) ?? 0) + 1);
  const of = (workflow: number, position: HookPosition): UndoStep[] =>
    (hooks[workflow] ?? []).filter(({ input }) => input.hook === position);
  const begun = new Set<number>();
  const all: UndoStep[] = [];
  for (const step of steps) {
    const { workflow } = step.at;
    if (!begun.has(workflow)) all.push(...of(workflow, 'pre'));
    begun.add(workflow);
    all.push(step);
    const rest = (left.get(workflow) ?? 0) - 1;
    left.set(workflow, rest);
    if (rest === 0) all.push(...of(workflow, 'post'));
  }
  // In a workflow without steps, no action can be undone automatically and only the hooks run. The last workflow goes
  // first.
  const hookOnly = [...hooks.keys()].filter((workflow) => !begun.has(workflow)).reverse();
  const hooksOf = (isResumed: boolean): UndoStep[] =>
    hookOnly
      .filter((workflow) => parts[workflow]?.isResumed === isResumed)
      .flatMap((workflow) => [...of(workflow, 'pre'), ...of(workflow, 'post')]);
  return [...hooksOf(true), ...all, ...hooksOf(false)];
}
