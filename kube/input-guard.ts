/**
 * Protects the input of a command (S11.1). containerd ends the input when the command closes stdout or stderr, as
 * `dd of=FILE` does, and reports no error. A parent shell keeps both open until the command exits.
 */
import type { KubeClient } from './client.js';
import { KubeError } from './error.js';
import type { CommandEnd, PodCommand } from './pod-exec.js';
import { execInPod } from './pod-exec.js';

type Refusal = Extract<CommandEnd, { kind: 'notStarted' }>;
type InputGuard = { kind: 'noInput' | 'guarded' | 'unguarded'; command: readonly string[] } | Refusal;

/** Prints a shell and the path of the program `$1`, or exits with 1 if no shell would start it as the runtime does. */
export const FIND_SHELL = [
  // Given only a name, BusyBox prefers its own applet to the file.
  'set -f; IFS=:; file=',
  'case $1 in */*) file=$1 ;; *) for dir in $PATH; do',
  '  if [ -f "$dir/$1" ] && [ -x "$dir/$1" ]; then file=$dir/$1; break; fi',
  'done ;; esac',
  '[ -f "$file" ] && [ -x "$file" ] || exit 1',
  // A shell runs a file that the kernel rejects as a script, and an empty one succeeds.
  'read -r start < "$file" || :',
  'case $start in "#!"*/* | ?ELF*) ;; *) exit 1 ;; esac',
  // dash and BusyBox drop variables with names such as db.host, and bash rewrites SHELLOPTS.
  String.raw`variables=$(tr '\0\n' '\n ' < /proc/$$/environ) || exit 1`,
  'shell=sh; options=; IFS="\n"',
  'for variable in $variables; do case ${variable%%=*} in',
  '  SHELLOPTS) options=set ;;',
  '  [0-9]* | *[!A-Za-z0-9_]*) [ "${1##*/}" = sh ] || shell=bash ;;',
  'esac; done',
  '[ -z "$options" ] || [ "$shell${BASH_VERSION-}" = sh ] || exit 1',
  'command -v $shell > /dev/null || exit 1',
  'printf "%s %s" $shell "$file"',
].join('\n');

/**
 * The trap outlasts a signal to the process group. containerd reports no exit while much input is unread, so a failure
 * discards the rest. After a success, a background process may still be reading it.
 */
const RUN_AS_CHILD = 'trap : HUP INT TERM; "$@" && exit; set -- $?; cat > /dev/null 2>&1; exit $1';
const PARENTS = new Map([
  ['sh', ['sh', '-c', RUN_AS_CHILD, 'sh']],
  // These options keep bash from running start-up files and exported functions.
  ['bash', ['bash', '--norc', '-p', '-c', RUN_AS_CHILD, 'bash']],
]);

/** The runtime has no such program, or an admission policy does not allow it. */
const LASTING_REFUSALS = new Set([400, 403, 422]);
const NO_SHELL_EXIT_CODES = new Set([1, 126, 127, 255]);

/** Returns the command to start instead. It changes nothing in the container, and never throws. */
export async function guardInput(
  kube: KubeClient,
  request: PodCommand,
  signal: AbortSignal,
): Promise<InputGuard> {
  const { command, stdin } = request;
  if (!stdin) return { kind: 'noInput', command };
  const search = ['sh', '-c', FIND_SHELL, 'sh', ...command.slice(0, 1)];
  const found = await execInPod(kube, { ...request, command: search, stdin: undefined }, signal);
  const answer = found.kind === 'exited' && found.exitCode === 0 ? found.stdout.text : '';
  const [, shell = '', file = ''] = /^(\w+) (.+)$/s.exec(answer) ?? [];
  const parent = PARENTS.get(shell);
  if (parent !== undefined) return { kind: 'guarded', command: [...parent, file, ...command.slice(1)] };
  return rulesOutShell(found) ? { kind: 'unguarded', command } : toRefusal(found);
}

function rulesOutShell(search: CommandEnd): boolean {
  switch (search.kind) {
    case 'exited':
      return NO_SHELL_EXIT_CODES.has(search.exitCode);
    case 'notStarted':
      return search.error instanceof KubeError && LASTING_REFUSALS.has(search.error.code);
    case 'lost':
      return /executable.*(not found|no such file)/i.test(search.cause);
  }
}

function toRefusal(search: CommandEnd): Refusal {
  if (search.kind === 'notStarted') return search;
  const cause = search.kind === 'lost' ? search.cause : `sh exited with ${search.exitCode}`;
  return {
    kind: 'notStarted',
    error: new Error(`the search for a shell to pass stdin has no result (${cause})`),
  };
}
