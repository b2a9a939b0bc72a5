import { canonicalJson } from '../core/json.js';
import { sha256 } from '../core/sha256.js';

/** Tells results of tasks from those that were known before. */
export const taskDigest = (results: readonly object[]): string => sha256(canonicalJson(results));
