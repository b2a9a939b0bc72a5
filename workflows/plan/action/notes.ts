import { defineSignal, setHandler } from '@temporalio/workflow';
import { isObject } from '../../../api/core/json.js';
import { describeUnreachable } from '../../../api/plan/outage.js';
import type { ActionAddress } from '../../../api/plan/snapshot/run.js';
import type { ActionStatus, StageStatus, Unreachable } from '../../../api/plan/types.js';
import { isPatched } from '../../core/patches.js';
import { PLAN_SIGNALS } from '../contract.js';
import type { AttemptNote } from '../contract/tasks.js';

/** A worker's progress report for a running action. */
export const noteSignal = defineSignal<[AttemptNote]>(PLAN_SIGNALS.note);

/**
 * Writes workers' progress reports to the status of a stage or its rollback. Malformed notes and notes for actions that
 * have ended are ignored.
 *
 * @param changed called with the action that changed
 */
export function listenForNotes(status: StageStatus, changed: (at: ActionAddress) => void): void {
  setHandler(noteSignal, (note: Partial<AttemptNote> | undefined) => {
    const { at, message, retryCount, unreachable } = note ?? {};
    if (at === undefined || at === null || typeof message !== 'string') return;
    const action = status.workflowExecutions?.[at.workflow]?.actionStatuses?.[at.action];
    const own = at.cluster === undefined ? action : action?.clusterStatuses?.find(matchesCluster(at.cluster));
    if (own?.phase !== 'Running') return;
    if (unreachable === undefined) own.message = message;
    else if (action !== undefined) showUnreachable(action, readUnreachable(unreachable));
    if (typeof retryCount === 'number') own.retryCount = retryCount;
    changed(at);
  });
}

/** Sets or clears what a running action waits for. Its message repeats that, unless it has something else to show. */
export function showUnreachable(action: ActionStatus, target: Unreachable | undefined): void {
  if (action.unreachable !== undefined && action.message === describeUnreachable(action.unreachable))
    delete action.message;
  action.unreachable = target;
  if (target !== undefined) action.message ??= describeUnreachable(target);
}

/** A signal can have any argument, and a status that does not match its schema could never be written. */
function readUnreachable(value: unknown): Unreachable | undefined {
  const { kind, name, secret, since, cause } = isObject(value) ? value : {};
  if (kind !== 'Cluster' && kind !== 'Host') return undefined;
  if (typeof name !== 'string' || typeof since !== 'string' || typeof cause !== 'string') return undefined;
  return { kind, name, since, cause, ...(typeof secret === 'string' && { secret }) };
}

/** Shows workers' notes in the run's message, because the run has no actions of its own. */
export function listenForRunNotes(report: (message: string) => void): void {
  listenForMessages((message) => {
    if (isPatched('run-tells-notes')) report(message);
  });
}

/** Passes on only the message of each note, regardless of its action. */
export function listenForMessages(report: (message: string) => void): void {
  setHandler(noteSignal, (note: Partial<AttemptNote> | undefined) => {
    if (typeof note?.message === 'string') report(note.message);
  });
}

const matchesCluster =
  (cluster: string) =>
  (one: { cluster: string }): boolean =>
    one.cluster === cluster;
