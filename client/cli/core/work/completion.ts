import type { Command, Option } from 'commander';
import { createCommandContext, type CommandContext } from '../context.js';
import { EXIT } from '../exit-codes.js';

/** The argument or option value that is being completed. */
export interface ValuePosition {
  command: Command;
  /** The name of the argument or the option. */
  name: string;
  isOption: boolean;
  /** The arguments before it. */
  earlier: readonly string[];
  typed: string;
  signal: AbortSignal;
}

export type ValueCompleter = (context: CommandContext, position: ValuePosition) => Promise<string[]>;

const SCRIPTS = {
  // COMP_WORDS is also split at ":" and "=", which would break up context names.
  bash: `_drover() {
  local line=\${COMP_LINE:0:COMP_POINT} words
  read -ra words <<<"$line"
  [[ $line == *' ' ]] && words+=('')
  COMPREPLY=($(drover __complete -- "\${words[@]:1}" 2>/dev/null))
}
complete -o default -F _drover drover`,
  zsh: `_drover() {
  compadd -- $(drover __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null) || _files
}
compdef _drover drover`,
  fish: `function __drover_complete
  set -l words (commandline -opc)
  set -l current (commandline -ct)
  set -l found (drover __complete -- $words[2..] "$current" 2>/dev/null)
  if set -q found[1]
    printf '%s\\n' $found
  else
    __fish_complete_path "$current"
  end
end
complete -c drover -f -a '(__drover_complete)'`,
};
/** A shell that has a completion script. */
export type Shell = keyof typeof SCRIPTS;

/** Kept short because the shell blocks during completion. */
const LIST_TIMEOUT_MS = 3000;

export function printCompletionScript({ terminal }: CommandContext, shell: Shell): number {
  terminal.out(SCRIPTS[shell]);
  return EXIT.ok;
}

/** The parsed words before the cursor. */
interface ParsedWords {
  command: Command;
  /** The positional arguments so far. */
  earlier: string[];
  values: Record<string, string | true>;
  /** An option whose value comes next. */
  open: Option | undefined;
}

const optionsOf = (command: Command | null): Option[] =>
  command === null ? [] : [...command.options, ...optionsOf(command.parent)];

function parseWords(program: Command, words: readonly string[]): ParsedWords {
  const parsed: ParsedWords = { command: program, earlier: [], values: {}, open: undefined };
  for (const word of words.flatMap((each) => /^(--[^=]+)=(.*)$/.exec(each)?.slice(1) ?? each)) {
    const option = optionsOf(parsed.command).find(({ long, short }) => word === long || word === short);
    const subcommand = parsed.command.commands.find((each) => each.name() === word);
    if (parsed.open !== undefined) {
      parsed.values[parsed.open.attributeName()] = word;
      parsed.open = undefined;
    } else if (option?.required === true) parsed.open = option;
    else if (option !== undefined) parsed.values[option.attributeName()] = true;
    else if (subcommand !== undefined) parsed.command = subcommand;
    else parsed.earlier.push(word);
  }
  return parsed;
}

/** Prints the completions of the last word, one per line. */
export async function printCompletions(
  given: CommandContext,
  {
    program,
    words,
    completeValue,
  }: { program: Command; words: readonly string[]; completeValue: ValueCompleter },
): Promise<number> {
  const typed = words.at(-1) ?? '';
  const { command, earlier, values, open } = parseWords(program, words.slice(0, -1));
  const context = createCommandContext({ ...given, options: values });

  async function candidates(): Promise<readonly string[]> {
    if (open === undefined && typed.startsWith('-'))
      return optionsOf(command).flatMap(({ long, hidden }) => (hidden ? [] : (long ?? [])));
    if (open === undefined && command.commands.length > 0)
      return command
        .createHelp()
        .visibleCommands(command)
        .map((each) => each.name());
    const value = open ?? command.registeredArguments[earlier.length];
    if (value === undefined) return [];
    const signal = AbortSignal.timeout(LIST_TIMEOUT_MS);
    const position = { command, name: value.name(), isOption: open !== undefined, earlier, typed, signal };
    return value.argChoices ?? completeValue(context, position);
  }

  for (const word of new Set(await candidates())) if (word.startsWith(typed)) given.terminal.out(word);
  return EXIT.ok;
}
