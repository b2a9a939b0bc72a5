import { isTerminalExecution, isTerminalItem } from '../../../../api/core/phase.js';
import type { DRPlanExecution } from '../../../../api/plan/types.js';
import { formatStepTime } from '../../core/render/steps.js';
import { actionMessages, formatOutcomeNote } from '../render/execution-tree.js';
import { withoutRepeats } from '../../core/render/repeats.js';
import { listRunItemEdges } from '../transitions.js';
import type { LogEntry } from './entry.js';

/** Builds log entries from an execution's status: when the run and each item started, and how they ended. */
export function statusEntries(execution: DRPlanExecution): LogEntry[] {
  const { metadata, spec, status = {} } = execution;
  const entries: LogEntry[] = [];
  const add = (time: string | undefined, subject: string, text: string, phase = ''): void => {
    if (time === undefined) return;
    const level = phase === 'Failed' ? 'error' : phase === 'Cancelled' ? 'warn' : 'info';
    entries.push({ time, source: 'status', level, subject, text });
  };

  add(metadata.creationTimestamp, metadata.name, `created (${spec.operationType} of plan ${spec.planRef})`);
  add(status.startTime, metadata.name, 'Running');
  for (const { edge, item } of listRunItemEdges(execution)) {
    const { path, step, note } = item;
    if (edge === 'start') {
      add(step.start, path, 'Running');
    } else if (isTerminalItem(step.phase)) {
      const took = step.start !== undefined && step.end !== undefined ? formatStepTime(step, 0) : '';
      const head = took === '' ? step.phase : `${step.phase} in ${took}`;
      const time = step.end ?? step.start ?? status.completionTime;
      add(time, path, note === '' ? head : `${head}: ${note}`, step.phase);
    }
  }
  if (status.cancelRequest !== undefined) {
    const { requestedBy, reason, via, time } = status.cancelRequest;
    const parts = [
      `cancel requested by ${via ?? 'someone'}`,
      ...(requestedBy === undefined ? [] : [`as ${requestedBy}`]),
      ...(reason === undefined ? [] : [`because: ${reason}`]),
    ];
    add(time, metadata.name, parts.join(' '), 'Cancelled');
  }
  if (isTerminalExecution(status.phase)) {
    const end = withoutRepeats(formatOutcomeNote(status), actionMessages(status.stageStatuses ?? []));
    const parts = [status.phase, end].filter((part) => part !== undefined && part !== '').join(': ');
    add(status.completionTime, metadata.name, parts, status.phase);
  }
  return entries;
}
