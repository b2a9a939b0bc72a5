import { isAlreadyExists, isConflict } from '../../kube/error.js';
import type { WriteResult } from '../../workflows/placement/contract-activities.js';

const TRIES = 5;

/** Reads and writes anew while somebody else writes, or makes the object, at the same time (P3.1). `again`: it must be read again. */
export async function retried(write: () => Promise<WriteResult | 'again'>): Promise<WriteResult> {
  for (let n = 0; n < TRIES; n += 1) {
    try {
      const result = await write();
      if (result !== 'again') return result;
    } catch (error) {
      if (!isConflict(error) && !isAlreadyExists(error)) throw error;
    }
  }
  return { kind: 'Conflict', message: `somebody else writes at the same time: ${TRIES} attempts were lost` };
}
