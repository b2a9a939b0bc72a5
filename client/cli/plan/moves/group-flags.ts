import type { Command } from 'commander';
import { usageError } from '../../core/cli-error.js';

export interface GroupOptions {
  from: string;
  allNamespaces?: boolean | undefined;
  selector?: string | undefined;
}

/**
 * @param single the flags that apply only to one execution, by their names in the options
 * @returns undefined if the command names one object
 * @throws CliError if it uses neither way, or mixes them
 */
export function parseGroupFlags(command: Command, single: readonly string[] = []): GroupOptions | undefined {
  const { from, allNamespaces, selector } = command.opts<Partial<GroupOptions>>();
  const argument = command.registeredArguments[0]?.name() ?? '';
  if (from === undefined) {
    if ((allNamespaces ?? selector) !== undefined) throw usageError('-A and -l need --from SITE');
    if (command.args.length > 0) return undefined;
    throw usageError(`missing required argument '${argument}'`, 'name one, or use --from SITE');
  }
  if (command.args.length > 0) throw usageError(`--from takes the place of the argument '${argument}'`);
  // An unset shell variable must not select every application.
  if (selector?.trim() === '') throw usageError('--selector is empty; omit it to select every application');
  const misplaced = command.options.find(
    (option) => single.includes(option.attributeName()) && command.getOptionValue(option.attributeName()),
  );
  if (misplaced !== undefined) throw usageError(`${misplaced.long} cannot be combined with --from`);
  return { from, allNamespaces, selector };
}
