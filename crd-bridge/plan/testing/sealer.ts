import { createSealer, newSealKey, parseSealKeys } from '../../../api/core/seal.js';
import type { Sealer } from '../../../api/core/seal.js';

/** Creates a sealer with a new, unshared key. */
export function createTestSealer(): Sealer {
  const { id, value } = newSealKey(new Date());
  const keys = parseSealKeys({ [id]: value });
  return createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
}
