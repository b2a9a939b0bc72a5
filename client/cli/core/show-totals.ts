/** The progress of many moves: their problems, and one line of totals. */
import { sleepUnlessAborted } from '../../../runtime/poll.js';
import type { CommandContext } from './context.js';
import { createLiveScreen } from './live-screen.js';
import type { Style } from './render/style.js';
import { clipLine } from './render/text.js';

const DRAW_EVERY_MS = 500;
const BAR_WIDTH = 20;
const MAX_LIVE_PROBLEMS = 5;

export interface TotalsFrame {
  totals: string;
  problems: string[];
}

/** Draws frames until `render` returns none. Without a terminal, it prints each line that is new. */
export async function showTotals(
  { terminal: { screen, note, outStyle } }: CommandContext,
  render: () => TotalsFrame | undefined,
  signal: AbortSignal,
): Promise<void> {
  const live = screen && createLiveScreen(screen);
  let shown: string[] = [];
  for (let frame = render(); frame !== undefined && !signal.aborted; frame = render()) {
    const lines = [...frame.problems, frame.totals];
    if (screen)
      live?.draw(
        [...limitProblems(frame.problems), frame.totals].map((line) =>
          clipLine(line, screen.size().columns - 1, outStyle.unicode),
        ),
      );
    else for (const line of lines) if (!shown.includes(line)) note(line);
    shown = lines;
    await sleepUnlessAborted(DRAW_EVERY_MS, signal);
  }
  live?.close();
}

const limitProblems = (problems: string[]): string[] =>
  problems.length <= MAX_LIVE_PROBLEMS
    ? problems
    : [...problems.slice(0, MAX_LIVE_PROBLEMS), `  and ${problems.length - MAX_LIVE_PROBLEMS} more`];

export function renderProgressBar(done: number, total: number, style: Style): string {
  const [full, empty] = style.unicode ? ['█', '░'] : ['#', '.'];
  const filled = Math.floor((BAR_WIDTH * done) / total);
  return style.good(full.repeat(filled)) + style.dim(empty.repeat(BAR_WIDTH - filled));
}
