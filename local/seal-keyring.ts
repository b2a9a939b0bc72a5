import { chmod } from 'node:fs/promises';
import { newSealKey } from '../api/core/seal.js';
import { writeJson } from './data/state.js';

/**
 * Creates the seal keyring if it does not exist, readable only by its owner. Existing keys are kept, because runs in
 * progress were sealed with them.
 */
export async function ensureSealKeyring(path: string): Promise<void> {
  try {
    await chmod(path, 0o600);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    const { id, value } = newSealKey(new Date());
    await writeJson(path, { [id]: value });
  }
}
