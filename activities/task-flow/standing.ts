import { describeProblems } from '../../api/core/problem.js';
import type { Problem } from '../../api/core/problem.js';
import { isTerminating } from '../../api/task-flow/context.js';
import type { ReadContext } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import {
  describeProtection,
  getLockHolder,
  flowAnnotationKey,
  getFlowAnnotation,
  isProtected,
} from '../../api/task-flow/annotations.js';
import type { FlowNotice, ObjectStanding } from '../../workflows/task-flow/contract.js';
import { truncateFlowMessage } from './errors.js';
import { violationToProblem } from '../../api/task-flow/read-spec.js';

/** Determines whether work on an object is blocked and, if the object is being deleted, how the deletion proceeds. */
export async function evaluateStanding(
  definition: Definition,
  context: ReadContext,
  problems: readonly Problem[],
): Promise<ObjectStanding> {
  const { deletion, kind, run } = definition;
  const paused = findBlockingReason(kind, context.object, problems);
  if (!isTerminating(context.object)) return { blocked: paused };
  const blocked = paused ?? (await findDeletionRefusal(definition, context));
  if (run !== undefined && problems.length === 0) return { blocked, deletion: { way: 'finish' } };
  const hasFinalizer =
    deletion !== undefined && context.object.metadata.finalizers?.includes(deletion.finalizer) === true;
  if (!hasFinalizer || (await deletion.skip?.(context)) === true)
    return { blocked, deletion: { way: 'release' } };
  return { blocked, deletion: { way: 'flow', status: deletion.status } };
}

/** The webhook fails open, so its check is repeated (F6.2). */
async function findDeletionRefusal(
  { admission }: Definition,
  context: ReadContext,
): Promise<FlowNotice | undefined> {
  const refusals = ((await admission?.validateDelete?.(context)) ?? []).map(violationToProblem);
  return (
    refusals[0] && { reason: refusals[0].reason, message: truncateFlowMessage(describeProblems(refusals)) }
  );
}

/** Returns the reason why no work may start (F6.1, F6.2, F8.2). An invalid spec does not block deletion. */
export function findBlockingReason(
  kind: Kind,
  object: FlowObject,
  problems: readonly Problem[],
): FlowNotice | undefined {
  const holder = getLockHolder(kind, object);
  if (holder !== undefined)
    return { reason: 'Taken', message: `${holder.kind} "${holder.name}" has locked this object` };
  if (getFlowAnnotation(kind, object, 'pause-reconciling') === 'true')
    return {
      reason: 'Paused',
      message: `remove the annotation ${flowAnnotationKey(kind, 'pause-reconciling')} to resume`,
    };
  if (!isTerminating(object))
    return (
      problems[0] && { reason: problems[0].reason, message: truncateFlowMessage(describeProblems(problems)) }
    );
  return isProtected(kind, object)
    ? { reason: 'Protected', message: describeProtection(kind, object) }
    : undefined;
}
