/** Turns Ctrl-C and SIGTERM into an abort signal. A second Ctrl-C terminates the process immediately. */
export function onInterrupt(): { signal: AbortSignal; interrupted(): boolean; dispose(): void } {
  const controller = new AbortController();
  let wasInterrupted = false;
  const stop = (): void => {
    wasInterrupted = true;
    controller.abort();
  };
  process.once('SIGINT', stop);
  process.once('SIGTERM', stop);
  return {
    signal: controller.signal,
    interrupted: () => wasInterrupted,
    dispose() {
      process.off('SIGINT', stop);
      process.off('SIGTERM', stop);
      controller.abort();
    },
  };
}
