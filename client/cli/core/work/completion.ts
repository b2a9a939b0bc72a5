import type { Command, Option } from 'commander';
import { openCluster } from '../cluster.js';
import type { CommandContext } from '../context.js';
import { EXIT } from '../exit-codes.js';

/** Maps an argument name to the kind of object that it names, with the kind's default namespace if it has one. */
export type NamedKinds = Readonly<Record<string, { apiVersion: string; kind: string; namespace?: string }>>;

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
};
/** A shell that has a completion script. */
export type Shell = keyof typeof SCRIPTS;

/** Kept short because the shell blocks during completion. */
const LIST_TIMEOUT_MS = 3000;
const MAX_NAMES = 500;

export function printCompletionScript({ terminal }: CommandContext, shell: Shell): number {
  terminal.out(SCRIPTS[shell]);
  return EXIT.ok;
}

/** The parsed words before the cursor. */
interface ParsedWords {
  command: Command;
  /** The number of positional arguments so far. */
  position: number;
  values: Record<string, string | true>;
  /** An option whose value comes next. */
  open: Option | undefined;
}

const optionsOf = (command: Command | null): Option[] =>
  command === null ? [] : [...command.options, ...optionsOf(command.parent)];

function parseWords(program: Command, words: readonly string[]): ParsedWords {
  const parsed: ParsedWords = { command: program, position: 0, values: {}, open: undefined };
  for (const word of words.flatMap((each) => /^(--[^=]+)=(.*)$/.exec(each)?.slice(1) ?? each)) {
    const option = optionsOf(parsed.command).find(({ long, short }) => word === long || word === short);
    const subcommand = parsed.command.commands.find((each) => each.name() === word);
    if (parsed.open !== undefined) {
      parsed.values[parsed.open.attributeName()] = word;
      parsed.open = undefined;
    } else if (option?.required === true) parsed.open = option;
    else if (option !== undefined) parsed.values[option.attributeName()] = true;
    else if (subcommand !== undefined) parsed.command = subcommand;
    else parsed.position += 1;
  }
  return parsed;
}

/** Prints the completions of the last word, one per line. */
export async function printCompletions(
  { terminal, environment }: CommandContext,
  { program, words, kinds }: { program: Command; words: readonly string[]; kinds: NamedKinds },
): Promise<number> {
  const last = words.at(-1) ?? '';
  const { command, position, values, open } = parseWords(program, words.slice(0, -1));

  async function candidates(): Promise<string[]> {
    if (open !== undefined) return open.argChoices ?? [];
    if (last.startsWith('-'))
      return optionsOf(command).flatMap(({ long, hidden }) => (hidden ? [] : (long ?? [])));
    if (command.commands.length > 0)
      return command
        .createHelp()
        .visibleCommands(command)
        .map((each) => each.name());
    const argument = command.registeredArguments[position];
    const type = kinds[argument?.name() ?? ''];
    if (type === undefined) return argument?.argChoices ?? [];
    const { kube, namespace } = await openCluster({ namespace: type.namespace, ...values }, environment);
    const { items } = await kube.list(type, {
      namespace,
      limit: MAX_NAMES,
      signal: AbortSignal.timeout(LIST_TIMEOUT_MS),
    });
    return items.map(({ metadata }) => metadata.name);
  }

  for (const word of await candidates()) if (word.startsWith(last)) terminal.out(word);
  return EXIT.ok;
}
