import type { Command } from 'commander';
import type { OutputFormat } from '../../core/output-format.js';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';

export function addDescribe(program: Command, perform: CommandRunner): void {
  const command = program
    .command('describe')
    .summary('show details of a run, plan, workflow or policy')
    .description(
      'Show the state of an execution, plan or workflow, with a tree of its stages, workflows and actions and their phases, durations, reasons and messages. If objects of several kinds have the name, all of them are shown. Use KIND/NAME to select one, or policy/NAME to show a policy.',
    )
    .argument('<name>', 'NAME, execution/NAME, plan/NAME, workflow/NAME or policy/NAME')
    .addOption(outputOption())
    .action((name: string, options: { output?: OutputFormat }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/describe.js')).runDescribeCommand(context, name, options.output),
      ),
    );
  addExamples(command, [
    ['describe shop-switchover-x7k2p', 'describe a run'],
    ['describe plan/shop-switchover', 'describe a plan, including which of its stages could run in parallel'],
  ]);
}
