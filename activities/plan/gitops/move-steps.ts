/** The steps of an application's data and traffic workflows, which have no GitOps settings of their own (S19.6). */
import type { WorkloadsAction } from '../../../api/plan/actions/workloads.js';
import type { Snapshot } from '../../../api/plan/snapshot/snapshot-types.js';
import { withNotes, type ObjectEffect } from '../actions/objects/object-effect.js';
import type { Attempt } from '../attempt/handler.js';
import type { ObjectTask } from '../objects/object-task.js';
import { findContests, listChangedFields } from './contests.js';
import { suspendSyncers, type Suspensions } from './suspend.js';
import { createSyncerFinder, hasSyncer } from './syncers.js';

/** The Stop or Start of a plan that moves an application. */
export const findMoveAction = ({ workflows }: Snapshot): WorkloadsAction | undefined =>
  Object.values(workflows)
    .flatMap(({ spec }) => spec.actions)
    .find(({ workloads }) => workloads?.application !== undefined)?.workloads;

/** Call it before a write. It does nothing outside an application's Emergency run. */
export async function suspendBeforeWrite(
  task: ObjectTask,
  attempt: Attempt,
): Promise<Suspensions | undefined> {
  const {
    action,
    snapshots,
    task: { run, direction },
  } = attempt;
  const { object, owners: managedFields } = task.prior ?? {};
  if (
    run.runMode !== 'Emergency' ||
    direction !== 'forward' ||
    !object ||
    action.resource?.readBack === false
  )
    return undefined;
  const live = { ...object, metadata: { ...object.metadata, managedFields } };
  const move = hasSyncer(live) && snapshots ? findMoveAction(await snapshots.read(run.snapshot)) : undefined;
  if (move === undefined) return undefined;
  const options = { finder: createSyncerFinder(attempt, move.gitOps), gitOps: move.gitOps };
  return suspendSyncers(await findContests(listChangedFields(task, live), options), options, attempt);
}

/** A fence that a syncer can lift stays owed. Any other step must not hold up the recovery. */
export function withSuspensions(
  effect: ObjectEffect,
  { notes, failures }: Suspensions = { notes: [], failures: [] },
  { action }: Attempt,
): ObjectEffect {
  if (effect.kind !== 'done' || notes.length + failures.length === 0) return effect;
  if (failures.length === 0 || action.emergency?.tolerateFailure !== true)
    return withNotes(effect, [...notes, ...failures]);
  const message = `the write is done, but ${failures.join('; ')}; suspend it, or change Git`;
  return { kind: 'failed', reason: 'Contested', message, effect: 'Done' };
}
