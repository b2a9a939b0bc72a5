import type { Command } from 'commander';
import { usageError } from '../cli-error.js';
import type { CommandContext } from '../context.js';
import { EXIT } from '../exit-codes.js';
import { formatFullHelp } from '../help.js';
import { formatCommandPath } from '../suggestions.js';

export function printHelp(
  { terminal, environment }: CommandContext,
  program: Command,
  { path, all }: { path: readonly string[]; all: boolean },
): number {
  let command = program;
  for (const word of path) {
    const below = command.commands.find((each) => each.name() === word);
    if (below === undefined)
      throw usageError(
        `unknown command "${word}"`,
        `to list the commands: ${formatCommandPath(command)} --help`,
      );
    command = below;
  }
  if (all && command === program) terminal.out(formatFullHelp(program, environment.asKubectlPlugin));
  else command.outputHelp();
  return EXIT.ok;
}
