import { type Command, Option } from 'commander';
import { addExamples, type Perform } from '../../core/commands/shared.js';
import type { LogsOptions } from '../work/logs.js';
import { addServerOptions } from './shared.js';

/** `drover tf logs RUN`. */
export function addTfLogs(tf: Command, perform: Perform): void {
  const command = tf
    .command('logs')
    .summary('what the engine says')
    .description(
      'Shows what the engine has written: of each plan of a run, then of its apply. Values of sensitive variables were taken out before they left its host.',
    )
    .argument('<run>', 'name of the run')
    .option('-f, --follow', 'go on until the run ends')
    .addOption(new Option('--operation <name>', 'only this one: plan-1, plan-2, plan-3 or apply'))
    .option('--raw', 'lines as the engine wrote them, most of them JSON');
  addServerOptions(command).action((run: string, options: LogsOptions, self: Command) =>
    perform(self, async (context) => (await import('../work/logs.js')).logs(context, run, options)),
  );
  addExamples(command, [
    ['tf logs network-x7k2p --follow', 'until the run ends'],
    ['tf logs network-x7k2p --operation apply --raw', 'the JSON of an apply'],
  ]);
}
