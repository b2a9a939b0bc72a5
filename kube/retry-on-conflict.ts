import { isAlreadyExists, isConflict } from './error.js';

/** Number of read-modify-write tries before a conflict is an error. */
export const WRITE_TRIES = 5;

/**
 * Repeats a read and its conditional write until no other writer comes between them, and throws the last conflict.
 *
 * @param options.creates the write creates the object if it is missing, so losing that race is a conflict too
 */
export async function retryOnConflict<T>(
  readAndWrite: () => Promise<T>,
  { tries = WRITE_TRIES, creates = false }: { tries?: number; creates?: boolean } = {},
): Promise<T> {
  for (let tried = 1; ; tried += 1) {
    try {
      return await readAndWrite();
    } catch (error) {
      if (tried >= tries || !(isConflict(error) || (creates && isAlreadyExists(error)))) throw error;
    }
  }
}
