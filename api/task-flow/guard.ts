import type { FlowObject, Kind } from './kind.js';

/** What every activity of an operator asks before it does anything, in the bridge as in the worker (F1.6). */
export interface Guard {
  /** Reads the object, and gives it only to the chain of runs that its annotation names. */
  admit: (
    kind: Kind,
    object: { namespace: string; name: string; uid: string },
  ) => Promise<{ kind: 'own'; object: FlowObject } | { kind: 'gone' } | { kind: 'foreign' }>;
  /** Rejects unless Temporal still waits for this attempt. A process that stood still learns here that it was replaced. */
  fence: () => Promise<void>;
  /** Says who runs the controller that the operator replaces, if anybody does. */
  rival: () => Promise<string | undefined>;
}
