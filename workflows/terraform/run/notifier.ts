import {
  CancellationScope,
  condition,
  ParentClosePolicy,
  startChild,
  WorkflowIdReusePolicy,
  workflowInfo,
} from '@temporalio/workflow';
import { truncateSummary } from '../../core/text.js';
import { runChildWorkflowIds, TF_WORKFLOWS } from '../contract.js';
import type { TfNotifyInput, TfRunInput, TfTimes } from '../contract.js';
import type { PinSummary } from '../contract/bridge.js';
import type { TfRunUpdate } from '../contract/updates.js';
import { now } from '../../core/outcome.js';
import type { tfNotify } from '../notify.js';
import type { TfRunContext } from './context.js';
import type { RunStatus } from './status.js';
import { fitChildId } from '../child-id.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';

/** The number of deliveries shown in status. */
const MAX_ROWS = 10;
type Row = NonNullable<TfRunUpdate['notifications']>[number];

/** Sends notifications without blocking the run. */
export interface RunNotifier {
  notify: TfRunContext['notify'];
  /** Resolves once all notification workflows have started. They outlive the run, but only if they have started. */
  allStarted: () => Promise<void>;
  /** Resolves once all deliveries have finished, or after a timeout. */
  allFinished: () => Promise<void>;
}

/** How long a run waits to record its final deliveries in status. Deliveries continue after that. */
const MAX_DELIVERY_WAIT_MS = 3_600_000;

/** Sends each event exactly once, in a child workflow that is independent of what happens to the run (T11.1). */
export function createRunNotifier(
  input: TfRunInput,
  { status, listTargets }: { status: RunStatus; listTargets: () => PinSummary['notifications'] },
): RunNotifier {
  const ownId = workflowInfo().workflowId;
  let pending = 0;
  let delivering = 0;
  const recordDeliveries = (event: string, rows: readonly Omit<Row, 'event'>[]): void => {
    const others = (status.get('notifications') ?? []).filter(
      (row) => row.event !== event || !rows.some(({ name }) => name === row.name),
    );
    status.set('notifications', [...others, ...rows.map((row) => ({ ...row, event }))].slice(-MAX_ROWS));
  };

  async function send(notice: Pick<TfNotifyInput, 'event' | 'targets' | 'about' | 'reason'>): Promise<void> {
    const { event, about, targets } = notice;
    const label = about === undefined ? event : `${event}: ${about}`;
    const task: TfNotifyInput = { cluster: input.cluster, parent: ownId, run: input.object.uid, ...notice };
    pending += 1;
    delivering += 1;
    try {
      const child = await startChild<typeof tfNotify>(TF_WORKFLOWS.notify, {
        workflowId: fitChildId(runChildWorkflowIds.notify(ownId, event, about)),
        args: [task],
        parentClosePolicy: ParentClosePolicy.ABANDON,
        // Prevents duplicate notifications after a reset.
        workflowIdReusePolicy: WorkflowIdReusePolicy.REJECT_DUPLICATE,
        staticSummary: truncateSummary(label),
      }).finally(() => {
        pending -= 1;
      });
      recordDeliveries(
        label,
        targets.map((name) => ({ name, status: 'sending' })),
      );
      const answers = await child.result();
      recordDeliveries(
        label,
        answers.map((answer) => ({ ...answer, completedAt: now() })),
      );
    } catch {
      // The event was sent before a reset, or the child was closed externally. Neither affects the run.
    } finally {
      delivering -= 1;
    }
  }

  return {
    notify: (event, detail) => {
      const targets = listTargets()
        .filter(({ events }) => events.includes(event))
        .map(({ name }) => name);
      if (targets.length > 0) void send({ event, targets, ...detail });
    },
    allStarted: () => condition(() => pending === 0),
    allFinished: async () => {
      if (delivering > 0)
        await condition(() => delivering === 0, MAX_DELIVERY_WAIT_MS, {
          summary: 'waiting for notifications',
        });
    },
  };
}

/** After this many reminders (one day at the default interval) they slow down, because workflow history is limited. */
const FREQUENT_REMINDERS = 144;
const SLOWDOWN_FACTOR = 6;

/** Reports problems that need a user's attention, with repeated Events and one notification per reason. */
export function createProblemReporter(
  times: TfTimes,
  { status, notify }: Pick<TfRunContext, 'status' | 'notify'>,
): TfRunContext['problems'] {
  const active = new Map<string, CancellationScope>();

  async function remind(reason: string, message: string): Promise<void> {
    notify('attention_required', { about: reason });
    for (let n = 1; ; n += 1) {
      status.note({ key: `${reason}-${Date.now()}`, type: FAILURE_EVENT, reason, message });
      const ms = n < FREQUENT_REMINDERS ? times.remind : times.remind * SLOWDOWN_FACTOR;
      await condition(() => false, ms, { summary: `reminder for ${reason}` });
    }
  }

  return {
    begin: (reason, message) => {
      status.setWaiting({ reason, message });
      if (active.has(reason)) return;
      const scope = new CancellationScope();
      active.set(reason, scope);
      scope.run(() => remind(reason, message)).catch(() => undefined);
    },
    end: (reason) => {
      const scope = active.get(reason);
      if (scope === undefined) return;
      active.delete(reason);
      scope.cancel();
      status.setWaiting(undefined);
    },
  };
}
