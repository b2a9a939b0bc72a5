import { type Command, Option } from 'commander';
import type { CommandContext } from '../context.js';
import { OUTPUT_FORMATS } from '../output-format.js';

/** Runs a command's implementation with its context and records the returned exit code. */
export type CommandRunner = (
  command: Command,
  work: (context: CommandContext) => Promise<number>,
) => Promise<void>;

export const outputOption = (formats: readonly string[] = OUTPUT_FORMATS): Option =>
  new Option('-o, --output <format>', 'output format').choices(formats);

/** For a request that has no field for a reason. */
export const changeCauseOption = (): Option =>
  new Option('--reason <text>', 'reason to record in the annotation kubernetes.io/change-cause');

export const yesOption = (): Option => new Option('-y, --yes', 'skip the confirmation prompt');

/** Adds examples to a command's help, prefixed with the name that the CLI was invoked by. */
export function addExamples(command: Command, examples: readonly (readonly [string, string])[]): Command {
  return command.addHelpText('after', () => {
    const program = rootOf(command).name();
    const lines = examples.map(([line, meaning]) => `  # ${meaning}\n  ${program} ${line}`);
    return `\nExamples:\n${lines.join('\n\n')}`;
  });
}

function rootOf(command: Command): Command {
  return command.parent === null ? command : rootOf(command.parent);
}

/** Option parser for a repeatable flag. */
export const collectRepeatedOption = (value: string, previous: string[] | undefined): string[] => [
  ...(previous ?? []),
  value,
];
