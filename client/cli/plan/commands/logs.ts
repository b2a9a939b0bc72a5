import { type Command, Option } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { LogsOptions } from '../work/logs.js';

export function addLogs(program: Command, perform: CommandRunner): void {
  const command = program
    .command('logs')
    .summary('print the timeline of a run')
    .description(
      'Print the timeline of a run. Entries come from its status and Events, from the Temporal history (attempts, failures, signals) if Temporal is reachable, and from the bridge and worker logs if they are in the data directory. If you may get and list Secrets in its namespace, it also has the end of the output of failed commands.',
    )
    .argument('<execution>', 'name of the execution')
    .option('-f, --follow', 'stream entries until the run finishes')
    .addOption(new Option('-o, --output <format>', 'print one JSON object per line').choices(['json']))
    .action((execution: string, options: LogsOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/logs.js')).runLogsCommand(context, execution, options),
      ),
    );
  addExamples(command, [
    ['logs shop-switchover-x7k2p', 'print the timeline of a run'],
    ['logs shop-switchover-x7k2p --follow', 'stream the timeline until the run finishes'],
  ]);
}
