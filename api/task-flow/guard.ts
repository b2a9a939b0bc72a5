import type { FlowObject, Kind } from './kind.js';

/** Checks that every activity of an operator makes before it acts, in both the bridge and the worker (F1.6). */
export interface ActivityGuard {
  /** Reads the object, and returns it only to the workflow execution chain that its annotation names. */
  admit: (
    kind: Kind,
    object: { namespace: string; name: string; uid: string },
  ) => Promise<{ kind: 'own'; object: FlowObject } | { kind: 'gone' } | { kind: 'foreign' }>;
  /**
   * Rejects unless Temporal is still waiting for this attempt. This is how a stalled process finds out that it was
   * replaced.
   */
  fence: () => Promise<void>;
  /** Returns a message if the controller that this operator replaces is running; otherwise undefined. */
  checkReplacedController: () => Promise<string | undefined>;
}
