import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { WatchRunOptions } from '../work/watch.js';

/** `drover tf watch RUN`. */
export function addTfWatch(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('watch')
    .summary('watch a run until it finishes or needs user action')
    .description(
      'Watch a run and print a line for every change. The exit code is 0 if the run succeeded, 1 if it failed, 2 if it was cancelled, and 5 if it needs user action.',
    )
    .argument('<run>', 'name of the run')
    .option('--until-end', 'keep watching while the run waits for user action')
    .addOption(outputOption())
    .action((run: string, options: WatchRunOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/watch.js')).runTfWatchCommand(context, run, options),
      ),
    );
  addExamples(command, [
    ['tf watch network-x7k2p --until-end', 'watch until the run finishes, even while it waits for approval'],
  ]);
}
