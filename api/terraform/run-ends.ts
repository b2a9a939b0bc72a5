/** The terminal phases of a run (T4.1). */
const TERMINAL_PHASES = [
  'success',
  'planned_and_finished',
  'applied',
  'failed',
  'cancelled',
  'apply_unknown',
] as const;
export type TerminalRunPhase = (typeof TERMINAL_PHASES)[number];

/** The terminal phases that mean success. */
const SUCCESS_PHASES = ['success', 'planned_and_finished', 'applied'] as const satisfies TerminalRunPhase[];
export type SuccessfulRunPhase = (typeof SUCCESS_PHASES)[number];

export const isTerminalRunPhase = (phase: string | undefined): phase is TerminalRunPhase =>
  TERMINAL_PHASES.some((end) => end === phase);

export const isSuccessfulRunPhase = (phase: string | undefined): phase is SuccessfulRunPhase =>
  SUCCESS_PHASES.some((end) => end === phase);
