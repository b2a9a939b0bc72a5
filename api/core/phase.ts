export const EXECUTION_PHASES = ['Pending', 'Running', 'Succeeded', 'Failed', 'Cancelled'] as const;
export type ExecutionPhase = (typeof EXECUTION_PHASES)[number];

/** Phases of a stage, a workflow or an action inside an execution. */
export const ITEM_PHASES = ['Pending', 'Running', 'Succeeded', 'Failed', 'Skipped'] as const;
export type ItemPhase = (typeof ITEM_PHASES)[number];

export const PLAN_PHASES = ['Ready', 'Executed', 'Invalid'] as const;
/**
 * Whether an execution has ended. `Canceled`, the spelling in later releases of bcs-drplan-controller, counts as
 * `Cancelled` (S1.3).
 */
export function isTerminalExecution(phase: string | undefined): boolean {
  return phase === 'Succeeded' || phase === 'Failed' || phase === 'Cancelled' || phase === 'Canceled';
}

/** Whether a stage, workflow or action has ended. Only its view can be Cancelled. */
export function isTerminalItem(phase: string | undefined): boolean {
  return phase === 'Succeeded' || phase === 'Failed' || phase === 'Skipped' || phase === 'Cancelled';
}

/** The allowed phase transitions. Any other transition is a bug or a stale write. */
const ITEM_TRANSITIONS: Record<ItemPhase, readonly ItemPhase[]> = {
  Pending: ['Running', 'Skipped', 'Failed'],
  // Running → Pending never happens: a retry stays Running.
  Running: ['Succeeded', 'Failed', 'Skipped'],
  // A user can retry a failed item while its stage is paused (onFailure: Pause).
  Failed: ['Running'],
  Succeeded: [],
  Skipped: [],
};

/** Whether a phase transition is allowed. Staying in the same phase always is. */
export function canTransition(from: ItemPhase, to: ItemPhase): boolean {
  return from === to || ITEM_TRANSITIONS[from].includes(to);
}
