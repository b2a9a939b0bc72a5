import { type Command, Option } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { TfOutputOptions } from '../work/output.js';
import { addServerOptions } from './shared.js';

/** `drover tf output WORKSPACE [NAME]`. */
export function addTfOutput(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('output')
    .summary('print the outputs of a workspace')
    .description(
      "Print the outputs in a workspace's latest state. An output that is sensitive, or that contains the value of a secret variable, is listed as withheld.",
    )
    .argument('<workspace>', 'name of the workspace')
    .argument('[output]', 'print only the value of this output, as JSON')
    .addOption(new Option('--raw', 'print the string value of one output without quotes').conflicts('output'))
    .addOption(outputOption());
  addServerOptions(command).action(
    (workspace: string, name: string | undefined, options: TfOutputOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/output.js')).printTfOutputs(context, { workspace, name }, options),
      ),
  );
  addExamples(command, [
    ['tf output network', 'list all outputs'],
    ['tf output network vpc_id --raw', 'print one value for a script'],
  ]);
}
