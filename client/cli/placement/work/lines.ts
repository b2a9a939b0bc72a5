/** Output of `placement watch`. Prints each step and wait once, plus the last observed state if a wait goes on. */

/** Waits up to this long are normal, so the last observed state would only be noise. */
const QUIET_MS = 5000;
const SEEN = '; last seen: ';

/** Receives a placement's status messages as they arrive. */
export interface PlacementProgressPrinter {
  /** @param warn if set, the whole message is printed immediately in this style */
  show(message: string, warn?: (text: string) => string): void;
  stop(): void;
}

/** Starts a timer that runs until `stop` is called. */
export function startPlacementProgressPrinter(
  print: (text: string) => void,
  now: () => number,
): PlacementProgressPrinter {
  const shown = new Set<string>();
  let current = { what: '', seen: '', since: 0 };
  const once = (key: string, text: string): void => {
    if (!shown.has(key)) print(text);
    shown.add(key);
  };
  const timer = setInterval(() => {
    const { what, seen, since } = current;
    if (seen !== '' && now() - since >= QUIET_MS) once(`${what}${SEEN}${seen}`, `  last seen: ${seen}`);
  }, 1000);
  return {
    show(message, warn) {
      const [what = '', ...seen] = message.split(SEEN);
      const since = what === current.what ? current.since : now();
      current = { what, seen: warn === undefined ? seen.join(SEEN) : '', since };
      once(what, warn?.(message) ?? what);
    },
    stop: () => clearInterval(timer),
  };
}
