/**
 * Protects the input of a command (S11.1). containerd ends the input when the command closes stdout or stderr, as
 * `dd of=FILE` does, and reports no error. A parent shell keeps both open until the command exits.
 */
import type { KubeClient } from './client.js';
import { KubeError } from './error.js';
import type { CommandEnd, PodCommand } from './pod-exec.js';
import { execInPod } from './pod-exec.js';

/**
 * Fails if `$1` is no program, so that the runtime refuses it, which proves that nothing started.
 * It prefers bash, because dash drops variables with names such as `db.host`.
 */
export const FIND_SHELL = `
program=$(command -v -- "$1") || exit 1
case $program in */*) [ -f "$program" ] && [ -x "$program" ] || exit 1 ;; esac
if command -v bash > /dev/null; then echo bash; else echo sh; fi`;

/** `exec` skips the shell's built-in commands. Without `exit`, a shell may replace itself with the command. */
const RUN_AS_CHILD = '(exec "$@"); exit $?';
const PARENTS = new Map([
  // These options keep bash from running start-up files and exported functions.
  ['bash', ['bash', '--norc', '-p', '-c', RUN_AS_CHILD, 'bash']],
  ['sh', ['sh', '-c', RUN_AS_CHILD, 'sh']],
]);

/** The runtime has no such program, or an admission policy does not allow it. */
const LASTING_REFUSALS = new Set([400, 403, 422]);
const NO_PROGRAM_EXIT_CODES = new Set([1, 126, 127, 255]);

/** Never throws. */
export async function execWithGuardedInput(
  kube: KubeClient,
  request: PodCommand,
  signal: AbortSignal,
): Promise<CommandEnd> {
  const { command, stdin } = request;
  if (!stdin) return execInPod(kube, request, signal);
  const search = ['sh', '-c', FIND_SHELL, 'sh', ...command.slice(0, 1)];
  const found = await execInPod(kube, { ...request, command: search, stdin: undefined }, signal);
  const parent = found.kind === 'exited' ? PARENTS.get(found.stdout.text.trim()) : undefined;
  if (parent !== undefined) return execInPod(kube, { ...request, command: [...parent, ...command] }, signal);
  if (!rulesOutShell(found)) return toRefusal(found);
  const end = await execInPod(kube, request, signal);
  return end.kind === 'exited' ? { ...end, isInputUnguarded: true } : end;
}

function rulesOutShell(search: CommandEnd): boolean {
  switch (search.kind) {
    case 'exited':
      return NO_PROGRAM_EXIT_CODES.has(search.exitCode);
    case 'notStarted':
      return search.error instanceof KubeError && LASTING_REFUSALS.has(search.error.code);
    case 'lost':
      return /executable.*(not found|no such file)/i.test(search.cause);
  }
}

/** The search changes nothing, so the command may be tried again. */
function toRefusal(search: CommandEnd): CommandEnd {
  if (search.kind === 'notStarted') return search;
  const cause = search.kind === 'lost' ? search.cause : `sh exited with ${search.exitCode}`;
  return {
    kind: 'notStarted',
    error: new Error(`the search for a shell to pass stdin has no result (${cause})`),
  };
}
