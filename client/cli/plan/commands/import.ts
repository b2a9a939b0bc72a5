import type { Command } from 'commander';
import { addExamples, outputOption, type CommandRunner } from '../../core/commands/shared.js';
import type { ImportOptions } from '../work/import.js';

export function addImport(program: Command, perform: CommandRunner): void {
  const command = program
    .command('import')
    .summary('migrate plans from bcs-drplan-controller')
    .description(
      'Read bcs-drplan-controller workflows, plans and executions from files or a cluster, and report what would behave differently in Drover. With --to or --write, also convert them. The cluster is not modified. Exits with code 1 if an object would be rejected.',
    )
    .argument('[file...]', 'files, directories, or - for standard input')
    .option('--cluster', 'read the objects from the cluster')
    .option('-A, --all-namespaces', 'with --cluster, read from all namespaces')
    .option('--to <dir>', 'write the converted objects to this directory; existing files are not overwritten')
    .option('--write', 'convert the files in place')
    .option('--service-account <name>', 'ServiceAccount for plans that do not specify one')
    .option('--job-timeout <duration>', 'timeout, such as 1h, for Jobs that have the stored default timeout')
    .option('--drop-stored-defaults', 'remove values that equal the stored defaults of bcs-drplan-controller')
    .addOption(outputOption())
    .action((files: string[], options: ImportOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/import.js')).runImportCommand(context, files, options),
      ),
    );
  addExamples(command, [
    ['import --cluster -A --use-current-cluster', 'report the differences for all plans in a cluster'],
    [
      'import --cluster -n shop --to converted --service-account dr-runner --job-timeout 1h',
      'convert the objects of one namespace into a directory',
    ],
    ['import plans/ --write', 'convert files in place'],
  ]);
}
