import { type Command, Option } from 'commander';
import { addExamples, outputOption, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { DeliveriesOptions } from '../work/deliveries.js';
import type { TriggersOptions } from '../work/triggers.js';
import { addServerOptions } from './shared.js';

/** `drover tf triggers RUN` and `drover tf deliveries RUN`. */
export function addTfTriggersAndDeliveries(tf: Command, perform: CommandRunner): void {
  const triggers = tf
    .command('triggers')
    .summary('list, disable or enable the triggers of a run')
    .description(
      "List the workspaces in which a run starts new runs after it is applied. You can disable or re-enable a trigger for this run until the run's state is saved.",
    )
    .argument('<run>', 'name of the run')
    .option('--off <trigger>', 'disable this trigger for this run')
    .addOption(new Option('--on <trigger>', 're-enable this trigger for this run').conflicts('off'))
    .addOption(yesOption())
    .addOption(outputOption())
    .action((run: string, options: TriggersOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/triggers.js')).manageRunTriggers(context, run, options),
      ),
    );
  addExamples(triggers, [
    ['tf triggers network-x7k2p', 'list the triggers of a run'],
    ['tf triggers network-x7k2p --off network-to-app', 'skip one trigger for this run only'],
  ]);
  const deliveries = tf
    .command('deliveries')
    .summary('list the notifications of a run and their responses')
    .description('List the last ten deliveries of a run to notification targets.')
    .argument('<run>', 'name of the run')
    .option(
      '--log',
      'show each attempt with its redacted request and response; requires permission to read logs',
    )
    .addOption(outputOption());
  addServerOptions(deliveries).action((run: string, options: DeliveriesOptions, self: Command) =>
    perform(self, async (context) =>
      (await import('../work/deliveries.js')).listRunDeliveries(context, run, options),
    ),
  );
  addExamples(deliveries, [['tf deliveries network-x7k2p', 'check whether the webhook was called']]);
}
