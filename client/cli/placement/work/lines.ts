/** The lines of `placement watch`: each step and wait once, and what was last seen while a wait lasts. */

/** For so long a wait is usual, and what was last seen is only noise. */
const USUAL_MS = 5000;
const SEEN = '; last seen: ';

/** Takes the messages of a placement as they come. */
export interface Lines {
  /** @param warn prints it whole and at once, in this style */
  show(message: string, warn?: (text: string) => string): void;
  stop(): void;
}

/** Starts a timer, until `stop`. */
export function startLines(print: (text: string) => void, now: () => number): Lines {
  const shown = new Set<string>();
  let current = { what: '', seen: '', since: 0 };
  const once = (key: string, text: string): void => {
    if (!shown.has(key)) print(text);
    shown.add(key);
  };
  const timer = setInterval(() => {
    const { what, seen, since } = current;
    if (seen !== '' && now() - since >= USUAL_MS) once(`${what}${SEEN}${seen}`, `  last seen: ${seen}`);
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
