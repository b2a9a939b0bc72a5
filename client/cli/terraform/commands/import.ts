import type { Command } from 'commander';
import { addExamples, outputOption, type Perform } from '../../core/commands/shared.js';
import type { ImportOptions } from '../work/import.js';

/** `drover tf import FILE…`. */
export function addTfImport(tf: Command, perform: Perform): void {
  const command = tf
    .command('import')
    .summary('move workspaces, tasks, triggers, targets and states over from an IaC platform')
    .description(
      'Reads saved answers of the REST API of the platform that Terraform runs come from, and with --to writes objects and states from them. What it cannot carry over it lists: secrets, which no answer has, configurations, ended runs. Workspaces are written so that nothing is applied yet (planOnly). Changes nothing in a cluster. Ends with 1 when something has to be given yet.',
    )
    .argument('<file...>', 'files of JSON, or folders of them')
    .option('--to <dir>', 'write objects and states into this folder; nothing is overwritten')
    .option(
      '--configurations <dir>',
      'folder with a configuration for each workspace, in a folder of its name',
    )
    .option('--service-account <name>', 'account that workspaces act as')
    .option('--job-image <image>', 'image of Jobs, for workspaces that run in k8s')
    .addOption(outputOption())
    .action((files: string[], options: ImportOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/import.js')).importAnswers(context, files, options),
      ),
    );
  addExamples(command, [
    ['tf import answers/', 'what could be carried over, and what not'],
    [
      'tf import answers/ --to imported --configurations repos --service-account infra -n iac',
      'write it, for a namespace',
    ],
  ]);
}
