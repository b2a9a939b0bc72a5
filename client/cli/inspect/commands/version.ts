import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { VersionOptions } from '../work/version.js';

export function addVersion(program: Command, perform: CommandRunner): void {
  const command = program
    .command('version')
    .summary('print the versions of the CLI and of the installed components')
    .description(
      'Print the version of the CLI and, if a cluster is selected, of its bridges and workers. The exit code is 3 if the selected cluster cannot be read.',
    )
    .option('--client', 'print only the version of the CLI, without contacting a cluster')
    .addOption(outputOption())
    .action((options: VersionOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/version.js')).printVersions(context, program.version() ?? '', options),
      ),
    );
  addExamples(command, [
    ['version', 'compare the CLI with the cluster'],
    ['version --client -o json', 'print the version of the CLI for a script'],
  ]);
}
