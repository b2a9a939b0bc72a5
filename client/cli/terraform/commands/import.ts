import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { ImportOptions } from '../work/import.js';

/** `drover tf import FILE…`. */
export function addTfImport(tf: Command, perform: CommandRunner): void {
  const command = tf
    .command('import')
    .summary('import workspaces, tasks, triggers, targets and states from an IaC platform')
    .description(
      'Convert saved REST API responses from the IaC platform that you are migrating from. With --to, write the resulting manifests and states. Anything that cannot be imported is listed: secrets (which the responses omit), configurations and finished runs. Workspaces are written with planOnly, so nothing is applied yet. The cluster is not changed. Exits with 1 if required input is still missing.',
    )
    .argument('<file...>', 'JSON files, or directories that contain them')
    .option(
      '--to <dir>',
      'write manifests and states to this directory; existing files are never overwritten',
    )
    .option(
      '--configurations <dir>',
      'directory with one configuration per workspace, each in a subdirectory named after it',
    )
    .option('--service-account <name>', 'ServiceAccount that the workspaces run as')
    .option('--job-image <image>', 'Job image for workspaces with execution mode k8s')
    .addOption(outputOption())
    .action((files: string[], options: ImportOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/import.js')).importTfResponses(context, files, options),
      ),
    );
  addExamples(command, [
    ['tf import answers/', 'show what can and cannot be imported'],
    [
      'tf import answers/ --to imported --configurations repos --service-account infra -n iac',
      'write the manifests and states for namespace iac',
    ],
  ]);
}
