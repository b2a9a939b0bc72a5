/**
 * Types shared by the parts of the empty run. This file must not import anything that cannot run in Temporal's sandbox.
 */

/** Workflow types and task queues of the empty run. */
export const FLOOR = {
  parent: 'floorParent',
  child: 'floorChild',
  workQueue: 'drover-bench-floor',
  statusQueue: 'drover-bench-floor-status',
} as const;

/** The input of the parent workflow. */
export interface FloorInput {
  stages: number;
  actions: number;
  /** How long each activity waits for a simulated response, in milliseconds. */
  waitMs: number;
}

/** Stands in for an action. It does no work and only waits for a simulated response. */
export interface WorkActivities {
  act(waitMs: number): Promise<void>;
}

/** Stands in for the step that writes the terminal status. It writes nothing. */
export interface StatusActivities {
  finish(): Promise<void>;
}
