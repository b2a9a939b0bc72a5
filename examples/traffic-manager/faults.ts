/** Fault injection through URL query parameters, so that plans and tests can trigger failures on purpose. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { JsonResponse } from './response.js';

/** The faults to inject into one request. */
export interface RequestFaults {
  /** `?fail=503` or `?fail=drop`: the request fails before it takes effect. */
  before: JsonResponse | 'drop' | undefined;
  /** With `&when=after`: the request takes effect, but its response is lost. */
  after: JsonResponse | 'drop' | undefined;
  /** `?delay=2s`: waits before processing the request. */
  delay(disconnected: AbortSignal): Promise<void>;
  /** `?hold=2s`: waits between the effect and the response. */
  hold(disconnected: AbortSignal): Promise<void>;
}

/**
 * Returns a function that reads the faults requested in a URL. It counts requests: `?fail=503` always fails, and
 * `?fail=503&times=2` fails the first two requests with that method and URL.
 */
export function createFaultInjector(): (method: string, url: URL) => RequestFaults {
  const seen = new Map<string, number>();

  function failureOf(
    method: string,
    { pathname, search, searchParams }: URL,
  ): JsonResponse | 'drop' | undefined {
    const fail = searchParams.get('fail');
    if (fail === null) return undefined;
    const id = `${method} ${pathname}${search}`;
    const before = seen.get(id) ?? 0;
    seen.set(id, before + 1);
    const times = searchParams.get('times');
    if (times !== null && before >= Number(times)) return undefined;
    return fail === 'drop'
      ? 'drop'
      : { status: Number(fail) || 500, body: { error: 'failure requested in the URL' } };
  }

  return (method, url) => {
    const failure = failureOf(method, url);
    const isAfter = url.searchParams.get('when') === 'after';
    const wait = (name: string, disconnected: AbortSignal): Promise<void> =>
      sleep(parseMilliseconds(url.searchParams.get(name)), undefined, { signal: disconnected });
    return {
      before: isAfter ? undefined : failure,
      after: isAfter ? failure : undefined,
      delay: (disconnected) => wait('delay', disconnected),
      hold: (disconnected) => wait('hold', disconnected),
    };
  };
}

/** Parses `2s`, `150ms` or a number of milliseconds. Anything else is 0. */
export function parseMilliseconds(text: string | null): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?)(ms|s)?$/.exec(text ?? '') ?? [];
  return number === undefined ? 0 : Number(number) * (unit === 's' ? 1000 : 1);
}
