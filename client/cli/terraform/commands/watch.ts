import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { WatchRunOptions } from '../work/watch.js';

/** `drover tf watch RUN`. */
export function addTfWatch(tf: Command, perform: Perform): void {
  const command = tf
    .command('watch')
    .summary('follow a run until it ends, or waits for a person')
    .description(
      'Follows a run, a line for every change. The exit code is 0, 1 or 2 for a run that ended well, failed or was cancelled, and 5 when it waits for a person.',
    )
    .argument('<run>', 'name of the run')
    .option('--until-end', 'go on watching while the run waits for a person')
    .addOption(outputOption())
    .action((run: string, options: WatchRunOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/watch.js')).watch(context, run, options)),
    );
  addExamples(command, [['tf watch network-x7k2p --until-end', 'until it has ended, whoever has to act']]);
}
