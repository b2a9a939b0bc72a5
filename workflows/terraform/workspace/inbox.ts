import {
  CancellationScope,
  condition,
  defineQuery,
  defineSignal,
  defineUpdate,
  setHandler,
} from '@temporalio/workflow';
import { isObject } from '../../../api/core/json.js';
import { QUEUE_QUERY, REQUEST_UPDATE, TF_SIGNALS } from '../contract.js';
import type { ClosedRun, QueuedRun, QueueView, RequestNotice, RequestOutcome } from '../contract.js';
import { toQueueView } from './queue.js';
import type { RunQueueConstraints, RunQueue } from './queue.js';

/** A message to a workspace. Anyone can send one, so it only affects ordering and never grants anything. */
export type WorkspaceMessage =
  /** `ahead` lists older waiting runs that may not have requested a turn yet. */
  | { kind: 'enqueue'; run: QueuedRun; ahead?: QueuedRun[] }
  /** The run has stopped waiting, or has released its turn. */
  | { kind: 'gone'; run: string }
  | { kind: 'closed'; closed: ClosedRun }
  /** Refresh, because the store may have changed. */
  | { kind: 'look' };

/** What the handlers need from an initialized workspace. */
export interface WorkspaceInboxTarget {
  queue: () => RunQueue;
  hold: () => RunQueueConstraints;
  request: (id: string) => Promise<RequestOutcome>;
}

/** Buffers messages until the workspace's main loop processes them. */
export interface WorkspaceInbox {
  open: (target: WorkspaceInboxTarget) => void;
  put: (message: WorkspaceMessage) => void;
  take: () => WorkspaceMessage[];
  /** Returns the live array, which grows as messages arrive. */
  list: () => WorkspaceMessage[];
  /** Whether the workspace has work to do. */
  hasWork: () => boolean;
  /** Triggers another pass of the main loop. */
  requestPass: () => void;
}

const queueQuery = defineQuery<QueueView>(QUEUE_QUERY);
const requestUpdate = defineUpdate<RequestOutcome, [RequestNotice]>(REQUEST_UPDATE);

/**
 * Registers the handlers. Call it before the first await. Messages that arrive before the workspace is initialized are
 * buffered.
 */
export function openWorkspaceInbox(): WorkspaceInbox {
  let messages: WorkspaceMessage[] = [];
  let isPassRequested = false;
  let target: WorkspaceInboxTarget | undefined;
  const put = (message: WorkspaceMessage): void => void messages.push(message);
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.enqueue), (payload) => {
    if (!isObject(payload)) return;
    const { ahead, ...run } = payload;
    if (isQueued(run))
      put({ kind: 'enqueue', run, ahead: Array.isArray(ahead) ? ahead.filter(isQueued) : [] });
  });
  for (const name of [TF_SIGNALS.leave, TF_SIGNALS.released]) {
    setHandler(defineSignal<[unknown]>(name), (payload) => {
      if (isObject(payload) && typeof payload.run === 'string') put({ kind: 'gone', run: payload.run });
    });
  }
  setHandler(defineSignal<[unknown]>(TF_SIGNALS.runClosed), (payload) => {
    if (isClosed(payload)) put({ kind: 'closed', closed: payload });
  });
  setHandler(queueQuery, () =>
    target === undefined ? { planning: [], waiting: [] } : toQueueView(target.queue(), target.hold()),
  );
  setHandler(
    requestUpdate,
    ({ id }) =>
      CancellationScope.nonCancellable(async () => {
        await condition(() => target !== undefined);
        if (target === undefined) throw new Error('not open');
        return target.request(id);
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
      target = opened;
    },
    put,
    take: () => {
      const taken = messages;
      messages = [];
      isPassRequested = false;
      return taken;
    },
    list: () => messages,
    hasWork: () => messages.length > 0 || isPassRequested,
    requestPass: () => {
      isPassRequested = true;
    },
  };
}

const isQueued = (payload: unknown): payload is QueuedRun & object =>
  isObject(payload) &&
  ['run', 'name', 'workflowId', 'type', 'createdAt'].every((field) => typeof payload[field] === 'string') &&
  typeof payload.isReconcile === 'boolean';
const isClosed = (payload: unknown): payload is ClosedRun & object =>
  isObject(payload) &&
  ['run', 'name', 'workflowId', 'how'].every((field) => typeof payload[field] === 'string');
