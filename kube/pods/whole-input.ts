/**
 * Starts a command only once all of its input is in the container (S11.1). containerd ends the input, without an error,
 * when the command closes an output or the connection is lost.
 *
 * The input travels as one escaped line with an end mark. The stream therefore needs no end, which a WebSocket could not
 * send.
 */
import { printable, truncateWithEllipsis } from '../../api/core/text.js';
import type { KubeClient } from '../client.js';
import { KubeError, isForbiddenByRbac } from '../error.js';
import type { CommandEnd, ExecOptions, PodCommand } from './pod-exec.js';
import { commandNotStarted, execInPod } from './pod-exec.js';

const REFUSED = 126;
const KILLED = 137;
const REFUSAL = /\ndrover: not started: (.*)\n$/;

/** The shell or `env` exits with such a code if the program could not start, or if the shell was killed. */
export const isShellExitCode = (code: number): boolean => code >= REFUSED;

/** In escaped input, a digit follows every backslash. `printf %b` stops at this one, which saves a copy of the input. */
const END_MARK = '\\c';

const SIGNALS = 'HUP INT QUIT TERM USR1 USR2';

/** Given only a name, BusyBox prefers its own applet to the file. */
const FIND_PROGRAM = [
  'IFS=:; drover_file=',
  'case $1 in */*) drover_file=$1 ;; *) for drover_dir in $PATH; do',
  '  [ -f "${drover_dir:-.}/$1" ] && [ -x "${drover_dir:-.}/$1" ] && drover_file=${drover_dir:-.}/$1 && break',
  'done ;; esac',
  `[ -n "$drover_file" ] || refuse 'executable file not found in $PATH'`,
  '[ -f "$drover_file" ] && [ -x "$drover_file" ] || refuse "$1 is missing or not executable"',
  'case $drover_file in *=*) refuse "env would take $drover_file for a variable; set exec.directStdin" ;; esac',
  'shift; set -- "$drover_file" "$@"',
];

/** The shell changes some variables, and dash and BusyBox drop those with names such as db.host. */
const RESTORE_VARIABLES = [
  'IFS="\n"',
  String.raw`for drover_entry in $(tr '\0\n' '\n\1' < /proc/$$/environ); do`,
  '  case ${drover_entry%%=*} in SHELLOPTS | BASHOPTS | IFS | [0-9]* | *[!A-Za-z0-9_]*)',
  String.raw`    drover_entry=$(printf %s. "$drover_entry" | tr '\1' '\n')`,
  '    set -- "${drover_entry%.}" "$@" ;;',
  '  esac',
  'done',
];

/** Takes the program and its arguments. */
const READ_THEN_START = [
  // bash takes options from SHELLOPTS, which could trace or export the input.
  'set +aemuvx -f',
  String.raw`refuse() { printf '\ndrover: not started: %s\n' "$1" >&2; exit ${REFUSED}; }`,
  'for drover_tool in head env tr; do',
  '  command -v $drover_tool > /dev/null || refuse "stdin needs $drover_tool; set exec.directStdin"',
  'done',
  'drover_input=$(head -n 1)',
  `case $drover_input in *'${END_MARK}') ;; *) refuse 'the input is incomplete' ;; esac`,
  `[ "$(command -v printf)" = printf ] || refuse 'stdin needs a built-in printf; set exec.directStdin'`,
  ...FIND_PROGRAM,
  ...RESTORE_VARIABLES,
  'set -- env -- "$@"',
  // The runtime gives a command its own process group. Without setsid, the traps outlast a signal to that group.
  'command -v setsid > /dev/null && set -- setsid "$@"',
  `trap : ${SIGNALS}`,
  // A writer that is killed, as when memory runs out, ends the input early without the command noticing.
  "drover_whole=; trap 'drover_whole=true' ALRM",
  `(trap '' PIPE ${SIGNALS}; printf %b "$drover_input"; kill -s ALRM $$) 2> /dev/null | (exec "$@")`,
  'drover_code=$?',
  '[ -n "$drover_whole" ] && exit $drover_code',
  `echo 'drover: the input was cut off, perhaps for lack of memory' >&2; exit ${KILLED}`,
].join('\n');

/** Only printable ASCII passes every shell unchanged in every locale. `printf %b` reverses this. */
function toInputLine(stdin: string): Buffer {
  const escaped = Buffer.from(stdin)
    .toString('latin1')
    .replaceAll(/[^ -[\]-~]/g, (byte) => `\\0${byte.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return Buffer.from(`${escaped}${END_MARK}\n`);
}

/** Never throws. */
export async function execWithWholeInput(
  kube: KubeClient,
  { command, ...place }: Omit<PodCommand, 'input'>,
  stdin: string,
  options: ExecOptions,
): Promise<CommandEnd> {
  const input = { data: toInputLine(stdin), ends: false };
  const shell = ['sh', '-c', READ_THEN_START, 'sh', ...command];
  const end = await execInPod(kube, { ...place, command: shell, input }, options);
  if (end.kind === 'notStarted') return { ...end, error: explainRefusedShell(end.error) };
  if (end.kind === 'lost' || end.exitCode !== REFUSED || end.stdout.text !== '') return end;
  const [, why] = REFUSAL.exec(end.stderr.text) ?? [];
  return why === undefined
    ? end
    : { kind: 'notStarted', error: commandNotStarted(truncateWithEllipsis(printable(why), 300)) };
}

/** The image has no shell, or an admission policy does not allow one. */
function explainRefusedShell(error: unknown): unknown {
  if (!(error instanceof KubeError) || ![400, 403, 422].includes(error.code) || isForbiddenByRbac(error))
    return error;
  return commandNotStarted(
    `stdin needs sh in the container (${error.message}); if only the shell is affected, set exec.directStdin for new runs`,
    { reason: error.reason },
  );
}
