import { isAlreadyExists, isConflict } from '../../kube/error.js';
import type { WriteResult } from '../../workflows/placement/contract/activities.js';

const MAX_ATTEMPTS = 5;

/**
 * Repeats a read-modify-write after an update conflict or a concurrent create (P3.1). `write` returns `again` to
 * request another attempt.
 */
export async function retryHubWrite(write: () => Promise<WriteResult | 'again'>): Promise<WriteResult> {
  for (let n = 0; n < MAX_ATTEMPTS; n += 1) {
    try {
      const result = await write();
      if (result !== 'again') return result;
    } catch (error) {
      if (!isConflict(error) && !isAlreadyExists(error)) throw error;
    }
  }
  return { kind: 'Conflict', message: `update conflict after ${MAX_ATTEMPTS} attempts` };
}
