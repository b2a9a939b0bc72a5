import { parseDuration } from '../../core/duration.js';
import type { ReadinessSpec } from '../schema/readiness.js';

export const MIN_READINESS_INTERVAL_MS = 5 * 60_000;
const DEFAULT_INTERVAL_MS = 30 * 60_000;

/** An Invalid plan is still evaluated, so the minimum applies here as well as in validation. */
export const readinessIntervalMs = ({ interval }: ReadinessSpec): number =>
  Math.max(MIN_READINESS_INTERVAL_MS, parseDuration(interval ?? '') ?? DEFAULT_INTERVAL_MS);
