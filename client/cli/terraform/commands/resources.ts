import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { TfResourcesOptions } from '../work/resources.js';
import { addServerOptions } from './shared.js';

/** `drover tf resources [TEXT]`. */
export function addTfResources(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('resources')
    .summary('list and search the resources of all workspaces')
    .description(
      'List the resources in the latest state of each workspace that you may read, with their IDs and the attributes chosen in spec.inventory. Sensitive values are withheld.',
    )
    .argument('[text]', 'list only resources whose address, provider, ID or attributes contain this text')
    .option('-w, --workspace <name>', 'list only the resources of this workspace')
    .option('--type <type>', 'list only resources of this type, such as aws_instance')
    .option('-A, --all-namespaces', 'list resources across all namespaces')
    .addOption(outputOption());
  addServerOptions(command).action((text: string | undefined, options: TfResourcesOptions, self: Command) =>
    perform(self, async (context) =>
      (await import('../work/resources.js')).listTfResources(context, text, options),
    ),
  );
  addExamples(command, [
    ['tf resources -w network', 'list the resources of one workspace'],
    ['tf resources vpc-0a1b2c -A', 'find the workspace that manages an ID'],
    ['tf resources --type aws_instance -o json', 'export all resources of one type'],
  ]);
}
