/** Reads from the history what a stage, or its rollback, can no longer report itself. */
import type { Client } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import { decodeFromPayloadsAtIndex } from '@temporalio/common/internal/internal-non-workflow';
import { ACTION_ACTIVITIES } from '../api/plan/actions/activities.js';
import type { ActionOutcome, ActionTask } from '../workflows/plan/contract/tasks.js';
import type { NestedTask, UnfinishedWork } from '../workflows/plan/contract/bridge.js';
import { expandOutcome } from '../workflows/plan/contract/tasks.js';
import type { SettledAction } from '../workflows/plan/contract/updates.js';
import { readHistoryPages } from './history-pages.js';

type IPayload = temporal.api.common.v1.IPayload;

/** Names of the activities that have side effects. */
const EFFECTS = new Set<string>(ACTION_ACTIVITIES);
const NESTED = 'nestedPlan';
const SETTLE = 'settle';
/** Actions beyond this size are omitted. They are then reported as interrupted, with an unknown effect. */
const MAX_CHARACTERS = 1_000_000;

/** A stage or its rollback. Without a run ID, the latest run of the workflow ID. */
export interface StageRef {
  workflowId: string;
  runId?: string | undefined;
}

/** A scheduled activity, with its result if it has completed. */
interface Scheduled {
  type: string;
  input: unknown;
  completed?: { result: () => Promise<unknown> };
}

/** The actions that a stage started, and their outcomes. */
export interface StageHistory {
  /** Positions of all started actions, in start order. */
  begun: { workflow: number; action: number }[];
  /** Outcomes of the actions whose activity completed. Excludes per-cluster actions, which finish as a whole. */
  ended: SettledAction[];
  /** Action bodies are omitted because they are in the run's snapshot. */
  unfinished: UnfinishedWork;
}

/**
 * Reads the history of a stage.
 *
 * @throws WorkflowNotFoundError
 */
export async function readStageHistory(client: Client, stage: StageRef): Promise<StageHistory> {
  const begun: StageHistory['begun'] = [];
  const actions = new Map<string, ActionTask | undefined>();
  const plans = new Map<string, ActionTask | undefined>();
  const ended: SettledAction[] = [];
  const budget = { tasks: MAX_CHARACTERS, outcomes: MAX_CHARACTERS };
  const fits = (what: keyof typeof budget, value: unknown): boolean => {
    budget[what] -= JSON.stringify(value).length;
    return budget[what] >= 0;
  };
  const takeIfFits = (task: ActionTask): ActionTask | undefined => {
    const lean = withoutBody(task);
    return fits('tasks', lean) ? lean : undefined;
  };
  for await (const { type, input, completed } of scheduledNewestFirst(client, stage)) {
    if (type === NESTED) {
      const { task } = input as NestedTask;
      if (!plans.has(keyOf(task))) plans.set(keyOf(task), takeIfFits(task));
    } else if (EFFECTS.has(type) || type === SETTLE) {
      const task = input as ActionTask;
      // Its position may be in another stage, and its status keeps the first result.
      if (task.repeatedBy !== undefined) continue;
      if (type !== SETTLE) begun.push({ workflow: task.at.workflow, action: task.at.action });
      // A later activity of the same action concerns the same effect: it is a settle or a manual retry.
      if (actions.has(keyOf(task))) continue;
      actions.set(keyOf(task), completed === undefined ? takeIfFits(task) : undefined);
      if (completed === undefined || task.at.cluster !== undefined || budget.outcomes < 0) continue;
      const outcome = expandOutcome((await completed.result()) as ActionOutcome);
      const { workflow, action } = task.at;
      if (fits('outcomes', outcome)) ended.push({ workflow, action, outcome });
    }
  }
  return {
    begun: begun.reverse(),
    ended: ended.reverse(),
    unfinished: { actions: oldestFirst(actions), plans: oldestFirst(plans) },
  };
}

const oldestFirst = (tasks: ReadonlyMap<string, ActionTask | undefined>): ActionTask[] =>
  [...tasks.values()].filter((task) => task !== undefined).reverse();

const keyOf = ({ at }: ActionTask): string => `${at.workflow}/${at.action}/${at.cluster ?? ''}`;

function withoutBody({ body: _, ...task }: ActionTask): ActionTask {
  return task;
}

/**
 * Reads the history backward, so an activity's completion comes before its scheduling. Only the results of activities
 * that ran concurrently are held in memory.
 */
async function* scheduledNewestFirst(client: Client, stage: StageRef): AsyncGenerator<Scheduled> {
  const decode = (payloads: IPayload[] | null | undefined): Promise<unknown> =>
    decodeFromPayloadsAtIndex<unknown>(client.options.loadedDataConverter, 0, payloads);
  const completed = new Map<string, IPayload[] | null | undefined>();
  for await (const events of readHistoryPages(client, { ...stage, newestFirst: true })) {
    for (const { eventId, activityTaskCompletedEventAttributes: done, ...event } of events) {
      if (done) completed.set(String(done.scheduledEventId), done.result?.payloads);
      const scheduled = event.activityTaskScheduledEventAttributes;
      if (!scheduled) continue;
      const id = String(eventId);
      const isCompleted = completed.has(id);
      const payloads = completed.get(id);
      completed.delete(id);
      const type = scheduled.activityType?.name ?? '';
      if (!EFFECTS.has(type) && type !== NESTED && type !== SETTLE) continue;
      const input = await decode(scheduled.input?.payloads);
      yield { type, input, ...(isCompleted && { completed: { result: () => decode(payloads) } }) };
    }
  }
}
