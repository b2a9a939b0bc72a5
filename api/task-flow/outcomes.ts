/** What a task can say beside "done". */

/** Not done yet. */
export interface Pending {
  readonly kind: 'pending';
  readonly reason: string;
  readonly message: string;
  readonly notes?: unknown;
}

/** Leave for another status. */
export interface GoTo<Status extends string = string> {
  readonly kind: 'goTo';
  readonly status: Status;
  readonly reason: string;
  readonly message: string;
  readonly notes?: unknown;
}

/**
 * Return it to be called again, at the next change of something watched or after a while. From `select`: stay, but not Ready.
 *
 * @param message what is waited for; the status shows it
 * @param options.reason marks the wait as one that a person should know of, in a condition and an Event
 * @param options.notes recorded durably before the next attempt, which follows at once if they are new
 */
export const pending = (message: string, options: { reason?: string; notes?: unknown } = {}): Pending => ({
  kind: 'pending',
  reason: options.reason ?? 'Waiting',
  message,
  notes: options.notes,
});

/** Return it to end the flow in another status than its target, saying why. */
export const goTo = <const Status extends string>(
  status: Status,
  why: { reason: string; message: string; notes?: unknown },
): GoTo<Status> => ({ ...why, kind: 'goTo', status });

/** What {@link failed}, {@link transient} and {@link unreachable} make. */
export class TaskError extends Error {
  override readonly name = 'TaskError';
  readonly kind: 'failed' | 'transient' | 'stalled' | 'pending';
  readonly reason: string;

  constructor(kind: TaskError['kind'], reason: string, message: string) {
    super(message);
    this.kind = kind;
    this.reason = reason;
  }
}

/** Throw it for a definite failure. It is counted, and the flow's `onFailure` decides. */
export const failed = (reason: string, message: string): TaskError =>
  new TaskError('failed', reason, message);

/** Throw it for what may be over soon. The task is tried again with the same key until its deadline. */
export const transient = (message: string): TaskError => new TaskError('transient', 'Retrying', message);

/** Throw it when a peer gives no answer. The task is tried again with the same key, and its deadline stands still. */
export const unreachable = (message: string): TaskError =>
  new TaskError('stalled', 'PeerUnreachable', message);
