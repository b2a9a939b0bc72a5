import type { Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { OverrideOptions } from '../work/override.js';
import { addWatchOptions } from '../../core/watch-options.js';

/** `drover tf override RUN TASK`. */
export function addTfOverride(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('override')
    .summary('override a failed task so that a run can continue')
    .description(
      'Let a run continue even though a mandatory task did not pass. The task must allow overrides, its result must be at most one hour old, and you cannot override a task of a run that you requested.',
    )
    .argument('<run>', 'name of the run')
    .argument('<task>', 'name of the task, as shown by tf describe')
    .requiredOption('--reason <text>', 'reason for the override, recorded in the status of the run')
    .addOption(yesOption())
    .action((run: string, task: string, options: OverrideOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/override.js')).overrideRunTask(context, run, task, options),
      ),
    );
  addWatchOptions(command);
  addExamples(command, [
    [
      'tf override network-x7k2p cost-check --reason "agreed with finance"',
      'override a task and record the reason',
    ],
    [
      'kubectl annotate tfr network-x7k2p iac.drover.dev/override="cost-check agreed with finance"',
      'do the same with kubectl',
    ],
  ]);
}
