import { parseDuration } from '../../api/core/duration.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { AnyTask, Duration, Flow, Task, Wait } from '../../api/task-flow/flow.js';
import type { FlowOutline, StepOutline } from '../../workflows/task-flow/contract.js';

/** Timing settings that an administrator can configure, in milliseconds. */
export interface FlowTiming {
  /** Initial backoff after a counted failure. */
  backoffMs: number;
  /** How long a new epoch waits for the previous epoch's attempts to end. */
  quietMs: number;
  /** The API server's clock. */
  now: () => number;
}

const DEFAULT_MAX_RETRY = 32;
const ms = (duration: Duration): number => parseDuration(duration) ?? 0;

/** Converts a flow to plain data, with all defaults applied. */
export function buildFlowOutline(definition: Definition, flow: Flow, { backoffMs }: FlowTiming): FlowOutline {
  const { name, on, onFailure = {} } = flow;
  const {
    strategy = 'retry over',
    failureStatus = on,
    maxRetry = definition.maxRetry ?? DEFAULT_MAX_RETRY,
  } = onFailure;
  const isDeletion = on === definition.deletion?.status;
  return {
    name,
    on,
    to: flow.to ?? (isDeletion ? on : definition.idle[0]),
    tasks: flow.tasks.map(taskOutline),
    strategy,
    failureStatus,
    // Moving to an idle status would report the work as done (F4.2).
    leavesOnFailure: failureStatus !== on && !definition.idle.includes(failureStatus),
    maxRetry,
    backoffMs,
    isDeletion,
    hasPlan: flow.plan !== undefined,
    hasOnCut: flow.onCut !== undefined,
    takes: definition.run?.takes !== undefined,
  };
}

function taskOutline(task: AnyTask): FlowOutline['tasks'][number] {
  if (task.sort !== 'each') return stepOutline(task);
  const steps = task.tasks.map(stepOutline);
  return {
    name: task.name,
    sort: 'each',
    parallel: task.parallel ?? 1,
    skippable: steps.every(({ skippable }) => skippable),
    steps,
  };
}

const stepOutline = (step: Task | Wait): StepOutline => ({
  name: step.name,
  sort: step.sort,
  timeoutMs: ms(step.sort === 'task' ? (step.timeout ?? '5m') : '15s'),
  deadlineMs: ms(step.deadline ?? '30m'),
  skippable: step.skippable ?? true,
  settles: step.sort === 'task' && step.settle !== undefined,
});
