import type { Command } from 'commander';
import { addExamples, type CommandRunner } from './shared.js';

export function addHelp(program: Command, perform: CommandRunner): void {
  const command = program
    .command('help')
    .summary('show help')
    .description('Show the overview of commands, or the options and examples of one command.')
    .argument('[command...]', 'a command, such as "run" or "tf approve"')
    .option('--all', 'describe every command, the global options and the exit codes')
    .action((path: string[], { all = false }: { all?: boolean }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/help.js')).printHelp(context, program, { path, all }),
      ),
    );
  addExamples(command, [
    ['help --all', 'list all commands with their summaries'],
    ['help tf approve', 'show the options of one command'],
  ]);
}
