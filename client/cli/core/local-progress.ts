import type { LocalProgress } from '../../../local/index.js';
import { progressLine } from './render/progress-line.js';
import type { Terminal } from './terminal.js';

/** Reporting interval for a long step when there is no terminal. */
const BUSY_EVERY_SECONDS = 30;

/**
 * Prints the steps of `up` and `down` to standard error: when each starts, when it ends, and periodically in between.
 */
export function printProgress(terminal: Terminal): LocalProgress {
  return (event) => {
    if (event.kind === 'busy' && event.elapsedSeconds % BUSY_EVERY_SECONDS !== 0) return;
    terminal.note(progressLine(event, terminal.noteStyle));
  };
}
