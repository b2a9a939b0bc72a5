/** Recorded Temporal histories, in the JSON form that `temporal workflow show` prints. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { readJson } from './releases.js';

export interface HistoryEvent {
  eventType: string;
  workflowExecutionStartedEventAttributes?: {
    workflowId: string;
    workflowType: { name: string };
    header?: object;
  };
}

export interface History {
  events: HistoryEvent[];
}

/** `interrupted` is a run that was terminated, timed out or continued as new: its workflow function did not return. */
export type HistoryState = 'live' | 'finished' | 'interrupted';

export interface RecordedHistory {
  file: string;
  workflowId: string;
  workflowType: string;
  state: HistoryState;
  history: History;
}

const STATE_AFTER_EVENT: Partial<Record<string, HistoryState>> = {
  EVENT_TYPE_WORKFLOW_EXECUTION_COMPLETED: 'finished',
  EVENT_TYPE_WORKFLOW_EXECUTION_FAILED: 'finished',
  EVENT_TYPE_WORKFLOW_EXECUTION_CANCELED: 'finished',
  EVENT_TYPE_WORKFLOW_EXECUTION_TERMINATED: 'interrupted',
  EVENT_TYPE_WORKFLOW_EXECUTION_TIMED_OUT: 'interrupted',
  EVENT_TYPE_WORKFLOW_EXECUTION_CONTINUED_AS_NEW: 'interrupted',
};

/** Reads every history in a folder. A file holds one history, or a list of a parent's and its children's. */
export function readHistories(folder: string): RecordedHistory[] {
  return readdirSync(folder).flatMap((name) => {
    const file = join(folder, name);
    const content = readJson<History | { history: History }[]>(file);
    const histories = Array.isArray(content) ? content.map(({ history }) => history) : [content];
    return histories.map((history) => describeHistory(file, history));
  });
}

function describeHistory(file: string, history: History): RecordedHistory {
  const started = history.events[0]?.workflowExecutionStartedEventAttributes;
  if (started === undefined) throw new Error(`${file} does not begin with a WorkflowExecutionStarted event`);
  const state = STATE_AFTER_EVENT[history.events.at(-1)?.eventType ?? ''] ?? 'live';
  return { file, workflowId: started.workflowId, workflowType: started.workflowType.name, state, history };
}
