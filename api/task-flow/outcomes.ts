/** The results that a task can report other than success. */

/** The task is not done yet. */
export interface Pending {
  readonly kind: 'pending';
  readonly reason: string;
  readonly message: string;
  readonly notes?: unknown;
}

/** The flow ends and the object moves to another status. */
export interface GoTo<Status extends string = string> {
  readonly kind: 'goTo';
  readonly status: Status;
  readonly reason: string;
  readonly message: string;
  readonly notes?: unknown;
}

/**
 * Return this to be called again after a delay, or as soon as a watched object changes. From `select`, it keeps the
 * current status but reports the object as not Ready.
 *
 * @param message what the task is waiting for; shown in the status
 * @param options.reason marks the wait as one that users should know about, and reports it in a condition and an Event
 * @param options.notes recorded durably before the next attempt, which starts immediately if the notes have changed
 */
export const pending = (message: string, options: { reason?: string; notes?: unknown } = {}): Pending => ({
  kind: 'pending',
  reason: options.reason ?? 'Waiting',
  message,
  notes: options.notes,
});

/** Return this to end the flow in a status other than its target, with a reason. */
export const goTo = <const Status extends string>(
  status: Status,
  why: { reason: string; message: string; notes?: unknown },
): GoTo<Status> => ({ ...why, kind: 'goTo', status });

/** The error that {@link failed}, {@link transient} and {@link unreachable} create. */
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

/** Throw this for a definite failure. The failure is counted, and the flow's `onFailure` decides what happens next. */
export const failed = (reason: string, message: string): TaskError =>
  new TaskError('failed', reason, message);

/** Throw this for a temporary error. The task is retried with the same key until its deadline. */
export const transient = (message: string): TaskError => new TaskError('transient', 'Retrying', message);

/** Throw this when a peer does not respond. The task is retried with the same key, and its deadline clock stops. */
export const unreachable = (message: string): TaskError =>
  new TaskError('stalled', 'PeerUnreachable', message);
