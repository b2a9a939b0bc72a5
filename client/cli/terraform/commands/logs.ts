import { type Command, Option } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { LogsOptions } from '../work/logs.js';
import { addServerOptions } from './shared.js';

/** `drover tf logs RUN`. */
export function addTfLogs(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('logs')
    .summary('print the engine logs of a run')
    .description(
      "Print the engine output for each plan of a run, then for its apply. The values of sensitive variables are redacted before the logs leave the engine's host.",
    )
    .argument('<run>', 'name of the run')
    .option('-f, --follow', 'stream the logs until the run finishes')
    .addOption(new Option('--operation <name>', 'print only this operation: plan-1, plan-2, plan-3 or apply'))
    .option('--raw', 'print the unformatted engine output, which is mostly JSON');
  addServerOptions(command).action((run: string, options: LogsOptions, self: Command) =>
    perform(self, async (context) => (await import('../work/logs.js')).printTfLogs(context, run, options)),
  );
  addExamples(command, [
    ['tf logs network-x7k2p --follow', 'stream the logs until the run finishes'],
    ['tf logs network-x7k2p --operation apply --raw', 'print the raw JSON output of the apply'],
  ]);
}
