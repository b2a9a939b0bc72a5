/** What a run writes: the objects that its status records, or else those that its snapshot names. */
import type { ObjectReference } from '../../core/schema.js';
import { rollbackOf } from '../actions/action-defaults.js';
import { isRollbackHook } from '../order/hooks.js';
import { flatMapActions } from '../status-actions.js';
import type { ActionStatus, StageStatus } from '../types.js';
import { classifyEffect } from '../undo/action-effect.js';
import { hasCustomUndo, listPlannedActions, type ComparedRun } from './planned-actions.js';
import { listRecordedObjects } from './recorded.js';
import { ALL_FIELDS, renderCluster, renderWrites, type RenderedWrite } from './rendered-writes.js';
import { formatTarget, groupOf, mayBeSameTarget, UNKNOWN, type WriteTarget } from './targets.js';

export interface Write extends RenderedWrite {
  position: string;
  /** The action's name. */
  action: string;
  hasCustomUndo: boolean;
  /** A custom rollback or a rollback hook would write it. */
  isUndo: boolean;
  /** No revert undoes a `finally` stage. */
  isFinally: boolean;
  /** Status names the object. */
  isRecorded: boolean;
  effect: ReturnType<typeof classifyEffect>;
  /** When the action ended, in milliseconds since the epoch. Infinite until then. */
  at: number;
}

export function listWrites(run: ComparedRun): Write[] {
  const { namespace } = run.snapshot.plan;
  const statuses = mapStatuses(run.stageStatuses);
  return listPlannedActions(run).flatMap(({ position, action, scope, isFinally }) => {
    const [status, rollback, isUndone] = [statuses.get(position), rollbackOf(action), hasCustomUndo(action)];
    // A nested plan has runs of its own, which answer for their writes.
    if (action.type === 'Plan' && !isUndone) return [];
    const common = {
      position,
      action: action.name,
      hasCustomUndo: isUndone,
      isFinally,
      ...describeOutcome(status),
    };
    const rendered = renderWrites(action, scope, namespace);
    const objects = status && listRecordedObjects(status);
    const cluster = renderCluster(action, scope, namespace);
    const recorded = (objects ?? []).map((object) => toRecordedWrite(toTarget(object, cluster), rendered));
    // A failed attempt may have written more than it has recorded.
    const isComplete =
      objects !== undefined && status?.phase === 'Succeeded' && status.earlierAttempts === undefined;
    const unrecorded = isComplete
      ? []
      : rendered.filter(({ target }) => target.name === UNKNOWN || !recorded.some(isOn(target)));
    const forward = { ...common, isUndo: isRollbackHook(action) && common.effect === 'None' };
    return [
      ...recorded.map((write) => ({ ...write, ...forward, isRecorded: true })),
      ...unrecorded.map((write) => ({ ...write, ...forward, isRecorded: false })),
      ...(rollback === undefined ? [] : renderWrites(rollback, scope, namespace)).map((write) => ({
        ...write,
        ...common,
        isUndo: true,
        isRecorded: false,
      })),
    ];
  });
}

/** For a run whose snapshot is lost. Neither the cluster nor the fields of its writes are known. */
export const listRecordedWrites = (
  stages: readonly StageStatus[] = [],
  includes: (position: string) => boolean,
): Write[] =>
  flatMapActions(stages, (status, position, stage) =>
    (includes(position) ? (listRecordedObjects(status) ?? []) : []).map((object) => ({
      ...toRecordedWrite(toTarget(object, UNKNOWN), []),
      ...describeOutcome(status),
      position,
      action: status.name,
      hasCustomUndo: false,
      isFinally: stage.finally === true,
      isUndo: false,
      isRecorded: true,
    })),
  );

/** Names what two runs both write. A request's URL can contain a secret. */
export const describeWrite = ({ target, body }: Write): string =>
  body === undefined ? formatTarget(target) : `the target of the same ${target.kind} action`;

const mapStatuses = (stages: readonly StageStatus[] = []): Map<string, ActionStatus> =>
  new Map(flatMapActions(stages, (action, position) => [[position, action] as const]));

const describeOutcome = (status: ActionStatus | undefined): Pick<Write, 'effect' | 'at'> => ({
  effect: status === undefined ? 'None' : classifyEffect(status),
  at: Date.parse(status?.completionTime ?? '') || Infinity,
});

const toTarget = (
  { apiVersion, kind = UNKNOWN, namespace = '', name = UNKNOWN }: Partial<ObjectReference>,
  cluster: string,
): WriteTarget => ({ cluster, group: groupOf(apiVersion), kind, namespace, name });

const isOn =
  (target: WriteTarget) =>
  (write: RenderedWrite): boolean =>
    mayBeSameTarget(write.target, target);

function toRecordedWrite(target: WriteTarget, rendered: readonly RenderedWrite[]): RenderedWrite {
  const matches = rendered.filter(isOn(target));
  const match = matches.find((write) => write.target.name === target.name) ?? matches[0];
  return { via: 'object', ...ALL_FIELDS, ...match, target };
}
