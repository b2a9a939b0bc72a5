/** Chooses the program that runs a script, by the plan's `command` or else the script's `#!` line (S11.7). */
import { SHELL } from './shell-code.js';

const SCRIPT_PATH = '/drover/script';

/** The first line of the log of a script that `sh` has run instead. */
export const SHELL_MISSING_NOTICE = 'drover: the image lacks the shell of the #! line, so sh runs the script';

/** As `$0` of {@link START_SHELL}, it forbids `sh` to stand in, because that may misread the script. */
const NO_STAND_IN = 'exact';

/** Takes the shell and its arguments. An image may have the shell in another folder. */
const START_SHELL = [
  'shell=$1; shift',
  'for one in "$shell" "${shell##*/}"; do command -v "$one" > /dev/null && exec "$one" "$@"; done',
  `[ "$0" != ${NO_STAND_IN} ] || { echo "drover: the image lacks $shell of the #! line; use an image that has it, or change the line" >&2; exit 127; }`,
  `echo '${SHELL_MISSING_NOTICE}' >&2`,
  `exec sh -eu ${SCRIPT_PATH}`,
].join('\n');

const LEADS_TO_SHELL = /(^|\/)(env|busybox)$|^-S$/;

interface Script {
  source: string;
  command?: string[] | undefined;
}

type Interpreter = { kind: 'shell' | 'program'; words: string[] };

function findInterpreter({ source, command }: Script): Interpreter {
  if (command !== undefined) return { kind: 'program', words: command };
  const [, program, argument = ''] = /^\n*#![ \t]*(\S+)(.*)/.exec(source) ?? [];
  if (program === undefined) return { kind: 'program', words: ['sh', '-eu'] };
  const words = [program, ...(argument.replace(/\s#.*/, '').match(/\S+/g) ?? [])];
  const [shell = '', ...options] = words.slice(words.findIndex((word) => !LEADS_TO_SHELL.test(word)));
  // As in Linux, the rest of the line is one argument.
  if (!SHELL.test(shell)) return { kind: 'program', words: [program, argument.trim()].filter(Boolean) };
  const rest = [...options.filter((option) => !/^--?$/.test(option)), '-eu'];
  return /(^|\/)sh$/.test(shell)
    ? { kind: 'program', words: ['sh', ...rest] }
    : { kind: 'shell', words: [shell, ...rest] };
}

export function buildScriptCommand(script: Script, { needsOwnShell = false } = {}): string[] {
  const { kind, words } = findInterpreter(script);
  return [
    ...(kind === 'shell' ? ['sh', '-c', START_SHELL, needsOwnShell ? NO_STAND_IN : 'sh'] : []),
    ...words,
    SCRIPT_PATH,
  ];
}

/** The shell for which `sh` stands in if the image lacks it. */
export function findOptionalShell(script: Script): string | undefined {
  const { kind, words } = findInterpreter(script);
  return kind === 'shell' ? words[0] : undefined;
}
