/** For `catch`: turns "no such file" into undefined, and rethrows any other error. */
export function ignoreEnoent(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
  throw error;
}
