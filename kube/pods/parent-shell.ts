/** The POSIX shell script with which `guardInput` starts a command as the runtime would, but under a parent. */
import { DEFINE_STAMP, DEFINE_STAMP_CHECK } from './path-stamps.js';

/** The parent shell exits with such a code if the program changed or could not start, or if the shell was killed. */
export const isParentExitCode = (code: number): boolean => code >= 126;

const SIGNALS = 'HUP INT QUIT TERM USR1 USR2';

/**
 * Reads the input to its end, because containerd cuts it when the parent exits, and reports no exit while much is unread.
 * 141 means that the command has stopped reading. Any other failure has cut the input, and must not end in a success.
 * The one line of `stat` shows `START_COMMAND` that cat is running.
 */
const PASS_INPUT = `trap '' ${SIGNALS}; cat /proc/$$/stat - || { [ $? = 141 ] || kill -9 $$; cat > /dev/null; }`;

/** A file can change between any check and its start, so the comparison is repeated after the command. */
const DEFINE_CHANGE_CHECK = [
  'require_same() {',
  '  (set -f; unset IFS; has_stamp "$1" "$3" $2) 2> /dev/null && return',
  `  printf '\\n%s, or the way to it, may have changed since Drover looked it up, or the shell cannot fork' "$3\${2:+ or$2}" >&2; exit 126`,
  '}',
].join('\n');

/** A shell that cannot fork exits with 2, which would pass for the code of the command. */
const MARK_OWN_EXIT = "trap 'exit 126' EXIT";

/**
 * Restores the variables that bash rewrites, and those with names such as db.host, which dash and BusyBox drop.
 * Each output is checked, because an exit status does not show every failure of a pipe.
 */
const RESTORE_VARIABLES = [
  // In other locales, lengths are not in bytes, and bash garbles values that are not valid text.
  'LC_ALL=C; set -f; IFS="\n"',
  String.raw`drover_entries=$(tr '\0\n\1' '\n\1\2' < /proc/$$/environ && echo x) && [ -n "$drover_entries" ] || exit`,
  'for drover_entry in $drover_entries; do',
  '  case ${drover_entry%%=*} in SHELLOPTS | BASHOPTS | IFS | LC_ALL | [0-9]* | *[!A-Za-z0-9_]*)',
  // Byte 1 stands for a newline, so a value with byte 1 or 2 cannot be restored, and fails the check of its length.
  String.raw`    drover_restored=$(printf %s. "$drover_entry" | tr -d '\2' | tr '\1' '\n')`,
  '    [ ${#drover_restored} -gt ${#drover_entry} ] || { echo "cannot pass on ${drover_entry%%=*}" >&2; exit; }',
  '    set -- "${drover_restored%.}" "$@" ;;',
  '  esac',
  'done',
].join('\n');

const START_COMMAND = [
  MARK_OWN_EXIT,
  // Without cat, the command would get an empty input.
  'read -r drover_entry && [ "${drover_entry#"$$ ("}" != "$drover_entry" ] || exit',
  '(require_same "$@") 2> /dev/null || exit; shift 2',
  RESTORE_VARIABLES,
  // The runtime gives a command its own process group.
  'if (hash setsid) 2>&-; then exec setsid env -- "$@"; fi',
  'exec env -- "$@"',
].join('\n');

/** bash takes options from SHELLOPTS, and a trace would print the values of variables. */
const RESET_OPTIONS = 'set +amvx';

/** Takes the stamps, the interpreters, the program and its arguments. */
export const RUN_AS_CHILD = [
  RESET_OPTIONS,
  DEFINE_STAMP,
  DEFINE_STAMP_CHECK,
  DEFINE_CHANGE_CHECK,
  MARK_OWN_EXIT,
  // Without setsid, the traps outlast a signal that the command sends to its process group.
  `trap : ${SIGNALS}`,
  // `&& :` keeps errexit from ending the shell.
  `{ ${PASS_INPUT}; } 2> /dev/null | (${START_COMMAND}) && :`,
  'drover_code=$?; require_same "$@"; trap - EXIT; exit $drover_code',
].join('\n');
