import {
  CancellationScope,
  condition,
  defineQuery,
  defineSignal,
  defineUpdate,
  setHandler,
} from '@temporalio/workflow';
import { isObject } from '../../api/core/json.js';
import { QUEUE_QUERY, REQUEST_UPDATE, TF_SIGNALS } from './contract.js';
import type { ClosedRun, QueuedRun, QueueView, RequestNotice, RequestOutcome } from './contract.js';
import { viewOf } from './queue.js';
import type { Hold, Queue } from './queue.js';

/** A message to a workspace. Anyone can send one, so it only affects ordering and never grants anything. */
export type Mail =
  /** `ahead` lists older waiting runs that may not have requested a turn yet. */
  | { kind: 'enqueue'; run: QueuedRun; ahead?: QueuedRun[] }
  /** The run has stopped waiting, or has released its turn. */
  | { kind: 'gone'; run: string }
  | { kind: 'closed'; closed: ClosedRun }
  /** Refresh, because the store may have changed. */
  | { kind: 'look' };

/** What the handlers need from an initialized workspace. */
export interface InboxOf {
  queue: () => Queue;
  hold: () => Hold;
  request: (id: string) => Promise<RequestOutcome>;
}

/** Buffers messages until the workspace's main loop processes them. */
export interface Inbox {
  open: (of: InboxOf) => void;
  put: (mail: Mail) => void;
  take: () => Mail[];
  /** Returns the live array, which grows as messages arrive. */
  list: () => Mail[];
  /** Whether the workspace has work to do. */
  hasMail: () => boolean;
  /** Triggers another pass of the main loop. */
  wake: () => void;
}

const queueQuery = defineQuery<QueueView>(QUEUE_QUERY);
const requestUpdate = defineUpdate<RequestOutcome, [RequestNotice]>(REQUEST_UPDATE);

/**
 * Registers the handlers. Call it before the first await. Messages that arrive before the workspace is initialized are
 * buffered.
 */
export function openInbox(): Inbox {
  let mails: Mail[] = [];
  let isAwake = false;
  let of: InboxOf | undefined;
  const put = (mail: Mail): void => void mails.push(mail);
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.enqueue), (said) => {
    if (!isObject(said)) return;
    const { ahead, ...run } = said;
    if (isQueued(run))
      put({ kind: 'enqueue', run, ahead: Array.isArray(ahead) ? ahead.filter(isQueued) : [] });
  });
  for (const name of [TF_SIGNALS.leave, TF_SIGNALS.released]) {
    setHandler(defineSignal<[unknown]>(name), (said) => {
      if (isObject(said) && typeof said.run === 'string') put({ kind: 'gone', run: said.run });
    });
  }
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.runClosed), (said) => {
    if (isClosed(said)) put({ kind: 'closed', closed: said });
  });
  setHandler(queueQuery, () =>
    of === undefined ? { planning: [], waiting: [] } : viewOf(of.queue(), of.hold()),
  );
  setHandler(
    requestUpdate,
    ({ id }) =>
      CancellationScope.nonCancellable(async () => {
        await condition(() => of !== undefined);
        if (of === undefined) throw new Error('not open');
        return of.request(id);
      }),
    {
      validator: (notice: unknown) => {
        if (!isObject(notice) || typeof notice.id !== 'string' || notice.id === '')
          throw new Error('a request must have the ID of its record');
      },
    },
  );
  return {
    open: (opened) => {
      of = opened;
    },
    put,
    take: () => {
      const taken = mails;
      mails = [];
      isAwake = false;
      return taken;
    },
    list: () => mails,
    hasMail: () => mails.length > 0 || isAwake,
    wake: () => {
      isAwake = true;
    },
  };
}

const isQueued = (said: unknown): said is QueuedRun & object =>
  isObject(said) &&
  ['run', 'name', 'workflowId', 'type', 'createdAt'].every((field) => typeof said[field] === 'string') &&
  typeof said.isReconcile === 'boolean';
const isClosed = (said: unknown): said is ClosedRun & object =>
  isObject(said) && ['run', 'name', 'workflowId', 'how'].every((field) => typeof said[field] === 'string');
