import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { GetOptions } from '../work/get.js';

/** `drover tf get [KIND]`. */
export function addTfGet(tf: Command, perform: Perform): void {
  const command = tf
    .command('get')
    .summary('list workspaces, runs, tasks, triggers or targets')
    .description('Lists workspaces and runs, or objects of one kind, the newest first.')
    .argument('[kind]', 'workspaces, runs, tasks, triggers, targets, or a short name such as tfr')
    .option('-w, --workspace <name>', 'only runs of this workspace')
    .option('-A, --all-namespaces', 'in all namespaces')
    .addOption(outputOption())
    .action((kind: string | undefined, options: GetOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/get.js')).get(context, kind, options)),
    );
  addExamples(command, [
    ['tf get', 'workspaces and runs of a namespace'],
    ['tf get runs -w network', 'the runs of one workspace'],
    ['tf get workspaces -A', 'all workspaces that you may see'],
  ]);
}
