/** The tasks of the flow in progress as steps. The ID of a task is its index, and that of an item is `<index>/<name>`. */
import type { ViewStep } from '../core/view/model.js';
import { chainSteps, type SequenceStep } from '../core/view/parts.js';
import type { FlowStatus } from './status.js';

type OperationContext = NonNullable<FlowStatus['operationContext']>;

/** `idx` counts the tasks that have started (F5.1). */
export const currentTaskIndexOf = ({ idx = 0 }: OperationContext): number => Math.max(1, idx) - 1;

const STATES = new Map<string | undefined, Pick<ViewStep, 'phase' | 'tone'>>([
  ['running', { phase: 'Running', tone: 'running' }],
  ['successful', { phase: 'Succeeded', tone: 'success' }],
  ['failed', { phase: 'Failed', tone: 'failure' }],
]);
const PENDING = { phase: 'Pending', tone: 'idle' } as const;

export function listFlowSteps(context: OperationContext = {}): ViewStep[] {
  const { tasks = [], taskStartTimes = [], items = [], since, taskStatus, message, failureRule } = context;
  const current = currentTaskIndexOf(context);
  const startOf = (index: number): string | undefined =>
    (index === current ? since : taskStartTimes[index]) || undefined;
  const steps = tasks.map((name, index): SequenceStep => {
    const step = { id: String(index), level: 'task', name };
    if (index > current) return { ...step, ...PENDING };
    const start = startOf(index);
    if (index === current) {
      const state = STATES.get(taskStatus) ?? PENDING;
      return { ...step, ...state, start, message, retries: failureRule?.retryCount };
    }
    // A task without a time was too short to appear in status.
    const end = tasks
      .map((_, later) => (later > index && later <= current ? startOf(later) : undefined))
      .find(Boolean);
    // "Done" includes a task that a user skipped, which status does not show.
    return {
      ...step,
      phase: 'Done',
      tone: 'success',
      ...(start !== undefined && end !== undefined && { start, end }),
    };
  });
  return chainSteps(steps).flatMap((step, index) => [
    step,
    ...(index === current ? items : []).map((item) => ({
      id: `${step.id}/${item.name}`,
      parent: step.id,
      level: 'item',
      name: item.name,
      ...(STATES.get(item.taskStatus) ?? PENDING),
      retries: 0,
      dependsOn: [],
      message: item.task === '' ? undefined : item.task,
    })),
  ]);
}
