import type { Screen } from './terminal.js';

const HIDE_CURSOR = '\u001b[?25l';
const SHOW_CURSOR = '\u001b[?25h';
const CLEAR_LINE = '\u001b[K';
const CLEAR_BELOW = '\u001b[J';
const CLEAR_SCREEN = '\u001b[2J\u001b[H';
const up = (lines: number): string => (lines === 0 ? '\r' : `\u001b[${lines}A\r`);

/** A block of lines at the bottom of the terminal that is redrawn in place. */
export interface LiveScreen {
  draw(lines: readonly string[]): void;
  /** Erases the block and restores the cursor. */
  close(): void;
}

/** Creates a live block. It must not be taller than the screen, because lines that scroll off cannot be erased. */
export function createLiveScreen(screen: Screen): LiveScreen {
  let height = 0;
  let last = '';
  let lastSize = sizeOf(screen);
  screen.write(HIDE_CURSOR);

  function write(text: string, lines: number): void {
    const size = sizeOf(screen);
    // After a resize, the terminal has rewrapped the lines, so the start of the block is unknown.
    const back = size === lastSize ? up(height) : CLEAR_SCREEN;
    if (text === last && size === lastSize) return;
    screen.write(`${back}${text}${CLEAR_BELOW}`);
    height = lines;
    last = text;
    lastSize = size;
  }

  return {
    draw(lines) {
      write(lines.map((line) => `${line}${CLEAR_LINE}\n`).join(''), lines.length);
    },
    close() {
      write('', 0);
      screen.write(SHOW_CURSOR);
    },
  };
}

const sizeOf = (screen: Screen): string => Object.values(screen.size()).join('x');
