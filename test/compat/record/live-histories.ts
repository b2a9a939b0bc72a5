import { readHistories, type HistoryEvent } from '../histories.js';
import { outputPath, writeNewFile } from './output.js';

/**
 * Some workflows finish too quickly to be fetched while they run. A history only grows, so the start of a finished one
 * is what Temporal held at that time. This saves such a start for each workflow type that has no live history.
 */
export async function addMissingLiveHistories(): Promise<void> {
  const recorded = readHistories(outputPath('histories'));
  const covered = new Set(recorded.filter(({ state }) => state === 'live').map((each) => each.workflowType));
  for (const { workflowType, history } of recorded) {
    const events = cutAtLastActivity(history.events);
    if (covered.has(workflowType) || events.length === 0) continue;
    covered.add(workflowType);
    await writeNewFile(
      outputPath('histories', `${workflowType}.cut.json`),
      `${JSON.stringify({ events })}\n`,
    );
  }
}

/** The events up to the last moment at which the workflow waited for an activity; none if it never did. */
function cutAtLastActivity(events: HistoryEvent[]): HistoryEvent[] {
  const last = events.findLastIndex(
    ({ eventType }, index) =>
      eventType === 'EVENT_TYPE_ACTIVITY_TASK_SCHEDULED' &&
      events[index + 1]?.eventType === 'EVENT_TYPE_ACTIVITY_TASK_STARTED',
  );
  return events.slice(0, last + 1);
}
