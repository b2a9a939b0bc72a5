import { type Command, Option } from 'commander';
import { addExamples, outputOption, type Perform, yesOption } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';
import type { TriggersOptions } from '../work/triggers.js';

/** `drover tf triggers RUN` and `drover tf deliveries RUN`. */
export function addTfAround(tf: Command, perform: Perform): void {
  const triggers = tf
    .command('triggers')
    .summary('runs that follow a run; switch one of them off or on')
    .description(
      'Shows which workspaces a run starts runs of when it has been applied. One of them can be switched off, or on again, for this run, until its state is saved.',
    )
    .argument('<run>', 'name of the run')
    .option('--off <trigger>', 'do not fire this trigger after this run')
    .addOption(new Option('--on <trigger>', 'fire it after all').conflicts('off'))
    .addOption(yesOption())
    .addOption(outputOption())
    .action((run: string, options: TriggersOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/triggers.js')).triggers(context, run, options)),
    );
  addExamples(triggers, [
    ['tf triggers network-x7k2p', 'what follows a run'],
    ['tf triggers network-x7k2p --off network-to-app', 'this time without that one'],
  ]);
  const deliveries = tf
    .command('deliveries')
    .summary('who was told of a run, and what they answered')
    .description('Shows the last ten deliveries of a run to targets of notifications.')
    .argument('<run>', 'name of the run')
    .addOption(outputOption())
    .action((run: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/triggers.js')).deliveries(context, run, options.output),
      ),
    );
  addExamples(deliveries, [['tf deliveries network-x7k2p', 'whether the hook was called']]);
}
