/** Names, on both sides of a preemption, the actions whose writes may still arrive (O2.8). */
import { isDeepStrictEqual } from 'node:util';
import { MAX_ABANDONED } from '../../../api/plan/schema/outage.js';
import { flatMapActions } from '../../../api/plan/status-actions.js';
import type {
  AbandonedAction,
  DRPlanExecution,
  DRPlanExecutionStatus,
  Preemption,
} from '../../../api/plan/types.js';
import { mayStillArrive } from '../../../api/plan/undo/action-effect.js';
import type { MirrorUpdate } from '../../../workflows/plan/contract/updates.js';
import type { DrDeps } from '../types.js';

/**
 * Brings a preempted execution's list of its own abandoned actions up to date.
 *
 * @param undoing the step at which a rollback within the run was stopped. No action status shows it.
 */
export function withAbandonedActions(
  status: DRPlanExecutionStatus,
  { name, operation }: { name: string; operation: string },
  undoing?: MirrorUpdate['undoing'],
): DRPlanExecutionStatus {
  const { preemptedBy, stageStatuses = [], undone = [] } = status;
  if (preemptedBy === undefined) return status;
  const isRevert = operation === 'Revert';
  const shown = flatMapActions(stageStatuses, (action, at) =>
    mayStillArrive(action)
      ? { execution: name, at, action: action.name, ...(isRevert && { undo: true }) }
      : [],
  );
  const rollingBack =
    undoing?.isPreempted === true
      ? [{ execution: name, at: undoing.at, action: undoing.action, undo: true }]
      : listOwn(preemptedBy, name).filter(
          ({ undo, at }) => undo === true && !isRevert && !undone.includes(at),
        );
  return { ...status, preemptedBy: replaceOwn(preemptedBy, name, [...rollingBack, ...shown]) };
}

const listOwn = ({ abandoned = [] }: Preemption, name: string): AbandonedAction[] =>
  abandoned.filter(({ execution }) => execution === name);

function replaceOwn(record: Preemption, name: string, own: readonly AbandonedAction[]): Preemption {
  if (isDeepStrictEqual(listOwn(record, name), own)) return record;
  const all = [...(record.abandoned ?? []).filter(({ execution }) => execution !== name), ...own];
  return {
    ...record,
    abandoned: all.slice(0, MAX_ABANDONED),
    ...(all.length > MAX_ABANDONED && { incomplete: true }),
  };
}

/** Copies a preempted execution's list to the new run and, if it is nested, to the outermost preempted run. */
export async function shareAbandonedActions(
  { caches, writer }: Pick<DrDeps, 'caches' | 'writer'>,
  { metadata: { name, namespace }, status }: DRPlanExecution,
): Promise<void> {
  if (status?.preemptedBy === undefined) return;
  const { incomplete } = status.preemptedBy;
  const own = listOwn(status.preemptedBy, name);
  async function copyTo(
    other: Preemption,
    field: 'preempted' | 'preemptedBy',
  ): Promise<Preemption | undefined> {
    const result = await writer.status(
      caches.executions,
      { namespace, name: other.name, uid: other.uid },
      ({ status: known }) =>
        known?.[field] && {
          ...known,
          [field]: { ...replaceOwn(known[field], name, own), ...(incomplete && { incomplete }) },
        },
      { live: true },
    );
    return result.kind === 'gone' ? undefined : result.object.status?.[field];
  }
  const outermost = await copyTo(status.preemptedBy, 'preempted');
  if (outermost !== undefined && outermost.name !== name) await copyTo(outermost, 'preemptedBy');
}
