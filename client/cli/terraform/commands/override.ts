import type { Command } from 'commander';
import { addExamples, type Perform, yesOption } from '../../core/commands/shared.js';
import type { OverrideOptions } from '../work/override.js';

/** `drover tf override RUN TASK`. */
export function addTfOverride(tf: Command, perform: Perform): void {
  const command = tf
    .command('override')
    .summary('let a run go on although a task did not pass')
    .description(
      'Lets a run go on although a mandatory task did not pass. Only where the task says that it may be overridden, within an hour of its result, and not for a run of your own.',
    )
    .argument('<run>', 'name of the run')
    .argument('<task>', 'name of the task, as tf describe shows it')
    .requiredOption('--comment <text>', 'why the run may go on; kept in status')
    .addOption(yesOption())
    .action((run: string, task: string, options: OverrideOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/override.js')).override(context, run, task, options),
      ),
    );
  addExamples(command, [
    ['tf override network-x7k2p cost-check --comment "agreed with finance"', 'say why, and let it go on'],
    [
      'kubectl annotate tfr network-x7k2p iac.drover.dev/override="cost-check agreed with finance"',
      'the same without this command',
    ],
  ]);
}
