import { describeProblems } from '../../api/core/problem.js';
import type { Problem } from '../../api/core/problem.js';
import { isGoing } from '../../api/task-flow/context.js';
import type { Look } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Kind } from '../../api/task-flow/kind.js';
import { holderOf, markKey, markOf } from '../../api/task-flow/marks.js';
import type { Notice, Standing } from '../../workflows/task-flow/contract.js';
import { clip } from './errors.js';

/** Whether anything may be done for an object, and how it is to go if it is being deleted. */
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

/** What keeps everything from beginning (F6.1, F6.2, F8.2). A spec that is invalid does not keep an object from going. */
export function blockOf(kind: Kind, object: FlowObject, problems: readonly Problem[]): Notice | undefined {
  const holder = holderOf(kind, object);
  if (holder !== undefined)
    return { reason: 'Taken', message: `${holder.kind} "${holder.name}" is working on it` };
  if (markOf(kind, object, 'pause-reconciling') === 'true')
    return {
      reason: 'Paused',
      message: `remove the annotation ${markKey(kind, 'pause-reconciling')} to go on`,
    };
  if (!isGoing(object))
    return problems[0] && { reason: problems[0].reason, message: clip(describeProblems(problems)) };
  if (markOf(kind, object, 'ignore-deletion') !== 'true') return undefined;
  return {
    reason: 'Protected',
    message: `remove the annotation ${markKey(kind, 'ignore-deletion')} to let it go`,
  };
}
