import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { OutputFormat } from '../../core/output-format.js';

/** `drover tf describe NAME`. */
export function addTfDescribe(tf: Command, perform: Perform): void {
  const command = tf
    .command('describe')
    .summary('a workspace or a run: who holds it, what it would change, who must act, what is in doubt')
    .description(
      'Shows a workspace or a run: who holds the state since when, counts and digest of the plan, who has to approve it, the verdict of each task, what is in doubt, and what to type next.',
    )
    .argument('<name>', 'name of a run or a workspace, or KIND/NAME')
    .addOption(outputOption())
    .action((name: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/describe.js')).describe(context, name, options.output),
      ),
    );
  addExamples(command, [
    ['tf describe network-x7k2p', 'a run'],
    ['tf describe workspace/network', 'the workspace of that name'],
  ]);
}
