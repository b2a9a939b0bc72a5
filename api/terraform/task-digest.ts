import { canonicalJson } from '../core/json.js';
import { sha256 } from '../core/sha256.js';

/** A digest of task results, used to detect changes. */
export const taskDigest = (results: readonly object[]): string => sha256(canonicalJson(results));
