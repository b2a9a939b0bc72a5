/** Applies the records of a run to the last status that is known of it (S10.6). */
import { groupBy } from '../../../api/core/group-by.js';
import { isTerminalItem } from '../../../api/core/phase.js';
import { progressOf, findActionStatus } from '../../../api/plan/progress.js';
import { withBodyExcerpt } from '../../../api/plan/snapshot/body-excerpt.js';
import type { ActionInput, StageInput } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, ClusterActionStatus, StageStatus } from '../../../api/plan/types.js';
import { isFinished, mayHaveEffect } from '../../../api/plan/undo/action-effect.js';
import { positionOf } from '../../../api/plan/undo/undo.js';
import { combineEffects } from '../../../workflows/core/outcome.js';
import {
  addOutputs,
  applyInCluster,
  concludeClusters,
  concludeClusterUndo,
  reopenInCluster,
  skipRemovedCluster,
} from '../../../workflows/plan/action/cluster-outcome.js';
import { applyOutcome, tolerateFailure } from '../../../workflows/plan/action/outcome.js';
import type { AttemptRecord } from '../../../workflows/plan/contract/journal.js';
import type { ActionOutcome } from '../../../workflows/plan/contract/tasks.js';

export interface Replay {
  records: readonly AttemptRecord[];
  /** Absent for an undo. */
  inputs?: readonly StageInput[];
  /** For an undo: the stages that it undoes. */
  forward?: readonly StageStatus[];
  /** The stages at the run's start. Set only if an action without a record did not happen. */
  initial: readonly StageStatus[] | undefined;
}

export function replayRecords(
  known: readonly StageStatus[],
  { records, inputs, forward = [], initial }: Replay,
): StageStatus[] {
  const stages = structuredClone([...known]);
  const byPosition = groupBy(records.toSorted(compareRecords), ({ at }) => positionOf(at));

  for (const [stage, stageStatus] of stages.entries()) {
    const { workflowExecutions = [] } = stageStatus;
    for (const [workflow, use] of workflowExecutions.entries()) {
      const { actionStatuses = [] } = use;
      for (const [action, status] of actionStatuses.entries()) {
        const at = { stage, workflow, action };
        const input = inputs?.[stage]?.workflows[workflow]?.actions[action];
        const own = byPosition.get(positionOf(at)) ?? [];
        const first = initial && findActionStatus(initial, at);
        if (
          own.every(({ kind }) => kind === 'clusters') &&
          status.phase === 'Running' &&
          first !== undefined &&
          !runsInWorkflow(input)
        )
          actionStatuses[action] = structuredClone(first);
        const latest = replayAction(status, own, {
          input,
          undone: findActionStatus(forward, at),
          isComplete: initial !== undefined,
        });
        if (latest === undefined) continue;
        if ((latest.overrides?.length ?? 0) > (use.paramOverrides?.length ?? 0))
          use.paramOverrides = latest.overrides;
        for (const parent of [use, stageStatus]) reopen(parent, status.startTime);
      }
      use.progress = progressOf(actionStatuses);
      closeIfFinished(use, actionStatuses);
    }
    closeIfFinished(stageStatus, workflowExecutions);
  }
  return stages;
}

/** Timers and approvals leave no records. */
const runsInWorkflow = (input: ActionInput | undefined): boolean =>
  input?.step?.kind === 'timer' || input?.type === 'Approval';

const compareRecords = (a: AttemptRecord, b: AttemptRecord): number =>
  a.series - b.series ||
  a.activity - b.activity ||
  a.attempt - b.attempt ||
  Number(a.kind === 'outcome') - Number(b.kind === 'outcome');

type Item = Pick<ActionStatus, 'phase' | 'reason' | 'message' | 'startTime' | 'completionTime'>;

function reopen(item: Item, startTime: string | undefined): void {
  Object.assign(item, { phase: 'Running', reason: undefined, message: undefined, completionTime: undefined });
  item.startTime ??= startTime;
}

function closeIfFinished(item: Item, parts: readonly Item[]): void {
  if (item.phase !== 'Running' || !parts.every(isFinished)) return;
  const isSkipped = parts.length > 0 && parts.every(({ phase }) => phase === 'Skipped');
  Object.assign(item, isSkipped ? { phase: 'Skipped', reason: parts[0]?.reason } : { phase: 'Succeeded' });
  item.completionTime = parts
    .flatMap(({ completionTime }) => completionTime ?? [])
    .sort()
    .at(-1);
}

interface ActionContext {
  input: ActionInput | undefined;
  undone: ActionStatus | undefined;
  isComplete: boolean;
}

/** @returns the newest record that the status did not reflect */
function replayAction(
  status: ActionStatus,
  records: readonly AttemptRecord[],
  context: ActionContext,
): AttemptRecord | undefined {
  const { input } = context;
  const whole = listNewRecords(
    status,
    records.filter(({ at }) => at.cluster === undefined),
  );
  replaySeries(status, whole, (outcome) => applyOutcome(status, outcome));
  const latest = [...whole, ...replayClusters(status, records, context)].at(-1);
  if (latest === undefined) return undefined;
  if (latest.overrides !== undefined) status.overrides = latest.overrides.length;
  if (status.outputs !== undefined && input?.storesBody !== true)
    status.outputs = withBodyExcerpt(status.outputs);
  if (input?.emergency?.tolerateFailure === true) tolerateFailure(status);
  return latest;
}

/** A status that has ended also reflects what no record shows: settling, and the decisions of users. */
function listNewRecords(
  status: ActionStatus | ClusterActionStatus,
  records: readonly AttemptRecord[],
): AttemptRecord[] {
  if (status.phase === 'Succeeded' || status.reason === 'SkippedByUser') return [];
  const lastRound = isTerminalItem(status.phase) ? (status.round ?? -1) : -1;
  return records.filter(({ kind, series }) => kind !== 'clusters' && series > lastRound);
}

function replaySeries(
  status: ActionStatus | ClusterActionStatus,
  records: readonly AttemptRecord[],
  apply: (outcome: ActionOutcome) => void,
): void {
  for (const series of new Set(records.map((record) => record.series))) {
    const own = records.filter((record) => record.series === series);
    // After a lost result, later steps use that of the next attempt, but the effect has happened in any case.
    const last =
      own.findLast((record) => record.kind === 'outcome' && record.outcome.phase === 'Succeeded') ??
      own.at(-1);
    reopen(status, own[0]?.time);
    if (last?.kind === 'outcome') {
      apply(last.outcome);
      status.completionTime = last.time;
    } else if (last?.kind === 'intent') {
      // The status of a running action has the round before its own.
      status.round = last.round - 1;
      status.effect = combineEffects([status.effect ?? 'None', 'Unknown']);
      if ('unobserved' in status) status.unobserved = undefined;
      // With the reference, an undo fails if the Secret was not restored, instead of finding nothing to do.
      if (last.prior === undefined || last.isUndo) continue;
      if ('cluster' in status) status.priorRef = last.prior;
      else status.outputs = { ...status.outputs, priorRef: last.prior };
    }
  }
}

function replayClusters(
  status: ActionStatus,
  records: readonly AttemptRecord[],
  { undone, isComplete }: ActionContext,
): AttemptRecord[] {
  const inClusters = records.filter(({ at }) => at.cluster !== undefined);
  if (inClusters.length === 0 || (isFinished(status) && status.reason !== 'WhenFalse')) return [];
  const parts = status.clusterStatuses ?? listPendingClusters(status, records, undone);
  const newOf = (part: ClusterActionStatus): AttemptRecord[] =>
    listNewRecords(
      part,
      inClusters.filter(({ at }) => at.cluster === part.cluster),
    );
  // Without the list of its clusters, it is only known that the action has begun.
  const news = parts?.flatMap(newOf) ?? inClusters;
  if (news.length === 0) return [];

  for (const part of parts ?? []) {
    const own = newOf(part);
    if (mayHaveEffect(part)) part.effect ??= 'Unknown';
    // A retry or a continuation has begun since this status, and runs every unfinished cluster again.
    if (status.phase !== 'Running' || (isComplete && part.phase === 'Running')) reopenInCluster(part);
    replaySeries(part, own, (outcome) => {
      applyInCluster(part, outcome);
      if (undone === undefined) skipRemovedCluster(part);
      addOutputs(status, outcome);
    });
  }
  status.clusterStatuses = parts;
  reopen(status, news[0]?.time);
  if (parts?.every(({ phase }) => isTerminalItem(phase)) === true) {
    const conclude = undone === undefined ? concludeClusters : concludeClusterUndo;
    applyOutcome(status, conclude(parts, status.round ?? 0, status.outputs));
    status.completionTime = news.at(-1)?.time;
  }
  return news;
}

function listPendingClusters(
  { effect }: ActionStatus,
  records: readonly AttemptRecord[],
  undone: ActionStatus | undefined,
): ClusterActionStatus[] | undefined {
  const listed = records
    .findLast((record) => record.kind === 'clusters')
    ?.clusters.map(({ cluster, clusterId }) => ({ cluster, clusterID: clusterId }));
  return (listed ?? undone?.clusterStatuses?.filter(mayHaveEffect))?.map(({ cluster, clusterID }) => ({
    cluster,
    clusterID,
    phase: 'Pending',
    ...(undone === undefined && effect === 'Unknown' && { effect }),
  }));
}
