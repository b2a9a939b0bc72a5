/** The options of every command that can watch an object (O12.4). */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { parseDuration } from '../../../api/core/duration.js';

/** Node.js timers overflow after 24 days. */
const MAX_TIMEOUT_MS = 500 * 3_600_000;

function parseTimeout(text: string): number {
  const ms = parseDuration(/^\d+$/.test(text) ? `${text}s` : text);
  if (ms !== undefined && ms > 0 && ms <= MAX_TIMEOUT_MS) return ms;
  throw new InvalidArgumentError('expected a duration such as 90s, 5m or 1h30m, above 0s and at most 500h.');
}

export const timeoutOption = (): Option =>
  new Option(
    '--timeout <duration>',
    'stop watching after this long, such as 5m, and exit with 124; the work itself continues',
  ).argParser(parseTimeout);

/** Adds `--watch`, and `--timeout`, which implies it. */
export const addWatchOptions = (command: Command, flags = '-w, --watch'): Command =>
  command.option(flags, 'watch the progress').addOption(timeoutOption().implies({ watch: true }));
