import { createSealer, newSealKey, parseSealKeys } from '../../../api/core/seal.js';
import type { Sealer } from '../../../api/core/seal.js';

/** Creates a sealer with a newly generated key. */
export function createRandomKeySealer(createdAt = new Date()): Sealer {
  const { id, value } = newSealKey(createdAt);
  const keys = parseSealKeys({ [id]: value });
  return createSealer({ current: () => keys, reload: () => Promise.resolve(keys) });
}
