import { activityInfo } from '@temporalio/activity';
import type { Client } from '@temporalio/client';
import { PLAN_SIGNALS } from '../../../workflows/plan/contract.js';
import type { AttemptNote } from '../../../workflows/plan/contract/tasks.js';

/** Sends progress messages from a running activity to its workflow. */
export interface NoteSender {
  /** Best effort: a lost note is not shown, unless `onLost` has it sent again. Returns immediately and never throws. */
  send(note: AttemptNote, onLost?: () => void): void;
}

/** A note must never delay an attempt. */
const DEADLINE_MS = 2_000;

/** Sends notes as signals. */
export function createNoteSender(client: Client): NoteSender {
  return {
    send(note, onLost) {
      const { workflowExecution } = activityInfo();
      if (workflowExecution === undefined) return;
      client
        .withDeadline(Date.now() + DEADLINE_MS, () =>
          client.workflow
            .getHandle(workflowExecution.workflowId, workflowExecution.runId)
            .signal(PLAN_SIGNALS.note, note),
        )
        .catch(() => onLost?.());
    },
  };
}
