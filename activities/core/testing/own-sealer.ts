import { createSealer, newSealKey, parseSealKeys } from '../../../api/core/seal.js';
import type { Sealer } from '../../../api/core/seal.js';

/** Creates a sealer with a newly generated key. */
export function ownSealer(made = new Date()): Sealer {
  const { id, value } = newSealKey(made);
  const keys = parseSealKeys({ [id]: value });
  return createSealer({ current: () => keys, again: () => Promise.resolve(keys) });
}
