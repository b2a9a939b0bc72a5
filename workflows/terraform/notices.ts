import {
  CancellationScope,
  condition,
  ParentClosePolicy,
  startChild,
  WorkflowIdReusePolicy,
  workflowInfo,
} from '@temporalio/workflow';
import { cutSummary } from '../core/text.js';
import { childIds, TF_WORKFLOWS } from './contract.js';
import type { RunEvent, TfNotifyInput, TfRunInput, TfTimes } from './contract.js';
import type { PinSummary } from './contract-bridge.js';
import type { TfRunUpdate } from './contract-updates.js';
import { now } from '../core/outcome.js';
import type { tfNotify } from './notify.js';
import type { RunContext } from './run-context.js';
import type { RunStatus } from './run-status.js';

/** The number of deliveries shown in status. */
const MAX_ROWS = 10;
type Row = NonNullable<TfRunUpdate['notifications']>[number];

/** Sends notifications without blocking the run. */
export interface Notices {
  notify: RunContext['notify'];
  /** Resolves once all notification workflows have started. They outlive the run, but only if they have started. */
  begun: () => Promise<void>;
  /** Resolves once all deliveries have finished, or after a timeout. */
  told: () => Promise<void>;
}

/** How long a run waits to record its final deliveries in status. Deliveries continue after that. */
const MAX_TOLD_MS = 3_600_000;

/** Sends each event exactly once, in a child workflow that is independent of what happens to the run (T11.1). */
export function createNotices(
  input: TfRunInput,
  { status, pin }: { status: RunStatus; pin: () => PinSummary | undefined },
): Notices {
  const own = workflowInfo().workflowId;
  let pending = 0;
  let telling = 0;
  const show = (event: string, rows: readonly Omit<Row, 'event'>[]): void => {
    const others = (status.get('notifications') ?? []).filter(
      (row) => row.event !== event || !rows.some(({ name }) => name === row.name),
    );
    status.set('notifications', [...others, ...rows.map((row) => ({ ...row, event }))].slice(-MAX_ROWS));
  };

  async function tell(event: RunEvent, about: string | undefined, targets: string[]): Promise<void> {
    const label = about === undefined ? event : `${event}: ${about}`;
    const task: TfNotifyInput = {
      cluster: input.cluster,
      parent: own,
      run: input.object.uid,
      event,
      targets,
      ...(about !== undefined && { about }),
    };
    pending += 1;
    telling += 1;
    try {
      const child = await startChild<typeof tfNotify>(TF_WORKFLOWS.notify, {
        workflowId: childIds.notify(own, event, about),
        args: [task],
        parentClosePolicy: ParentClosePolicy.ABANDON,
        // Prevents duplicate notifications after a reset.
        workflowIdReusePolicy: WorkflowIdReusePolicy.REJECT_DUPLICATE,
        staticSummary: cutSummary(label),
      }).finally(() => {
        pending -= 1;
      });
      show(
        label,
        targets.map((name) => ({ name, status: 'sending' })),
      );
      const answers = await child.result();
      show(
        label,
        answers.map((answer) => ({ ...answer, completedAt: now() })),
      );
    } catch {
      // The event was sent before a reset, or the child was closed externally. Neither affects the run.
    } finally {
      telling -= 1;
    }
  }

  return {
    notify: (event, about) => {
      const targets = (pin()?.notifications ?? [])
        .filter(({ events }) => events.includes(event))
        .map(({ name }) => name);
      if (targets.length > 0) void tell(event, about, targets);
    },
    begun: () => condition(() => pending === 0),
    told: async () => {
      if (telling > 0)
        await condition(() => telling === 0, MAX_TOLD_MS, { summary: 'waiting for notifications' });
    },
  };
}

/** After this many reminders (one day at the default interval) they slow down, because workflow history is limited. */
const OFTEN = 144;
const LATER = 6;

/** Reports problems that need a user's attention, with repeated Events and one notification per reason. */
export function createTrouble(
  times: TfTimes,
  { status, notify }: Pick<RunContext, 'status' | 'notify'>,
): RunContext['trouble'] {
  const live = new Map<string, CancellationScope>();

  async function remind(reason: string, message: string): Promise<void> {
    notify('attention_required', reason);
    for (let n = 1; ; n += 1) {
      status.note({ key: `${reason}-${Date.now()}`, type: 'Warning', reason, message });
      const ms = n < OFTEN ? times.remind : times.remind * LATER;
      await condition(() => false, ms, { summary: `reminder for ${reason}` });
    }
  }

  return {
    begin: (reason, message) => {
      status.waits({ reason, message });
      if (live.has(reason)) return;
      const scope = new CancellationScope();
      live.set(reason, scope);
      scope.run(() => remind(reason, message)).catch(() => undefined);
    },
    end: (reason) => {
      const scope = live.get(reason);
      if (scope === undefined) return;
      live.delete(reason);
      scope.cancel();
      status.waits(undefined);
    },
  };
}
