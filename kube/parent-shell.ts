/** The POSIX shell scripts with which `guardInput` starts a command as the runtime would, but under a parent. */

/** Prints the path of the program `$1`, or exits with 1 if `RUN_AS_CHILD` cannot start it. */
export const FIND_PROGRAM = [
  'for tool in cat env tr; do command -v $tool > /dev/null || exit 1; done',
  // Given only a name, BusyBox prefers its own applet to the file.
  'set -f; IFS=:; file=',
  'case $1 in */*) file=$1 ;; *) for dir in $PATH; do',
  '  if [ -f "$dir/$1" ] && [ -x "$dir/$1" ]; then file=$dir/$1; break; fi',
  'done ;; esac',
  '[ -f "$file" ] && [ -x "$file" ] && [ -r /proc/$$/environ ] || exit 1',
  // env would take such a path for a variable.
  'case $file in *=*) exit 1 ;; esac',
  // env runs a file that the kernel rejects as a script, and an empty one succeeds.
  'if [ -r "$file" ]; then',
  '  read -r start < "$file" || :',
  '  case $start in "#!"*/* | ?ELF*) ;; *) exit 1 ;; esac',
  'fi',
  'printf %s "$file"',
].join('\n');

const SIGNALS = 'HUP INT QUIT TERM USR1 USR2';

/**
 * Reads the input to its end, because containerd cuts it when the parent exits, and reports no exit while much is unread.
 * 141 means that the command has stopped reading. Any other failure has cut the input, and must not end in a success.
 */
const PASS_INPUT = `trap '' ${SIGNALS}; cat || { [ $? = 141 ] || kill -9 $$; cat > /dev/null; }`;

const START_COMMAND = [
  // Restores the variables that bash rewrites, and those with names such as db.host, which dash and BusyBox drop.
  'set -f; IFS="\n"',
  String.raw`for drover_entry in $(tr '\0\n' '\n\1' < /proc/$$/environ); do`,
  '  case ${drover_entry%%=*} in SHELLOPTS | BASHOPTS | IFS | [0-9]* | *[!A-Za-z0-9_]*)',
  String.raw`    drover_entry=$(printf %s. "$drover_entry" | tr '\1' '\n')`,
  '    set -- "${drover_entry%.}" "$@" ;;',
  '  esac',
  'done',
  // The runtime gives a command its own process group.
  'if command -v setsid > /dev/null; then exec setsid env -- "$@"; fi',
  'exec env -- "$@"',
].join('\n');

/** bash takes options from SHELLOPTS, and a trace would print the values of variables. */
const RESET_OPTIONS = '{ set +amvx; } 2> /dev/null';

/** Runs its arguments. Without setsid, the traps outlast a signal that the command sends to its process group. */
export const RUN_AS_CHILD = `${RESET_OPTIONS}; trap : ${SIGNALS}; { ${PASS_INPUT}; } 2> /dev/null | (${START_COMMAND}); exit`;
