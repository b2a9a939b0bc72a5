/** Decides which API server errors are worth retrying, and describes them without quoting object contents. */
import { LRUCache } from 'lru-cache';
import { errorMessage } from '../../../api/core/errors.js';
import { isKindNotFound, KubeError } from '../../../kube/error.js';

export interface StepErrorClassification {
  isFinal: boolean;
  message: string;
}

/** @param key identifies the operation, so that repeated denials of it are recognized */
export type StepErrorClassifier = (error: unknown, key: string) => StepErrorClassification;

/**
 * New permissions take a moment to propagate. A denial is final only after it has lasted this long, over at least three
 * attempts.
 */
const DENIED_MS = 20_000;
const MIN_DENIALS = 3;

/** @param options.isFinal decides which of the caller's own errors are final */
export function createStepErrorClassifier(options: {
  now: () => number;
  isFinal: (error: unknown) => boolean;
}): StepErrorClassifier {
  const denials = new LRUCache<string, { since: number; count: number }>({ max: 10_000 });
  return (error, key) => {
    const message = errorMessage(error);
    if (!(error instanceof KubeError)) return { isFinal: options.isFinal(error), message };
    if ([400, 413, 422].includes(error.code)) {
      // The API server's own message would quote the rejected values.
      const { kind = 'an object', causes = [] } = error.details ?? {};
      const fields = causes.flatMap(({ field }) => field ?? []).join(', ');
      return {
        isFinal: true,
        message: `the API server rejected ${kind} with ${error.code} ${error.reason}${fields === '' ? '' : ` at ${fields}`}`,
      };
    }
    if (error.code !== 403) return { isFinal: isKindNotFound(error), message };
    const { since, count } = denials.get(key) ?? { since: options.now(), count: 1 };
    denials.set(key, { since, count: count + 1 });
    return { isFinal: count >= MIN_DENIALS && options.now() - since >= DENIED_MS, message };
  };
}
