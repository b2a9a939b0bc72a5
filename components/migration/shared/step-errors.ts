/** Which errors of an API server are worth another attempt, in words that quote nothing of an object. */
import { LRUCache } from 'lru-cache';
import { errorMessage } from '../../../api/core/errors.js';
import { KubeError } from '../../../kube/error.js';

/** What an error means for the step that met it. */
export interface StepError {
  isFinal: boolean;
  message: string;
}

/** Judges an error. @param key names the work, so that repeated denials of it are recognised */
export type JudgeError = (error: unknown, key: string) => StepError;

/** Rights that were just given take a moment. A denial is final when it has lasted this long, over three attempts or more. */
const DENIED_MS = 20_000;
const MIN_DENIALS = 3;

/** Whether the server does not know the kind that was asked for. */
export const isKindMissing = (error: unknown): boolean =>
  error instanceof KubeError && error.reason === 'KindNotFound';

/** Makes a judge. @param options.isFinal says which errors of the caller's own are final */
export function createErrorJudge(options: {
  now: () => number;
  isFinal: (error: unknown) => boolean;
}): JudgeError {
  const denials = new LRUCache<string, { since: number; count: number }>({ max: 10_000 });
  return (error, key) => {
    const message = errorMessage(error);
    if (!(error instanceof KubeError)) return { isFinal: options.isFinal(error), message };
    if ([400, 413, 422].includes(error.code)) {
      // The server's own message repeats the values that it has refused.
      const { kind = 'an object', causes = [] } = error.details ?? {};
      const fields = causes.flatMap(({ field }) => field ?? []).join(', ');
      return {
        isFinal: true,
        message: `the API server refuses ${kind} with ${error.code} ${error.reason}${fields === '' ? '' : ` at ${fields}`}`,
      };
    }
    if (error.code !== 403) return { isFinal: isKindMissing(error), message };
    const { since, count } = denials.get(key) ?? { since: options.now(), count: 1 };
    denials.set(key, { since, count: count + 1 });
    return { isFinal: count >= MIN_DENIALS && options.now() - since >= DENIED_MS, message };
  };
}
