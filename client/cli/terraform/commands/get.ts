import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { GetOptions } from '../work/get.js';

/** `drover tf get [KIND]`. */
export function addTfGet(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('get')
    .summary('list workspaces, runs, tasks, triggers or targets')
    .description('List workspaces and runs, or the objects of one kind, newest first.')
    .argument('[kind]', 'workspaces, runs, tasks, triggers, targets, or a short name such as tfr')
    .option('-w, --workspace <name>', 'list only the runs of this workspace')
    .option('-A, --all-namespaces', 'list objects across all namespaces')
    .addOption(outputOption())
    .action((kind: string | undefined, options: GetOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/get.js')).listTfObjects(context, kind, options),
      ),
    );
  addExamples(command, [
    ['tf get', 'list the workspaces and runs in the current namespace'],
    ['tf get runs -w network', 'list the runs of one workspace'],
    ['tf get workspaces -A', 'list the workspaces in all namespaces'],
  ]);
}
