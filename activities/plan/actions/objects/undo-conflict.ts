/** Decides what an undo does with an object that another client has changed since the action (S8.19, S8.20). */
import { FIELD_MANAGER, LABELS } from '../../../../api/core/group.js';
import { truncateWithEllipsis } from '../../../../api/core/text.js';
import { quoteLiveValue } from '../../../../api/plan/quote-live-value.js';
import { MAX_CONFLICT_FIELDS, type UndoConflict } from '../../../../api/plan/schema/undo-conflict.js';
import { positionOf } from '../../../../api/plan/undo/undo.js';
import type { Workload } from '../../../../api/plan/workloads.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { KubeObject, ObjectKey } from '../../../../kube/object.js';
import { undoneUid } from '../../../../workflows/plan/contract.js';
import type { Attempt } from '../../attempt/handler.js';
import { isMarkedBy } from '../../objects/marks.js';
import { describeKept, listEntries, type Loss } from './losses/check.js';
import { isMarkWrittenBy } from './managed-fields.js';
import { listRequestedFields } from './requested-fields.js';
import type { RestoreConflict } from './restore.js';
import type { RecordedObject } from './written-fields.js';
import { CONFLICT_ADVICE } from '../../../../api/plan/undo/conflict-advice.js';
import { listRevertFlags } from '../../../../api/plan/undo/revert-choices.js';

/** The result of undoing one object. `KubeError`s are thrown instead. */
export type UndoEffect =
  | { kind: 'undone'; message: string }
  /** There is nothing left to undo. */
  | { kind: 'already'; message: string }
  /** The object keeps the action's effect. Without a reason, that is because of a conflict. */
  | { kind: 'skipped'; reason?: 'LeftInUse' | 'PartlyRestored'; message: string; unaccepted?: string[] }
  | { kind: 'failed'; reason: string; message: string; conflict?: UndoConflict; unaccepted?: string[] }
  | { kind: 'retry'; reason: string; message: string };

export interface UndoContext {
  attempt: Attempt;
  /** The forward action's key, from any round. Used to recognize its marks. */
  forwardKey: string;
  finalizerWaitMs: number;
  /** The workloads that this attempt has deleted, whose pods may still run. */
  deletedWorkloads: { key: ObjectKey; uid: string }[];
  /** The pods of the created objects that this attempt has deleted or found gone. */
  awaitedPods: KubeObject[];
  /** Called before an object is deleted. The returned text is added to the result message. */
  beforeDelete?: ((object: KubeObject) => Promise<string | undefined>) | undefined;
}

/** A user's choice for one revert outranks the author's. */
export function conflictPolicyOf({ task, action }: Attempt): 'Fail' | 'Overwrite' | 'Skip' {
  if (task.run.target?.overwrite?.includes(positionOf(task.at)) === true) return 'Overwrite';
  return action.resource?.onConflict ?? 'Fail';
}

/** Whether an object belongs to the action and was recreated by an undo. */
export const isRecreatedByUndo = (object: KubeObject, { forwardKey }: UndoContext): boolean =>
  isMarkedBy(object, forwardKey) && isMarkWrittenBy(object, FIELD_MANAGER);

/** Whether an object is the one that the action changed, and not another with the same name. */
export const isSameObject = (prior: RecordedObject, current: KubeObject, context: UndoContext): boolean =>
  current.metadata.uid === prior.object.metadata.uid || isRecreatedByUndo(current, context);

export const mayOverwrite = (prior: RecordedObject, current: KubeObject, context: UndoContext): boolean =>
  conflictPolicyOf(context.attempt) === 'Overwrite' && isSameObject(prior, current, context);

/**
 * An autoscaler's count is no reason to leave a site running that the action has started. After a drill, however, the
 * count may be that of a real run.
 */
export const mayStopAnyCount = (prior: RecordedObject, current: KubeObject, context: UndoContext): boolean =>
  conflictPolicyOf(context.attempt) === 'Fail' &&
  context.attempt.task.run.fence === undefined &&
  isSameObject(prior, current, context);

/** The result for an object whose fields have other values than the action left. */
export function changedSinceEffect(
  prior: RecordedObject,
  current: KubeObject,
  conflicts: readonly RestoreConflict[],
  context: UndoContext,
): UndoEffect {
  const isSame = isSameObject(prior, current, context);
  const how = isSame ? 'changed by another client' : 'replaced by another object, which is never overwritten';
  const named = new Map(
    listRequestedFields(prior, current).map(({ field, requested }) => [field, requested]),
  );
  const { redactHidden = String } = context.attempt;
  const withoutHidden = (value: unknown): unknown =>
    typeof value === 'string' ? redactHidden(value) : value;
  const fields = conflicts.map(({ field, ...values }) => {
    // A Replace or an Apply can also remove a field that the plan does not name.
    const quote = (value: unknown): string =>
      named.has(field) || value === undefined
        ? quoteLiveValue(withoutHidden(value), {
            kind: prior.key.kind,
            named: withoutHidden(named.get(field)),
          })
        : 'a hidden value';
    return {
      field: truncateWithEllipsis(field, MAX_FIELD_CHARACTERS),
      prior: quote(values.prior),
      written: quote(values.expected),
      found: quote(values.found),
    };
  });
  const problem = `${describeKey(prior.key)} has since been ${how}: ${describeRestoreConflicts(fields)}`;
  return conflictEffect(problem, context, {
    key: prior.key,
    fields,
    canOverwrite: isSame,
    remedy: 'set these fields manually',
  });
}

export const movedFieldEffect = (
  key: ObjectKey,
  field: string,
  { apiVersion }: KubeObject,
  context: UndoContext,
): UndoEffect =>
  conflictEffect(
    `${describeKey(key)} is no longer served as ${key.apiVersion}, and has no ${field} in ${apiVersion}`,
    context,
    { key, canOverwrite: false, remedy: `serve ${key.apiVersion} again` },
  );

/** Whether the response to a write of the action may have been lost. Another client can have removed its mark since. */
export const isEffectUnknown = ({ attempt: { task } }: UndoContext): boolean =>
  task.forward?.effect === 'Unknown';

/** The result for an object that looks as if the action had written it, but lacks its mark. */
export const unmarkedEffect = (
  key: ObjectKey,
  how: 'created' | 'changed',
  context: UndoContext,
): UndoEffect =>
  conflictEffect(
    `${describeKey(key)} may have been ${how} by the action, whose result is unknown, but lacks its mark`,
    context,
    how === 'created'
      ? { key, canOverwrite: false, remedy: 'delete it, if the action created it,' }
      : { key, canOverwrite: true, remedy: 'set its previous values manually' },
  );

export function deletedSinceEffect({ key, part }: RecordedObject, context: UndoContext): UndoEffect {
  const { task, action } = context.attempt;
  const message = `${describeKey(key)} does not exist`;
  if (task.forward?.ranIn !== undefined) return { kind: 'skipped', message };
  if (action.resource?.allowEmpty === true) {
    // A revert goes on without the object, but is not complete without a workload that ran before.
    const hadReplicas = ((part?.value as Workload | undefined)?.spec?.replicas ?? 0) > 0;
    return { kind: hadReplicas ? 'skipped' : 'already', message };
  }
  return conflictEffect(
    `${describeKey(key)}, which the action changed, has since been deleted by another client, so it cannot be restored`,
    context,
    { key, canOverwrite: false, remedy: 'recreate it' },
  );
}

/** The result for an object that may run something, and that the undo cannot stop without a loss (S16.5). */
export function lossConflictEffect(
  key: ObjectKey,
  losses: readonly Loss[],
  context: UndoContext,
): UndoEffect {
  const effect = conflictEffect(describeKept(key, losses), context, {
    key,
    canOverwrite: losses.every(({ kind }) => kind === 'edit'),
    remedy: 'stop or delete it yourself,',
  });
  return { ...effect, unaccepted: listEntries(losses) };
}

type ConflictingField = NonNullable<UndoConflict['fields']>[number];

interface Conflict {
  key: ObjectKey;
  fields?: readonly ConflictingField[];
  canOverwrite: boolean;
  /** How a user can resolve the conflict in the cluster. */
  remedy: string;
}

/** Fails with the commands that get a revert past a conflict, or skips the object if the action allows that. */
export function conflictEffect(
  problem: string,
  { attempt }: UndoContext,
  { key, fields = [], canOverwrite, remedy }: Conflict,
): Extract<UndoEffect, { kind: 'skipped' | 'failed' }> {
  if (conflictPolicyOf(attempt) === 'Skip')
    return { kind: 'skipped', message: `${problem}; it is left as it is, because onConflict is Skip` };
  const choices = [
    ...(canOverwrite
      ? [`to restore the prior values anyway, run "${formatRevert(attempt, 'overwrite')}"`]
      : []),
    `to leave out the undo of this action, run "${formatRevert(attempt, 'skip')}"`,
    `or ${remedy} and revert again`,
  ];
  return {
    kind: 'failed',
    reason: 'Conflict',
    message: `${problem}${CONFLICT_ADVICE}${choices.join('; ')}`,
    conflict: {
      object: describeKey(key),
      canOverwrite,
      fields: fields.slice(0, MAX_CONFLICT_FIELDS),
      omitted: fields.length > MAX_CONFLICT_FIELDS ? fields.length - MAX_CONFLICT_FIELDS : undefined,
    },
  };
}

/** The command repeats the choices of this revert, which the next one does not inherit. */
function formatRevert({ task: { run, at } }: Attempt, choice: 'skip' | 'overwrite'): string {
  const position = positionOf(at);
  const [overwrite, skip] = (['overwrite', 'skip'] as const).map((flag) => [
    ...(run.target?.[flag] ?? []).filter((other) => other !== position),
    ...(flag === choice ? [position] : []),
  ]);
  const flags = listRevertFlags({ ...run.target, overwrite, skip });
  return `drover revert ${run.target?.name ?? run.name} -n ${run.namespace} ${flags.join(' ')}`;
}

/** Leaves room in a message for the commands. */
const NAMED_CONFLICTS = 3;

const MAX_FIELD_CHARACTERS = 400;

function describeRestoreConflicts(conflicts: readonly ConflictingField[]): string {
  const named = conflicts
    .slice(0, NAMED_CONFLICTS)
    .map(({ field, written, found }) => `${field} was ${written} after the action and is ${found} now`)
    .join('; ');
  return conflicts.length > NAMED_CONFLICTS
    ? `${named}; and ${conflicts.length - NAMED_CONFLICTS} more fields`
    : named;
}

/** A real run can start while a step of a drill's clean-up is already under way (O4.10). */
export function leaveToOtherRun(
  current: KubeObject,
  prior: KubeObject | undefined,
  { attempt }: UndoContext,
): UndoEffect | undefined {
  const { run } = attempt.task;
  const [writer, former] = [current, prior].map((object) => object?.metadata.labels?.[LABELS.execution]);
  if (run.fence === undefined || [undefined, former, run.uid, undoneUid(run)].includes(writer))
    return undefined;
  return {
    kind: 'skipped',
    message: `${describeKey(keyOf(current))} is left as it is, because the execution with UID ${writer} has written it since`,
  };
}
