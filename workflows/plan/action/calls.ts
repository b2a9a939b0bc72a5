/** Sends the activities of one action, which share its limits (S3.69). */
import { CancellationScope, condition, sleep } from '@temporalio/workflow';
import { describeUnreachable, fallbackWaitMs } from '../../../api/plan/outage.js';
import type { Unreachable } from '../../../api/plan/types.js';
import { isPatched } from '../../core/patches.js';
import type { ActionOutcome, ActionTask, Spent } from '../contract/tasks.js';
import type { ActionControls } from './series.js';
import { withFallback } from './site.js';
import { awaitManagement } from './site-watch.js';

const MIN_WAIT_MS = 500;
/** A timer that is handled this late shows an outage of Temporal or the regular workers. */
const LATE_MS = 2_000;
/** After such an outage, the site's workers get this long to connect again. */
const RECONNECT_MS = 15_000;

/** An emergency step has reached its limit, and no worker is left at its site to end it. */
export class SiteGone extends Error {
  override readonly name = 'SiteGone';
  readonly unreachable: Unreachable;
  constructor(unreachable: Unreachable) {
    super(describeUnreachable(unreachable));
    this.unreachable = unreachable;
  }
}

export const siteGoneOutcome = (
  { message, unreachable }: SiteGone,
  round: number,
  effect: 'None' | 'Unknown',
): Extract<ActionOutcome, { phase: 'Failed' }> => ({
  phase: 'Failed',
  reason: 'Unreachable',
  message,
  unreachable,
  effect,
  round,
  retryCount: 0,
});

export type SendTask = <T>(task: ActionTask, call: (task: ActionTask) => Promise<T>) => Promise<T>;

export interface ActionCalls {
  /** @throws SiteGone, and whatever `call` throws */
  send: SendTask;
  /** Records what the activities so far have used of the action's limits. */
  record: (spent: Spent | undefined) => void;
}

export function createActionCalls(controls: ActionControls): ActionCalls {
  let spent: Spent | undefined;
  return {
    record: (latest) => (spent = latest ?? spent),
    // Only a watched site adds a promise, because that could reorder the commands in recorded histories.
    send: (task, call) =>
      withFallback(withEarlyFallback({ ...task, spent }), (sent) =>
        sent.site !== undefined && isPatched('watches-sites')
          ? callAtSite(sent, sent.site.name, controls, () => call(sent))
          : call(sent),
      ),
  };
}

function withEarlyFallback(task: ActionTask): ActionTask {
  const { site, limitMs } = task;
  if (site?.fallbackMs === undefined || limitMs === undefined) return task;
  const fallbackMs = fallbackWaitMs(site.fallbackMs, limitMs);
  return { ...task, site: { ...site, fallbackMs } };
}

/** A live worker enforces the limits itself, so the workflow steps in only while the site does not answer. */
async function callAtSite<T>(
  { run, limitMs, spent }: ActionTask,
  site: string,
  { sites, showUnreachable }: ActionControls,
  call: () => Promise<T>,
): Promise<T> {
  const watch = sites.open(site, { isEmergency: limitMs !== undefined });
  const activity = new CancellationScope();
  // A cancel waits for the activity, so it must not end the supervision.
  const supervision = new CancellationScope({
    cancellable: true,
    parent: new CancellationScope({ cancellable: false }),
  });
  let shown: Unreachable | undefined;
  const showOutages = async (): Promise<never> => {
    for (;;) {
      await condition(() => watch.outage() !== shown);
      shown = watch.outage();
      showUnreachable(shown);
    }
  };
  const enforceLimit = async (leftMs: number): Promise<never> => {
    await sleepPastOutages(Math.max(MIN_WAIT_MS, leftMs));
    let outage: Unreachable | undefined;
    while (outage === undefined) {
      await condition(() => watch.outage() !== undefined);
      if (await awaitManagement(run)) await awaitReconnect();
      outage = watch.outage();
    }
    // Otherwise a worker that returns would still run the activity.
    activity.cancel();
    throw new SiteGone(outage);
  };
  try {
    return await Promise.race([
      activity.run(call),
      supervision.run(showOutages),
      ...(limitMs === undefined ? [] : [supervision.run(() => enforceLimit(limitMs - (spent?.ms ?? 0)))]),
    ]);
  } finally {
    supervision.cancel();
    watch.release();
    if (shown !== undefined) showUnreachable(undefined);
  }
}

async function sleepPastOutages(ms: number): Promise<void> {
  const due = Date.now() + ms;
  await sleep(ms, { summary: 'emergency time limit' });
  if (Date.now() - due > LATE_MS) await awaitReconnect();
}

const awaitReconnect = (): Promise<void> =>
  sleep(RECONNECT_MS, { summary: "waiting for the site's workers to reconnect" });
