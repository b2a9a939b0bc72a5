import type { Command } from 'commander';
import {
  addExamples,
  collectRepeatedOption,
  outputOption,
  type CommandRunner,
} from '../../core/commands/shared.js';
import type { ValidateOptions } from '../work/validate.js';

export function addValidate(program: Command, perform: CommandRunner): void {
  const command = program
    .command('validate')
    .summary('validate plan, workflow, execution and policy manifests')
    .description(
      'Validate YAML or JSON files as the admission webhook would, without a cluster. Covers workflows, policies, plans (against the workflows in the files) and executions (against their plans). Each problem is reported with its file, line and column. Exits with code 1 if there are errors.',
    )
    .argument('[file...]', 'files, directories, or - for standard input')
    .option(
      '-f, --file <path>',
      'file or directory to validate, as in kubectl (repeatable)',
      collectRepeatedOption,
    )
    .option('--strict', 'also exit with code 1 on warnings')
    .option('--cluster', 'read referenced objects from the cluster if they are not in the files')
    .addOption(outputOption())
    .action((files: string[], options: ValidateOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/validate.js')).runValidateCommand(context, files, options),
      ),
    );
  addExamples(command, [
    ['validate plans/', 'validate a directory before committing it'],
    ['validate plan.yaml --cluster --context site-a', 'validate a plan that uses workflows in a cluster'],
    ['validate - -o json < plan.yaml', 'validate standard input and print the results as JSON'],
  ]);
}
