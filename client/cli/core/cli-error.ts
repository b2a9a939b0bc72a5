import { EXIT } from './exit-codes.js';

/** A user-facing error, printed without a stack trace. */
export class CliError extends Error {
  override readonly name = 'CliError';
  /** Suggested fixes, one per line. */
  readonly hints: readonly string[];
  readonly exitCode: number;

  constructor(
    message: string,
    options: { hints?: readonly string[]; exitCode?: number; cause?: unknown } = {},
  ) {
    super(message, { cause: options.cause });
    this.hints = options.hints ?? [];
    this.exitCode = options.exitCode ?? EXIT.error;
  }
}

/** Creates the error for an invalid command line. */
export function usageError(message: string, ...hints: string[]): CliError {
  return new CliError(message, { hints, exitCode: EXIT.usage });
}
