/** Boundaries at which the first flow that comes is held, until a strike has met it there. */

/** A flow that waits. */
export interface Hold {
  boundary: string;
  workflowId: string;
  /** Lets it go on; nobody is held at this boundary again. */
  release(): void;
}

export interface Holds {
  /** Those that no strike has met yet. */
  open: ReadonlySet<string>;
  waiting(): Hold[];
  /**
   * Resolves when a flow may go on.
   *
   * @param signal aborts when the flow no longer waits
   * @returns whether it was held
   */
  pass(at: Omit<Hold, 'release'>, signal: AbortSignal): Promise<boolean>;
}

/** Holds at each of these boundaries. */
export function createHolds(boundaries: readonly string[]): Holds {
  const open = new Set(boundaries);
  const waiting = new Map<string, Hold>();
  return {
    open,
    waiting: () => [...waiting.values()],
    async pass({ boundary, workflowId }, signal) {
      if (!open.has(boundary) || waiting.has(boundary)) return false;
      await new Promise<unknown>((resolve) => {
        signal.addEventListener('abort', resolve);
        waiting.set(boundary, { boundary, workflowId, release: () => resolve(open.delete(boundary)) });
      });
      waiting.delete(boundary);
      return true;
    },
  };
}
