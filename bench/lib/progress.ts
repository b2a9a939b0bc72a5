/** Reports progress to the user. */
export interface BenchProgress {
  /** Prints a permanent line. */
  print(text: string): void;
  /** Starts a long step, which is shown repeatedly until `end` is called. `done` returns its progress. */
  begin(text: string, done?: () => string): { end(): void };
}

/** Without a terminal, a long step is reported only this often, in milliseconds. */
const NON_TTY_INTERVAL_MS = 10_000;
const REDRAW_MS = 500;

/** Writes progress to a stream: one redrawn line on a terminal, and otherwise a periodic line. */
export function createProgress(stream: NodeJS.WriteStream): BenchProgress {
  const drawn = { width: 0 };
  const clear = (): void => {
    if (drawn.width > 0) stream.write(`\r${' '.repeat(drawn.width)}\r`);
    drawn.width = 0;
  };
  return {
    print(text) {
      clear();
      stream.write(`${text}\n`);
    },
    begin(text, done) {
      const begun = Date.now();
      const line = (): string =>
        `  ${text}${done === undefined ? '' : ` ${done()}`} (${Math.round((Date.now() - begun) / 1000)} s)`;
      const timer = setInterval(
        () => {
          if (!stream.isTTY) {
            stream.write(`${line()}\n`);
            return;
          }
          clear();
          const cut = line().slice(0, (stream.columns || 80) - 1);
          stream.write(cut);
          drawn.width = cut.length;
        },
        stream.isTTY ? REDRAW_MS : NON_TTY_INTERVAL_MS,
      );
      return {
        end() {
          clearInterval(timer);
          clear();
        },
      };
    },
  };
}

/** Runs `work` and shows it as a progress step. */
export async function withProgressStep<T>(
  progress: BenchProgress,
  text: string,
  work: () => Promise<T>,
  done?: () => string,
): Promise<T> {
  const step = progress.begin(text, done);
  try {
    return await work();
  } finally {
    step.end();
  }
}

/** @returns the seconds that the step took */
export async function timeProgressStep(
  progress: BenchProgress,
  text: string,
  work: () => Promise<unknown>,
): Promise<number> {
  const began = performance.now();
  await withProgressStep(progress, text, work);
  return (performance.now() - began) / 1000;
}
