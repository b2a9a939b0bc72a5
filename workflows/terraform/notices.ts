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

/** Deliveries that status shows. */
const MAX_ROWS = 10;
type Row = NonNullable<TfRunUpdate['notifications']>[number];

/** Tells targets, and waits for none of them. */
export interface Notices {
  notify: RunContext['notify'];
  /** Resolves once everything that tells somebody has begun: it outlives its run, but not if it was never begun. */
  begun: () => Promise<void>;
  /** Resolves once nobody is being told any more, or after a time. */
  told: () => Promise<void>;
}

/** How long a run waits to show who was told of its end. A delivery goes on without it. */
const MAX_TOLD_MS = 3_600_000;

/** Tells targets by workflows of their own: each event once, whatever becomes of the run (T11.1). */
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
        // After a reset nobody is told twice.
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
      // Told before the run was reset, or ended from outside: nothing that changes a run.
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
        await condition(() => telling === 0, MAX_TOLD_MS, { summary: 'until everybody was told' });
    },
  };
}

/** Reminders, a day's at the usual interval, after which they come less often: a history has an end. */
const OFTEN = 144;
const LATER = 6;

/** Reminds of what a person has to look at, in Events and, once a reason, by a notification. */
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
      await condition(() => false, ms, { summary: `reminds of ${reason}` });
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
