import { parseWebhookCallFailure } from './admission-error.js';
import { KubeError } from './error.js';

/** A bridge that is down fails a call at once. One that is busy fails it at the webhook's time limit. */
const LATE_MS = 4000;
const MAX_ATTEMPTS = 6;

/**
 * Repeats a write that the bridge was too busy to review, as it can be while it starts the moves of a whole site. The API server
 * has stored nothing then.
 */
export async function repeatIfReviewIsLate<T>(write: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    const began = performance.now();
    try {
      return await write();
    } catch (error) {
      const wasNotReviewed = error instanceof KubeError && parseWebhookCallFailure(error) !== undefined;
      if (!wasNotReviewed || performance.now() - began < LATE_MS || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}
