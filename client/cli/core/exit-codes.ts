/** The CLI's exit codes, as listed by `--help`. */
export const EXIT = {
  /** Success. With --watch: the run Succeeded. */
  ok: 0,
  /** With --watch: the run Failed. */
  runFailed: 1,
  /** Validation found errors, or the operation is not safe. */
  invalid: 1,
  /** With --watch: the run was Cancelled. */
  runCancelled: 2,
  /** The command failed. */
  error: 3,
  /** The user declined, or the terminal is not interactive. */
  notConfirmed: 4,
  /** The run is waiting for user action. */
  waits: 5,
  /** Invalid command line. */
  usage: 64,
  /** --timeout ended the watch, as with timeout(1). The run continues. */
  timedOut: 124,
  /** Ctrl-C stopped the command. The run continues. */
  interrupted: 130,
} as const;

export const EXIT_CODE_HELP = `Exit codes:
  0    success; with --watch: the run Succeeded
  1    with --watch: the run Failed, or a revert left something that you did not skip;
       validate, preflight, import: errors were found;
       upgrade --check: not safe now; ready: the plan is not ready
  2    with --watch: the run was Cancelled
  3    the command failed (not found, rejected or unreachable)
  4    not confirmed
  5    a watched Terraform run, placement or flow waits for a user, such as an approver
  64   invalid command line
  124  --timeout ended the watch; the run continues
  130  interrupted by Ctrl-C; a watched run continues`;

/** Maps a run's terminal phase to an exit code. */
export function exitCodeForPhase(phase: string | undefined): number {
  switch (phase) {
    case 'Succeeded':
      return EXIT.ok;
    case 'Cancelled':
    case 'Canceled':
      return EXIT.runCancelled;
    default:
      return EXIT.runFailed;
  }
}
