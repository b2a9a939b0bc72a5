import { findViewedCondition } from '../../../../api/core/view/parts.js';
import type { FlowObject } from '../../../../api/task-flow/kind.js';
import { followObject } from '../../../shared/follow.js';
import { withOutputAsNotes } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import type { Subject, WatchFlags } from '../../core/kind-support.js';
import { typeOfKind } from '../../core/kind-words.js';
import { printValue, withoutManagedFields } from '../../core/output.js';
import { oneLine } from '../../core/render/text.js';
import { limitWatch } from '../../core/watch-limit.js';
import { formatFlowCells } from '../describe.js';
import { EDIT_IGNORED } from '../../../../api/task-flow/holds.js';

const MANUAL_ACTION_REASONS = ['AwaitingRescue', 'SelectLoop', 'StatusUnknown', 'Paused', 'Protected'];

/** Prints a line for each change until the object is ready, fails, needs manual action or is deleted. */
export async function watchFlow(
  { context, cluster, kind, object }: Subject<FlowObject>,
  { output, untilEnd = false }: WatchFlags,
): Promise<number> {
  const { terminal } = output === undefined ? context : withOutputAsNotes(context);
  const { name, uid } = object.metadata;
  const target = `${kind.word}/${name}`;
  let lastLine = '';
  const print = (line: string): void => {
    const time = new Date(context.now()).toISOString().slice(11, 19);
    if (line !== lastLine) terminal.out(`${terminal.outStyle.dim(time)}  ${line}`);
    lastLine = line;
  };
  const key = { type: typeOfKind(kind), namespace: cluster.namespace, name, uid };
  const limit = limitWatch(context);
  try {
    for await (const event of followObject<FlowObject>(cluster.kube, key, limit.signal)) {
      if (event.kind === 'deleted') {
        print('gone');
        return EXIT.ok;
      }
      if (event.kind === 'unreachable') {
        terminal.note(`${event.message}; retrying`);
        continue;
      }
      print(
        [...formatFlowCells(event.object), oneLine(waitMessage(event.object))].filter(Boolean).join('  '),
      );
      const code = findFlowExitCode(event.object);
      if (code === undefined || (code === EXIT.waits && untilEnd)) continue;
      if (code !== EXIT.ok) terminal.note(`see: ${context.formatCommand(`flow describe ${target}`)}`);
      if (output !== undefined)
        await printValue(context.terminal, withoutManagedFields(event.object), output);
      return code;
    }
  } finally {
    limit.dispose();
  }
  const code = limit.reportStop();
  terminal.note(`stopped watching; the flow continues: ${context.formatCommand(`flow watch ${target}`)}`);
  return code;
}

/** Undefined while the flow continues by itself. */
export function findFlowExitCode({ metadata, status = {} }: FlowObject): number | undefined {
  const ready = findViewedCondition(status, 'Ready');
  if (ready?.status === 'True' && status.observedGeneration === metadata.generation) return EXIT.ok;
  // The failure is that of an earlier spec, and the object is about to start over (F2.8).
  const isOutdated = (ready?.observedGeneration ?? Infinity) < (metadata.generation ?? 1);
  if (
    (ready?.reason === 'Failed' && !isOutdated) ||
    ready?.reason === 'Archived' ||
    findViewedCondition(status, 'Succeeded')?.status === 'False'
  )
    return EXIT.runFailed;
  return MANUAL_ACTION_REASONS.includes(findViewedCondition(status, 'Progressing')?.reason ?? '')
    ? EXIT.waits
    : undefined;
}

/** Returns what the current task is waiting for or, without a flow, why the object is not ready, or a run's result. */
function waitMessage({ status = {} }: FlowObject): string {
  const ready = findViewedCondition(status, 'Ready');
  const remark = findViewedCondition(status, 'Succeeded') ?? findViewedCondition(status, EDIT_IGNORED);
  return (status.operationContext ?? (ready?.status === 'True' ? remark : ready))?.message ?? '';
}
