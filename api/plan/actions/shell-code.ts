/** Finds the parts of a command that a shell interprets (S11.1). */

export interface ShellCode {
  field: string;
  text: string;
}

export const SHELL = /(^|\/)(ba|da|a|k|z)?sh$/;
const SU = /(^|\/)(su|runuser)$/;
const SSH = /(^|\/)ssh$/;
const SUDO = /(^|\/)sudo$/;
/** After any other program, `ssh` and `sudo` are more likely the name of a service, a package or a group. */
const WRAPPER = /(^|\/)(env|sudo|timeout|nice|nohup|setsid|gosu|su-exec|chroot|nsenter|sshpass|exec)$/;

/** The options that take a value. */
const SHELL_VALUES = /^([oO]|rcfile|init-file)$/;
const SU_VALUES = /^([cgGsuw]|(session-)?command|(supp-)?group|shell|user|whitelist-environment)$/;
const SSH_VALUES = /^[BbcDEeFIiJLlmOoPpQRSWw]$/;
const SUDO_VALUES = /^([CDghpRrTtUu]|user|group|chdir|prompt)$/;

export const listShellCode = (command: readonly string[], stdin = ''): ShellCode[] =>
  findInCommand(
    command.map((text, index) => ({ field: `command[${index}]`, text })),
    { field: 'stdin', text: stdin },
  );

/** A shell counts behind any wrapper, except as the value of an option such as `useradd -s`. */
function findInCommand(words: readonly ShellCode[], stdin: ShellCode): ShellCode[] {
  const isWrapped = WRAPPER.test(words[0]?.text ?? '');
  for (const [index, { text }] of words.entries()) {
    const rest = words.slice(index + 1);
    const isProgram = index === 0 || isWrapped;
    if (!isProgram && /^(-s|--shell)$/.test(words[index - 1]?.text ?? '')) continue;
    if (SHELL.test(text)) return findInShell(rest, stdin);
    if (SU.test(text)) return findInSu(rest, stdin);
    if (isProgram && SSH.test(text)) return findInSsh(rest, stdin);
    if (isProgram && SUDO.test(text) && opensSudoShell(rest)) return [stdin];
  }
  return [];
}

function findInShell(words: readonly ShellCode[], stdin: ShellCode): ShellCode[] {
  const { options, operands } = parseOptions(words, SHELL_VALUES, { isShell: true });
  const [first] = operands;
  if (hasOption(options, /^c$/)) return withInput(operands.slice(0, 1), stdin);
  return first === undefined || first.text === '/dev/stdin' || hasOption(options, /^s$/) ? [stdin] : [];
}

/** The operands after the user are arguments of the user's shell. `runuser -u` starts no shell. */
function findInSu(words: readonly ShellCode[], stdin: ShellCode): ShellCode[] {
  const { options, operands } = parseOptions(words, SU_VALUES, { mixedOperands: Infinity });
  if (hasOption(options, /^(u|user)$/)) return findInCommand(operands, stdin);
  const code = listValues(options, /^(c|(session-)?command)$/);
  return code.length > 0 ? withInput(code, stdin) : findInShell(operands.slice(1), stdin);
}

/** The remote shell gets all operands after the host as one line. */
function findInSsh(words: readonly ShellCode[], stdin: ShellCode): ShellCode[] {
  const { options, operands } = parseOptions(words, SSH_VALUES, { mixedOperands: 1 });
  const settings = listValues(options, /^o$/).filter(({ text }) => /^\w+command\b/i.test(text));
  return [...settings, ...(operands.length > 1 ? withInput(operands.slice(1), stdin) : [stdin])];
}

function opensSudoShell(words: readonly ShellCode[]): boolean {
  const { options, operands } = parseOptions(words, SUDO_VALUES, {});
  return operands.length === 0 && hasOption(options, /^([is]|login|shell)$/);
}

/** Adds the input if the code is a single command that starts another shell, such as `bash -s`. */
function withInput(code: ShellCode[], stdin: ShellCode): ShellCode[] {
  const line = code.map(({ text }) => text).join(' ');
  if (/[;|&<'"\n]/.test(line.trim())) return code;
  const words = line.match(/\S+/g)?.map((text) => ({ field: '', text })) ?? [];
  return findInCommand(words, stdin).includes(stdin) ? [...code, stdin] : code;
}

interface Option {
  name: string;
  value?: ShellCode | undefined;
}

const hasOption = (options: readonly Option[], names: RegExp): boolean =>
  options.some(({ name }) => names.test(name));

const listValues = (options: readonly Option[], names: RegExp): ShellCode[] =>
  options.flatMap(({ name, value }) => (value !== undefined && names.test(name) ? [value] : []));

/**
 * @param syntax.mixedOperands how many operands may precede an option
 * @param syntax.isShell options can also begin with `+`, and a value is always the next word
 */
function parseOptions(
  words: readonly ShellCode[],
  takesValue: RegExp,
  { mixedOperands = 0, isShell = false }: { mixedOperands?: number; isShell?: boolean },
): { options: Option[]; operands: ShellCode[] } {
  const left = [...words];
  const options: Option[] = [];
  const operands: ShellCode[] = [];
  for (let word = left.shift(); word !== undefined && word.text !== '--'; word = left.shift()) {
    const { field, text } = word;
    if (!(isShell ? /^[-+]/ : /^-/).test(text)) {
      if (operands.push(word) > mixedOperands) break;
      continue;
    }
    const long = /^--([^=]+)=?/.exec(text);
    const names = long?.slice(1) ?? text.slice(1).split('');
    for (const [index, name] of names.entries()) {
      const attached = isShell ? '' : text.slice(long?.[0].length ?? index + 2);
      if (!takesValue.test(name)) options.push({ name });
      else if (attached === '') options.push({ name, value: left.shift() });
      else {
        options.push({ name, value: { field, text: attached } });
        break;
      }
    }
  }
  return { options, operands: [...operands, ...left] };
}
