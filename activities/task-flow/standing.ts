import { describeProblems } from '../../api/core/problem.js';
import type { Problem } from '../../api/core/problem.js';
import { isGoing } from '../../api/task-flow/context.js';
import type { Look } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import { holderOf, markKey, markOf } from '../../api/task-flow/marks.js';
import type { Notice, Standing } from '../../workflows/task-flow/contract.js';
import { clip } from './errors.js';

/** Determines whether work on an object is blocked and, if the object is being deleted, how the deletion proceeds. */
export async function standingOf(
  definition: Definition,
  look: Look,
  problems: readonly Problem[],
): Promise<Standing> {
  const { deletion, kind, run } = definition;
  const blocked = blockOf(kind, look.object, problems);
  if (!isGoing(look.object)) return { blocked };
  if (run !== undefined && problems.length === 0) return { blocked, deletion: { way: 'finish' } };
  const isHeld =
    deletion !== undefined && look.object.metadata.finalizers?.includes(deletion.finalizer) === true;
  if (!isHeld || (await deletion.skip?.(look)) === true) return { blocked, deletion: { way: 'release' } };
  return { blocked, deletion: { way: 'flow', status: deletion.status } };
}

/** Returns the reason why no work may start (F6.1, F6.2, F8.2). An invalid spec does not block deletion. */
export function blockOf(kind: Kind, object: FlowObject, problems: readonly Problem[]): Notice | undefined {
  const holder = holderOf(kind, object);
  if (holder !== undefined)
    return { reason: 'Taken', message: `${holder.kind} "${holder.name}" has locked this object` };
  if (markOf(kind, object, 'pause-reconciling') === 'true')
    return {
      reason: 'Paused',
      message: `remove the annotation ${markKey(kind, 'pause-reconciling')} to resume`,
    };
  if (!isGoing(object))
    return problems[0] && { reason: problems[0].reason, message: clip(describeProblems(problems)) };
  if (markOf(kind, object, 'ignore-deletion') !== 'true') return undefined;
  return {
    reason: 'Protected',
    message: `remove the annotation ${markKey(kind, 'ignore-deletion')} to allow deletion`,
  };
}
