/** Fault injection through URL query parameters, so that plans and tests can trigger failures on purpose. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer } from './answer.js';

/** The faults to inject into one request. */
export interface Trouble {
  /** `?fail=503` or `?fail=drop`: the request fails before it takes effect. */
  before: Answer | 'drop' | undefined;
  /** With `&when=after`: the request takes effect, but its response is lost. */
  after: Answer | 'drop' | undefined;
  /** `?delay=2s`: waits before processing the request. */
  delay(gone: AbortSignal): Promise<void>;
  /** `?hold=2s`: waits between the effect and the response. */
  hold(gone: AbortSignal): Promise<void>;
}

/**
 * Returns a function that reads the faults requested in a URL. It counts requests: `?fail=503` always fails, and
 * `?fail=503&times=2` fails the first two requests with that method and URL.
 */
export function createTroubles(): (method: string, url: URL) => Trouble {
  const seen = new Map<string, number>();

  function failureOf(method: string, { pathname, search, searchParams }: URL): Answer | 'drop' | undefined {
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
    const wait = (name: string, gone: AbortSignal): Promise<void> =>
      sleep(milliseconds(url.searchParams.get(name)), undefined, { signal: gone });
    return {
      before: isAfter ? undefined : failure,
      after: isAfter ? failure : undefined,
      delay: (gone) => wait('delay', gone),
      hold: (gone) => wait('hold', gone),
    };
  };
}

/** Parses `2s`, `150ms` or a number of milliseconds. Anything else is 0. */
export function milliseconds(text: string | null): number {
  const [, number, unit] = /^(\d+(?:\.\d+)?)(ms|s)?$/.exec(text ?? '') ?? [];
  return number === undefined ? 0 : Number(number) * (unit === 's' ? 1000 : 1);
}
