import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { DescribeOptions } from '../work/describe.js';
import { addServerOptions } from './shared.js';

/** `drover tf describe NAME`. */
export function addTfDescribe(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('describe')
    .summary('show details of a workspace or a run')
    .description(
      'Show details of a workspace or a run: who has held the state lock since when, the change counts and digest of the plan, who must approve it, the result and outcomes of each task, the resources in doubt, and suggested next commands.',
    )
    .argument('<name>', 'name of a run or a workspace, or KIND/NAME')
    .addOption(outputOption());
  addServerOptions(command).action((name: string, options: DescribeOptions, self: Command) =>
    perform(self, async (context) =>
      (await import('../work/describe.js')).describeTfObjects(context, name, options),
    ),
  );
  addExamples(command, [
    ['tf describe network-x7k2p', 'describe a run'],
    ['tf describe workspace/network', 'describe a workspace'],
  ]);
}
