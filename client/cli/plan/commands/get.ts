import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { GetOptions } from '../work/get.js';

export function addGet(program: Command, perform: CommandRunner): void {
  const command = program
    .command('get')
    .summary('list plans, executions and workflows')
    .description(
      'List executions (newest first), plans, workflows or policies. Without a kind, list executions, plans and workflows. Policies are cluster-scoped.',
    )
    .argument('[kind]', 'plans, executions, workflows or policies')
    .option('--plan <name>', 'list only the executions of this plan')
    .option('-A, --all-namespaces', 'list objects across all namespaces')
    .addOption(outputOption())
    .action((kind: string | undefined, options: GetOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/get.js')).runGetCommand(context, kind, options),
      ),
    );
  addExamples(command, [
    ['get', 'list the executions, plans and workflows in the namespace'],
    ['get executions --plan shop-switchover', 'list the runs of one plan'],
    ['get plans -A -o json', 'list the plans in all namespaces as JSON'],
  ]);
}
