/** Stops a restore or a takeover for a cause that the user can fix. */
export class RestoreError extends Error {
  override readonly name = 'RestoreError';
  readonly hints: readonly string[];

  constructor(message: string, { hints }: { hints: readonly string[] }) {
    super(message);
    this.hints = hints;
  }
}
