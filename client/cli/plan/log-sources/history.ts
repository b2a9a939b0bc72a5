import type { Client } from '@temporalio/client';
import { isGrpcServiceError, WorkflowNotFoundError } from '@temporalio/client';
import { defaultPayloadConverter, type Payload } from '@temporalio/common';
import { isObject } from '../../../../api/core/json.js';
import { readHistoryPages, type HistoryEvent } from '../../../../temporal/history-pages.js';
import type { LogEntry } from './entry.js';
import { decryptHistory } from './decrypt-history.js';

type Failure = NonNullable<NonNullable<HistoryEvent['activityTaskFailedEventAttributes']>['failure']>;

/** Reads attempts, failures and signals from the Temporal history of a run and its stages. */
export interface HistoryReader {
  /** Returns undefined if Temporal no longer has the run. `stages` lists the stage names by index. */
  readonly read: (workflowId: string, stages: readonly string[]) => Promise<LogEntry[] | undefined>;
}

/** Creates a reader that caches the history of closed stages. */
export function createHistoryReader(client: Client): HistoryReader {
  const closed = new Map<string, LogEntry[]>();

  async function readWorkflow(
    workflowId: string,
    label: string,
  ): Promise<{ entries: LogEntry[]; children: readonly string[] }> {
    const known = closed.get(workflowId);
    if (known !== undefined) return { entries: known, children: [] };
    const converter = client.options.loadedDataConverter;
    const parser = createHistoryParser(label);
    const parsed: LogEntry[] = [];
    for await (const events of readHistoryPages(client, { workflowId })) {
      await decryptHistory(events, converter);
      parsed.push(...parser.read(events));
    }
    const description = await client.workflow.getHandle(workflowId).describe();
    await decryptHistory(description.raw, converter);
    const pending = (description.raw.pendingActivities ?? []).flatMap((activity) => {
      const id = activity.activityId ?? '';
      const attempt = attemptReport(parser.activity(id) ?? { name: 'activity', id }, activity);
      if (attempt === undefined) return [];
      return entry(timeOf(activity.lastStartedTime) ?? timeOf(activity.scheduledTime), label, attempt);
    });
    const entries = [...parsed, ...pending];
    if (label !== '' && description.status.name !== 'RUNNING') closed.set(workflowId, entries);
    return { entries, children: parser.children };
  }

  return {
    async read(workflowId, stages) {
      try {
        const run = await readWorkflow(workflowId, '');
        const entries = [...run.entries];
        // Sequential, because a run can have 200 stages, each with a long history.
        for (const child of run.children) {
          const stage = await readWorkflow(child, `${stageNameOf(child, stages)}/`).catch(ignoreNotFound);
          entries.push(...(stage?.entries ?? []));
        }
        return entries;
      } catch (error) {
        return ignoreNotFound(error);
      }
    },
  };
}

/** The name of the stage in `<run>/s<index>` or `<run>/r<index>` (see `stageWorkflowId`). */
function stageNameOf(workflowId: string, stages: readonly string[]): string {
  const last = workflowId.slice(workflowId.lastIndexOf('/') + 1);
  return stages[Number(last.slice(1))] ?? last;
}

function ignoreNotFound(error: unknown): undefined {
  if (error instanceof WorkflowNotFoundError) return undefined;
  const NOT_FOUND = 5;
  if (isGrpcServiceError(error) && Number(error.code) === NOT_FOUND) return undefined;
  throw error;
}

/** Converts a workflow history to log entries, page by page. */
export interface HistoryParser {
  /** Returns the entries for the next page. */
  read: (events: readonly HistoryEvent[]) => LogEntry[];
  /** IDs of the child workflows started so far. */
  readonly children: readonly string[];
  /** Finds an already scheduled activity by ID. */
  activity: (id: string) => Activity | undefined;
}

/**
 * Reports what the status does not show: retries and their causes, failures, timeouts, signals and cancellations. Steps
 * that succeeded on the first attempt are omitted, because the status has them.
 */
export function createHistoryParser(label: string): HistoryParser {
  const scheduled = new Map<string, Activity>();
  const children: string[] = [];
  return {
    read: (events) =>
      events.flatMap((event) => {
        const child = event.childWorkflowExecutionStartedEventAttributes?.workflowExecution?.workflowId;
        if (child) children.push(child);
        const activity = getScheduledActivity(event);
        if (activity !== undefined) scheduled.set(String(event.eventId), activity);
        const report = describeEvent(event, scheduled);
        return report === undefined ? [] : entry(timeOf(event.eventTime), label, report);
      }),
    children,
    activity: (id) => [...scheduled.values()].find((known) => known.id === id),
  };
}

type Report = Omit<LogEntry, 'time' | 'source'>;

interface Activity {
  /** Type and summary, such as `http switch-dns`. */
  name: string;
  id: string;
}

function getScheduledActivity({
  activityTaskScheduledEventAttributes: scheduled,
  userMetadata,
}: HistoryEvent): Activity | undefined {
  if (!scheduled) return undefined;
  const summary = decode(userMetadata?.summary);
  const type = scheduled.activityType?.name ?? 'activity';
  return {
    name: typeof summary === 'string' ? `${type} ${summary}` : type,
    id: scheduled.activityId ?? '',
  };
}

/**
 * Reports a retry. It is in the workflow description while it runs and in the history afterward, so both use the same
 * key.
 */
function attemptReport(
  activity: Activity,
  state: { attempt?: number | null; lastFailure?: Failure | null },
): Report | undefined {
  const attempt = state.attempt ?? 1;
  if (attempt < 2) return undefined;
  const last = failureText(state.lastFailure);
  return {
    level: 'warn',
    subject: activity.name,
    text: `attempt ${attempt}${last === '' ? '' : `; previous failure: ${last}`}`,
    key: `activity ${activity.id} attempt ${attempt}`,
  };
}

function describeEvent(event: HistoryEvent, names: Map<string, Activity>): Report | undefined {
  const activityOf = (id: unknown): Activity => names.get(String(id)) ?? { name: 'activity', id: String(id) };
  const nameOf = (id: unknown): string => activityOf(id).name;
  const started = event.activityTaskStartedEventAttributes;
  if (started) return attemptReport(activityOf(started.scheduledEventId), started);
  const failed = event.activityTaskFailedEventAttributes;
  if (failed) {
    return {
      level: 'error',
      subject: nameOf(failed.scheduledEventId),
      text: `failed: ${failureText(failed.failure)}`,
    };
  }
  const timedOut = event.activityTaskTimedOutEventAttributes;
  if (timedOut) {
    return {
      level: 'error',
      subject: nameOf(timedOut.scheduledEventId),
      text: `timed out: ${failureText(timedOut.failure)}`,
    };
  }
  const cancelRequested = event.activityTaskCancelRequestedEventAttributes;
  if (cancelRequested) {
    return {
      level: 'warn',
      subject: nameOf(cancelRequested.scheduledEventId),
      text: 'cancellation requested',
    };
  }
  const signaled = event.workflowExecutionSignaledEventAttributes;
  if (signaled) {
    const argument = decode(signaled.input?.payloads?.[0]);
    return {
      level: 'warn',
      subject: 'run',
      text: `signal ${signaled.signalName}${argumentText(argument)}`,
    };
  }
  if (event.workflowExecutionCancelRequestedEventAttributes) {
    const { cause } = event.workflowExecutionCancelRequestedEventAttributes;
    return { level: 'warn', subject: 'run', text: `cancel requested${cause ? `: ${cause}` : ''}` };
  }
  const taskFailed = event.workflowTaskFailedEventAttributes;
  if (taskFailed) {
    return {
      level: 'error',
      subject: 'run',
      text: `workflow task failed: ${failureText(taskFailed.failure)}`,
    };
  }
  if (event.workflowExecutionTerminatedEventAttributes) {
    const { reason } = event.workflowExecutionTerminatedEventAttributes;
    return { level: 'error', subject: 'run', text: `terminated externally${reason ? `: ${reason}` : ''}` };
  }
  const runFailed = event.workflowExecutionFailedEventAttributes;
  if (runFailed) return { level: 'error', subject: 'run', text: `failed: ${failureText(runFailed.failure)}` };
  if (event.workflowExecutionTimedOutEventAttributes) {
    return { level: 'error', subject: 'run', text: 'timed out' };
  }
  return undefined;
}

function entry(time: string | undefined, label: string, { key, ...report }: Report): LogEntry[] {
  if (time === undefined) return [];
  const subject = `${label}${report.subject}`;
  return [
    { time, source: 'temporal', ...report, subject, ...(key !== undefined && { key: `${label} ${key}` }) },
  ];
}

function timeOf(time: { seconds?: unknown; nanos?: number | null } | null | undefined): string | undefined {
  if (!time) return undefined;
  const NANOS_PER_MS = 1_000_000;
  return new Date(Number(time.seconds ?? 0) * 1000 + (time.nanos ?? 0) / NANOS_PER_MS).toISOString();
}

/** Returns the innermost message, because the outer ones only report that an activity failed. */
function failureText(failure: Failure | null | undefined): string {
  let text = '';
  for (let current = failure; current; current = current.cause) text = current.message || text;
  return text;
}

/** Formats a signal's argument. The message of a note is already human-readable and is shown as is. */
function argumentText(argument: unknown): string {
  if (argument === undefined) return '';
  const isNote = isObject(argument) && 'at' in argument && typeof argument.message === 'string';
  return isNote ? `: ${String(argument.message)}` : ` ${JSON.stringify(argument)}`;
}

/** Decodes a payload. Returns undefined if it is still encrypted. */
function decode(payload: Payload | null | undefined): unknown {
  if (!payload) return undefined;
  try {
    return defaultPayloadConverter.fromPayload(payload);
  } catch {
    return undefined;
  }
}
