import type { Command } from 'commander';
import type { OutputFormat } from '../../core/output-format.js';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';

export function addDown(program: Command, perform: CommandRunner): void {
  const command = program
    .command('down')
    .summary('stop the processes started by "up"')
    .description(
      'Stop the processes that "up" started for a data directory, and no others. The data is kept, and the next "up" resumes every run. The data of an --ephemeral environment is deleted.',
    )
    .option('--site <name>', 'stop only site-a or site-b of "up --sites", until the next "up"')
    .addOption(outputOption())
    .action((options: { output?: OutputFormat; site?: string }, self: Command) =>
      perform(self, async (context) => (await import('../work/down.js')).runDownCommand(context, options)),
    );
  addExamples(command, [['down --data-dir /tmp/second', 'Stop the environment in another data directory']]);
}
