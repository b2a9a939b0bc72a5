/** Holds the first flow that reaches each boundary until a fault has been injected there. */

/** A flow that is waiting at a boundary. */
export interface Hold {
  boundary: string;
  workflowId: string;
  /** Lets the flow continue. No flow is held at this boundary again. */
  release(): void;
}

export interface Holds {
  /** The boundaries at which no fault has been injected yet. */
  open: ReadonlySet<string>;
  waiting(): Hold[];
  /**
   * Resolves when the flow may continue.
   *
   * @param signal aborts when the flow stops waiting
   * @returns whether the flow was held
   */
  pass(at: Omit<Hold, 'release'>, signal: AbortSignal): Promise<boolean>;
}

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
