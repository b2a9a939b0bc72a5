/**
 * What `up`, `down` and the binary search report while they work. The library
 * itself prints nothing; the caller turns these into lines or a spinner.
 */
export type ProgressEvent =
  /** A step has started. */
  | { kind: 'step'; subject: string; message: string }
  /** A long step, such as a build, download or wait, is still running. Emitted about once per second. */
  | { kind: 'busy'; subject: string; message: string; elapsedSeconds: number }
  /** A step has finished. */
  | { kind: 'done'; subject: string; message: string; elapsedSeconds: number }
  /** Information for the user that is not an error. */
  | { kind: 'notice'; subject: string; message: string };

/** Receives {@link ProgressEvent}s. Must not throw. */
export type LocalProgress = (event: ProgressEvent) => void;

/**
 * Waits for all promises even if one fails, so that no work continues unobserved after an error.
 *
 * @throws the first failure, in the order given
 */
export async function awaitAllOrThrow(work: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(work)) {
    if (result.status === 'rejected') throw result.reason;
  }
}

/** Runs `work` between a `step` and a `done` event, with a `busy` event every second. */
export async function withProgress<T>(
  progress: LocalProgress,
  subject: string,
  message: string,
  work: () => Promise<T>,
  doneMessage: (result: T) => string = () => 'done',
): Promise<T> {
  const started = Date.now();
  const elapsed = (): number => Math.round((Date.now() - started) / 100) / 10;
  progress({ kind: 'step', subject, message });
  const timer = setInterval(
    () => progress({ kind: 'busy', subject, message, elapsedSeconds: Math.round(elapsed()) }),
    1000,
  );
  try {
    const result = await work();
    progress({ kind: 'done', subject, message: doneMessage(result), elapsedSeconds: elapsed() });
    return result;
  } finally {
    clearInterval(timer);
  }
}
