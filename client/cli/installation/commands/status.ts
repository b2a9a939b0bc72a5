import type { Command } from 'commander';
import type { OutputFormat } from '../../core/output-format.js';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';

export function addStatus(program: Command, perform: CommandRunner): void {
  const command = program
    .command('status')
    .summary('show the status of the processes started by "up"')
    .description(
      'Show the processes that "up" started for a data directory, whether they respond, and whether the CRDs are installed. Exits with code 3 unless everything is running.',
    )
    .addOption(outputOption())
    .action((options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/status.js')).runStatusCommand(context, options.output),
      ),
    );
  addExamples(command, [['status -o json', 'Print the status as JSON']]);
}
