/** The POSIX shell script with which `guardInput` finds a program, and checks that a parent shell can start it. */
import { DEFINE_STAMP } from './path-stamps.js';

export const NO_PROGRAM_EXIT_CODE = 3;

/**
 * Repeats the header checks of Linux's `load_elf_binary`. env runs a file that fails them as shell code, and that can
 * succeed. The offsets are those of elf(5) for the word size of od itself, which also stands for the machine.
 */
const DEFINE_ELF_CHECK = [
  'number() { echo $(od -An -j "$1" -N "$2" -t "u$2" -- "${3:-$elf}"); }',
  'within() { [ "$1" -ge "$2" ] && [ "$1" -le "$3" ]; }',
  'is_native_elf() (',
  '  elf=$1; word=$(( $(number 4 1 /proc/self/exe) * 4 )); entry_size=$((8 + 6 * word))',
  '  within "$(number 16 2)" 2 3 && [ "$(number 18 2)" = "$(number 18 2 /proc/self/exe)" ] || exit 1',
  '  [ "$(number $((30 + 3 * word)) 2)" = $entry_size ] || exit 1',
  '  entry=$(number $((24 + word)) $word); count=$(number $((32 + 3 * word)) 2)',
  '  [ "$entry" -ge 0 ] && within "$count" 1 $((4096 / entry_size)) || exit 1',
  '  end=$((entry + count * entry_size))',
  '  [ -n "$(number $((end - 1)) 1)" ] || exit 1',
  // An entry of type 3 locates the path of the dynamic loader, which must end with NUL.
  '  until [ "$(number $entry 4)" = 3 ]; do entry=$((entry + entry_size)); [ $entry -lt $end ] || exit 0; done',
  '  offset=$(number $((entry + word)) $word); size=$(number $((entry + 4 * word)) $word)',
  '  [ "$offset" -ge 0 ] && within "$size" 2 4096 && [ "$(number $((offset + size - 1)) 1)" = 0 ]',
  ')',
].join('\n');

/** The kernel ends a #! line at NUL and, before Linux 5.1, after 127 bytes. `read` does not. */
const DEFINE_LINE_CHECK = [
  'has_plain_first_line() (',
  '  bytes=$(od -An -v -N 128 -t x1 < "$1") || exit 1',
  '  set -- ${bytes%% 0a*}',
  '  case $* in *00*) exit 1 ;; esac',
  '  [ $# -lt 128 ]',
  ')',
].join('\n');

/** Follows `$file` to its last interpreter. If the kernel rejected one of them, env would run `$file` as shell code. */
const CHECK_FORMATS = [
  String.raw`unset IFS; LC_ALL=C; cr=$(printf '\r'); set -- "$file"; role=; stamps=; interpreters=`,
  'for depth in 1 2 3 4 5 6 last; do',
  '  [ $depth != last ] || no_program "$file has too many nested interpreters"',
  '  [ -f "$1" ] && [ -x "$1" ] && [ -s "$1" ] || no_program "$role$1 is missing, empty or not executable"',
  '  own=$(stamp "$1") && [ -n "$own" ] || no_parent "stat fails for $1"',
  '  stamps=$stamps$own',
  // A file that no shell can read cannot be run as shell code. BusyBox's `test -r` ignores ACLs.
  '  true 2> /dev/null < "$file" || break',
  '  magic=$(od -An -N 4 -t x1 < "$1") || no_parent "$role$1 is not readable"',
  '  case $magic in',
  '    " 7f 45 4c 46") is_native_elf "$1" || no_parent "$role$1 is damaged or for another processor"; break ;;',
  '    " 23 21"*) has_plain_first_line "$1" || no_parent "the #! line of $role$1 has a NUL or over 127 bytes" ;;',
  '    *) no_program "$role$1 is neither an ELF file nor a script with a #! line" ;;',
  '  esac',
  '  read -r first second rest < "$1" || :',
  '  next=${first#??}; next=${next:-$second}',
  '  case $next in *"$cr") no_program "$role$1 has Windows line endings" ;; esac',
  '  case $next in /*) ;; *) next=./$next ;; esac',
  '  set -- "$next"; role="the interpreter "; interpreters="$interpreters $next"',
  'done',
].join('\n');

/** Prints the first three arguments of `RUN_AS_CHILD` for the program `$1`, each ended by NUL, or prints a reason and fails. */
export const FIND_PROGRAM = [
  'no_parent() { printf %s "$1"; exit 1; }',
  `no_program() { printf %s "$1"; exit ${NO_PROGRAM_EXIT_CODE}; }`,
  'for tool in cat env od readlink stat tr; do command -v $tool > /dev/null || no_parent "$tool is missing"; done',
  '[ -r /proc/$$/environ ] && [ -r /proc/$$/stat ] || no_parent "/proc is not readable"',
  'od -An -N 1 /proc/self/exe > /dev/null || no_parent "od cannot read /proc/self/exe"',
  // Given only a name, BusyBox prefers its own applet to the file.
  'set -f; IFS=:; file=',
  'case $1 in */*) file=$1 ;; *) for dir in $PATH; do',
  '  [ -f "${dir:-.}/$1" ] && [ -x "${dir:-.}/$1" ] || continue',
  '  case $dir in /*) file=$dir/$1; break ;; esac',
  '  no_program "a relative entry of PATH finds ${dir:-.}/$1; write the path of the program in the command"',
  'done ;; esac',
  `[ -n "$file" ] || no_program 'executable file not found in $PATH'`,
  DEFINE_ELF_CHECK,
  DEFINE_LINE_CHECK,
  DEFINE_STAMP,
  CHECK_FORMATS,
  // env would take such a path for a variable.
  'case $file in *=*) no_parent "the path $file contains =" ;; esac',
  String.raw`printf '%s\0' "$stamps" "$interpreters" "$file"`,
].join('\n');
