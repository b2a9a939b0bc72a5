/** The POSIX shell scripts with which `guardInput` starts a command as the runtime would, but under a parent. */

export const NO_PROGRAM_EXIT_CODE = 3;

/**
 * Puts the interpreters of `$file` before it, as the kernel would. Otherwise env would run a script as shell code if
 * the kernel rejects its interpreter, and that can succeed.
 */
const ADD_INTERPRETERS = [
  String.raw`unset IFS; LC_ALL=C; elf=$(printf '\177ELF'); cr=$(printf '\r'); set -- "$file"; role=`,
  'for depth in 1 2 3 4 5 6 last; do',
  '  [ $depth != last ] || no_program "$file has too many nested interpreters"',
  '  [ -f "$1" ] && [ -x "$1" ] && [ -s "$1" ] || no_program "$role$1 is missing, empty or not executable"',
  '  [ -r "$1" ] || break',
  '  IFS= read -r start < "$1" || :',
  '  case $start in',
  '    "$elf"*) break ;;',
  '    "#!"*) read -r next option < "$1" || : ;;',
  '    *) no_program "$role$1 is neither an ELF file nor a script with a #! line" ;;',
  '  esac',
  '  next=${next#??}',
  '  [ -n "$next" ] || read -r start next option < "$1" || :',
  '  case $next in *"$cr") no_program "$role$1 has Windows line endings" ;; esac',
  '  case $next in /*) ;; *) next=./$next ;; esac',
  '  [ -z "$option" ] || set -- "$option" "$@"',
  '  set -- "$next" "$@"; role="the interpreter "',
  'done',
].join('\n');

/** Prints the words that `RUN_AS_CHILD` needs to start the program `$1`, each ended by NUL, or prints a reason and fails. */
export const FIND_PROGRAM = [
  'no_parent() { printf %s "$1"; exit 1; }',
  `no_program() { printf %s "$1"; exit ${NO_PROGRAM_EXIT_CODE}; }`,
  'for tool in cat env tr; do command -v $tool > /dev/null || no_parent "$tool is missing"; done',
  '[ -r /proc/$$/environ ] || no_parent "/proc is not readable"',
  // Given only a name, BusyBox prefers its own applet to the file.
  'set -f; IFS=:; file=',
  'case $1 in */*) file=$1 ;; *) for dir in $PATH; do',
  '  if [ -f "$dir/$1" ] && [ -x "$dir/$1" ]; then file=$dir/$1; break; fi',
  'done ;; esac',
  `[ -n "$file" ] || no_program 'executable file not found in $PATH'`,
  ADD_INTERPRETERS,
  // env would take such a path for a variable.
  'case $1 in *=*) no_parent "the path $1 contains =" ;; esac',
  String.raw`printf '%s\0' "$@"`,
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
