/** Builds the stages of a continuation, each with the status from which it starts (S9.3). Pure. */
import { resolveDependencies } from '../../../api/core/graph.js';
import { progressOf } from '../../../api/plan/progress.js';
import { PASSED_OVER, TOLERATED } from '../../../api/plan/reasons/properties.js';
import type { ActionInput, StageInput } from '../../../api/plan/snapshot/run.js';
import { hasSucceededBefore, recordAttempt } from '../../../api/plan/steering/attempts.js';
import { checkProposedParams } from '../../../api/plan/steering/approved-params.js';
import { resolveRunParamChanges } from '../../../api/plan/steering/params.js';
import type { ActionStatus, StageStatus, WorkflowExecutionStatus } from '../../../api/plan/types.js';
import { isFinished, isUnobserved, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { StartRejectedError } from '../../../api/plan/runs/start-rejected.js';
import { catchesUp, withNormalLimits } from './catch-up.js';
import { buildChainStatus, toRunChain } from './chain.js';
import { assignUndoOrder, findAncestors } from './order.js';
import { isReopened, type ContinuationRequest, type OutlinedAction } from './actions.js';
import { effectOf, isHarmless, needsUndo } from './treatment.js';
import { carryUsedValues, findUsedInputs } from './used-values.js';

/** @throws StartRejectedError if a parameter may not change */
export function carryStages(
  request: ContinuationRequest,
  stages: readonly StageInput[],
  outline: readonly OutlinedAction[],
): StageInput[] {
  const { predecessor, snapshot, spec } = request;
  const changes = resolveRunParamChanges(snapshot, spec.params ?? []);
  if ('reason' in changes) throw new StartRejectedError(changes);
  const names = (spec.params ?? []).map(({ name }) => name);
  const unapproved = checkProposedParams(predecessor, names, request.requester);
  if (unapproved !== undefined) throw new StartRejectedError(unapproved);
  const byPosition = new Map(outline.map((action) => [action.position, action]));
  const toInput = (action: OutlinedAction): ActionInput => {
    const input = withResume(request, action, outline);
    return catchesUp(request) && request.isAutomatic !== true ? withNormalLimits(input, action) : input;
  };
  const carried = stages.map((input, stage) => {
    const recorded = predecessor.status?.stageStatuses?.[stage];
    const uses = input.workflows.map((use, workflow) => {
      const actions = use.actions.flatMap(
        (_, action) => byPosition.get(positionOf({ stage, workflow, action })) ?? [],
      );
      const known = recorded?.workflowExecutions?.[workflow];
      if (known === undefined || actions.length < use.actions.length) throw incompleteStatus(request);
      return {
        input: { ...use, actions: actions.map(toInput) },
        status: carryWorkflow(
          known,
          actions.map((action) => ({
            ...carryAction(request, action),
            ...carryUsedValues(action, outline, predecessor.status?.stageStatuses ?? []),
          })),
          changes[stage]?.[workflow],
        ),
      };
    });
    if (recorded === undefined) throw incompleteStatus(request);
    return {
      ...input,
      workflows: uses.map((use) => use.input),
      carried: carryStage(
        recorded,
        uses.map(({ status }) => status),
      ),
    };
  });
  assignUndoOrder(carried);
  return carried.map((stage) =>
    stage.finally === true ? stage : { ...stage, dependsOn: listDependencies(stage, carried) },
  );
}

const incompleteStatus = ({ predecessor }: ContinuationRequest): StartRejectedError =>
  new StartRejectedError({
    reason: 'NotContinuable',
    message: `the status of execution "${predecessor.metadata.name}" lacks actions of its snapshot; run the plan again`,
  });

/** Its records describe the objects of another cluster, so it begins anew in this one (S10.7). */
const startsOver = (action: OutlinedAction): boolean =>
  action.status.ranIn !== undefined && isReopened(action);

function withResume(
  { predecessor }: ContinuationRequest,
  action: OutlinedAction,
  outline: readonly OutlinedAction[],
): ActionInput {
  const { input, status, treatment } = action;
  // It needs a new idempotency key, or its target would take it for the request that ended the last window.
  if (action.isInFinally === true) return input;
  // A request keeps its key, because the Services of both clusters may share their data.
  if (startsOver(action) && input.type !== 'HTTP') return input;
  const values = findUsedInputs(action, outline);
  if (values !== undefined) return { ...input, step: { kind: 'approval', values } };
  const effect = effectOf(action);
  if (!isReopened(action) || effect === 'None' || (isHarmless(action) && input.type !== 'Notify'))
    return input;
  const { restored = false, lost = false } = toRunChain(buildChainStatus(predecessor));
  const untouched = status.clusterStatuses?.filter(
    (part) => !lost && !mayHaveEffect(part) && part.reason !== 'Interrupted',
  );
  const isExecuted = action.nested?.hasSucceeded === true || hasSucceededBefore(status);
  const resume = {
    ...(treatment === 'repeat' && isExecuted && { reruns: true }),
    keepsKey: effect === 'Unknown' && input.step === undefined,
    repeats: treatment === 'repeat',
    mayLackRecord:
      restored || (input.perCluster === undefined && (effect === 'Done' || status.outputs !== undefined)),
    untouched: untouched?.map(({ cluster }) => cluster),
  };
  return { ...input, resume };
}

function carryAction(
  { predecessor, requester, spec }: ContinuationRequest,
  action: OutlinedAction,
): ActionStatus {
  const status = structuredClone(action.status);
  if (action.treatment === 'keep') return { carriedOver: predecessor.metadata.name, ...status };
  const effect = needsUndo(action) && !startsOver(action) ? effectOf(action) : 'None';
  const isRepeated = action.treatment === 'repeat' && status.phase === 'Succeeded';
  if (status.phase === 'Failed' || status.reason === TOLERATED || isRepeated) recordAttempt(status);
  const { name, type, hookType, round, order, overrides, earlierAttempts, clusterStatuses } = status;
  const outputs = withLostCommand(action);
  const lacksClusters =
    action.input.perCluster !== undefined && clusterStatuses === undefined && effect === 'Unknown';
  const reopened: ActionStatus = {
    name,
    type,
    hookType,
    phase: 'Pending',
    round: action.isInFinally === true && effectOf(action) !== 'None' ? (round ?? 0) : round,
    earlierAttempts,
    ...carryOtherClusters(action),
    // If the new run ends before this action, a revert must still find its effect.
    ...(effect !== 'None' && { effect, round: round ?? 0, order, overrides, outputs, clusterStatuses }),
    ...(effect !== 'None' && (isUnobserved(action.status) || lacksClusters) && { unobserved: true }),
  };
  if (action.treatment !== 'skip') return reopened;
  const why =
    (spec.skipActions ?? []).length === 0
      ? 'in advance'
      : `by ${requester ?? 'a user'}: ${spec.reason ?? ''}`;
  return {
    ...reopened,
    phase: 'Skipped',
    reason: 'SkippedByUser',
    message: `skipped ${why}`,
    completionTime: status.completionTime,
  };
}

/** A command that was lost with its run may still be running, like one that was lost with its worker (S11.5). */
function withLostCommand(action: OutlinedAction): ActionStatus['outputs'] {
  const { name, type, reason, outputs } = action.status;
  const ref = action.nested?.withCommand;
  if (ref !== undefined)
    return { ...outputs, planExecutionRef: { ...(outputs?.planExecutionRef ?? ref), commandMayRun: true } };
  const isLost = reason === 'Interrupted' || reason === PASSED_OVER;
  return type === 'Exec' && isLost && !isHarmless(action) && effectOf(action) === 'Unknown'
    ? { stopUnconfirmed: [`pod of action "${name}"`], ...outputs }
    : outputs;
}

function carryOtherClusters(action: OutlinedAction): Pick<ActionStatus, 'ranIn' | 'leftIn'> {
  const { ranIn, leftIn } = action.status;
  if (ranIn === undefined || !needsUndo(action)) return { leftIn };
  return startsOver(action) ? { leftIn: [...new Set([...(leftIn ?? []), ranIn])] } : { ranIn, leftIn };
}

function carryWorkflow(
  recorded: WorkflowExecutionStatus,
  actionStatuses: ActionStatus[],
  params: Record<string, unknown> | undefined,
): WorkflowExecutionStatus {
  if (isFinished(recorded) && actionStatuses.every(isFinished)) return { ...recorded, actionStatuses };
  const { workflowRef, item, startTime, paramOverrides } = recorded;
  return {
    workflowRef,
    item,
    startTime,
    phase: 'Pending',
    progress: progressOf(actionStatuses),
    actionStatuses,
    // The seals are made together with those of the run.
    paramOverrides: params === undefined ? paramOverrides : [...(paramOverrides ?? []), { params, seal: '' }],
  };
}

function carryStage(
  { sequence: _, ...recorded }: StageStatus,
  workflowExecutions: WorkflowExecutionStatus[],
): StageStatus {
  if (isFinished(recorded) && workflowExecutions.every(isFinished))
    return { ...recorded, workflowExecutions };
  const { name, parallel, dependsOn, order } = recorded;
  return {
    name,
    parallel,
    dependsOn,
    finally: recorded.finally,
    order,
    phase: 'Pending',
    workflowExecutions,
  };
}

/** A finished stage must not release its dependents while an earlier one asks for its approval again. */
function listDependencies({ index, dependsOn = [] }: StageInput, stages: readonly StageInput[]): string[] {
  const needs = resolveDependencies(stages);
  const isOpen = (stage: number): boolean => stages[stage]?.carried?.phase === 'Pending';
  const hidden = [...findAncestors(needs, needs[index]?.filter((stage) => !isOpen(stage)) ?? [])].filter(
    isOpen,
  );
  return [...dependsOn, ...hidden.flatMap((stage) => stages[stage]?.name ?? [])];
}
