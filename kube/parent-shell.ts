/** The POSIX shell scripts with which `guardInput` starts a command as the runtime would, but under a parent. */

export const NO_PROGRAM_EXIT_CODE = 3;

/** Prints the path of the program `$1`. If `RUN_AS_CHILD` cannot start it, prints the reason and fails. */
export const FIND_PROGRAM = [
  'refuse() { printf %s "$1"; exit "${2:-1}"; }',
  'for tool in cat env tr; do command -v $tool > /dev/null || refuse "$tool is missing"; done',
  '[ -r /proc/$$/environ ] || refuse "/proc is not readable"',
  // Given only a name, BusyBox prefers its own applet to the file.
  'set -f; IFS=:; file=',
  'case $1 in */*) file=$1 ;; *) for dir in $PATH; do',
  '  if [ -f "$dir/$1" ] && [ -x "$dir/$1" ]; then file=$dir/$1; break; fi',
  'done ;; esac',
  `[ -n "$file" ] || refuse 'executable file not found in $PATH' ${NO_PROGRAM_EXIT_CODE}`,
  // env would take such a path for a variable.
  'case $file in *=*) refuse "the path $file contains =" ;; esac',
  // If the kernel rejects a file or its interpreter, env runs the file as shell code, which can succeed.
  'unset IFS; next=$file',
  'for depth in 1 2 3 4 5 6; do',
  `  [ -f "$next" ] && [ -x "$next" ] && [ -s "$next" ] || refuse "$next is missing, empty or not executable" ${NO_PROGRAM_EXIT_CODE}`,
  '  [ -r "$next" ] || break',
  '  IFS= read -r start < "$next" || :',
  '  case $start in',
  '    [!#]ELF*) break ;;',
  '    "#!"*/*) set -- ${start#??}; next=$1 ;;',
  '    *) refuse "$next is neither an ELF file nor a #! script" ;;',
  '  esac',
  'done',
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
