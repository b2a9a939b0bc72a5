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

/** What has come to a workspace. Anybody may send it: it changes an order, and grants nothing. */
export type Mail =
  /** `ahead`: older runs that wait, and may not have asked yet. */
  | { kind: 'enqueue'; run: QueuedRun; ahead?: QueuedRun[] }
  /** It waits no longer, or has given back what it had. */
  | { kind: 'gone'; run: string }
  | { kind: 'closed'; closed: ClosedRun }
  /** Something may have changed in the store. */
  | { kind: 'look' };

/** What the handlers need of a workspace that is open. */
export interface InboxOf {
  queue: () => Queue;
  hold: () => Hold;
  request: (id: string) => Promise<RequestOutcome>;
}

/** Takes what comes in until the workspace has time for it. */
export interface Inbox {
  open: (of: InboxOf) => void;
  put: (mail: Mail) => void;
  take: () => Mail[];
  /** The list itself, which grows by what comes. */
  list: () => Mail[];
  /** Whether the workspace has something to do. */
  hasMail: () => boolean;
  /** Has it look at itself once more. */
  wake: () => void;
}

const queueQuery = defineQuery<QueueView>(QUEUE_QUERY);
const requestUpdate = defineUpdate<RequestOutcome, [RequestNotice]>(REQUEST_UPDATE);

/** Listens. Call it before the first await: what comes before the workspace is open waits for it. */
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
          throw new Error('a request needs the id of its record');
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
