import { followExecution } from '../shared/follow.js';
import { abortable } from '../../kube/abortable.js';
import { beginCall, toDroverError } from './call.js';
import type { Connection } from './connect.js';
import { toExecution } from './execution.js';
import { describeTarget, notFound, resolveRef } from './lookup.js';
import type { Execution, ExecutionRef, WaitOptions, WatchOptions } from './types.js';

export async function* watchExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: WatchOptions = {},
): AsyncGenerator<Execution> {
  const target = resolveRef(connection, ref);
  const call = beginCall(`the watch of ${describeTarget(target)}`, options);
  const events = followExecution(connection.kube, target, call.signal);
  try {
    for (;;) {
      call.signal.throwIfAborted();
      const next = await abortable(events.next(), call.signal);
      if (next.done === true || next.value.kind === 'deleted') throw notFound(target);
      if (next.value.kind === 'unreachable') {
        options.onDisconnect?.(next.value.message);
        continue;
      }
      const execution = toExecution(next.value.execution);
      yield execution;
      if (execution.finished) return;
    }
  } catch (error) {
    throw toDroverError(error);
  } finally {
    call.end();
  }
}

export async function waitForExecution(
  connection: Connection,
  ref: ExecutionRef,
  options: WaitOptions = {},
): Promise<Execution> {
  for await (const execution of watchExecution(connection, ref, options))
    if (execution.finished || options.until?.(execution) === true) return execution;
  throw new Error('a watch ends only after a finished state');
}
