/** Parses a component's flags as strings and generates its help. */
import { Command, CommanderError, Option as Flag } from 'commander';
import { listDocumentedOptions, environmentVariablesFor } from './option.js';
import type { Option, OptionTable, ComponentDefinition } from './option.js';

/** The raw flag values by option name, the help text, or a parse error. */
export type Flags =
  | { kind: 'flags'; given: ReadonlyMap<string, string> }
  | { kind: 'help'; text: string }
  | { kind: 'invalid'; problem: string };

/** Width of the help text when the output is not a terminal. */
const HELP_COLUMNS = 120;

/** Parses a command line. The options interpret the values. */
export function parseFlags(
  program: Pick<ComponentDefinition<OptionTable>, 'name' | 'summary' | 'options' | 'prefix'>,
  argv: readonly string[],
): Flags {
  const flags = new Map(
    Object.entries(program.options).map(([name, option]) => [name, buildFlag(name, option)]),
  );
  let text = '';
  const command = new Command(program.name)
    .description(`${program.summary}\n${describeEnvironmentVariables(program)}`)
    .usage('[options]')
    .helpOption('--help', 'show this help')
    .exitOverride()
    .configureOutput({
      writeOut: (part) => (text += part),
      writeErr: () => undefined,
      getOutHelpWidth: () => process.stdout.columns ?? HELP_COLUMNS,
    });
  for (const flag of flags.values()) command.addOption(flag);
  const isKnown = (word: string): boolean => flags.has(word.slice('--'.length, word.indexOf('=')));
  try {
    // Strip the value of an unknown flag, so that suggestions match on the name and the value never appears in an
    // error.
    const words = argv.map((word) =>
      FLAG_WITH_VALUE.test(word) && !isKnown(word) ? word.replace(/=.*/s, '') : word,
    );
    command.parse(words, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return { kind: 'help', text };
    return { kind: 'invalid', problem: error.message.replace(/^error: /, '').replaceAll('\n', ' ') };
  }
  const given = new Map<string, string>();
  for (const [name, flag] of flags) {
    const value: unknown = command.getOptionValue(flag.attributeName());
    // A boolean flag without a value means "true".
    if (value === true) given.set(name, 'true');
    else if (typeof value === 'string') given.set(name, value);
  }
  return { kind: 'flags', given };
}

const FLAG_WITH_VALUE = /^--[^=]+=/;

function describeEnvironmentVariables({
  options,
  prefix,
}: Pick<ComponentDefinition<OptionTable>, 'options' | 'prefix'>): string {
  const [[name, option]] = listDocumentedOptions(options) as [[string, Option<unknown>]];
  const [variable] = environmentVariablesFor(name, option, prefix);
  return `Each option can also be set with an environment variable, such as ${variable} for --${name}. Flags take precedence.`;
}

function buildFlag(name: string, option: Option<unknown>): Flag {
  const { type, description, absentText, group, hidden } = option;
  const value = type.isSwitch === true ? `[${type.placeholder}]` : `<${type.placeholder}>`;
  const also = option.variables === undefined ? [] : [`env: ${option.variables.join(', ')}`];
  const notes = [...(absentText === undefined ? [] : [`default: ${absentText}`]), ...also];
  const flag = new Flag(
    `--${name} ${value}`,
    notes.length === 0 ? description : `${description} (${notes.join('; ')})`,
  );
  return flag.helpGroup(`${group}:`).hideHelp(hidden === true);
}
