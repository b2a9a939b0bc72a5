/** Makes a script fail if any command of a pipe fails, as in `pg_dump | psql` (S11.7). */
import { findOptionalShell } from './script-interpreter.js';

/** Takes the shell, the script's path and the command before it. Only the image shows whether its shell has the option. */
const ADD_PIPEFAIL = [
  'shell=$1; script=$2; shift 2',
  'for one in "$shell" "${shell##*/}"; do "$one" -o pipefail -c : 2> /dev/null && exec "$@" -o pipefail "$script"; done',
  'exec "$@" "$script"',
].join('\n');

/** @param command runs the script, whose path is its last word */
export function withPipefail(script: Parameters<typeof findOptionalShell>[0], command: string[]): string[] {
  if (script.command !== undefined || command[0] !== 'sh') return command;
  const shell = findOptionalShell(script) ?? 'sh';
  return ['sh', '-c', ADD_PIPEFAIL, 'sh', shell, ...command.slice(-1), ...command.slice(0, -1)];
}
