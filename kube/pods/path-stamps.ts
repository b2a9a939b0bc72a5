/**
 * POSIX shell functions that tell whether a path has led to the same, unchanged file all the time.
 *
 * A stamp has a word `ENTRY/PARENT/` for each directory and link on the way. Swapping one, even if it is swapped back,
 * changes both halves, whereas a new file in a directory changes only one. The file itself is both halves of its word.
 */

/** Defines `stamp FILE…`. Letters replace the digits, so that `pgrep -f PORT` cannot match. */
export const DEFINE_STAMP = [
  'pair() { TZ=UTC0 stat -c %i,%s,%z/ "$@" && printf ";"; }',
  'walk() (',
  '  case $1 in /*) path=$1 ;; *) path=./$1 ;; esac',
  // This also ends the walk at a loop of links.
  '  [ -e "$path" ] || exit 1',
  '  while parent=${path%/*}; [ "$parent" != "$path" ]; do',
  // Each process sees its own /proc/self.
  '    for up in . .. ../.. ../../..; do',
  '      if [ "$parent/$up" -ef /proc ]; then path=$parent; continue 2; fi',
  '    done',
  '    case $path in */ | */.) ;; */..) pair "$parent/" "$path" ;; *) pair "$path" "$parent/" ;; esac',
  '    if [ -L "$path" ]; then',
  '      to=$(readlink "$path") && case $to in /*) walk "$to" ;; *) walk "$parent/$to" ;; esac',
  '    fi',
  '    path=$parent',
  '  done',
  ')',
  String.raw`stamp() { for path do pair -L -- "$path" "$path" && walk "$path"; done | tr '0-9 \n;' 'A-J__ '; }`,
].join('\n');

/** Defines `has_stamp STAMP FILE…`. */
export const DEFINE_STAMP_CHECK = [
  'has_stamp() (',
  '  was=$1; shift; set -- $(stamp "$@")',
  '  for old in $was; do',
  '    [ "${old%%/*}" = "${1%%/*}" ] || [ "${old#*/}" = "${1#*/}" ] || exit 1',
  '    shift',
  '  done',
  '  [ $# = 0 ]',
  ')',
].join('\n');
