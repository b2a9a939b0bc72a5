import type { Command } from 'commander';
import type { OutputFormat } from '../../core/output-format.js';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';

export function addWatch(program: Command, perform: CommandRunner): void {
  const command = program
    .command('watch')
    .summary('watch a run until it finishes')
    .description(
      'Watch a run until it finishes. A terminal shows a live view; otherwise each change is printed as a line. Ctrl-C stops the watch, not the run. The exit code is 0 for Succeeded, 1 for Failed and 2 for Cancelled.',
    )
    .argument('<execution>', 'name of the execution')
    .addOption(outputOption())
    .action((execution: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/watch.js')).runWatchCommand(context, execution, options.output),
      ),
    );
  addExamples(command, [
    ['watch shop-switchover-x7k2p', 'watch the progress of a run'],
    [
      'watch shop-switchover-x7k2p -o json >result.json',
      'wait for the run to finish and save the final object',
    ],
  ]);
}
